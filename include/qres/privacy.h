/*
 * qres/privacy.h: what a member says, blurred by noise that is accounted for.
 *
 * Room: privacy (layer 4). Spec: spec/privacy.md.
 *
 * A release is a step of bounded length away from what all know, with discrete
 * Gaussian noise on each coordinate. Its loss adds up over the life of a
 * device, and says how much anybody can learn about the samples behind it.
 */
#ifndef QRES_PRIVACY_H
#define QRES_PRIVACY_H

#include "qres/trust.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- randomness --------------------------------------------------------- */

/*
 * Where random bytes come from: the system's source, never a seed that others
 * can know, as who knows the noise takes it off. Returns 0 when all of `out`
 * is filled, else a result code; then nothing is released.
 */
struct qres_random {
    int (*fill)(void *context, uint8_t *out, size_t size);
    void *context;
};

/* ---- noise -------------------------------------------------------------- */

#define QRES_GAUSSIAN_VARIANCE_MAX ((uint64_t)1 << 56)

/*
 * Draws numbers of the discrete Gaussian distribution around 0.
 *
 *   random    in
 *   variance  in           1..QRES_GAUSSIAN_VARIANCE_MAX
 *   out       out [count]  on error all are 0
 *   count     in
 *
 * Returns 0, or
 *   QRES_E_ARG    variance outside its range
 *   QRES_E_STATE  the source repeats itself, and is none
 *   or what `random` returned
 *
 * Cost: 30 to 80 random bytes a number. The time it takes tells something of
 * the numbers: draw before anybody waits. Spec: spec/privacy.md 2.
 */
QRES_MUST_CHECK QRES_API int
qres_gaussian_draw(const struct qres_random *random, uint64_t variance,
                   int64_t *out, size_t count);

/* How a member blurs what it says. */
struct qres_release {
    uint64_t variance; /* of the noise on each coordinate, in 2^-32:
                          1..QRES_GAUSSIAN_VARIANCE_MAX */
    uint32_t bound;    /* C, the longest step, Q16.16, 1 or more */
    uint32_t reserved;
};

/*
 * Makes what a member may say of its model: common + clip(own - common) +
 * noise.
 *
 *   release  in
 *   values   inout [count]  its own model, Q16.16; then the release. On error
 *                           all are 0, as half a release is none
 *   common   in    [count]  what all know already
 *   count    in             1..QRES_LENGTH_MAX
 *   random   in
 *
 * Returns 0, or an error of qres_gaussian_draw(); QRES_E_ARG also for a bound
 * of 0. Spec: spec/privacy.md 3.
 */
QRES_MUST_CHECK QRES_API int
qres_release_make(const struct qres_release *release, int32_t *values,
                  const int32_t *common, size_t count,
                  const struct qres_random *random);

/* ---- accounting --------------------------------------------------------- */

/*
 * Losses (rho of zero-concentrated differential privacy) and epsilons are in
 * units of 2^-32. Delta is one in `odds`, 2 or more. All roundings are against
 * the one who claims.
 */
#define QRES_LOSS_ONE ((uint64_t)1 << 32)
#define QRES_LOSS_MAX (QRES_LOSS_ONE << 10)

/*
 * Of one release: bound^2 / (2 variance), rounded up; at most QRES_LOSS_MAX,
 * which is as good as no privacy.
 */
QRES_API uint64_t qres_loss_release(const struct qres_release *release);

/* The least variance with which a release loses at most `loss`; 0: there is
 * none up to QRES_GAUSSIAN_VARIANCE_MAX. */
QRES_API uint64_t qres_loss_variance(uint32_t bound, uint64_t loss);

/*
 * The epsilon of a loss: never below the exact value, and at most 2^-30 above
 * it. UINT64_MAX beyond QRES_LOSS_MAX. Cost: 60 logarithms.
 */
QRES_API uint64_t qres_loss_epsilon(uint64_t loss, uint64_t odds);

/* The greatest loss whose epsilon is at most that; 0: none is small enough. */
QRES_API uint64_t qres_loss_allowed(uint64_t epsilon, uint64_t odds);

#ifdef __cplusplus
}
#endif

#endif
