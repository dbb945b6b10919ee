/*
 * qres/reputation.h: rates peers by testing their weights on local samples.
 *
 * Module: mind (layer 4). Spec: spec/mind.md 8.
 *
 * A node can test a peer's eight weights if it has samples of the same kind.
 * Weights are harmful if their error exceeds 1.5 times that of zero weights.
 * Distance from the majority is not used: it would ban honest members with
 * different sensors, and miss Byzantine nodes that collude.
 *
 * Reputation is local. It determines which peers a node accepts and learns
 * from, and never affects the global model. An author is identified by the
 * serial of its certificate. No function allocates, and all are thread-safe for
 * distinct objects.
 */
#ifndef QRES_REPUTATION_H
#define QRES_REPUTATION_H

#include "qres/mind.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- testing weights ----------------------------------------------------- */

#define QRES_MEASURE_COUNT   256 /* samples on which weights are tested */
#define QRES_MEASURE_LEAST   16  /* non-zero inputs required for a test */
#define QRES_MEASURE_VERDICT 64  /* non-zero inputs required to rate a peer */

/* A test set (`measure`): the differences of a node's recent samples. */
struct qres_measure {
    int32_t inputs[QRES_LAG_COUNT + QRES_MEASURE_COUNT]; /* oldest first */
    uint32_t count;                                      /* inputs in use */
    uint32_t moved; /* inputs that are not 0 */
    uint64_t none;  /* cost of zero weights; 0: too little data for a test */
};

/*
 * Builds a test set from samples.
 *
 *   samples  in  [count]  oldest first; only the last 265 are used
 *   shift    in  0..QRES_SHIFT_MAX, that of the stream's NLMS predictor
 */
QRES_API void qres_measure_take(struct qres_measure *measure,
                                const int64_t *samples, size_t count,
                                unsigned shift);

/* Builds a test set from a learner's recent samples. `desk` is scratch. */
QRES_API void qres_mind_measure(const struct qres_mind *mind,
                                struct qres_mind_desk *desk,
                                struct qres_measure *measure);

/*
 * Returns the cost of any Q16.16 weights: the sum of |error| over the test set,
 * in the unit of its inputs. measure->none must not be 0. Performs 2,048
 * multiplications.
 */
QRES_API uint64_t qres_measure_cost(const struct qres_measure *measure,
                                    const int32_t weights[QRES_LAG_COUNT]);

/*
 * Checks a copy of a node's weights before publication, because untested
 * weights could make it appear Byzantine. Zeroes the copy if it costs more than
 * 9/8 of measure->none, or if that is 0. The predictor keeps its weights, since
 * the sensor may merely be idle.
 *
 * Returns 1 if `weights` is unchanged, or 0 if it was zeroed.
 */
QRES_API int qres_measure_vouch(const struct qres_measure *measure,
                                int32_t weights[QRES_LAG_COUNT]);

/* ---- points ---------------------------------------------------------------*/

#define QRES_POINTS_START   50  /* initial reputation, 0.5 */
#define QRES_POINTS_MOST    100 /* the maximum, 1.0 */
#define QRES_POINTS_LEAST   20  /* the minimum to be trusted, 0.2 */
#define QRES_POINTS_GOOD    2   /* added for a harmless update */
#define QRES_POINTS_HARM    8   /* subtracted for a harmful update */
#define QRES_POINTS_FAULT   15  /* subtracted for a proven fault */
#define QRES_POINTS_TERM    8   /* windows that distrust lasts */
#define QRES_REPUTATION_MAX 128 /* authors */

/*
 * Renewing a certificate adds this to its serial (spec/certificates.md 1).
 * Authors that differ by a multiple of it have one reputation.
 */
#define QRES_SERIAL_STRIDE UINT64_C(7207200000)

/* A table of reputations, without pointers. Zero it to initialise it. */
struct qres_reputation {
    uint64_t authors[QRES_REPUTATION_MAX];
    uint8_t points[QRES_REPUTATION_MAX];
    uint8_t words[QRES_REPUTATION_MAX]; /* verdicts so far, saturating */
    uint32_t count;                     /* authors in the table */
    uint32_t window;                    /* number of the current window */
    uint8_t since[QRES_REPUTATION_MAX]; /* of the last harm, window mod 256 */
};

/* The rating of an update: harmless, harmful, or a proven fault. */
enum qres_verdict { QRES_VERDICT_GOOD, QRES_VERDICT_HARM, QRES_VERDICT_FAULT };

/*
 * Records a verdict on an author. If the table is full, evicts the author whose
 * points are closest to QRES_POINTS_START.
 */
QRES_API void qres_reputation_note(struct qres_reputation *reputation,
                                   uint64_t author, enum qres_verdict verdict);

/* Returns 0..QRES_POINTS_MOST, or QRES_POINTS_START for an unknown author. */
QRES_API unsigned
qres_reputation_points(const struct qres_reputation *reputation,
                       uint64_t author);

/*
 * Advances to `window`, the round divided by policy.history. A distrusted
 * author that did no harm in the last QRES_POINTS_TERM windows returns to
 * QRES_POINTS_LEAST, because either node's sensor may have been repaired. Its
 * next harmful update makes it distrusted again.
 *
 * Returns the number of authors that regained trust.
 */
QRES_API uint32_t qres_reputation_advance(struct qres_reputation *reputation,
                                          uint64_t window);

/* Returns the windows until an author is trusted again, or 0 if it is now. */
QRES_API unsigned qres_reputation_wait(const struct qres_reputation *reputation,
                                       uint64_t author);

/*
 * Rates weights from a sensor of the same kind. measure->none must not be 0.
 * Weights that predict noise never count as harmful, because an honest member
 * learns them from an idle, flickering sensor.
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
