/*
 * qres/singularity.h: detects that a swarm's model has converged.
 *
 * Module: model (layer 2). Spec: spec/arithmetic.md 7.7.
 *
 * Convergence (`singularity`) is determined from the errors that nodes measure
 * on held-out samples. These are aggregated by a trimmed mean, which stays
 * within the honest values if up to a quarter at either end are Byzantine.
 *
 * No function allocates, and all are thread-safe for distinct objects.
 */
#ifndef QRES_SINGULARITY_H
#define QRES_SINGULARITY_H

#include "qres/fix.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_SINGULARITY_LIMIT  655 /* relative error, Q16.16: 0.01 */
#define QRES_SINGULARITY_WINDOW 256 /* consecutive values within the limit */

/*
 * Returns a mean |error| divided by the calm residual scale, rounded half up
 * and saturated. 0 / 0 gives 0.
 */
QRES_API qres_q16 qres_relative_error(uint64_t error, uint64_t spread);

/*
 * Returns the mean without the lowest and highest quarters, rounded half up, or
 * the largest Q16.16 value if `count` is 0. Cost: O(count^2).
 *
 *   errors  inout  [count]  up to 65,536 values; sorted on return
 */
QRES_API qres_q16 qres_relative_merge(qres_q16 *errors, size_t count);

/* A convergence detector. Zero it to initialise it. */
struct qres_singularity {
    uint32_t below; /* consecutive values within the limit */
};

/*
 * Adds an aggregated error. Returns 1 when it completes a run of exactly
 * QRES_SINGULARITY_WINDOW values within QRES_SINGULARITY_LIMIT, or else 0.
 */
QRES_API int qres_singularity_step(struct qres_singularity *singularity,
                                   qres_q16 merged);

#ifdef __cplusplus
}
#endif

#endif
