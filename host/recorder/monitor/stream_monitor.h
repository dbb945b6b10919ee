/*
 * stream_monitor.h: the live detectors of a stream's columns and series.
 *
 * Module: recorder/monitor. Each column or series has a gauge. Those of the
 * table form a group, as do those of each device (key). One gauge that leaves
 * its past is often chance, so a group is in a storm only when a quarter of its
 * gauges are, or one that has a learner. A device can also be silent.
 */
#ifndef QRESD_STREAM_MONITOR_H
#define QRESD_STREAM_MONITOR_H

#include "arrival_pace.h"
#include "device_silence.h"
#include "gauge.h"
#include "hour_summary.h"
#include "learner_set.h"
#include "series_index.h"
#include "watch_absent.h"

struct gauge_group {
    struct gauge *first;
    struct anomaly_grouper grouper;
    struct arrival_pace pace;
    uint32_t count;
    uint32_t storm_count;
    uint32_t entry; /* of a device in `silence`, plus 1; or 0 */
    bool is_storm;
    bool is_storm_late; /* a late row reported it */
    bool has_learner;
    uint8_t quiet; /* rows since the last reason to report a storm */
};

struct column_gauge {
    struct gauge gauge;
    struct qres_cell name;
    struct absent absent;
    struct hour_summary summary; /* of this hour so far */
};

struct series_slot {
    struct gauge *gauge; /* NULL until it has had a number */
    uint32_t device;
};

/* An anomaly of the current row. */
struct row_anomaly {
    const struct gauge *gauge;
    struct anomaly_evidence evidence;
    bool is_stuck;
    char series[ALERT_TEXT_SIZE];
    char reason[ANOMALY_REASON_SIZE];
};

/* Zeroed, with the members up to `context` filled in, is a start. */
struct stream_monitor {
    struct device_silence silence;
    const struct series_index *index;
    struct detector_store store;
    uint32_t sensitivity;              /* Q8; 0: no `anomaly` events */
    int64_t late_after_s;              /* 0: no row is late */
    struct event_limit late_limits[2]; /* the second is for anomalies */
    /* Receives a CSV row of STREAM.hours. */
    void (*put_hour)(void *context, struct qres_cell row, int64_t time_s);
    void *context;

    struct column_gauge *columns; /* the first is the time */
    size_t column_count;
    struct qres_cell header;
    struct gauge_group table;
    int64_t hour;  /* of the summaries, since 1970 */
    unsigned late; /* consecutive rows of earlier hours */

    ARRAY(struct series_slot) series;  /* numbered as in `index` */
    ARRAY(struct gauge_group) devices; /* numbered like the keys */
    struct event_limit anomaly_limit;
    ARRAY(struct row_anomaly) row_anomalies;
    uint64_t late_count; /* rows */
    bool has_logged_late;
    uint32_t storm_groups;
    uint32_t stuck_series;
    uint64_t anomaly_count;    /* including those beyond the limit */
    uint64_t unsilenced_count; /* of those */
};

/* What a row is checked with. */
struct row_check {
    struct stream_monitor *monitor;
    struct hook *hook;            /* NULL: the detectors only learn */
    struct learner_set *learners; /* NULL: no gauge has one */
    int64_t now_s;
    int64_t time_s;               /* of the row */
    const struct series_row *row; /* NULL for a row of the table */
    bool is_predictive;           /* its sender reports storms and silence */
    uint64_t approximate_fields;  /* a bit for each; they are not checked */
    struct gauge_group *group;    /* set by the monitor */
    bool is_late;                 /* likewise; see arrival_pace.h */
};

/*
 * False for a retry or a late row; otherwise updates `last_ns`, the latest
 * timestamp of a series. One from the far future does not make later rows late.
 */
bool series_is_next(int64_t *last_ns, const struct series_row *row,
                    int64_t now_s);

/* A column keeps its state, by name, when the CSV header row changes. */
void monitor_put_cells(struct row_check *check, struct qres_cell header,
                       struct qres_cell cells);
/* `numbers` has the series of each field. */
void monitor_put_series(struct row_check *check, const uint32_t *numbers);
/* Once a second: reports silence and omitted events, and saves detectors. */
void monitor_tick(struct stream_monitor *monitor, int64_t now_s);
/* Call it after series_index_sweep(), with its result. */
void monitor_renumber(struct stream_monitor *monitor, const uint32_t *moved);
/* Resets the columns, devices and saved detectors of a dropped stream. */
void monitor_forget(struct stream_monitor *monitor);
/* As series_name_label(). */
bool monitor_label(const struct stream_monitor *monitor, uint32_t number,
                   char out[SERIES_LABEL_SIZE]);
/* No more rows follow: passes on the incomplete hour and omitted events. */
void monitor_end(struct stream_monitor *monitor, int64_t now_s);
/* Its detectors must not be in the middle of a save. */
void monitor_free(struct stream_monitor *monitor);

#endif
