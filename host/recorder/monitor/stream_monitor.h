/*
 * stream_monitor.h: runs the live detectors on each recorded row.
 *
 * Module: recorder/monitor.
 */
#ifndef QRES_HOST_STREAM_MONITOR_H
#define QRES_HOST_STREAM_MONITOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "analysis_hourly.h"
#include "anomaly_events.h"
#include "behaviour_table.h"
#include "column_learner.h"
#include "hook.h"
#include "qres/trend.h"
#include "qres/waveform.h"

/* ==== Arrival pace ======================================================== */

/*
 * Tells the late rows of a device from its current ones. Spec: spec/alerts.md
 * 6. Old timestamps also come from a wrong clock or from regular batches.
 * Unlike those of an import, they then advance as fast as the recorder's clock.
 */

/* Zeroed is a start. A delay is the time from a timestamp to the arrival. */
struct arrival_pace {
    int64_t mark_s; /* the arrival with which the current period began */
    int64_t mark_delay_s;
    int64_t usual_delay_s; /* of the first row of a batch */
    int64_t period_s;      /* between batches */
};

#define PACE_PERIOD_MIN_S  10
#define PACE_BACKLOG_MAX_S (INT64_C(2) * 86400)

/* Call it for every row. `limit_s` is the setting `late-after`. */
static inline bool arrival_is_late(struct arrival_pace *pace, int64_t time_s,
                                   int64_t now_s, int64_t limit_s) {
    int64_t delay_s = now_s - time_s;
    int64_t period_s = now_s - pace->mark_s;

    if (llabs(period_s) >= PACE_PERIOD_MIN_S) {
        if (pace->mark_s != 0 &&
            llabs(delay_s - pace->mark_delay_s) <= period_s / 2) {
            pace->usual_delay_s = delay_s;
            pace->period_s = period_s;
        } else if (pace->mark_s != 0 && period_s > limit_s &&
                   delay_s <= period_s + limit_s &&
                   delay_s <= PACE_BACKLOG_MAX_S) {
            /* The device delivers what it has measured during a pause. */
            pace->usual_delay_s = pace->period_s = delay_s;
        }
        pace->mark_s = now_s;
        pace->mark_delay_s = delay_s;
    }
    return delay_s > limit_s &&
           (delay_s > pace->usual_delay_s + limit_s ||
            delay_s < pace->usual_delay_s - pace->period_s - limit_s);
}

/* ==== Detector store (detector_store.c) =================================== */

/*
 * Owns and saves the anomaly detectors of one stream. Spec: spec/anomaly.md 9.
 */

#define DETECTOR_ID_SIZE 16

#define LASTING_ROWS 2

/* The values that were usual before a reported fault. Zeroed is none. */
struct usual_range {
    double low;
    double high;
    int64_t left_ms; /* the last reading far from it, in an incident; or 0 */
    int64_t acknowledged_ms; /* and it has been left daily since; or 0 */
    uint8_t far_rows;        /* in succession, up to LASTING_ROWS; not saved */
};

struct stored_detector {
    uint8_t id[DETECTOR_ID_SIZE]; /* a hash of the column or series name */
    int64_t last_ns;              /* see series_is_next() */
    struct qres_anomaly state;
    struct anomaly_history history;
    struct usual_range usual;
    struct qres_waveform *waveform; /* follows the struct; or NULL */
    struct inheritance *inherited;  /* or NULL */
    int64_t finding_ms;             /* timestamp of its last anomaly; 0: none */
    uint32_t event_count;           /* in this run */
    uint32_t idle_s; /* running time for which nobody has claimed it */
    uint8_t claims; /* a claimant clears its bit when it forgets the detector */
    bool is_restored; /* and not claimed since */
    bool has_peers;   /* anomaly-peers lists its field */
};

/* What the stores of a recorder share. */
struct detector_saver {
    const char *state; /* directory; NULL: nothing is saved */
    bool has_shape;    /* each detector has a waveform */
    bool is_hourly;    /* also in the first hour, to spare the flash */
    bool is_busy;      /* one save at a time leaves threads for the rows */
    bool has_failed;   /* and logged that */
    struct anomaly_peers *peers; /* or NULL */
    size_t detector_count;
    size_t inheritance_count;
    int64_t finding_ms; /* the last anomaly of any of them; 0: none */
    int64_t clear_ms;   /* the same, among those with a clear score */
};

