/*
 * averager_memory.h: the arrays that follow a struct qres_averager.
 *
 * Module: swarm. Spec: spec/vector.md.
 *
 *     contributors [M] | model [N] | submission [N] | shard [d + 1] |
 *     member weights [M] | indexes [M][S], into the window's list
 */
#ifndef AVERAGER_MEMORY_H
#define AVERAGER_MEMORY_H

#include "qres/averager.h"

static inline struct qres_contributor *
averager_contributors(struct qres_averager *averager) {
    return (struct qres_contributor *)(averager + 1);
}

static inline int32_t *averager_model(struct qres_averager *averager) {
    return (int32_t *)(averager_contributors(averager) +
                       averager->policy.authors);
}

static inline int32_t *averager_submission(struct qres_averager *averager) {
    return averager_model(averager) + qres_policy_length(&averager->policy);
}

static inline int32_t *averager_shard(struct qres_averager *averager) {
    return averager_submission(averager) +
           qres_policy_length(&averager->policy);
}

static inline uint16_t *
averager_member_weights(struct qres_averager *averager) {
    return (uint16_t *)(averager_shard(averager) + averager->policy.dimension +
                        1);
}

static inline uint16_t *averager_indexes(struct qres_averager *averager) {
    return averager_member_weights(averager) + averager->policy.authors;
}

/* Sets the fields of the model that follow from its contributors and error. */
static inline void averager_describe_model(struct qres_averager *averager) {
    struct qres_global_model *model = &averager->model;

    model->step = averager_contributors(averager)[0].step;
    model->round =
        (model->step + 1) * qres_policy_step_rounds(&averager->policy) - 1;
    model->is_converged = model->error <= QRES_SINGULARITY_LIMIT;
}

/*
 * Computes the global model of the window's round or the one before, provided
 * that its window digest is still `state_digest`. Returns 1 if it is a new
 * model; otherwise the previous one stays.
 */
int qres_averager_compute(struct qres_averager *averager,
                          const struct qres_node_parts *parts, uint64_t round);

#endif
