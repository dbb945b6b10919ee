/*
 * qres/privacy.h: differential privacy for model updates.
 *
 * Module: privacy (layer 4). Spec: spec/privacy.md.
 *
 * A release is a noised update: a step of bounded length from the global model,
 * with discrete Gaussian noise on each coordinate. Its privacy loss accumulates
 * over the life of a device, and bounds what anyone can learn about the
 * samples.
 *
 * No function allocates, and all are thread-safe if the random source is.
 */
#ifndef QRES_PRIVACY_H
#define QRES_PRIVACY_H

#include "qres/trust.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- randomness --------------------------------------------------------- */

/*
 * A source of random bytes. Use the system's source, never a seed that others
 * can know: anyone who knows the noise can remove it. `fill` returns 0 after
 * filling all of `out`, or an error code, in which case nothing is released.
 */
struct qres_random {
    int (*fill)(void *context, uint8_t *out, size_t size);
    void *context;
};

/* ---- noise -------------------------------------------------------------- */

/* The largest supported variance. */
#define QRES_GAUSSIAN_VARIANCE_MAX ((uint64_t)1 << 56)

/*
 * Samples the discrete Gaussian distribution with mean 0 (spec/privacy.md 2).
 *
 *   variance  in   1..QRES_GAUSSIAN_VARIANCE_MAX
 *   out       out  [count]  all 0 on error
 *
 * Returns 0, QRES_E_ARG if `variance` is out of range, QRES_E_STATE if the
 * source is evidently not random, or the error of `random`.
 *
 * Consumes 30 to 80 random bytes per value. The running time leaks information
 * about the values, so draw them before a peer is waiting.
 */
QRES_MUST_CHECK QRES_API int
qres_gaussian_draw(const struct qres_random *random, uint64_t variance,
                   int64_t *out, size_t count);

/* The parameters of a release. `variance` is in units of 2^-32. */
struct qres_release {
    uint64_t variance; /* per coordinate, 1..QRES_GAUSSIAN_VARIANCE_MAX */
    uint32_t bound;    /* C, the L2 limit of a step, Q16.16; not 0 */
    uint32_t reserved;
};

/*
 * Computes a release: common + clip(values - common) + noise (spec/privacy.md
 * 3).
 *
 *   values  inout  [count]  the local model, Q16.16, then the release; all 0 on
 *                  error, so that no partial release remains
 *   common  in     [count]  the global model
 *   count   in     1..QRES_LENGTH_MAX
 *
 * Returns 0, QRES_E_ARG if the bound is 0, or an error of qres_gaussian_draw.
 */
QRES_MUST_CHECK QRES_API int
qres_release_make(const struct qres_release *release, int32_t *values,
                  const int32_t *common, size_t count,
                  const struct qres_random *random);

/* ---- accounting --------------------------------------------------------- */

/*
 * Losses (rho of zero-concentrated differential privacy) and epsilons are in
 * units of 2^-32. Delta is 1 / `odds`, where `odds` is at least 2. Rounding
 * never overstates privacy.
 */
#define QRES_LOSS_ONE ((uint64_t)1 << 32)
#define QRES_LOSS_MAX (QRES_LOSS_ONE << 10)

/*
 * Returns the loss of one release: bound^2 / (2 variance), rounded up. It
 * saturates at QRES_LOSS_MAX, which means effectively no privacy.
 */
QRES_API uint64_t qres_loss_release(const struct qres_release *release);

/*
 * Returns the smallest variance for which a release loses at most `loss`, or 0
 * if that exceeds QRES_GAUSSIAN_VARIANCE_MAX.
 */
QRES_API uint64_t qres_loss_variance(uint32_t bound, uint64_t loss);

/*
 * Returns the epsilon of a loss, rounded up by at most 2^-30, or UINT64_MAX if
 * the loss exceeds QRES_LOSS_MAX. Cost: 60 logarithms.
 */
QRES_API uint64_t qres_loss_epsilon(uint64_t loss, uint64_t odds);

/* Returns the largest loss whose epsilon is at most `epsilon`, or 0 if none. */
QRES_API uint64_t qres_loss_allowed(uint64_t epsilon, uint64_t odds);

#ifdef __cplusplus
}
#endif

#endif
