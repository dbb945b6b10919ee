/*
 * merge.h: how far the values that were merged lie apart.
 *
 * Room: swarm. Spec: spec/protocol.md 6.2.
 */
#ifndef QRES_MERGE_H
#define QRES_MERGE_H

#include "qres/aggregate.h"

#define MERGE_COUNT_MAX 256 /* members of a committee swarm */

/*
 * qres_aggregate() for up to MERGE_COUNT_MAX members. `words` and `bytes` have
 * one element per member and replace updates->work. QRES_RULE_MEAN uses
 * neither.
 */
void qres_merge_updates(const struct qres_updates *updates, enum qres_rule rule,
                        uint32_t *words, uint8_t *bytes, int32_t *model);

/* Sorts in ascending order. */
void qres_merge_sort(int32_t *values, size_t count);

/* sum / count, rounded half to even. */
int64_t qres_merge_divide(int64_t sum, uint64_t count);

/* Values that are left out at each end. */
static inline size_t merge_trimmed_count(size_t count) {
    return 9 * count / 20;
}

/* Variance of those that qres_merge_trimmed() kept, Q16.16, of its result. */
int32_t qres_merge_variance(const int32_t *values, size_t count, int32_t mean);

/* An aggregation uses the column of a state as its scratch memory. */
static inline struct qres_aggregate_work *merge_work(struct qres_state *state) {
    _Static_assert(sizeof state->work.column ==
                       sizeof(struct qres_aggregate_work),
                   "the column is large enough");
    return (void *)state->work.column;
}

/*
 * Multiplies a freshness weight by the reputation of an author, as seen by the
 * node `own`. Returns 0 for an author that is distrusted.
 */
static inline uint16_t merge_weigh(const struct qres_reputation *reputation,
                                   uint64_t own, uint64_t author,
                                   uint16_t freshness) {
    unsigned points = author == own
                          ? QRES_POINTS_MOST
                          : qres_reputation_points(reputation, author);

    return (uint16_t)(points < QRES_POINTS_LEAST ? 0 : points * freshness);
}

#endif
