/*
 * node_contacts.h: keeps the addresses of a node's named contacts current.
 *
 * Module: recorder/node. Requires libsodium.
 */
#ifndef QRES_HOST_NODE_CONTACTS_H
#define QRES_HOST_NODE_CONTACTS_H

#include "contact_list.h"
#include "qres/swarm.h"

struct node_host;

struct named_contact {
    struct qres_address address; /* zeros until the name has resolved */
    struct name_lookup *lookup;  /* in progress, or NULL */
    uint64_t due_ms;             /* of the next check, by the loop's clock */
    uint64_t pause_ms;           /* before that check */
    bool has_answered;           /* at this address */
    bool is_failing;             /* the log has the error of the last lookup */
};

/* Zeroed is a start. */
struct node_contacts {
    struct named_contact named[CONTACTS_MAX];
    bool has_warned_of_steps;
};

/* Starts and collects lookups. Call it at least once per second. */
void node_contacts_tick(struct node_host *host, uint64_t now_ms);
/* Warns once if a swarm with steps for one machine has a remote peer. */
void node_contacts_check_peer(struct node_host *host,
                              const struct qres_address *peer);
void node_contacts_free(struct node_contacts *contacts);

#endif
