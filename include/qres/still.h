/*
 * qres/still.h: detects a sensor that is stuck at one value.
 *
 * Module: model (layer 2). Spec: spec/arithmetic.md 7.9.
 *
 * A stuck (`still`) sensor is easy to predict, so no regime reveals it. This
 * detector learns how long a healthy stream stays constant, and at which value
 * it rests. It works on any integer series, and requires no unit, clock or
 * neighbour.
 *
 * No function allocates. Threads must not share a detector.
 */
#ifndef QRES_STILL_H
#define QRES_STILL_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_STILL_ARM  256       /* runs to observe before any alarm */
#define QRES_STILL_MAX  (1 << 23) /* samples: the longest run that is learned */
#define QRES_STILL_SIZE 32        /* bytes of a packed detector */

/* A detector, 32 bytes. Zero it to initialise it. A byte copy is a snapshot. */
struct qres_still {
    int64_t last;     /* the newest sample */
    int64_t rest;     /* the value at which the stream often rests */
    uint32_t run;     /* consecutive samples equal to `last`, saturating */
    uint32_t longest; /* the longest healthy run; decays slowly */
    uint32_t age;     /* samples since `longest` last decayed */
    uint16_t runs;    /* completed runs, 0..QRES_STILL_ARM */
    uint8_t returns;  /* to `rest`; from 3 on, resting raises no alarm */
    uint8_t is_still; /* 1: the alarm is on */
};

/*
 * Adds a sample, which may be any int64. Omit missing samples: they neither end
 * nor extend a run, and do not change `is_still`.
 *
 * Returns 1 from the sample that makes the run too long until the value
 * changes, or else 0. Cost: a few comparisons and no division.
 */
QRES_API int qres_still_step(struct qres_still *still, int64_t sample);

/* Serialises the detector into QRES_STILL_SIZE bytes. */
QRES_API void qres_still_pack(const struct qres_still *still, uint8_t *bytes);
/*
 * Restores a detector from QRES_STILL_SIZE bytes; it continues as if
 * uninterrupted. Returns 0, or QRES_E_DATA, with `still` unchanged, if they are
 * invalid.
 */
QRES_MUST_CHECK QRES_API int qres_still_unpack(struct qres_still *still,
                                               const uint8_t *bytes);

/* Returns the run length that raises the alarm, as learned so far. */
static inline uint32_t qres_still_limit(const struct qres_still *still) {
    return 2 * still->longest + 9;
}

#ifdef __cplusplus
}
#endif

#endif