/* Zeroed, with the first two filled in, is a start. */
struct detector_store {
    struct detector_saver *saver;
    const char *stream;
    bool has_changed; /* set by the caller */
    bool is_loaded;
    ARRAY(struct stored_detector *) detectors;
    struct name_table ids; /* numbered like the detectors */
    size_t claim_count;    /* since they last caused a sweep */
    uint32_t age_s;
    uint32_t saved_s;
    struct detector_save *save; /* in progress, or NULL */
};

/* Both reset detectors. The next sweep frees them unless they are claimed. */
void detector_store_forget(struct detector_store *store, struct qres_cell name);
void detector_store_forget_all(struct detector_store *store);

/* ==== Event limit (event_limit.c) ========================================= */

/*
 * Limits how many events the devices of a stream can raise. Thousands of
 * devices can fail together. Events beyond the limits are counted, and reported
 * as one event per kind.
 */

enum device_event {
    EVENT_STORM,
    EVENT_CALM,
    EVENT_STILL,
    EVENT_MOVES,
    EVENT_SILENT,
    EVENT_BACK,
    EVENT_ANOMALY,
    DEVICE_EVENT_COUNT
};

/* Of one stream. Zeroed is a start. */
struct event_limit {
    struct hook_quota events;
    bool is_late; /* for the events of late rows, which are only logged */
    int64_t summarised_s;
    uint64_t omitted[DEVICE_EVENT_COUNT]; /* since the last summary */
};

/* Per minute. */
#define STREAM_EVENTS_MAX      10
#define RECORDER_EVENTS_MAX    60
#define RECORDER_SUMMARIES_MAX 60

/* Counts an event, unless the current minute has had `max` of them. */
bool event_limit_take(struct hook_quota *quota, unsigned max, int64_t now_s);

/* Whether to raise an event now; otherwise it is counted. */
bool event_limit_admit(struct event_limit *limit, struct hook *hook,
                       enum device_event kind, int64_t now_s);
/* Reports the counts of omitted events, at most once a minute. */
void event_limit_summarise(struct event_limit *limit, struct hook *hook,
                           const char *stream, int64_t now_s);

/* In the event that counts the incidents beyond the limit. */
#define INCIDENT_SUMMARY_TEXT "incidents in all streams: "

/* Once a second: reports incidents. `is_last` leaves none for later. */
void event_limit_report_incidents(struct hook *hook, bool is_last);

/* ==== Device identity (device_identity.c) ================================= */

/* Hashes of the names of a device; 0: none. */
struct device_identity {
    uint32_t stream;
    uint32_t tags;   /* without any, the stream */
    uint32_t entity; /* its domain and its name */
    uint32_t stem;   /* that name, up to a quantity */
    uint32_t
        family; /* the same, or a guess: a sensor's without its last word */
    uint32_t quantity;
    uint32_t number; /* after the quantity */
    bool is_diagnostic;
    /* The caller may add these two. */
    bool is_counter;
    uint32_t host; /* if the whole host has stopped */
};

/* `label` is that of a series or a device, or is empty. */
struct device_identity device_identify(const char *stream, const char *label);
/* If so, they share `tags`, `host` or `stem`. */
bool device_is_same(const struct device_identity *a,
                    const struct device_identity *b);

/* ==== Device silence (device_silence.c) =================================== */

/*
 * Reports the devices of a stream that have stopped sending. Spec:
 * spec/alerts.md 4. Devices are listed by their label, {KEY}, apart from the
 * series index: those of earlier runs must not count towards max-series, and
 * slow ones must outlast its daily sweep.
 */

/* Of a device or a whole stream. Zeroed is a start. */
struct silence_watch {
    struct device_outlook outlook;
    bool is_judged;        /* the outlook includes its last row */
    bool is_due;           /* as of the last check */
    bool has_group;        /* its alert is grouped, or leads others */
    uint16_t member_max;   /* of the group that it leads */
    enum outage_role role; /* while it is silent */
    int64_t alone_s;       /* when a leader stopped covering it; or 0 */
    int64_t muted_s; /* when `silent` of the same device last covered it */
};

