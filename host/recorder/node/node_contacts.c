/*
 * node_contacts.c: keeps the addresses of a node's named contacts current.
 *
 * Module: recorder/node. Spec: spec/join_file.md.
 */
#include "recorder_node.h"

#include "recorder_node_private.h"

#include <stdlib.h>
#include <string.h>

#include "hook.h"
#include "host_member.h"
#include "link_udp.h"
#include "name_lookup.h"
#include "swarm_founding.h"
#include "wall_clock.h"

/* Long rounds lengthen both, because their traffic may be metered. */
enum { LOOKUP_PAUSE_MIN_MS = 1000, LOOKUP_PAUSE_MAX_MS = 30000 };

/* Returns whether the contact is linked, and updates `has_answered`. */
static bool check_contact_link(struct node_host *host,
                               struct named_contact *contact) {
    struct qres_link_report links[MEMBER_LINKS_MAX];
    struct member_status status;
    size_t count;

    member_look(host->member, &host->link.session.counts, &status);
    count = member_links(host->member, &status, links);
    for (size_t i = 0; i < count; i++) {
        if (links[i].is_open && memcmp(&links[i].peer, &contact->address,
                                       sizeof contact->address) == 0) {
            contact->has_answered = true;
            return true;
        }
    }
    /* Nodes talk to few peers, so only isolation discredits the address. */
    contact->has_answered &= status.report.open_count != 0;
    return false;
}

/* IPv4 comes first, because peers without IPv6 learn addresses from others. */
static int compare_contact_addresses(const void *a, const void *b) {
    int order = link_address_is_ipv4(b) - link_address_is_ipv4(a);

    return order != 0 ? order : memcmp(a, b, sizeof(struct qres_address));
}

/*
 * Keeps an address that works, and otherwise tries each in turn. Returns NULL,
 * or the reason why none is usable.
 */
static const char *choose_contact_address(struct named_contact *contact,
                                          const struct net_endpoints *found,
                                          bool requires_ipv4) {
    struct qres_address usable[NET_ENDPOINTS_MAX];
    size_t count = 0;
    size_t next = 0;

    for (size_t i = 0; i < found->count; i++) {
        if (!requires_ipv4 || found->list[i].any.sa_family == AF_INET) {
            link_address_take(&usable[count++], &found->list[i].any);
        }
    }
    if (count == 0) {
        return "it has no IPv4 address, and this node listens only on IPv4";
    }
    qsort(usable, count, sizeof *usable, compare_contact_addresses);
    for (size_t i = 0; i < count; i++) {
        if (compare_contact_addresses(&usable[i], &contact->address) == 0) {
            if (contact->has_answered) {
                return NULL;
            }
            next = (i + 1) % count;
        }
    }
    contact->address = usable[next];
    contact->has_answered = false;
    return NULL;
}

static void collect_lookup(struct node_host *host, unsigned index) {
    struct named_contact *contact = &host->contacts.named[index];
    const char *name = host->file.named.items[index].host;
    struct net_endpoints found;
    const char *error;

    if (!name_lookup_poll(contact->lookup, &found, &error)) {
        return;
    }
    name_lookup_release(contact->lookup);
    contact->lookup = NULL;
    if (error == NULL) {
        error = choose_contact_address(contact, &found, host->link.is_ipv4);
    }
    if (error == NULL) {
        member_locate_contact(host->member, link_udp_now(), index,
                              &contact->address);
    }
    if (error != NULL && !contact->is_failing) {
        news("warning: cannot resolve contact %s of swarm %s: %s; retrying",
             name, host->file.name, error);
    } else if (error == NULL && contact->is_failing) {
        news("contact %s of swarm %s now resolves", name, host->file.name);
    }
    contact->is_failing = error != NULL;
}

void node_contacts_tick(struct node_host *host, uint64_t now_ms) {
    uint64_t round_ms = host->policy.period_us / 1000 / wall_clock_speed();
    uint64_t longest_ms = LOOKUP_PAUSE_MAX_MS + round_ms;

    for (unsigned i = 0; i < host->file.named.count; i++) {
        struct named_contact *contact = &host->contacts.named[i];

        if (contact->lookup != NULL) {
            collect_lookup(host, i);
        } else if (now_ms < contact->due_ms) {
            continue;
        } else if (check_contact_link(host, contact)) {
            contact->pause_ms = LOOKUP_PAUSE_MIN_MS + round_ms / 4;
        } else {
            uint64_t longer_ms = LOOKUP_PAUSE_MIN_MS + 2 * contact->pause_ms;

            contact->pause_ms = longer_ms < longest_ms ? longer_ms : longest_ms;
            contact->lookup = name_lookup_start(&host->file.named.items[i]);
        }
        contact->due_ms = now_ms + contact->pause_ms;
    }
}

void node_contacts_check_peer(struct node_host *host,
                              const struct qres_address *peer) {
    char text[LINK_ADDRESS_TEXT];

    if (host->policy.period_us >= SWARM_NETWORK_STEP_MIN_US ||
        host->contacts.has_warned_of_steps || link_address_is_loopback(peer)) {
        return;
    }
    host->contacts.has_warned_of_steps = true;
    link_address_write(peer, text);
    news("warning: swarm %s has a peer at %s, but its steps of %g s are meant "
         "for one machine; if training stalls, create it again with `qres "
         "swarm create --contacts`",
         host->file.name, text, (double)host->policy.period_us / 1e6);
}

void node_contacts_free(struct node_contacts *contacts) {
    for (unsigned i = 0; i < CONTACTS_MAX; i++) {
        name_lookup_release(contacts->named[i].lookup);
    }
}
