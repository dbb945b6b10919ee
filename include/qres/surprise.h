/*
 * qres/surprise.h: the anomaly score of a sample, in bits.
 *
 * Module: model (layer 2). Spec: spec/arithmetic.md 7.5.
 *
 * The anomaly score (`surprise`) is the code length of a residual under a
 * distribution whose only parameter is the residual scale (`spread`). It
 * requires no coder, is the same at every level, and drives qres/regime.h.
 *
 * No function allocates, and all are thread-safe for distinct objects.
 */
#ifndef QRES_SURPRISE_H
#define QRES_SURPRISE_H

#include "qres/model.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_SURPRISE_ONE  256   /* one bit, Q8.8 */
#define QRES_SURPRISE_MAX  32767 /* bits, Q8.8 */
#define QRES_SURPRISE_RING 256   /* samples that are kept */

/* Updates a residual scale with a prediction error, as a predictor does. */
static inline void qres_spread_note(struct qres_spread *spread, int64_t error) {
    uint64_t most = (uint64_t)1 << 54;
    uint64_t size = qres_abs64(error);

    size = size < most ? size : most;
    spread->slow += size;
    spread->slow -= spread->slow >> 4;
    spread->fast += 8 * size;
    spread->fast -= spread->fast >> 1;
}

/*
 * Returns the code length of a residual e in bits, Q8.8, 0..QRES_SURPRISE_MAX.
 * The distribution is a discretised Laplace with mean |e| = spread / 12, whose
 * tail beyond 6 means falls as 1 / e^2.
 *
 *   error   in  sample - prediction
 *   spread  in  qres_model_spread before the sample was learned
 *
 * Cost: a multiplication, or a logarithm in the tail.
 */
QRES_API uint32_t qres_surprise_bits(int64_t error, uint64_t spread);

/* Recent anomaly scores and their moving average. Zero it to initialise it. */
struct qres_surprise {
    uint16_t ring[QRES_SURPRISE_RING]; /* Q8.8 */
    uint32_t count;                    /* samples, mod 2^32 */
    uint32_t sum;                      /* of the ring */
    uint32_t mean; /* moving average with weight 1/16, in bits, Q12 */
};

/* Records a result of qres_surprise_bits, in constant time. */
QRES_API void qres_surprise_note(struct qres_surprise *surprise, uint32_t bits);

/* Returns the score `age` < QRES_SURPRISE_RING samples ago; 0 is the newest. */
static inline uint32_t qres_surprise_at(const struct qres_surprise *surprise,
                                        unsigned age) {
    return surprise->ring[(surprise->count - 1 - age) % QRES_SURPRISE_RING];
}

/* Returns the moving average of the scores in bits, Q8.8. */
static inline uint32_t
qres_surprise_mean(const struct qres_surprise *surprise) {
    return surprise->mean >> 4;
}

#ifdef __cplusplus
}
#endif

#endif