struct silence_report {
    const char *advice;
    int64_t now_s;
    enum outage_role role;
    bool is_sent; /* `silent` was, in an earlier role */
};

struct silence_entry {
    struct cadence cadence;
    struct silence_watch watch;
    bool is_silent;
    bool is_indexed; /* see device_silence_sweep() */
};

/* A time without input from any device. */
struct outage {
    int64_t start_s;
    int64_t end_s;
};

/* Zeroed, with the first three filled in, is a start. */
struct device_silence {
    const char *stream;
    struct hook *hook;
    struct behaviour_table *behaviours; /* of the stream; or NULL */
    struct event_limit limit; /* shared with the other events of devices */
    struct name_table labels;
    ARRAY(struct silence_entry) entries; /* numbered like the labels */
    uint32_t silent_count;
    struct silence_watch whole; /* of the stream */
    bool is_undated;            /* its last row had no timestamp */
    bool is_mixed; /* some devices are irregular, so each one stands alone */
    bool has_news; /* something has become due; see recorder_silence.h */
    struct cadence all;    /* of all devices together */
    struct outage longest; /* of the recent ones */
    struct outage restart; /* it ends with the first input of this run */
    int64_t start_s;       /* of this run, if any device was restored */
};

/* The label of a device, "{KEY}". */
void device_silence_name(struct qres_cell key, char out[SERIES_LABEL_SIZE]);
/* A row of a device with the timestamp `time_s` has arrived. */
void device_silence_note(struct device_silence *silence, uint32_t number,
                         int64_t time_s, int64_t now_s);
/* Whether the stream is one device: a table, or series without tags. */
bool device_silence_is_single(const struct device_silence *silence);
/* In these four, NAME_NONE is the whole stream. */
struct alert_key device_silence_key(const struct device_silence *silence,
                                    uint32_t number);
/* Raises `silent`, with an event unless it is muted. */
void device_silence_raise(struct device_silence *silence, uint32_t number,
                          const struct cadence *cadence,
                          struct silence_report report);
/* Ends an alert that predates a setting, or the knowledge that it idles. */
void device_silence_retract(struct device_silence *silence, uint32_t number,
                            int64_t now_s);
/* Whether an earlier run left an active alert. Restores its grouping. */
bool device_silence_resume(struct device_silence *silence, uint32_t number);
/* Updates `whole`. The stream's cadence also counts input that has no rows. */
void device_silence_check_stream(struct device_silence *silence,
                                 const struct cadence *cadence, int64_t now_s);
/* As cadence_restore(); `label` can also be CADENCE_STREAM. */
void device_silence_restore(struct device_silence *silence, const char *label,
                            const struct cadence *earlier, int64_t start_s);
/* Resets a device, if it is known, so that the next sweep removes it. */
void device_silence_forget(struct device_silence *silence, const char *label);
/* Ends the alerts without an event, and forgets all devices. */
void device_silence_withdraw(struct device_silence *silence, int64_t now_s);

static inline bool
device_silence_is_total(const struct device_silence *silence) {
    return silence->silent_count != 0 &&
           silence->silent_count == silence->entries.count;
}

static inline const char *
device_silence_label(const struct device_silence *silence, uint32_t number) {
    return (const char *)name_table_at(&silence->labels, number).text;
}

/* ==== Column detectors (gauge.c) ========================================== */

/*
 * The anomaly and stuck-value detectors of one column or series. A gauge has a
 * compact model of its own, or else refers to a learner. Either way the column
 * has one model and one regime.
 */

#define GAUGE_FIRST 16 /* samples that set a model's scale */

