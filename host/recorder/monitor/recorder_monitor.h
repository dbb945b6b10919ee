/*
 * recorder_monitor.h: runs detectors and rules on recorded values.
 *
 * Module: recorder/monitor. Live detectors see each row, and an hourly review
 * compares sensors with their neighbours.
 */
#ifndef QRES_HOST_RECORDER_MONITOR_H
#define QRES_HOST_RECORDER_MONITOR_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

#include "analysis_detection.h"
#include "analysis_hourly.h"
#include "base_cli.h"
#include "base_collections.h"
#include "base_io.h"
#include "base_json.h"
#include "qres/gene.h"
#include "qres/mind.h"
#include "qres/model.h"
#include "qres/regime.h"
#include "qres/still.h"
#include "qres/trend.h"
#include "qres/waveform.h"
#include "recorder_alerts.h"
#include "recorder_config.h"
#include "store_archive.h"
#include "store_row.h"
#include "text_number.h"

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

/* ==== Predictor file (predictor_file.c) =================================== */

/* Loads a user's predictor, a gene or a shared library. */

/* Zeroed, it stands for the built-in predictor. */
struct predictor_file {
    const char *path;
    uint8_t *gene; /* [gene_size]; or NULL */
    size_t gene_size;
    uint8_t id[QRES_BLAKE3_SIZE];         /* of the gene, otherwise zeros */
    const struct qres_neuron_ops *neuron; /* or NULL */
    void *library;
    int library_fd; /* open while there is a library */
};

/* ==== Column learner (column_learner.c) =================================== */

/*
 * The model of a trained column or a custom predictor. Spec: spec/mind.md 10.
 * It replaces the compact model of the column's gauge. While a swarm node
 * trains on the column, the state is the node's stream learner, and every
 * sample goes through the node.
 */

#define LEARNER_FIRST     16 /* samples that set a neuron's scale */
#define LEARNER_HEAD_SIZE (5 + QRES_BLAKE3_SIZE)
#define LEARNER_SAVED_MAX (LEARNER_HEAD_SIZE + QRES_MIND_PACKED_MAX)

/* What a swarm node offers to the column on which it trains. */
struct learner_node {
    const struct qres_mind *mind;
    /* Replaces `mind` with the result of qres_mind_pack(). */
    void (*restore)(void *context, const uint8_t *packed, size_t size);
    /* Adds a sample to `mind`, after a pause if `is_apart`. */
    void (*push)(void *context, int64_t sample, bool is_apart);
    /* Sets the regime that the node reports to its owner. */
    void (*show)(void *context, enum qres_regime regime);
    void *context;
};

/* A predictor from a library, with the detector that watches its errors. */
struct learner_neuron {
    void *state;
    struct qres_detector detector;
    int64_t first[LEARNER_FIRST];
    unsigned seen; /* up to LEARNER_FIRST */
};

/* Allocate it zeroed, fill in the first four, and call learner_begin(). */
struct learner {
    char stream[STREAM_NAME_SIZE];
    char *column; /* or FIELD{KEY}; allocated */
    struct predictor_file file;
    struct qres_mind_desk *desk;

    struct learner *next;
    const struct learner_node *node; /* that has the state; or NULL */
    struct qres_mind mind;           /* the state otherwise */
    struct learner_neuron neuron;    /* or this, with file.neuron */
    int64_t last;
    uint64_t samples;       /* in this run */
    uint64_t saved_samples; /* their number at the last save */
    uint64_t saved_ms;
    int64_t awaited_s; /* the stream's first series row; 0: none yet */
    uint32_t run;      /* samples since the last gap, saturating */
    uint8_t decimals;
    bool is_blank;     /* it has learned nothing, so a node's state is better */
    bool is_inherited; /* from a node, which did not save the unit */
    bool is_apart;     /* a pause precedes the next sample */
    bool is_bound;     /* a gauge refers to it */
    bool is_trained;
    bool is_reported; /* it was part of a `storm` event that has no `calm` */
    bool is_unsaved;  /* `is_reported` has changed, or a save failed */
    bool has_new_anomaly; /* within its storm, since learner_note_event() */
    bool has_logged_absence;
};

