/*
 * watch_view.c: how a sensor sees the means of others.
 *
 * Module: analysis/detection. Spec: spec/arithmetic.md 8.
 */
#include "analysis_detection_private.h"

#include <math.h>

#include "qres/fix.h"
#include "qres/watch.h"
#include "watcher.h"

#define WEEKS   672 /* hours that tell what a sensor measures */
#define LOG_ONE 65536.0

/* Whether the mean distance from the mean is above 0.4 of the mean. */
static bool is_amount(const int64_t *means, size_t count, double *mean) {
    double sum = 0;
    double off = 0;

    for (size_t i = 0; i < count; i++) {
        sum += (double)means[i];
    }
    *mean = sum / (double)count;
    for (size_t i = 0; i < count; i++) {
        off += fabs((double)means[i] - *mean);
    }
    return *mean > 0 && off > 0.4 * sum;
}

/* A single wild reading must not make all others coarse. */
static void fit(struct sensor_view *view, const int64_t *sorted, size_t count) {
    uint64_t range =
        (uint64_t)(sorted[count - 1 - count / 200] - sorted[count / 200]);

    view->middle = sorted[count / 2];
    while (range >> view->shift > QRES_WATCH_MOST / 4) {
        view->shift++;
    }
}

struct sensor_view view_choose(const int64_t *means, const int64_t *sorted,
                               size_t count) {
    struct sensor_view view = {0};
    double mean;

    if (count != 0) {
        fit(&view, sorted, count);
        /* A liar may be below zero now and then. */
        if (sorted[count / 200] >= 0 &&
            is_amount(means, count < WEEKS ? count : WEEKS, &mean)) {
            view.is_amount = true;
            view.lift = 16;
            while ((double)view.lift * 2.8 < mean) {
                view.lift *= 2;
            }
        }
    }
    return view;
}

/* Equals qres_q16_log2_u64(), which is slower and decides only near a tie. */
static int32_t log_level(uint64_t amount) {
    double exact = log2((double)amount) * LOG_ONE;
    int32_t level = (int32_t)(exact + 0.49);

    return level == (int32_t)(exact + 0.51) ? level
                                            : qres_q16_log2_u64(amount).raw;
}

/* As many steps of a sensor with other decimals; half away from zero. */
static int64_t rescale(int64_t value, unsigned from, unsigned to) {
    for (; from < to && qres_abs64(value) < INT64_MAX / 16; from++) {
        value *= 10;
    }
    for (; from > to; from--) {
        value = (value + (value < 0 ? -5 : 5)) / 10;
    }
    return value;
}

int32_t view_level(const struct sensor *viewer, const struct sensor_view *view,
                   const struct sensor *seen,
                   const struct sensor_view *seen_view, int64_t mean) {
    int64_t half = view->shift != 0 ? (int64_t)1 << (view->shift - 1) : 0;

    if (mean == SENSOR_NONE) {
        return QRES_WATCH_NONE;
    }
    if (view->is_amount) {
        mean = rescale(mean, seen->decimals, viewer->decimals);
        mean = mean < 0 ? 0 : mean;
        return log_level((uint64_t)mean + (uint64_t)view->lift);
    }
    mean = rescale(mean - seen_view->middle, seen->decimals, viewer->decimals);
    mean = qres_asr64(mean + half, view->shift);
    return mean > QRES_WATCH_MOST    ? QRES_WATCH_MOST
           : mean < -QRES_WATCH_MOST ? -QRES_WATCH_MOST
                                     : (int32_t)mean;
}

double view_value(const struct sensor *sensor, const struct sensor_view *view,
                  double level) {
    double sixteenths =
        view->is_amount ? fmax(exp2(level / LOG_ONE) - (double)view->lift, 0)
                        : ldexp(level, (int)view->shift) + (double)view->middle;

    return sensor_value(sensor, sixteenths / 16);
}
