/*
 * event_tap.h: sums up what a step of a node does.
 *
 * Module: swarm/member. Spec: spec/event_log.md 4.
 *
 * A daemon that records and a replay listen to a step in the same way.
 */
#ifndef EVENT_TAP_H
#define EVENT_TAP_H

#include "event_record.h"
#include "qres/outlet.h"

struct event_tap {
    struct event_effects effects; /* of the step that was last */
    /* Where its datagrams go, as its outlet said; NULL: nowhere. */
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    void *context;
    struct qres_signer signer; /* the node's own */
};

/* The signer for the node's parts; `tap` must outlive them. */
struct qres_signer event_tap_signer(struct event_tap *tap,
                                    const struct qres_signer *signer);

/* Around qres_node_handle(). */
void event_tap_open(struct event_tap *tap, struct qres_outlet *outlet);
/* Returns 0 if the step did nothing but wait. */
int event_tap_close(struct event_tap *tap, const struct qres_node *node,
                    const struct qres_node_parts *parts,
                    const struct qres_outlet *outlet);

#endif
