/*
 * series_monitor.h: live detectors for each series and device of a stream.
 *
 * Module: recorder/monitor. A device is a key. A series can be stuck; a device
 * can be silent, or in a storm when a quarter of its numeric series are, or
 * one that has a learner.
 */
#ifndef QRESD_SERIES_MONITOR_H
#define QRESD_SERIES_MONITOR_H

#include "device_silence.h"
#include "gauge.h"
#include "learner_set.h"
#include "series_index.h"
#include "series_name.h"

/* Only a series that has had a number has one. */
struct series_gauge {
    struct gauge gauge;
    int64_t last_ns; /* the timestamp of the last sample that had its own */
    uint32_t next;   /* series of the same device, or NAME_NONE */
};

struct series_slot {
    struct series_gauge *gauge; /* or NULL */
    uint32_t device;
};

struct device {
    uint32_t entry; /* in `silence`, or NAME_NONE before its first row */
    uint32_t first; /* series with a gauge, or NAME_NONE */
    uint32_t gauge_count;
    uint32_t storm_count; /* of its gauges */
    bool is_storm;
    bool has_learner; /* in one of its gauges */
    uint8_t quiet;    /* see gauge_group_has_event() */
};

struct monitor_counts {
    uint32_t storm_devices;
    uint32_t silent_devices;
    uint32_t stuck_series;
};

/* Zeroed, with the first two filled in, is a start. */
struct series_monitor {
    const struct series_index *index;
    const char *stream;
    struct learner_set *learners;      /* NULL: no series has one */
    struct anomaly_monitor *anomalies; /* or NULL */
    struct hook *history_hook;   /* rows without a hook still end a silence */
    bool is_predictive;          /* its senders report storms and silence */
    uint64_t approximate_fields; /* of the next row; they are not checked */
    ARRAY(struct series_slot) series; /* numbered as in `index` */
    ARRAY(struct device) devices;     /* numbered like the keys */
    struct monitor_counts counts;
    struct event_limit limit;
    struct device_silence silence;
};

/*
 * False for a retry or a late row; otherwise updates `last_ns`, the latest
 * timestamp of a series. One from the far future does not make later rows late.
 */
bool series_is_next(int64_t *last_ns, const struct series_row *row,
                    int64_t now_s);

/*
 * Checks a row that arrived at `now_s`. `numbers` has the series of each field.
 * Without a hook, the detectors only learn. Without memory, a series is not
 * checked.
 */
void series_monitor_put(struct series_monitor *monitor,
                        const struct series_row *row, const uint32_t *numbers,
                        int64_t now_s, struct hook *hook);
/* Once a second: reports silent devices, and the counts of omitted events. */
void series_monitor_tick(struct series_monitor *monitor, int64_t now_s,
                         struct hook *hook);
/* Call it after series_index_sweep(), with its result. */
void series_monitor_renumber(struct series_monitor *monitor,
                             const uint32_t *moved, uint32_t count);

/* The detectors of a series; NULL until they have a model. */
const struct gauge *series_monitor_gauge(const struct series_monitor *monitor,
                                         uint32_t number);
/* As series_name_label(). */
bool series_monitor_label(const struct series_monitor *monitor, uint32_t number,
                          char out[SERIES_LABEL_SIZE]);
void series_monitor_free(struct series_monitor *monitor);

#endif