/* NULL for a neuron. */
const struct qres_mind *learner_mind(const struct learner *learner);
const struct qres_detector *learner_detector(const struct learner *learner);
enum qres_regime learner_regime(const struct learner *learner);
int64_t learner_predict(const struct learner *learner);

/* ==== Detector store (detector_store.c) =================================== */

/*
 * Owns and saves the anomaly detectors of one stream. Spec: spec/anomaly.md 9.
 */

#define DETECTOR_ID_SIZE 16

struct stored_detector {
    uint8_t id[DETECTOR_ID_SIZE]; /* a hash of the column or series name */
    int64_t last_ns;              /* see series_is_next() */
    struct qres_anomaly state;
    struct anomaly_history history;
    struct qres_waveform *waveform; /* follows the struct; or NULL */
    int64_t finding_ms;             /* timestamp of its last anomaly; 0: none */
    uint32_t event_count;           /* in this run */
    uint32_t idle_s; /* running time for which nobody has claimed it */
    uint8_t claims; /* a claimant clears its bit when it forgets the detector */
    bool is_restored; /* and not claimed since */
};

/* What the stores of a recorder share. */
struct detector_saver {
    const char *state; /* directory; NULL: nothing is saved */
    bool has_shape;    /* each detector has a waveform */
    bool is_busy;      /* one save at a time leaves threads for the rows */
    bool has_failed;   /* and logged that */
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

/* Whether to raise an event now; otherwise it is counted. */
bool event_limit_admit(struct event_limit *limit, struct hook *hook,
                       enum device_event kind, int64_t now_s);
/* Reports the counts of omitted events, at most once a minute. */
void event_limit_summarise(struct event_limit *limit, struct hook *hook,
                           const char *stream, int64_t now_s);

/* Once a second: reports incidents. `is_last` leaves none for later. */
void event_limit_report_incidents(struct hook *hook, bool is_last);

/* ==== Device silence (device_silence.c) =================================== */

/*
 * Reports the devices of a stream that have stopped sending. Spec:
 * spec/alerts.md 4. Devices are listed by their label, {KEY}, apart from the
 * series index: those of earlier runs must not count towards max-series, and
 * slow ones must outlast its daily sweep.
 */

struct silence_entry {
    struct cadence cadence;
    bool is_silent;
    bool is_indexed; /* see device_silence_sweep() */
};

/* A time without input from any device. */
struct outage {
    int64_t start_s;
    int64_t end_s;
};

/* Zeroed, with the first two filled in, is a start. */
struct device_silence {
    const char *stream;
    struct hook *hook;
    struct event_limit limit; /* shared with the other events of devices */
    struct name_table labels;
    ARRAY(struct silence_entry) entries; /* numbered like the labels */
    uint32_t silent_count;
    struct cadence all;    /* of all devices together */
    struct outage longest; /* of the recent ones */
    struct outage restart; /* it ends with the first input of this run */
    int64_t start_s;       /* of this run, if any device was restored */
};

/* The label of a device, "{KEY}". */
void device_silence_name(struct qres_cell key, char out[SERIES_LABEL_SIZE]);
/* As cadence_restore(); `label` can also be CADENCE_STREAM. */
void device_silence_restore(struct device_silence *silence, const char *label,
                            const struct cadence *earlier, int64_t start_s);
/* Resets a device, if it is known, so that the next sweep removes it. */
void device_silence_forget(struct device_silence *silence, const char *label);
/* Ends the alerts without an event, and forgets all devices. */
void device_silence_withdraw(struct device_silence *silence, int64_t now_s);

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
    uint8_t seen;                    /* up to GAUGE_FIRST */
    uint8_t decimals;                /* of a sample's unit */
    bool was_still;                  /* as last reported; the caller sets it */
    bool was_still_late;             /* a late row reported that */
    bool has_learner;
    bool is_matched; /* the caller has looked for a learner */
    bool has_sample;
    bool has_moved;    /* two samples of this run have differed */
    uint8_t condition; /* that its alerts show */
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
    return gauge_regime(gauge) == QRES_REGIME_STORM;
}

