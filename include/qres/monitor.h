/*
 * qres/monitor.h: updates that do not vanish (VarianceMonitor).
 *
 * Room: model (layer 2). Spec: spec/arithmetic.md 7.8.
 *
 * Gradients are Q16.16 like all numbers here, so one of 10^-8 is 0. A loss
 * scale, a power of two, lifts them before they are rounded, travels with
 * them, and every reader takes it out again into weights of 48 fraction bits
 * (mixed precision training; Micikevicius et al., 2018). The monitor picks
 * the scale by what it sees leave.
 */
#ifndef QRES_MONITOR_H
#define QRES_MONITOR_H

#include "qres/neuron.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_LOSS_SCALE_MAX 40 /* 2^40 */
#define QRES_UPDATE_SIZE    (1 + QRES_WEIGHTS_SIZE)
#define QRES_MASTER_BITS    48 /* fraction of weights that are trained */
#define QRES_MONITOR_WINDOW 32 /* updates that are looked at together */

/* Zeroed is a start, with a scale of 2^0. */
struct qres_monitor {
    uint16_t lengths[33]; /* updates by the bit length of their largest */
    uint16_t updates;     /* of this window */
    uint32_t zeros;       /* mantissas that were 0, though the gradient not */
    uint8_t scale;        /* log2 of the loss scale, 0..QRES_LOSS_SCALE_MAX */
    uint8_t is_fixed;     /* 1: the scale stays as it is */
};

/*
 * An update as bytes: u8 scale, block of BFP-16.
 *
 *   monitor    inout  notes what was lost, and may change the scale for the
 *                     updates behind this one
 *   gradients  in     [QRES_LAG_COUNT]  units of 2^-fraction
 *   fraction   in     16..62
 *   out        out    [QRES_UPDATE_SIZE]
 *
 * Cost: 8 shifts and a block; each 32nd time some 30 comparisons.
 */
QRES_API void qres_update_pack(struct qres_monitor *monitor,
                               const int64_t *gradients, unsigned fraction,
                               uint8_t *out);

/*
 * Back to gradients in units of 2^-QRES_MASTER_BITS, without the scale. On
 * an error (QRES_E_DATA) `gradients` is untouched.
 */
QRES_MUST_CHECK QRES_API int qres_update_unpack(int64_t *gradients,
                                                const uint8_t *in);

/*
 * Scales a vector of any length so that it survives rounding to Q16.16. The
 * scale is the smallest multiple of 8 that gives the largest value 17 bits.
 *
 *   monitor    inout           gets the scale, unless it is fixed; `zeros`
 *                              becomes the number of values that vanished
 *   values     in     [count]  in units of 2^-fraction
 *   fraction   in              0 to 62
 *   scale_max  in              a multiple of 8, at most QRES_LOSS_SCALE_MAX
 *   out        out    [count]  in units of 2^-(16 + scale), rounded towards 0
 *                              and saturated; NULL: only choose the scale
 */
QRES_API void qres_monitor_scale(struct qres_monitor *monitor,
                                 const int32_t *values, size_t count,
                                 unsigned fraction, unsigned scale_max,
                                 int32_t *out);

/* Share of the window's mantissas that vanished, Q16. */
QRES_API uint32_t qres_monitor_vanished(const struct qres_monitor *monitor);

/* Weights while they are trained: -8 <= w < 8, units of 2^-48. */
struct qres_master {
    int64_t weights[QRES_LAG_COUNT];
};

/*
 * Descends: weights -= gradients * 2^rate, saturating at -8 and below 8.
 *
 *   rate  in  -30..30
 */
QRES_API void qres_master_apply(struct qres_master *master,
                                const int64_t *gradients, int rate);

/* The weights as a neuron has them: Q16.16, half up. */
QRES_API void qres_master_round(const struct qres_master *master,
                                int32_t *weights);

#ifdef __cplusplus
}
#endif

#endif
