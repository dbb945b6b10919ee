/*
 * range_set.h: a set of values, approximated by a few disjoint ranges.
 *
 * Module: anomaly. Spec: spec/anomaly.md 4. The ranges are in ascending order,
 * and both ends of each are values that were added.
 */
#ifndef QRES_RANGE_SET_H
#define QRES_RANGE_SET_H

#include "qres/anomaly.h"

/* Of a value. The widest intermediate result is 6 times as large. */
#define ANOMALY_VALUE_BITS 60
#define ANOMALY_VALUE_MAX  (INT64_C(1) << ANOMALY_VALUE_BITS)
#define ANOMALY_ROUNDING   64 /* units; the error of a moving average */

static inline int64_t anomaly_abs(int64_t x) {
    return x < 0 ? -x : x;
}

static inline int64_t anomaly_min(int64_t a, int64_t b) {
    return a < b ? a : b;
}

static inline int64_t anomaly_max(int64_t a, int64_t b) {
    return a > b ? a : b;
}

static inline int64_t anomaly_clip(int64_t x, int64_t limit) {
    return anomaly_max(anomaly_min(x, limit), -limit);
}

/* x / count. Many processors divide signed 64-bit numbers much more slowly. */
static inline int64_t anomaly_divide(int64_t x, uint32_t count) {
    return (int64_t)((uint64_t)anomaly_abs(x) / count) * (1 - 2 * (x < 0));
}

/* The first range that is not below the value, or `count`. */
static inline unsigned range_set_locate(const struct qres_anomaly_range *ranges,
                                        unsigned count, int64_t value) {
    size_t at = 0;

    /* A binary search without branches, which would be unpredictable. */
    if (count == 8 && ranges[7].high >= value) {
        at += 4 * (size_t)(ranges[3].high < value);
        at += 2 * (size_t)(ranges[at + 1].high < value);
        return (unsigned)at + (ranges[at].high < value);
    }
    for (unsigned i = 0; i < count; i++) {
        at += ranges[i].high < value;
    }
    return (unsigned)at;
}

/* `value` itself if a range contains it or the set is empty. */
int64_t qres_range_set_nearest(const struct qres_anomaly_range *ranges,
                               unsigned count, int64_t value);

/* A full set closes its narrowest gap. */
void qres_range_set_add(struct qres_anomaly_range *ranges, uint8_t *count,
                        int64_t value);

/* Removes a single value that is far above or below all the others. */
void qres_range_set_trim(struct qres_anomaly_range *ranges, uint8_t *count);

/* The span of the set, in which a remote range has limited weight. */
int64_t qres_range_set_scale(const struct qres_anomaly_range *ranges,
                             unsigned count);

#endif
