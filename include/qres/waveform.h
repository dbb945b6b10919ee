/*
 * qres/waveform.h: anomalies of shape and texture within the usual range.
 *
 * Module: anomaly (layer 2). Spec: spec/anomaly.md 10.
 *
 * An optional companion of the detector of qres/anomaly.h. It reports a
 * malformed cycle, and a stretch that is smoother or rougher than usual. It is
 * causal and needs no period.
 */
#ifndef QRES_WAVEFORM_H
#define QRES_WAVEFORM_H

#include "qres/anomaly.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The array lengths of the state, and its packed size in bytes. */
#define QRES_WAVEFORM_HISTORY_COUNT 128
#define QRES_WAVEFORM_LAG_COUNT     112
#define QRES_WAVEFORM_SCALE_COUNT   2
#define QRES_WAVEFORM_PACKED_SIZE   1326

/* Further values of `kind` in struct qres_anomaly_event. */
enum qres_waveform_kind {
    QRES_WAVEFORM_REPETITION = 8, /* the distance to the most similar stretch */
    QRES_WAVEFORM_ROUGHNESS       /* the mean absolute second difference */
};

/* The earlier values of a derived signal. The fields are private. */
struct qres_waveform_signal {
    struct qres_anomaly_envelope envelope;
    uint16_t age;      /* values in this generation and the last */
    uint16_t outliers; /* values that this generation did not learn */
};

/* Both signals at one time scale. The fields are private. */
struct qres_waveform_scale {
    struct qres_waveform_signal repetition;
    struct qres_waveform_signal roughness;
    int64_t curvature; /* mean absolute second difference */
    int64_t point;     /* the mean of several samples, while it is summed */
    int64_t level;
    int16_t history[QRES_WAVEFORM_HISTORY_COUNT]; /* newest first */
    int16_t distances[QRES_WAVEFORM_LAG_COUNT];
    uint16_t contrast; /* how far the best lag beats the mean lag, Q16 */
    uint8_t shift;     /* the two arrays are in units of 2^shift */
    uint8_t points;    /* since the last long gap */
    uint8_t echo;      /* points until an anomaly has left the history */
};

/* The state of one series. Zero it to initialise it. The fields are private. */
struct qres_waveform {
    struct qres_waveform_scale scales[QRES_WAVEFORM_SCALE_COUNT];
    int64_t last[2];
    int32_t exponent;
    uint16_t position;  /* counts samples and wraps */
    uint8_t curvatures; /* second differences so far */
    uint8_t run;        /* consecutive samples */
    uint8_t missing;    /* samples since last[0] */
    uint8_t hold;       /* samples until the episode ends */
    uint8_t is_waiting; /* a finding of the detector awaits more evidence */
    uint8_t is_counter;
};

/*
 * Replaces qres_anomaly_step(), and also tests the shape of the series.
 *
 *   waveform  inout  NULL: the call equals qres_anomaly_step()
 *   detector  inout  changes exactly as in qres_anomaly_step(), so a new
 *                    `waveform` can join it, or be dropped, at any time
 *
 * The other parameters and the result are those of qres_anomaly_step(), except
 * that in a periodic series a RANGE or RARE event needs twice the score.
 * Does not allocate. Not thread-safe for one series.
 */
QRES_API int qres_waveform_step(struct qres_waveform *waveform,
                                struct qres_anomaly *detector,
                                const struct qres_anomaly_sample *sample,
                                uint32_t sensitivity,
                                struct qres_anomaly_event *event);

/* Writes the state as QRES_WAVEFORM_PACKED_SIZE portable, checksummed bytes. */
QRES_API void qres_waveform_pack(const struct qres_waveform *waveform,
                                 uint8_t *bytes);

/*
 * Restores the state from QRES_WAVEFORM_PACKED_SIZE bytes.
 *
 * Returns 0, QRES_E_DATA if they are damaged, or QRES_E_VERSION. After an
 * error, the state is a new one.
 */
QRES_MUST_CHECK QRES_API int
qres_waveform_unpack(struct qres_waveform *waveform, const uint8_t *bytes);

#ifdef __cplusplus
}
#endif

#endif