/* What the HTTP API shows of a gauge that has a model. */
struct gauge_view {
    const struct qres_detector *detector;
    const struct qres_neuron *nlms; /* zeroed if a library predicts */
    int64_t last;
    int64_t expected;
};
struct gauge_view gauge_view(const struct gauge *gauge);

/* ==== Learner store (learner_store.c) ===================================== */

/* The saved state of learners, in STATE/learners. Spec: spec/mind.md 10. */

/* A copy of a learner's state, which another thread may write. */
struct learner_snapshot {
    char name[33]; /* of its files */
    uint32_t size;
    uint8_t bytes[LEARNER_SAVED_MAX];
};

/* ==== Learner set (learner_set.c) ========================================= */

/*
 * The columns of a recorder that have a learner. These are the columns that
 * `predictor` names, and the one on which a swarm node trains. Learners outlive
 * the node, so leaving and rejoining a swarm changes no regime.
 */

/* Zeroed, with the first two filled in, is ready for learner_set_open(). */
struct learner_set {
    const struct settings *settings;
    const char *state; /* directory; NULL: nothing is saved */
    struct learner *first;
    struct qres_mind_desk *desk;           /* shared; NULL without learners */
    struct learner_node node;              /* zeroed while there is none */
    char trained_stream[STREAM_NAME_SIZE]; /* empty until a node is attached */
    struct learner *trained;               /* NULL until its column is known */
    bool has_saved_state; /* of any column, from an earlier run */
    uv_work_t work;
    struct learner *saving; /* whose snapshot the worker has; or NULL */
    struct learner_snapshot snapshot;
    int save_result;
    uint64_t retry_ms; /* after a failed save; otherwise 0 */
};

/* Loads the predictors; false after logging why not. Close it in any case. */
bool learner_set_open(struct learner_set *set);
/* Whether the predictor files of `settings` are valid. Logs why not. */
bool learner_set_check(const struct settings *settings);
/* Once a second: saves a learner that has changed, on a worker thread. */
void learner_set_tick(struct learner_set *set, uv_loop_t *loop);
/* Saves and frees all. Call it after the loop and before freeing the node. */
void learner_set_close(struct learner_set *set);

/* A node starts to train on the column of `speaks`; NULL: it stops. */
void learner_set_attach(struct learner_set *set,
                        const struct learner_node *node);

/* Whether a column of the stream may have a learner. */
bool learner_set_covers(const struct learner_set *set, const char *stream);

bool learner_set_is_storm(const struct learner_set *set, const char *stream);
/* Adds the array "predictors" of a stream to the open JSON object. */
void learner_set_write(const struct learner_set *set, const char *stream,
                       struct json *json);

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
    bool is_late;                 /* likewise; see recorder_monitor.h */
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

/* ==== Neighbour estimates (neighbour_estimates.c) ========================= */

/*
 * Estimates a recorded sensor from its neighbours. Repeats the sensor check for
 * any period, and changes no file.
 */

#define ESTIMATE_DAYS_MAX 366

struct estimate_request {
    const char *state;
    const char *stream;
    const char *column; /* or FIELD{KEY} */
    int64_t from_s;
    int64_t to_s;
    /* Called at most once: not if the period has too few readings. */
    void (*put)(void *context, const struct watcher *watcher, size_t sensor);
    void *context;
};

/* Returns 0, QRES_E_FOUND for an unknown stream, or a read error. */
int neighbour_estimates_run(const struct estimate_request *request,
                            struct fault *fault);

/* ==== Hourly review (review.c) ============================================ */

/*
 * Which column left its neighbours, judged by the last weeks. It runs in a
 * process of its own, which ends when that is said: what it needs for weeks of
 * hours is no memory of the recorder.
 */

