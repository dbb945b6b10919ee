/*
 * qres/report.h: the status of a swarm node.
 *
 * Module: swarm (layer 4). Spec: spec/protocol.md 7 to 10.
 *
 * A report does not allocate or recompute the global model, so a status page
 * may request it as often as needed. Request it between steps, never
 * concurrently with one.
 */
#ifndef QRES_REPORT_H
#define QRES_REPORT_H

#include "qres/swarm.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The status of a link to a peer. */
struct qres_link_report {
    uint64_t serial; /* of the peer's certificate; 0: unknown */
    struct qres_address peer;
    uint8_t is_open;  /* 0: requested, but not yet answered */
    uint8_t loss_in;  /* loss rate of incoming datagrams, Q0.8 */
    uint8_t loss_out; /* loss rate of outgoing datagrams, Q0.8 */
    uint8_t regime;   /* enum qres_regime of the peer's stream */
    uint8_t reserved[2];
    int64_t ahead; /* rounds by which its clock leads; -1..1 is normal */
};

/*
 * The status of a node. `shown` counts the authors whose newest update reports
 * a global model for one of the last 16 rounds that this node also computed.
 */
struct qres_report {
    uint64_t round;       /* by the node's clock */
    uint64_t spoken;      /* 1 + the last round in which it published, or 0 */
    uint64_t quiet_until; /* the first round in which it may publish */
    const int32_t *model; /* the global model, parts->merged, or NULL */
    uint32_t refused;     /* invalid updates received */
    uint32_t held;        /* updates in its window */
    uint32_t banned;      /* authors proven to have equivocated */
    uint16_t authors;     /* contributors to the global model; 0: no model */
    uint8_t join;         /* enum qres_join_state */
    uint8_t regime;       /* enum qres_regime of its own stream */
    uint8_t loss;         /* Q0.8, lower median of the open links */
    uint8_t open_count;   /* links that are open */
    uint8_t link_count;   /* entries in `links` */
    uint8_t digest[8];    /* equal digests imply equal global models */
    uint8_t reserved;
    uint16_t shown; /* authors whose global model can be compared */
    uint16_t same;  /* those whose model equals this node's */
    struct qres_link_report links[QRES_ACTIVE_MAX];
};

/* Fills in `report`. Cost: a copy and a scan of the window's updates. */
QRES_API void qres_node_report(const struct qres_node *node,
                               const struct qres_node_parts *parts,
                               struct qres_report *report);

#ifdef __cplusplus
}
#endif

#endif
