/*
 * qres/reputation.h: what a member thinks of others, by what their words cost.
 *
 * Room: mind (layer 4). Spec: spec/mind.md 8.
 *
 * A member says eight weights. Whoever has samples of the same kind can try
 * them on these: weights whose errors are half as large again as without any do
 * harm, whoever says them. Distance from what most say is no measure: it bans
 * honest members whose sensor is another, and never finds liars who agree.
 *
 * An opinion guards the one who has it, and nobody else: whom it takes as a
 * peer, and whose words it learns from. It never enters the state that a swarm
 * computes together.
 */
#ifndef QRES_REPUTATION_H
#define QRES_REPUTATION_H

#include "qres/mind.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- a measure of weights -------------------------------------------------*/

#define QRES_MEASURE_COUNT   256 /* samples that weights are tried on */
#define QRES_MEASURE_LEAST   16  /* that moved; fewer tell nothing */
#define QRES_MEASURE_VERDICT 64  /* that moved, to judge others by */

/* One's own last samples, by which weights are measured. */
struct qres_measure {
    int32_t inputs[QRES_LAG_COUNT + QRES_MEASURE_COUNT]; /* oldest first */
    uint32_t count;
    uint32_t moved; /* inputs that are not 0 */
    uint64_t none;  /* cost of eight zeros; 0: there is no measure yet */
};

/*
 * Takes samples as a measure.
 *
 *   samples  in  [count]  oldest first; the last 265 of them count
 *   shift    in  of inputs, 0..QRES_SHIFT_MAX: that of the stream's neuron
 */
QRES_API void qres_measure_take(struct qres_measure *measure,
                                const int64_t *samples, size_t count,
                                unsigned shift);

/* The last samples of a mind. */
QRES_API void qres_mind_measure(const struct qres_mind *mind,
                                struct qres_mind_desk *desk,
                                struct qres_measure *measure);

/*
 * What weights cost on these samples: the sum of |error|, in units of inputs.
 *
 *   measure  in  with `none` not 0
 *   weights  in  [QRES_LAG_COUNT]  Q16.16, any
 *
 * Cost: 2,048 multiplications.
 */
QRES_API uint64_t qres_measure_cost(const struct qres_measure *measure,
                                    const int32_t weights[QRES_LAG_COUNT]);

/*
 * What a node may say of its own weights: as they are if they cost at most 9/8
 * of none here, else eight zeros. Its neuron keeps them: the sensor may only
 * rest. Who repeats what it was told and never tried would be taken for a liar.
 *
 * Returns 1 if the weights stay, 0 if they are zeros now.
 */
QRES_API int qres_measure_vouch(const struct qres_measure *measure,
                                int32_t weights[QRES_LAG_COUNT]);

/* ---- points ---------------------------------------------------------------*/

#define QRES_POINTS_START   50  /* of 100: 0.5 */
#define QRES_POINTS_MOST    100 /* 1 */
#define QRES_POINTS_LEAST   20  /* 0.2; who has fewer is not trusted */
#define QRES_POINTS_GOOD    2   /* + 0.02 for each word that does no harm */
#define QRES_POINTS_HARM    8   /* - 0.08 for one that does */
#define QRES_POINTS_FAULT   15  /* - 0.15 for what was proved */
#define QRES_POINTS_TERM    8   /* windows that distrust lasts */
#define QRES_REPUTATION_MAX 128 /* authors */

/*
 * Renewing a certificate adds this to its serial (spec/certificates.md 1).
 * Authors that differ by a multiple of it have one reputation.
 */
#define QRES_SERIAL_STRIDE UINT64_C(7207200000)

/* Zeroed is a start: all others are strangers. Plain memory. */
struct qres_reputation {
    uint64_t authors[QRES_REPUTATION_MAX];
    uint8_t points[QRES_REPUTATION_MAX];
    uint8_t words[QRES_REPUTATION_MAX]; /* verdicts so far, saturating */
    uint32_t count;
    uint32_t window;                    /* the present one */
    uint8_t since[QRES_REPUTATION_MAX]; /* of the last harm, window mod 256 */
};

enum qres_verdict { QRES_VERDICT_GOOD, QRES_VERDICT_HARM, QRES_VERDICT_FAULT };

/*
 * Notes a verdict. Where there is no room, the one who is nearest to the start
 * is forgotten.
 */
QRES_API void qres_reputation_note(struct qres_reputation *reputation,
                                   uint64_t author, enum qres_verdict verdict);

/* 0..QRES_POINTS_MOST; of a stranger QRES_POINTS_START. */
QRES_API unsigned
qres_reputation_points(const struct qres_reputation *reputation,
                       uint64_t author);

/*
 * Time goes on: `window` is the number of the present one, the round by H. Who
 * is not trusted, and did no harm in the last QRES_POINTS_TERM windows, has the
 * least points that are trusted. A sensor may have been mended, the author's or
 * one's own; the next word that does harm takes them away again.
 *
 * Returns how many authors are trusted again.
 */
QRES_API uint32_t qres_reputation_advance(struct qres_reputation *reputation,
                                          uint64_t window);

/* Windows until an author is trusted again; 0: it is. */
QRES_API unsigned qres_reputation_wait(const struct qres_reputation *reputation,
                                       uint64_t author);

/*
 * The verdict on weights of a sensor of one's own kind, of which there has to
 * be a measure. What predicts noise is never held against its author: that is
 * what an honest member learns whose sensor rests, and flickers.
 *
 * Returns QRES_VERDICT_GOOD or QRES_VERDICT_HARM.
 */
QRES_API enum qres_verdict
qres_measure_verdict(const struct qres_measure *measure,
                     const int32_t weights[QRES_LAG_COUNT]);

#ifdef __cplusplus
}
#endif

#endif
