/*
 * qres/monitor.h: loss scaling, which keeps small updates from underflowing.
 *
 * Module: model (layer 2). Spec: spec/arithmetic.md 7.8.
 *
 * A gradient of 10^-8 rounds to 0 in Q16.16. Gradients are therefore multiplied
 * by a power of two, the loss scale, before rounding. The scale is sent with
 * them, and receivers divide by it and update weights with 48 fraction bits
 * (Micikevicius et al., Mixed Precision Training, 2018). A monitor
 * (VarianceMonitor) chooses the scale from the magnitudes of outgoing updates.
 *
 * No function allocates. Threads must not share a monitor or master weights.
 */
#ifndef QRES_MONITOR_H
#define QRES_MONITOR_H

#include "qres/neuron.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_LOSS_SCALE_MAX 40 /* log2 of the largest loss scale */
#define QRES_UPDATE_SIZE    (1 + QRES_WEIGHTS_SIZE) /* bytes of an update */
#define QRES_MASTER_BITS    48 /* fraction bits of master weights */
#define QRES_MONITOR_WINDOW 32 /* updates per window of statistics */

/* Chooses the loss scale. A zeroed monitor is valid, with a scale of 2^0. */
struct qres_monitor {
    uint16_t lengths[33]; /* histogram of each update's largest bit length */
    uint16_t updates;     /* of this window */
    uint32_t zeros;       /* non-zero gradients that were rounded to 0 */
    uint8_t scale;        /* log2 of the loss scale, 0..QRES_LOSS_SCALE_MAX */
    uint8_t is_fixed;     /* 1: never adjust the scale */
};

/*
 * Serialises an update as a u8 scale and a BFP-16 block.
 *
 *   monitor    inout  records underflows, and may change the scale for this
 *                     update or later ones
 *   gradients  in     [QRES_LAG_COUNT]  in units of 2^-fraction
 *   fraction   in     16 to 62
 *   out        out    [QRES_UPDATE_SIZE]
 *
 * Cost: normally 8 shifts and one block, plus about 30 comparisons per window.
 */
QRES_API void qres_update_pack(struct qres_monitor *monitor,
                               const int64_t *gradients, unsigned fraction,
                               uint8_t *out);

/*
 * Parses QRES_UPDATE_SIZE bytes into QRES_LAG_COUNT unscaled gradients, in
 * units of 2^-QRES_MASTER_BITS. Returns 0, or QRES_E_DATA, with `gradients`
 * unchanged, if the update is malformed.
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

/* Returns the fraction of this window's gradients that underflowed, Q16. */
QRES_API uint32_t qres_monitor_vanished(const struct qres_monitor *monitor);

/* High-precision weights for training: -8 <= w < 8, in units of 2^-48. */
struct qres_master {
    int64_t weights[QRES_LAG_COUNT];
};

/*
 * Performs a gradient descent step, weights -= gradients * 2^rate, saturating.
 *
 *   gradients  in  [QRES_LAG_COUNT]  in units of 2^-48
 *   rate       in  -30 to 30
 */
QRES_API void qres_master_apply(struct qres_master *master,
                                const int64_t *gradients, int rate);

/* Writes the QRES_LAG_COUNT weights in Q16.16, rounded half up. */
QRES_API void qres_master_round(const struct qres_master *master,
                                int32_t *weights);

#ifdef __cplusplus
}
#endif

#endif
