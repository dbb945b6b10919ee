/*
 * qres/trend.h: early warning of a sustained rise or fall.
 *
 * Module: anomaly (layer 2). Spec: spec/anomaly.md 8.
 *
 * A predictor follows a gradual onset, so its errors give no warning. This
 * detector compares the slope itself with the usual slope of the series.
 */
#ifndef QRES_TREND_H
#define QRES_TREND_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_TREND_WARM_UP 256 /* samples before the first warning */

/* A detector. Zero it to initialise it. The slope and the means are Q16. */
struct qres_trend {
    int64_t last;
    int64_t slope;
    int64_t mean_slope; /* absolute */
    int64_t mean_gain;  /* of predicting a step by the slope instead of 0 */
    uint16_t samples;
    int8_t direction; /* the last result */
};

/*
 * Adds a sample of an evenly sampled series, in any fixed unit.
 *
 * Returns 1 during a sustained rise, -1 during a sustained fall, else 0.
 * Does not allocate. Not thread-safe for one detector.
 */
QRES_API int qres_trend_step(struct qres_trend *trend, int64_t sample);

#ifdef __cplusplus
}
#endif

#endif
