/*
 * anomaly_state.h: the permitted values of the fields of struct qres_anomaly.
 *
 * Module: anomaly. Spec: spec/anomaly.md 7.
 */
#ifndef QRES_ANOMALY_STATE_H
#define QRES_ANOMALY_STATE_H

#include "baseline.h"

#define ANOMALY_ELAPSED_MAX  (INT64_C(1) << 40) /* between two samples */
#define ANOMALY_EXPONENT_MAX INT32_C(65536)

enum anomaly_mode {
    ANOMALY_NEW,       /* no sample yet */
    ANOMALY_UNDECIDED, /* may still become a counter */
    ANOMALY_GAUGE,
    ANOMALY_COUNTER,
    ANOMALY_WRAPPING /* a counter that has decreased before */
};

#endif