/* Zeroed is a start. */
struct gauge {
    union {
        int64_t first[GAUGE_FIRST]; /* until gauge_has_model() */
        struct {
            struct qres_model model;
            struct qres_detector detector;
        };
        struct learner *learner; /* if `has_learner` */
    };
    struct qres_still still;
    struct qres_trend trend;
    struct stored_detector *anomaly; /* or NULL */
    struct gauge *next;              /* of its table or device */
    int64_t last_ns;                 /* see series_is_next() */
    int64_t moved_s;                 /* timestamp of its last change of value */
    uint32_t number;                 /* of its column or series */
    uint32_t class_version; /* 1 + `class_changes` when `alarm` was set */
    uint8_t seen;           /* up to GAUGE_FIRST */
    uint8_t decimals;       /* of a sample's unit */
    bool was_still;         /* as last reported; the caller sets it */
    bool was_still_late;    /* a late row reported that */
    bool has_learner;
    bool is_matched; /* the caller has looked for a learner */
    bool has_sample;
    bool has_moved;        /* two samples of this run have differed */
    uint8_t condition;     /* that its alerts show */
    bool may_swing;        /* its current storm is ordinary use */
    bool has_run_away : 1; /* among its recent anomalies */
    bool has_incident : 1; /* or may have one */
    bool is_named : 1;     /* the next four are set */
    bool is_radio : 1;
    bool is_server : 1;
    bool is_temperature : 1;
    bool is_load : 1;    /* power, current or light */
    bool is_numeric : 1; /* it has had a value other than 0 and 1 */
    bool is_boolean : 1; /* it has had a Boolean, or a word for one */
    uint8_t alarm;       /* enum alarm_type */
};

static inline bool gauge_has_model(const struct gauge *gauge) {
    return gauge->seen == GAUGE_FIRST || gauge->has_learner;
}

static inline enum qres_regime gauge_regime(const struct gauge *gauge) {
    return gauge->has_learner       ? learner_regime(gauge->learner)
           : gauge_has_model(gauge) ? (enum qres_regime)gauge->detector.regime
                                    : QRES_REGIME_CALM;
}

static inline bool gauge_is_storm(const struct gauge *gauge) {
    return gauge_regime(gauge) == QRES_REGIME_STORM && !gauge->may_swing;
}

/* What the HTTP API shows of a gauge that has a model. */
struct gauge_view {
    const struct qres_detector *detector;
    const struct qres_neuron *nlms; /* zeroed if a library predicts */
    int64_t last;
    int64_t expected;
};
struct gauge_view gauge_view(const struct gauge *gauge);

/* ==== Stream monitor (stream_monitor.c) =================================== */

/*
 * The live detectors of a stream's columns and series. Each column or series
 * has a gauge. Those of the table form a group, as do those of each device
 * (key). One gauge that leaves its past is often chance, so a group is in a
 * storm only when a quarter of its gauges are, or one that has a learner. A
 * device can also be silent.
 */

struct gauge_group {
    struct gauge *first;
    struct anomaly_grouper grouper;
    struct arrival_pace pace;
    uint32_t count;
    uint32_t storm_count;
    uint32_t incident_version; /* of the alerts, when it last looked; or 0 */
    uint32_t entry;            /* of a device in `silence`, plus 1; or 0 */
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
    uint32_t behaviour;          /* as in a series_slot */
};

struct series_slot {
    struct gauge *gauge; /* NULL until it has had a number */
    uint32_t device;
    uint32_t behaviour; /* its entry in the table, plus 1; or 0 */
};

/* An anomaly of the current row. */
struct row_anomaly {
    const struct gauge *gauge;
    struct qres_anomaly_event event;
    struct anomaly_evidence evidence;
    unsigned peer_count; /* active ones */
    bool is_withheld;    /* from programs, unless it opens an event */
    bool is_stuck;
    bool is_minor; /* it can only join an incident */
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
    bool is_late;                 /* likewise; see "Arrival pace" */
};

/*
 * False for a retry or a late row; otherwise updates `last_ns`, the latest
 * timestamp of a series. One from the far future does not make later rows late.
 */
bool series_is_next(int64_t *last_ns, const struct series_row *row,
                    int64_t now_s);

/* Includes the current row. */
struct behaviour gauge_behaviour(const struct row_check *check,
                                 const struct gauge *gauge);

/* A column keeps its state, by name, when the CSV header row changes. */
void monitor_put_cells(struct row_check *check, struct qres_cell header,
                       struct qres_cell cells);
/* `numbers` has the series of each field. */
void monitor_put_series(struct row_check *check, const uint32_t *numbers);
/* Once a second: finds due devices, reports omitted events, saves state. */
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
