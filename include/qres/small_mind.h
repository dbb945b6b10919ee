/*
 * qres/small_mind.h: a minimal stream learner for swarm members.
 *
 * Module: mind (layer 4). Spec: spec/mind.md 9.
 *
 * The learner of qres/mind.h requires 9 KB and 33 KB of scratch memory. This
 * one requires 0.7 KB and has no genes or regimes. It keeps only the NLMS
 * predictor, whose eight weights members share, and recent sample differences,
 * on which it tests the global model.
 *
 * Pass each sample to qres_small_mind_push, and fill parts.model with
 * qres_small_mind_word. On QRES_NOTE_STATE, pass parts.merged to
 * qres_small_mind_merge.
 *
 * `measure` is scratch memory. It may overlap the node's `work`, which is free
 * between steps. No function allocates. Threads must not share a learner or its
 * scratch memory.
 */
#ifndef QRES_SMALL_MIND_H
#define QRES_SMALL_MIND_H

#include "qres/reputation.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The number of sample differences that a learner keeps. */
#define QRES_SMALL_MIND_STEPS (QRES_LAG_COUNT + QRES_MEASURE_COUNT)

/* A small stream learner. It has no pointers. The fields are private. */
struct qres_small_mind {
    struct qres_model model;
    int16_t steps[QRES_SMALL_MIND_STEPS]; /* ring buffer of differences */
    uint16_t count;                       /* entries in use */
    uint16_t next;                        /* index of the next entry */
    uint8_t scale;
    uint8_t is_begun; /* 0: the next sample starts a run */
    uint8_t reserved[2];
};

/*
 * Initialises a learner. `scale` is 0 if sample differences fit in 16 bits, or
 * else qres_model_scale() of earlier samples of the same kind.
 */
QRES_API void qres_small_mind_init(struct qres_small_mind *mind,
                                   unsigned scale);

/* Learns and stores the next sample. Cost: that of qres_model_learn(). */
QRES_API void qres_small_mind_push(struct qres_small_mind *mind,
                                   int64_t sample);

/* Reports a gap. The next sample does not count as a prediction error. */
QRES_API void qres_small_mind_pause(struct qres_small_mind *mind);

/* Returns the prediction of the next sample. */
static inline int64_t
qres_small_mind_predict(const struct qres_small_mind *mind) {
    return qres_model_predict(&mind->model);
}

/*
 * Gets the weights to publish, Q16.16: the learner's own, or zeros if they fail
 * qres_measure_vouch on its recent samples. Cost: 4,096 multiplications.
 */
QRES_API void qres_small_mind_word(const struct qres_small_mind *mind,
                                   struct qres_measure *measure,
                                   int32_t weights[QRES_LAG_COUNT]);

/*
 * Installs aggregated weights if they reduce the error on recent samples by
 * more than 1/32. With fewer than 64 non-zero differences to test on, installs
 * them untested.
 *
 *   weights  in  Q16.16; rejected if any is outside -8..8
 *
 * Returns 1 if they were installed, or else 0. Cost: 6,144 multiplications.
 */
QRES_API int qres_small_mind_merge(struct qres_small_mind *mind,
                                   struct qres_measure *measure,
                                   const int32_t weights[QRES_LAG_COUNT]);

#ifdef __cplusplus
}
#endif

#endif
