/*
 * analysis_anomalies_private.h: declarations that only this module uses.
 *
 * Module: analysis/anomalies. Other modules include analysis_anomalies.h.
 */
#ifndef QRES_HOST_ANALYSIS_ANOMALIES_PRIVATE_H
#define QRES_HOST_ANALYSIS_ANOMALIES_PRIVATE_H

#include "analysis_anomalies.h"

/* ==== Anomaly value (anomaly_value.c) ===================================== */

/* "range", "step" and so on, as in JSON. */
const char *anomaly_kind_name(const struct qres_anomaly_event *event);

/* ==== Anomaly events (anomaly_events.c) =================================== */

/* Whether a finding at this time could still join the latest event. */
bool anomaly_grouper_is_open(const struct anomaly_grouper *grouper,
                             int64_t time_ms);

#endif
