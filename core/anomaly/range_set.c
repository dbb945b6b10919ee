/*
 * range_set.c: a set of values, approximated by a few disjoint ranges.
 *
 * Module: anomaly. Spec: spec/anomaly.md 4.
 */
#include "range_set.h"

#include <string.h>

#define REMOTE_SPANS 32

static int64_t gap_after(const struct qres_anomaly_range *range) {
    return range[1].low - range[0].high;
}

int64_t qres_range_set_nearest(const struct qres_anomaly_range *ranges,
                               unsigned count, int64_t value) {
    unsigned at = range_set_locate(ranges, count, value);

    if (at == count) {
        return count != 0 ? ranges[at - 1].high : value;
    }
    if (ranges[at].low <= value) {
        return value;
    }
    return at != 0 && value - ranges[at - 1].high <= ranges[at].low - value
               ? ranges[at - 1].high
               : ranges[at].low;
}

void qres_range_set_add(struct qres_anomaly_range *ranges, uint8_t *count,
                        int64_t value) {
    struct qres_anomaly_range all[QRES_ANOMALY_RANGE_COUNT + 1];
    unsigned at = range_set_locate(ranges, *count, value);
    int64_t narrowest = INT64_MAX;

    QRES_ASSERT(*count <= QRES_ANOMALY_RANGE_COUNT);
    if (at < *count && ranges[at].low <= value) {
        return;
    }
    for (unsigned i = 0; i < *count; i++) {
        all[i + (i >= at)] = ranges[i];
    }
    all[at] = (struct qres_anomaly_range){value, value};
    if (*count < QRES_ANOMALY_RANGE_COUNT) {
        memcpy(ranges, all, ++*count * sizeof *all);
        return;
    }
    for (unsigned i = 0; i < QRES_ANOMALY_RANGE_COUNT; i++) {
        at = gap_after(all + i) < narrowest ? i : at;
        narrowest = anomaly_min(narrowest, gap_after(all + i));
    }
    for (unsigned i = 0; i < QRES_ANOMALY_RANGE_COUNT; i++) {
        ranges[i] = all[i + (i > at)];
    }
    ranges[at].high = all[at + 1].high;
}

void qres_range_set_trim(struct qres_anomaly_range *ranges, uint8_t *count) {
    struct qres_anomaly_range *top;

    if (*count < 3) {
        return;
    }
    top = ranges + *count - 1;
    if (ranges->low == ranges->high &&
        gap_after(ranges) / REMOTE_SPANS > top->high - ranges[1].low) {
        memmove(ranges, ranges + 1, (*count - 1u) * sizeof *ranges);
    } else if (top->low != top->high || gap_after(top - 1) / REMOTE_SPANS <=
                                            top[-1].high - ranges->low) {
        return;
    }
    *top = (struct qres_anomaly_range){0, 0};
    --*count;
}

int64_t qres_range_set_scale(const struct qres_anomaly_range *ranges,
                             unsigned count) {
    int64_t gaps[QRES_ANOMALY_RANGE_COUNT] = {0}; /* ascending */
    int64_t scale = 0;
    int64_t widest = 0;

    QRES_ASSERT(count <= QRES_ANOMALY_RANGE_COUNT);
    for (unsigned i = 0; i < count; i++) {
        gaps[i] = i + 1 < count ? gap_after(ranges + i) : 0;
        widest = anomaly_max(widest, gaps[i]);
        scale += ranges[i].high - ranges[i].low;
    }
    /* The order matters only if the limit below can apply. */
    for (unsigned i = 1; widest > scale && i < count; i++) {
        int64_t gap = gaps[i];
        unsigned at = i;

        for (; at != 0 && gaps[at - 1] > gap; at--) {
            gaps[at] = gaps[at - 1];
        }
        gaps[at] = gap;
    }
    if (count == 2 && scale == 0) {
        return 0; /* may be a constant and one wild value */
    }
    for (unsigned i = 0; i < count; i++) {
        scale +=
            scale > ANOMALY_ROUNDING ? anomaly_min(gaps[i], scale) : gaps[i];
    }
    return scale;
}