/*
 * Prints a line for each event that lasts, and for each that has ended since
 * the last review, which STATE/watched/STREAM tells:
 *
 *     new suspect oven: temp_c reads 2.60 too high since 2026-12-01 05:00 UTC
 *     old missing hut: ...
 *     end healthy oven: temp_c is as its neighbours again
 *
 * It covers the configured streams and all streams with series in `state`.
 */
int review(const struct settings *settings, const char *state);

/* ==== Sensor checks (verdicts.c) ========================================== */

/*
 * How the last hourly check examined each sensor of a stream. For each sensor,
 * a list has its watch_method as a digit, its name and a NUL byte.
 * STATE/watched/STREAM:checks:last caches the list for the HTTP API.
 */

/* Consumes one sensor and returns its name; NULL at the end or at damage. */
const char *sensor_checks_next(struct qres_cell *rest,
                               enum watch_method *method);
/* Fills an empty buffer, which stays empty without a cache. */
int sensor_checks_load(const char *state, const char *stream,
                       struct qres_buffer *list, struct fault *fault);

/* ==== Verdicts (verdicts.c) =============================================== */

/*
 * Prints the findings of a stream, and remembers which are known.
 * STATE/watched/STREAM has a line "suspect temp_c" for each fault that lasts.
 * "Hourly review" describes the printed lines.
 */

/*
 * A recorder sets this variable for its hourly check, which then also prints
 * "alert RECORD" for each fault and "checked STREAM" after each stream.
 */
#define VERDICT_ALERTS_VARIABLE "QRESD_PRINT_ALERTS"

/* Finds the alert that the text of an event names. False for a summary. */
bool verdicts_identify(const char *text, enum alert_kind *kind,
                       char series[ALERT_TEXT_SIZE]);

/* ==== Rule state (rule_state.c) =========================================== */

/*
 * The state of each rule and series, and the undelivered events. Spec:
 * spec/alerts.md 7.3. The loop appends changes to a file, which suffices for a
 * crash. The next group commit syncs that file before its rows, so no
 * acknowledged row loses its effect.
 */

#define RULE_STATE_PATH "%s/alerts/rules"
#define RULE_SERIES_MAX 200000 /* of all rules together */
#define RULE_VALUE_SIZE 40

/* The values are part of the format. */
enum rule_phase { RULE_OK, RULE_PENDING, RULE_FIRING, RULE_PHASE_COUNT };

struct rule_subject {
    uint64_t fingerprint;
    const char *rule;
    const char *stream;
    const char *series;
};

/* One series under one rule. */
struct rule_series {
    struct rule *rule; /* NULL: rule_state_sweep() removes it, unless foreign */
    uint64_t owner;    /* identifies its recorder */
    bool is_foreign;   /* it is only kept for that recorder */
    enum rule_phase phase;
    bool is_reported; /* its last event was `firing` */
    bool is_late;     /* its last sample was */
    bool is_undated;  /* that sample is from a backlog without timestamps */
    bool is_changed;
    int64_t since_ms;    /* the timestamp at which the condition began */
    int64_t last_ms;     /* that of the last sample */
    int64_t seen_s;      /* its arrival */
    int64_t interval_ms; /* between samples; 0: unknown */
    int64_t behind_ms;   /* of an older sample since then */
    int64_t behind_s;    /* its arrival; or 0 */
    struct arrival_pace pace;
    struct hook_quota quota;
    char value[RULE_VALUE_SIZE]; /* at the last change */
};

struct rule_event {
    bool is_firing;
    uint64_t key_id; /* 0 after a restart */
    char *stream;    /* allocated together with the text */
    const char *text;
};

/* Zeroed is empty. */
struct rule_state {
    const char *directory;            /* NULL: nothing is saved */
    struct name_table subjects;       /* packed */
    ARRAY(struct rule_series) series; /* numbered likewise */
    struct u32_array changed;
    ARRAY(struct rule_event) events; /* oldest first */
    size_t sent_count;               /* the first ones await the broker */
    struct qres_buffer records;      /* to append */
    uint64_t size;                   /* of the file */
    uint64_t compacted_size;
    bool needs_sync;
    bool needs_rewrite; /* appends have stopped */
    bool is_failing;
};

