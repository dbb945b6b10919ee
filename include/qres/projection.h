/*
 * qres/projection.h: maps a model's weights to a swarm's coefficients and back.
 *
 * Module: swarm. Spec: spec/projection.md.
 *
 * The functions process any span of the weights, in any order, so the model
 * need not be contiguous or fit in RAM. They require a verified training policy
 * with QRES_PROJECTION_FIXED. They are thread-safe, do not allocate and use no
 * floating-point instructions.
 */
#ifndef QRES_PROJECTION_H
#define QRES_PROJECTION_H

#include "qres/training.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Weights have the processor's byte order and need not be aligned. */
enum qres_weight_type {
    QRES_WEIGHT_F32,
    QRES_WEIGHT_F64,
    QRES_WEIGHT_F16,
    QRES_WEIGHT_I8,
    QRES_WEIGHT_I16,
    QRES_WEIGHT_I32
};

/* Consecutive weights of one type, such as a layer or a part of one. */
struct qres_weight_span {
    uint32_t first; /* index in the model: spec/projection.md 1.2 */
    uint32_t count;
    uint8_t type;          /* enum qres_weight_type */
    uint8_t fraction_bits; /* of an integer type, 0 to 31 */
};

/*
 * Computes a span of the global model. Results saturate.
 *
 *   initial       in   [span->count]  the initial weights
 *   coefficients  in   [K]
 *   weights       out  [span->count]  may be the same array as `initial`
 *
 * Returns 0, QRES_E_ARG if the span is invalid or the policy has no projection,
 * or QRES_E_RANGE, with `weights` incomplete, if a weight is not finite.
 */
QRES_MUST_CHECK QRES_API int qres_projection_rebuild(
    const struct qres_training *training, const struct qres_weight_span *span,
    const void *initial, const int32_t *coefficients, void *weights);

/*
 * Adds the change of a span to the sums of the buckets. Set the sums to zero
 * first, and add each weight at most once. Omitted weights count as unchanged.
 *
 *   base     in      [span->count]  the global model before local training
 *   trained  in      [span->count]
 *   sums     in/out  [K]
 *
 * Returns 0, QRES_E_ARG as above, or QRES_E_RANGE if a weight is not finite or
 * its change is too large. After QRES_E_RANGE, discard the sums.
 */
QRES_MUST_CHECK QRES_API int
qres_projection_add(const struct qres_training *training,
                    const struct qres_weight_span *span, const void *base,
                    const void *trained, int64_t *sums);

/*
 * Applies the gain, giving the change to pass to qres_committee_submit().
 *
 *   sums    in   [K]
 *   change  out  [K]
 *
 * Returns 0, QRES_E_ARG if the policy has no projection, or QRES_E_RANGE, with
 * `change` incomplete, if a value does not fit.
 */
QRES_MUST_CHECK QRES_API int
qres_projection_finish(const struct qres_training *training,
                       const int64_t *sums, int32_t *change);

#ifdef __cplusplus
}
#endif

#endif
