/*
 * trend.c: early warning of a sustained rise or fall.
 *
 * Module: anomaly. Spec: spec/anomaly.md 8.
 */
#include "qres/trend.h"

#include "range_set.h"

#define TREND_ONE      INT64_C(65536)
#define TREND_STEP_MAX (INT64_C(1) << 40)
#define TREND_WINDOW   2048
/* In quarters of the mean slope. */
#define TREND_START 9
#define TREND_END   6

/* Many processors divide 32 bits several times faster. */
static int64_t divide_slope(int64_t x, int32_t count) {
    return x >= INT32_MIN && x <= INT32_MAX ? (int32_t)x / count : x / count;
}

int qres_trend_step(struct qres_trend *trend, int64_t sample) {
    int64_t step = anomaly_clip(qres_sub64_wrap(sample, trend->last),
                                trend->samples != 0 ? TREND_STEP_MAX : 0);
    int64_t gain;
    int64_t size;
    int8_t sign;

    /* Clipped, a single jump from rest stays below TREND_START. */
    step = anomaly_clip(step * TREND_ONE, 4 * trend->mean_slope + TREND_ONE);
    gain = anomaly_abs(step) - anomaly_abs(step - trend->slope);
    trend->last = sample;
    trend->slope += (step - trend->slope) / 2;
    size = anomaly_abs(trend->slope);
    sign = trend->slope < 0 ? -1 : 1;
    if (trend->samples < TREND_WINDOW) {
        trend->samples++;
    }
    if (trend->samples < QRES_TREND_WARM_UP / 2) {
        /* A short window lets the clipping limit find any unit. */
        trend->mean_slope += (size - trend->mean_slope) / 4;
        return 0;
    }
    trend->mean_slope += divide_slope(
        size - trend->mean_slope, trend->samples - QRES_TREND_WARM_UP / 2 + 4);
    trend->mean_gain += divide_slope(gain - trend->mean_gain, trend->samples);
    /* In noise or a random walk the slope predicts nothing: the gain is < 0. */
    if (trend->samples <= QRES_TREND_WARM_UP || trend->mean_gain <= 0 ||
        4 * size <= trend->mean_slope *
                        (trend->direction == sign ? TREND_END : TREND_START)) {
        sign = 0;
    }
    trend->direction = sign;
    return sign;
}