/* The strings are valid until a series is added or removed. */
struct rule_subject rule_state_subject(const struct rule_state *state,
                                       const struct rule_series *series);

/* Appends the changes, without a sync. */
void rule_state_flush(struct rule_state *state);
/* For any thread. */
void rule_state_sync(const char *directory);

/* ==== Rule set (rule_set.c) =============================================== */

/*
 * Evaluates the rules of the configuration, and sends their events. Spec:
 * spec/alerts.md 7. Rules see rows as they are stored, and depend on no
 * detector.
 */

/* How much of a rule the rows of this run have matched. */
enum rule_match {
    MATCH_NOTHING,
    MATCH_STREAM,
    MATCH_TAGS,
    MATCH_FIELD,
    MATCH_VALUE
};

struct rule {
    const struct rule_setting *setting;
    uint32_t counts[RULE_PHASE_COUNT]; /* of series */
    uint64_t fired_count;              /* in this run */
    enum rule_match match;
    struct near_word near; /* the stream or field that may be meant */
    unsigned near_tries;
    bool is_overfull; /* a series found no room */
    bool has_warned;
};

/* A rule that names a stream. */
struct rule_binding {
    struct rule *rule;
    struct qres_cell field;
};

/* Zeroed, it is closed and ignores all calls. */
struct rule_set {
    struct hook *hook;
    int64_t late_after_s;
    int64_t start_s;
    ARRAY(struct rule) rules;
    struct rule_state state;
    uint64_t owner; /* of its series */
    int lock;

    struct name_table streams;
    struct u32_array binding_ends; /* of each stream */
    ARRAY(struct rule_binding) bindings;
    struct qres_buffer unquoted;

    uv_check_t check;
    bool is_sending;
    uint64_t progress_ms; /* when no event last waited for an `exec` program */
    struct rule_run {
        uint64_t key_id;
        uint64_t until_ms; /* the next event of the key waits so long */
    } runs[HOOK_RUNNING_MAX];
    unsigned run_count;
    struct hook_quota log_quota; /* of changes that send no event */
    unsigned ticks;
};

/* Where and when a row was measured. */
struct rule_row {
    const char *stream;
    int64_t time_ms;
    int64_t now_s;
    bool has_own_time;
    bool is_history;
};

/*
 * Restores the state, after the hook's alerts. Sets hook->rules if there are
 * rules. Returns false, after logging why, if it cannot evaluate them.
 */
bool rule_set_open(struct rule_set *set, const struct settings *settings,
                   struct hook *hook);
/* Starts sending events. Call it when the hook has its listeners. */
void rule_set_start(struct rule_set *set);
/* Once a second. Returns whether all events have been sent. */
bool rule_set_tick(struct rule_set *set);
/* Unsent events wait for the next start. */
void rule_set_stop(struct rule_set *set);
/* After the loop has ended, and while the hook's broker still exists. */
void rule_set_close(struct rule_set *set);

/* Sends `firing` again for an active alert. */
void rule_set_repeat(struct rule_set *set, const struct alert_key *key);
/* Forgets dropped series of a stream; all of them if `labels` is NULL. */
void rule_set_drop(struct rule_set *set, const char *stream,
                   const struct name_table *labels);

/* ---- rule_match.c ------------------------------------------------------- */

void rule_set_put_series(struct rule_set *set, const struct rule_row *row,
                         const struct series_row *values);
/* A row of a table, as CSV. */
void rule_set_put_cells(struct rule_set *set, const struct rule_row *row,
                        struct qres_cell header, struct qres_cell cells);
/* Why the rule is not in effect, and the remedy: `out`, or NULL if it is. */
const char *rule_explain(const struct rule *rule, char out[HOOK_TEXT_SIZE]);

static inline uint32_t rule_count_series(const struct rule *rule) {
    return rule->counts[RULE_OK] + rule->counts[RULE_PENDING] +
           rule->counts[RULE_FIRING];
}

#endif
