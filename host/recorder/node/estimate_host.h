/*
 * estimate_host.h: the part of a node that exchanges first estimates.
 *
 * Module: recorder/node. Spec: spec/first_estimate.md. Requires libsodium.
 *
 * Private to this module.
 */
#ifndef QRESD_ESTIMATE_HOST_H
#define QRESD_ESTIMATE_HOST_H

#include <uv.h>

#include "qres/link.h"
#include "store_folder.h"

struct first_estimate;
struct settings;

struct node_host;

struct estimate_host {
    struct first_estimate *protocol; /* NULL: the setting is off */
    struct gene_copy gene;
    uv_timer_t timer;
    bool has_warned; /* of an estimate above the norm limit */
};

/*
 * Loads the gene of the setting `first-estimate`, if any. Requires the member
 * and the link. Returns false, and logs why, if the node cannot use the gene.
 */
bool estimate_host_open(struct node_host *host, const struct settings *settings,
                        uv_loop_t *loop);
/* Call for every datagram. Returns true if it belongs to a first estimate. */
bool estimate_host_receive(struct node_host *host,
                           const struct qres_link_effect *datagram);
/* Closes the timer. */
void estimate_host_end(struct node_host *host);
void estimate_host_free(struct node_host *host);

#endif
