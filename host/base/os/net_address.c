/*
 * net_address.c: parses and resolves network addresses.
 *
 * Module: base/os.
 */
#include "base_os.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NET_LABEL_MAX 63 /* of a host name, RFC 1035 */

/* ---- syntax ------------------------------------------------------------- */

static bool is_decimal(const char *text, size_t size) {
    return size != 0 && strspn(text, "0123456789") >= size;
}

static bool parse_port(const char *text, unsigned spellings, uint16_t *port) {
    const struct addrinfo hints = {.ai_family = AF_INET,
                                   .ai_socktype = SOCK_DGRAM};
    struct addrinfo *found;
    struct sockaddr_in service;
    char *end;
    unsigned long number = strtoul(text, &end, 10);

    if (*end == '\0') {
        *port = (uint16_t)number;
        return is_decimal(text, strlen(text)) && number <= UINT16_MAX;
    }
    if ((spellings & NET_SERVICE_NAME) == 0 ||
        getaddrinfo(NULL, text, &hints, &found) != 0) {
        return false;
    }
    memcpy(&service, found->ai_addr, sizeof service);
    freeaddrinfo(found);
    *port = ntohs(service.sin_port);
    return true;
}

/* Ignores the zone. */
static bool parse_ipv6(const char *host, struct in6_addr *address) {
    char number[INET6_ADDRSTRLEN] = "";
    size_t size = strcspn(host, "%");

    if (size >= sizeof number || strcmp(host + size, "%") == 0) {
        return false;
    }
    memcpy(number, host, size);
    return inet_pton(AF_INET6, number, address) == 1;
}

/* A numeric last label marks a mistyped IPv4 address, such as 192.0.2.300. */
static bool is_host_name(const char *host, bool may_be_numeric) {
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789-_"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    bool is_numeric;

    do {
        size_t size = strspn(host, letters);

        if (size == 0 || size > NET_LABEL_MAX ||
            (host[size] != '.' && host[size] != '\0')) {
            return false;
        }
        is_numeric = is_decimal(host, size);
        host += size + (host[size] == '.');
    } while (*host != '\0');
    return may_be_numeric || !is_numeric;
}

bool net_address_parse(struct net_address *address, const char *text,
                       unsigned spellings) {
    const char *colon = strrchr(text, ':');
    size_t size = colon == NULL ? 0 : (size_t)(colon - text);
    bool has_brackets = size > 2 && text[0] == '[' && colon[-1] == ']';
    bool is_loose = (spellings & NET_LOOSE_HOST) != 0;
    struct net_endpoint number;

    *address = (struct net_address){.kind = NET_HOST_NONE};
    size -= has_brackets ? 2 : 0;
    if (size >= NET_HOST_SIZE || !parse_port(colon == NULL ? text : colon + 1,
                                             spellings, &address->port)) {
        return false;
    }
    if (size == 0) {
        return colon == NULL || is_loose;
    }
    memcpy(address->host, text + has_brackets, size);
    if (parse_ipv6(address->host, &number.v6.sin6_addr)) {
        address->kind = NET_HOST_IPV6;
    } else if (inet_pton(AF_INET, address->host, &number.v4.sin_addr) == 1) {
        address->kind = NET_HOST_IPV4;
    } else if (is_host_name(address->host, is_loose)) {
        address->kind = NET_HOST_NAME;
    } else {
        return false;
    }
    return is_loose || has_brackets == (address->kind == NET_HOST_IPV6);
}

void net_address_format(const struct net_address *address,
                        char text[NET_TEXT_SIZE]) {
    bool is_ipv6 = address->kind == NET_HOST_IPV6;

    (void)snprintf(text, NET_TEXT_SIZE, "%s%s%s%u", is_ipv6 ? "[" : "",
                   address->host,
                   is_ipv6                          ? "]:"
                   : address->kind != NET_HOST_NONE ? ":"
                                                    : "",
                   (unsigned)address->port);
}

/* ---- endpoints ---------------------------------------------------------- */

static void add_ipv4(struct net_endpoints *found, const void *bytes,
                     uint16_t port) {
    struct net_endpoint *endpoint = &found->list[found->count++];

    endpoint->size = sizeof endpoint->v4;
    endpoint->v4.sin_family = AF_INET;
    endpoint->v4.sin_port = htons(port);
    memcpy(&endpoint->v4.sin_addr, bytes, sizeof endpoint->v4.sin_addr);
}

static void add_ipv6(struct net_endpoints *found, const struct in6_addr *number,
                     uint32_t scope, uint16_t port) {
    struct net_endpoint *endpoint = &found->list[found->count];

    if (IN6_IS_ADDR_V4MAPPED(number)) {
        add_ipv4(found, number->s6_addr + 12, port);
        return;
    }
    found->count++;
    endpoint->size = sizeof endpoint->v6;
    endpoint->v6.sin6_family = AF_INET6;
    endpoint->v6.sin6_port = htons(port);
    endpoint->v6.sin6_addr = *number;
    endpoint->v6.sin6_scope_id = scope;
}

