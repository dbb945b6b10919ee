/*
 * qres/aggregate.h: the rules that combine model updates into one model.
 *
 * Module: swarm. Spec: spec/protocol.md 6.2.
 *
 * All functions use integers only and do not allocate. Their results do not
 * depend on the order of the members. Threads must not share scratch memory.
 */
#ifndef QRES_AGGREGATE_H
#define QRES_AGGREGATE_H

#include "qres/reputation.h"
#include "qres/window.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_FRESHNESS_MAX 256u       /* weight of an update that is current */
#define QRES_UNCLIPPED     (1u << 24) /* clipping factor 1, Q8.24 */

/* Scratch memory of an aggregation. */
struct qres_aggregate_work {
    uint32_t factors[QRES_AUTHORS_MAX];
};

/* The vectors of `count` members, each with `length` coordinates. */
struct qres_updates {
    /*
     * Returns one coordinate. If this is NULL, `context` points to
     * int32_t[count][length].
     */
    int32_t (*value)(const void *context, size_t member, size_t index);
    const void *context;
    const uint16_t *weights; /* [count]; NULL: `weight` gives them */
    size_t count;            /* 1 to QRES_AUTHORS_MAX */
    size_t length;           /* 1 to QRES_LENGTH_MAX */
    struct qres_aggregate_work *work;
    /* Returns the weight of a member. If this is NULL too, all weigh 1. */
    uint16_t (*weight)(const void *context, size_t member);
};

/*
 * Aggregates updates. The trimmed mean ignores their weights.
 *
 *   model  out  [length]  in the unit of the updates
 *
 * Cost: one sort per coordinate, and for QRES_RULE_CLIPPED four more passes
 * over the updates.
 */
QRES_API void qres_aggregate(const struct qres_updates *updates,
                             enum qres_rule rule, int32_t *model);

/*
 * Computes the factors that shorten each member's offset from a model to the
 * median length of all offsets, or to 0 if it is over three times as long.
 *
 *   model    in   [length]
 *   factors  out  [count]   0 to QRES_UNCLIPPED
 */
QRES_API void qres_aggregate_factors(const struct qres_updates *updates,
                                     const int32_t *model, uint32_t *factors);

/*
 * Moves a model by the weighted mean of the clipped offsets. If all weights
 * are 0, the model stays.
 *
 *   factors  in     [count]   NULL: nothing is clipped
 *   model    inout  [length]
 */
QRES_API void qres_aggregate_move(const struct qres_updates *updates,
                                  const uint32_t *factors, int32_t *model);

/*
 * Returns the freshness weight of an update: QRES_FRESHNESS_MAX, halved for
 * each step by which it is older than the median update, and at least 1.
 */
QRES_API uint16_t qres_aggregate_freshness(uint64_t step, uint64_t median_step);

/*
 * Computes a node's local view of a swarm that shares the built-in model: the
 * mean of the clipped updates, weighted by reputation and freshness. For a
 * vector swarm, see qres_averager_view().
 *
 *   state  inout  from qres_window_state() on this window, with a model; only
 *                 its scratch memory changes
 *   own    in     the node's serial; it trusts itself fully
 *   view   out    [d]  Q16.16; the global model if no contributor is trusted
 */
QRES_API void qres_state_view(struct qres_state *state,
                              const struct qres_window *window,
                              const struct qres_reputation *reputation,
                              uint64_t own, int32_t *view);

#ifdef __cplusplus
}
#endif

#endif
