/*
 * gauge.h: the anomaly and stuck-value detectors of one column or series.
 *
 * Module: recorder/monitor.
 */
#ifndef QRESD_GAUGE_H
#define QRESD_GAUGE_H

#include <stdbool.h>

#include "qres/model.h"
#include "qres/regime.h"
#include "qres/still.h"

#define GAUGE_FIRST 16 /* samples that set a model's scale */

/* Zeroed is a start. */
struct gauge {
    union {
        int64_t first[GAUGE_FIRST]; /* until gauge_has_model() */
        struct {
            struct qres_model model;
            struct qres_detector detector;
        };
    };
    struct qres_still still;
    uint8_t seen;     /* up to GAUGE_FIRST */
    uint8_t decimals; /* of a sample's unit */
    bool was_still;   /* as last reported; the caller sets it */
};

static inline bool gauge_has_model(const struct gauge *gauge) {
    return gauge->seen == GAUGE_FIRST;
}

static inline bool gauge_is_storm(const struct gauge *gauge) {
    return gauge_has_model(gauge) &&
           gauge->detector.regime == QRES_REGIME_STORM;
}

/* A table or device is in a storm until none of its gauges is. */
static inline bool gauge_group_is_storm(bool was_storm, size_t storm_count,
                                        size_t count) {
    return storm_count != 0 && (was_storm || 4 * storm_count >= count);
}

/* Restarts the detectors if the unit of the samples has changed. */
void gauge_set_decimals(struct gauge *gauge, uint32_t decimals);
/* Adds a sample. Returns whether the value is stuck. */
bool gauge_step(struct gauge *gauge, int64_t sample);

#endif
