/*
 * qres/outlet.h: runs a swarm node with a single datagram buffer.
 *
 * Module: swarm (layer 4). Spec: spec/protocol.md 7.1, 7.3.
 *
 * A struct qres_effects holds all datagrams of a step, 20 KB. For
 * microcontrollers, an outlet instead passes them to a callback one at a time.
 * The results are bit-identical, and a node may alternate between the two.
 *
 * No function allocates. Threads must not share a node or an outlet.
 */
#ifndef QRES_OUTLET_H
#define QRES_OUTLET_H

#include "qres/swarm.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The caller's callback and buffers for the effects of a step. */
struct qres_outlet {
    /*
     * Sends a datagram. `bytes` is valid only during the call. It must not call
     * the node.
     */
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    void *context;
    uint8_t *datagram; /* scratch: qres_policy_room() + QRES_PIECE_HEAD bytes;
                          QRES_DATAGRAM_MAX always suffice */
    uint8_t *store;    /* [QRES_STORED_MAX(d)] receives the bytes to store */
    struct qres_notice *notices; /* [notice_limit] */
    struct qres_drop *drops;     /* [drop_limit] */
    uint32_t notice_limit; /* at least 1; excess notices overwrite the last */
    uint32_t drop_limit;   /* QRES_DROPS_MAX; 0 if events never name a peer */

    /* Outputs of each step, as in struct qres_effects. */
    uint32_t notes;
    uint32_t send_count;
    uint64_t timer_us;
    uint32_t store_size;
    uint32_t notice_count;
    uint32_t drop_count;
    uint32_t reserved;
};

/* Returns 1 if any of these drops currently excludes the node of `serial`. */
static inline int qres_drops_include(const struct qres_drop *drops,
                                     size_t count, uint64_t serial,
                                     uint64_t now_us) {
    for (size_t i = 0; i < count; i++) {
        if (drops[i].reason != 0 &&
            drops[i].serial % QRES_SERIAL_STRIDE ==
                serial % QRES_SERIAL_STRIDE &&
            (drops[i].until_us == 0 || drops[i].until_us > now_us)) {
            return 1;
        }
    }
    return 0;
}

/* Like qres_node_step, but delivers the effects through `outlet`. */
QRES_API void qres_node_handle(struct qres_node *node,
                               const struct qres_node_parts *parts,
                               const struct qres_node_event *event,
                               struct qres_outlet *outlet);

#ifdef __cplusplus
}
#endif

#endif
