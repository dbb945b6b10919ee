/*
 * contact_list.c: parses the addresses at which a node looks for its swarm.
 *
 * Module: base/os. Spec: spec/join_file.md.
 */
#include "contact_list.h"

#include <string.h>

static bool requires_zone(const struct net_address *address) {
    struct net_endpoint endpoint;

    return address->kind == NET_HOST_IPV6 &&
           (strchr(address->host, '%') != NULL ||
            (net_address_resolve_one(address, &endpoint) == NULL &&
             endpoint.any.sa_family == AF_INET6 &&
             IN6_IS_ADDR_LINKLOCAL(&endpoint.v6.sin6_addr)));
}

const char *contact_list_parse(struct contact_list *list, const char *text) {
    list->count = 0;
    while (*text != '\0') {
        size_t size = strcspn(text, ",");
        char item[NET_TEXT_SIZE] = "";
        struct net_address address;

        if (list->count == CONTACTS_MAX) {
            return "expected at most 4 addresses";
        }
        if (size < sizeof item) {
            memcpy(item, text, size);
        }
        if (!net_address_parse(&address, item, 0) ||
            address.kind == NET_HOST_NONE || address.port == 0) {
            return "expected HOST:PORT, as in hub.example.org:7300, "
                   "192.0.2.7:7300 or [2001:db8::7]:7300";
        }
        if (requires_zone(&address)) {
            return "a link-local address is not unique across networks; use "
                   "an address that all nodes can reach";
        }
        list->items[list->count++] = address;
        text += size + (text[size] == ',');
    }
    return NULL;
}
