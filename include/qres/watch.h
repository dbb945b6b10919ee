/*
 * qres/watch.h: detects a faulty sensor by comparing it with its neighbours.
 *
 * Module: watch (layer 1). Spec: spec/arithmetic.md 8.
 *
 * A watch learns the usual differences between sensors of one kind. A sensor
 * that departs from them while the others agree is suspect. For an offline
 * sensor, the neighbours provide an estimate and its error bound.
 *
 * Call qres_watch_step for each sensor once per hour with hourly means, or with
 * single readings if they are less frequent. Pass QRES_WATCH_NONE for a
 * neighbour that is missing, stuck or suspect, so that it has no vote.
 *
 * A sensor that is suspect for four weeks is assumed to have been moved or
 * replaced, and its watch restarts. If `hours` is 0 after a step with a value,
 * zero that sensor's entry in the `peers` of the other watches.
 *
 * No function allocates. Threads must not share a watch.
 */
#ifndef QRES_WATCH_H
#define QRES_WATCH_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_WATCH_PEERS 8         /* neighbours per sensor */
#define QRES_WATCH_NONE  INT32_MIN /* marks a missing value */
#define QRES_WATCH_MOST  2097152   /* values are clamped to +-2^21 */
#define QRES_WATCH_READY 240       /* hours before the first verdict */

/* The usual difference between two sensors, in 1/64 of the values' unit. */
struct qres_watch_peer {
    int32_t usual; /* own value - theirs */
    uint32_t off;  /* mean absolute deviation from it; 0: no data yet */
};

/* One sensor's comparison with its neighbours. */
struct qres_watch {
    struct qres_watch_peer peers[QRES_WATCH_PEERS];
    uint32_t error;   /* mean |error| of the estimate, in 1/64 units */
    uint32_t bound;   /* 95th percentile of |error|, in 1/64 units */
    uint32_t sway;    /* mean magnitude of `slow` */
    int16_t slow;     /* 40-hour mean of the disagreement; 4096: usual */
    uint16_t rough;   /* the variability of that disagreement */
    uint16_t hours;   /* hours observed, up to 1024 */
    uint16_t suspect; /* hours since it became suspect; 0: trusted */
};

/* The result of qres_watch_step. */
struct qres_watch_answer {
    int32_t expected; /* the neighbours' estimate, or QRES_WATCH_NONE */
    uint32_t bound;   /* 95% of readings were this close to the estimate */
    uint8_t voters;   /* neighbours that contributed, 0..8 */
    uint8_t suspect;  /* 1: they disagree with this sensor */
};

/* Initialises a watch with no history. */
QRES_API void qres_watch_init(struct qres_watch *watch);

/*
 * Processes one hour. Cost: about 20 divisions.
 *
 *   own     in   the sensor's value, or QRES_WATCH_NONE
 *   theirs  in   [QRES_WATCH_PEERS]  the neighbours' values, always in the same
 *                order; QRES_WATCH_NONE also marks unused entries
 *   answer  out  the estimate and the verdict
 *
 * All sensors must use one unit; 1/16 of their resolution is fine enough. Pass
 * logarithms of quantities that are non-negative and often near zero, such as
 * dust or rain.
 */
QRES_API void qres_watch_step(struct qres_watch *watch, int32_t own,
                              const int32_t *theirs,
                              struct qres_watch_answer *answer);

/*
 * Updates the statistics of a candidate neighbour. Call it for several weeks.
 * An hour in which either value is QRES_WATCH_NONE is skipped.
 *
 *   candidate  inout  zeroed before the first call
 *   own        in     the sensor's value
 *   theirs     in     the candidate's value; a constant 0 measures the
 *                     variation of `own` itself
 *   hours      in     the number of earlier hours
 */
QRES_API void qres_watch_compare(struct qres_watch_peer *candidate, int32_t own,
                                 int32_t theirs, uint32_t hours);

/*
 * Chooses the most informative neighbours, and returns their number.
 *
 *   candidates  in   [count]  from qres_watch_compare
 *   alone       in   `off` of the candidate that was always 0
 *   chosen      out  [QRES_WATCH_PEERS]  indices, the closest first
 *
 * A candidate qualifies if its `off` is below 5/8 of `alone`. If at least two
 * do, the limit rises to 7/8.
 */
QRES_API size_t qres_watch_choose(const struct qres_watch_peer *candidates,
                                  size_t count, uint32_t alone, size_t *chosen);

#ifdef __cplusplus
}
#endif

#endif
