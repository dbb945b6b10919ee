/*
 * anomaly_monitor.h: raises the `anomaly` events of a stream.
 *
 * Module: recorder/monitor.
 */
#ifndef QRESD_ANOMALY_MONITOR_H
#define QRESD_ANOMALY_MONITOR_H

#include "detector_store.h"
#include "event_limit.h"
#include "series_name.h"
#include "series_row.h"

/* Zeroed, with a store and a sensitivity, is a start. */
struct anomaly_monitor {
    struct detector_store store;
    uint32_t sensitivity; /* Q8; 0: detection is off */
    uint64_t event_count; /* including those that `limit` omitted */
    struct event_limit limit;
    /* The caller sets these for each row. */
    struct hook *hook; /* NULL: the detectors only learn */
    int64_t now_s;
    int64_t time_s; /* of a table's row */
};

/*
 * Checks a cell of a table, or a field of a series row. `*detector` starts as
 * NULL and is claimed at the first number. A NULL monitor does nothing.
 */
void anomaly_monitor_cell(struct anomaly_monitor *monitor,
                          struct stored_detector **detector,
                          struct qres_cell name, struct qres_cell cell);
void anomaly_monitor_field(struct anomaly_monitor *monitor,
                           struct stored_detector **detector,
                           const struct series_row *row,
                           const struct series_field *field);

#endif