static const char *resolve_ipv6(const struct net_address *address,
                                struct net_endpoints *found) {
    const char *zone = strchr(address->host, '%');
    struct in6_addr number;
    unsigned long scope = 0;

    if (!parse_ipv6(address->host, &number)) {
        return "invalid IPv6 address";
    }
    if (zone != NULL) {
        scope = if_nametoindex(++zone);
        if (scope == 0 && is_decimal(zone, strlen(zone))) {
            scope = strtoul(zone, NULL, 10);
        }
        if (scope == 0 || scope > INT32_MAX) {
            return "no such network interface";
        }
    }
    add_ipv6(found, &number, (uint32_t)scope, address->port);
    return NULL;
}

static const char *resolve_name(const struct net_address *address,
                                struct net_endpoints *found) {
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
    struct addrinfo *list;
    int error = getaddrinfo(address->host, NULL, &hints, &list);

    if (error != 0) {
        return gai_strerror(error);
    }
    for (const struct addrinfo *at = list;
         at != NULL && found->count < NET_ENDPOINTS_MAX; at = at->ai_next) {
        struct net_endpoint given;

        if (at->ai_family == AF_INET) {
            memcpy(&given.v4, at->ai_addr, sizeof given.v4);
            add_ipv4(found, &given.v4.sin_addr, address->port);
        } else if (at->ai_family == AF_INET6) {
            memcpy(&given.v6, at->ai_addr, sizeof given.v6);
            add_ipv6(found, &given.v6.sin6_addr, given.v6.sin6_scope_id,
                     address->port);
        }
    }
    freeaddrinfo(list);
    return found->count != 0
               ? NULL
               : "the host name does not resolve to an IP address";
}

const char *net_address_resolve(const struct net_address *address,
                                struct net_endpoints *found) {
    struct in_addr number = {htonl(INADDR_LOOPBACK)};

    memset(found, 0, sizeof *found);
    if (address->kind == NET_HOST_NAME) {
        return resolve_name(address, found);
    }
    if (address->kind == NET_HOST_IPV6) {
        return resolve_ipv6(address, found);
    }
    if (address->kind == NET_HOST_NONE) {
        add_ipv6(found, &in6addr_loopback, 0, address->port);
    } else if (inet_pton(AF_INET, address->host, &number) != 1) {
        return "invalid IPv4 address";
    }
    add_ipv4(found, &number, address->port);
    return NULL;
}

const char *net_address_resolve_one(const struct net_address *address,
                                    struct net_endpoint *endpoint) {
    struct net_endpoints found;
    const char *error = net_address_resolve(address, &found);
    size_t chosen = 0;

    for (size_t i = found.count; i-- > 0;) {
        chosen = found.list[i].any.sa_family == AF_INET ? i : chosen;
    }
    *endpoint = found.list[chosen];
    return error;
}

bool net_endpoint_is_loopback(const struct net_endpoint *endpoint) {
    if (endpoint->any.sa_family == AF_INET) {
        return ntohl(endpoint->v4.sin_addr.s_addr) >> 24 == 127;
    }
    return IN6_IS_ADDR_LOOPBACK(&endpoint->v6.sin6_addr);
}

/* VPNs such as Tailscale use 100.64.0.0/10. */
bool net_endpoint_is_private(const struct net_endpoint *endpoint) {
    static const uint32_t networks[][2] = {
        {0x00000000, 32}, {0x0a000000, 8},  {0x64400000, 10}, {0x7f000000, 8},
        {0xa9fe0000, 16}, {0xac100000, 12}, {0xc0a80000, 16}};
    const struct in6_addr *v6 = &endpoint->v6.sin6_addr;
    bool is_private = false;

    if (endpoint->any.sa_family != AF_INET) {
        return IN6_IS_ADDR_LOOPBACK(v6) || IN6_IS_ADDR_LINKLOCAL(v6) ||
               (v6->s6_addr[0] & 0xfe) == 0xfc;
    }
    for (size_t i = 0; i < sizeof networks / sizeof *networks; i++) {
        uint32_t number = ntohl(endpoint->v4.sin_addr.s_addr);

        is_private |= (number ^ networks[i][0]) >> (32 - networks[i][1]) == 0;
    }
    return is_private;
}

void net_endpoint_address(const struct net_endpoint *endpoint,
                          struct net_address *address) {
    bool is_ipv4 = endpoint->any.sa_family == AF_INET;

    *address =
        (struct net_address){.kind = is_ipv4 ? NET_HOST_IPV4 : NET_HOST_IPV6,
                             .port = ntohs(is_ipv4 ? endpoint->v4.sin_port
                                                   : endpoint->v6.sin6_port)};
    (void)getnameinfo(&endpoint->any, endpoint->size, address->host,
                      sizeof address->host, NULL, 0, NI_NUMERICHOST);
}
