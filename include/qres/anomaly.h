/*
 * qres/anomaly.h: a streaming anomaly detector for one series.
 *
 * Module: anomaly (layer 2). Spec: spec/anomaly.md.
 *
 * The detector remembers which values, steps, means and noise levels a series
 * has had recently, and reports a sample that leaves them. It is causal and
 * needs no settings for the unit, range or sampling rate of the series.
 */
#ifndef QRES_ANOMALY_H
#define QRES_ANOMALY_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_ANOMALY_WARM_UP     150 /* samples before the first event */
#define QRES_ANOMALY_ONE         256 /* a score or sensitivity of 1, Q8 */
#define QRES_ANOMALY_SCORE_MAX   UINT32_C(256000) /* scores saturate, Q8 */
#define QRES_ANOMALY_RANGE_COUNT 8
#define QRES_ANOMALY_HOUR_COUNT  24
#define QRES_ANOMALY_PACKED_SIZE 912 /* bytes of a saved detector */

/* The quantity that an event found unusual. */
enum qres_anomaly_kind {
    QRES_ANOMALY_STEP,  /* the change from the previous value */
    QRES_ANOMALY_LEVEL, /* the moving average */
    QRES_ANOMALY_NOISE, /* the moving average of the absolute steps */
    QRES_ANOMALY_DAILY, /* the mean deviation from the daily profile */
    QRES_ANOMALY_DRIFT, /* the moving average, against the distant past */
    QRES_ANOMALY_RANGE, /* the value, above or below all earlier ones */
    QRES_ANOMALY_RARE,  /* the value, between clusters of earlier ones */
    QRES_ANOMALY_RESET  /* the value of a counter, at its first decrease */
};
#define QRES_ANOMALY_SIGNAL_COUNT 5 /* the first kinds have an envelope */

/* The reading value * 2^exponent. Omit missing readings. */
struct qres_anomaly_sample {
    int64_t value;
    int64_t time_ms;     /* since any origin, such as 1970 or power-on */
    int16_t exponent;    /* 0 for integers */
    uint8_t is_sequence; /* 1: there is no clock; time_ms is a row number */
};

/* A detected anomaly. `observed` and `nearest` are in units of 2^exponent. */
struct qres_anomaly_event {
    int64_t observed; /* the quantity that `kind` names */
    int64_t nearest;  /* its nearest earlier value */
    int32_t exponent;
    uint32_t score;     /* their distance over the tolerance, Q8 */
    uint8_t kind;       /* enum qres_anomaly_kind */
    uint8_t is_counter; /* 1: the values are the increases of a counter */
};

/* An interval of values; empty if low > high. */
struct qres_anomaly_range {
    int64_t low;
    int64_t high;
};

/* The extremes of a signal. A block waits before it counts as normal. */
struct qres_anomaly_envelope {
    struct qres_anomaly_range block;
    struct qres_anomaly_range waiting;
    struct qres_anomaly_range known; /* in this generation and the last */
    struct qres_anomaly_range next;  /* in this generation */
};

/* What is normal for a series. The fields are private. */
struct qres_anomaly_baseline {
    struct qres_anomaly_range known[QRES_ANOMALY_RANGE_COUNT];
    struct qres_anomaly_range next[QRES_ANOMALY_RANGE_COUNT];
    struct qres_anomaly_envelope envelopes[QRES_ANOMALY_SIGNAL_COUNT];
    int64_t profile[QRES_ANOMALY_HOUR_COUNT];
    int64_t hour_mean;
    int64_t last;
    int64_t level;
    int64_t noise;
    int64_t daily;
    int64_t resolution;
    int64_t scale; /* a function of `known` */
    uint32_t age;  /* samples in this generation */
    uint32_t hour_samples;
    uint32_t samples; /* in this generation and the last */
    uint32_t drift_age;
    uint8_t days[QRES_ANOMALY_HOUR_COUNT];
    uint8_t known_count;
    uint8_t next_count;
    uint8_t outliers;
    uint8_t daily_samples;
    uint8_t daily_hours;
    uint8_t age_hours;
    uint8_t hour;
    uint8_t far_run;
};

/* A detector. Zero it before the first sample. The fields are private. */
struct qres_anomaly {
    struct qres_anomaly_baseline baseline;
    int64_t previous;
    int64_t time_ms;
    int64_t interval; /* mean time between samples, Q4 */
    int32_t exponent; /* of the unit of all values */
    uint32_t peak;    /* highest score of the episode */
    uint16_t votes;   /* for the unit */
    uint16_t backoff; /* raises the threshold after frequent events */
    uint8_t mode;
    uint8_t rises;
    uint8_t falls;
    uint8_t hold; /* samples until the episode ends */
};

/*
 * Scores a sample and then learns it.
 *
 *   detector     inout
 *   sample       in     any values
 *   sensitivity  in     Q8; 0 means QRES_ANOMALY_ONE. A sample is anomalous if
 *                       its score times the sensitivity exceeds 1
 *   event        out    written only if the result is 1
 *
 * Returns 1 if the sample starts an anomaly or makes one much worse, else 0.
 * The sensitivity may change between calls.
 * Does not allocate. Not thread-safe for one detector.
 */
QRES_API int qres_anomaly_step(struct qres_anomaly *detector,
                               const struct qres_anomaly_sample *sample,
                               uint32_t sensitivity,
                               struct qres_anomaly_event *event);

/* Writes the state as QRES_ANOMALY_PACKED_SIZE portable, checksummed bytes. */
QRES_API void qres_anomaly_pack(const struct qres_anomaly *detector,
                                uint8_t *bytes);

/*
 * Restores the state from QRES_ANOMALY_PACKED_SIZE bytes.
 *
 * Returns 0, QRES_E_DATA if they are damaged, or QRES_E_VERSION. After an
 * error, the detector is a new one.
 */
QRES_MUST_CHECK QRES_API int qres_anomaly_unpack(struct qres_anomaly *detector,
                                                 const uint8_t *bytes);

#ifdef __cplusplus
}
#endif

#endif
