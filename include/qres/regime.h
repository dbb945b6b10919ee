/*
 * qres/regime.h: classifies a stream as calm, prestorm, storm or adapting.
 *
 * Module: model (layer 2). Spec: spec/arithmetic.md 7.6.
 *
 * All modules use these regimes. A regime determines the precision of
 * transmitted weights, the heartbeat and the mutation rate; it never disables a
 * check. A surprise is an anomaly score (qres/surprise.h).
 *
 * No function allocates. Threads must not share a detector.
 */
#ifndef QRES_REGIME_H
#define QRES_REGIME_H

#include "qres/surprise.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The state of a stream. */
enum qres_regime {
    QRES_REGIME_CALM,     /* normal */
    QRES_REGIME_PRESTORM, /* early warning */
    QRES_REGIME_STORM,    /* a sustained anomaly */
    QRES_REGIME_ADAPTING, /* learning a new baseline after a storm */
    QRES_REGIME_COUNT
};

/* The settings that apply in a regime. */
struct qres_policy {
    const char *name;     /* "calm", "prestorm", "storm", "adapting" */
    uint8_t short_form;   /* 1: weights may be sent as Q8.8; 0: as BFP-16 */
    uint8_t may_dream;    /* 1: generative replay may run */
    uint16_t heartbeat_s; /* the longest interval without a frame */
    uint16_t mutation;    /* probability per epoch, in 1/1000 */
};
/* Returns the settings of a regime, as a static object. */
QRES_API const struct qres_policy *qres_regime_policy(enum qres_regime regime);

/*
 * A gauge is a statistic that is small in the calm regime. The cumulative sums
 * (CUSUM; Page, 1954) subtract half a mean deviation per sample.
 */
enum qres_gauge_kind {
    QRES_GAUGE_LEVEL,  /* sum of the last three anomaly scores */
    QRES_GAUGE_RISE,   /* its increase since the previous sample */
    QRES_GAUGE_ABOVE,  /* CUSUM of samples above their calm mean */
    QRES_GAUGE_BELOW,  /* CUSUM of samples below it */
    QRES_GAUGE_FASTER, /* CUSUM of samples above their prediction */
    QRES_GAUGE_SLOWER, /* CUSUM of samples below it */
    QRES_GAUGE_COUNT
};

#define QRES_GAUGE_BLOCK  256 /* calm samples per block */
#define QRES_GAUGE_BLOCKS 8   /* blocks whose maxima set the threshold */
#define QRES_DETECTOR_ARM 768 /* calm samples before the first alarm */

/* A gauge's current value, and its baseline in the calm regime. */
struct qres_gauge {
    uint32_t value;
    uint32_t mean;                          /* Q9 */
    uint32_t maxima[QRES_GAUGE_BLOCKS + 2]; /* per block; 2 are not yet used */
};

/* The regime detector of one stream. It has no pointers. */
struct qres_detector {
    struct qres_gauge gauges[QRES_GAUGE_COUNT];
    int64_t place;      /* calm mean of the samples */
    int64_t rest;       /* its fraction, Q16 */
    uint64_t width;     /* calm mean |sample - place| >> shift, Q16 */
    uint64_t error;     /* calm mean |error| >> shift, Q16 */
    uint32_t recent[4]; /* anomaly scores, Q8.8, newest first */
    uint32_t surprise;  /* their moving average with weight 1/16, Q12 */
    uint32_t calm;      /* calm samples so far */
    uint32_t seen;      /* samples in `place` since its reset */
    uint32_t age;       /* samples in this regime */
    uint32_t quiet;     /* those without a reason to stay in it */
    uint32_t kinds;     /* 1 << kind of each gauge that may alarm */
    uint8_t shift;      /* applied to differences of samples */
    uint8_t begun;      /* 1: has seen a sample */
    uint8_t regime;     /* enum qres_regime */
    uint8_t cause;      /* the gauge that last ended the calm regime */
};

/* The value of `kinds` that enables every gauge. */
#define QRES_GAUGES_ALL ((1u << QRES_GAUGE_COUNT) - 1)

/*
 * Initialises a detector.
 *
 *   shift  in  0..QRES_SHIFT_MAX, that of the stream's NLMS predictor
 *   kinds  in  1 << kind for each gauge to use; 0: all
 */
QRES_API void qres_detector_init(struct qres_detector *detector, unsigned shift,
                                 unsigned kinds);

/*
 * Adds a sample and returns the regime.
 *
 *   sample  in  any int64
 *   error   in  sample - prediction
 *   spread  in  qres_model_spread before the sample was learned
 *
 * Cost: two divisions and about 60 comparisons.
 */
QRES_API enum qres_regime qres_detector_step(struct qres_detector *detector,
                                             int64_t sample, int64_t error,
                                             uint64_t spread);

/*
 * Returns the value that a gauge must exceed to trigger `regime`, which is
 * QRES_REGIME_PRESTORM or QRES_REGIME_STORM.
 */
QRES_API uint32_t qres_gauge_threshold(const struct qres_gauge *gauge,
                                       enum qres_gauge_kind kind,
                                       enum qres_regime regime);

/*
 * Returns how close the detector is to the prestorm regime, Q8.8: the largest
 * value / threshold of the gauges that may currently alarm, saturating at 2^24.
 * Returns 0 until it has seen enough calm samples.
 */
QRES_API uint32_t qres_detector_alarm(const struct qres_detector *detector);

#ifdef __cplusplus
}
#endif

#endif
