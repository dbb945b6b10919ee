/*
 * recorder_monitor_private.h: declarations that only this module uses.
 *
 * Module: recorder/monitor.
 */
#ifndef QRES_HOST_RECORDER_MONITOR_PRIVATE_H
#define QRES_HOST_RECORDER_MONITOR_PRIVATE_H

#include "anomaly_peers.h"
#include "series_role.h"
#include "state_file.h"
#include "stream_monitor.h"
#include "stream_snapshot.h"
#include "witness_check.h"

struct reviewed_sensor;

/* ==== Predictor file (predictor_file.c) =================================== */

/*
 * Reads and validates `path`, which must outlive `file`. Loading a library runs
 * its initialisers. Returns 0, or an error with its reason in `fault`. Close
 * `file` in either case.
 */
int predictor_file_open(struct predictor_file *file, const char *path,
                        struct fault *fault);
void predictor_file_close(struct predictor_file *file);

/* ==== Column learner (column_learner.c) =================================== */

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

/* Returns 0 or QRES_E_MEMORY. */
int learner_begin(struct learner *learner, uint64_t seed);
/* Frees the learner and what it points to, except its desk. */
void learner_free(struct learner *learner);

/* A blank learner takes only the weights of `other`, which may be NULL. */
void learner_take_weights(struct learner *learner,
                          const struct qres_mind *other);
/* Moves the state into a node, or with NULL out of the one that has it. */
void learner_move(struct learner *learner, const struct learner_node *node);

/* Adds a sample in units of 10^-decimals. A new unit restarts the learner. */
void learner_step(struct learner *learner, int64_t sample, uint32_t decimals);
/* A row has no number for the column. */
void learner_skip(struct learner *learner);
/* The column is gone for now. That ends its storm, as for any other column. */
void learner_unbind(struct learner *learner);
/* Notes whether the last event of its table or device was `storm`. */
void learner_note_event(struct learner *learner, bool is_storm);

/* Returns the size. */
size_t learner_pack(const struct learner *learner,
                    uint8_t out[LEARNER_SAVED_MAX]);
/*
 * Continues from saved state, before the first sample. Returns 0; QRES_E_STATE
 * if the state is that of another predictor, so that only `is_reported` is
 * restored; or another error if it is invalid.
 */
int learner_unpack(struct learner *learner, const uint8_t *in, size_t size);

/* ==== Detector store (detector_store.c) =================================== */

/* A column shares its detector with the untagged series of the same name. */
enum detector_claim { CLAIM_COLUMN = 1, CLAIM_SERIES = 2 };

/* The existing detector of that name, or a new one. NULL without memory. */
struct stored_detector *detector_store_claim(struct detector_store *store,
                                             struct qres_cell name,
                                             enum detector_claim claim);
void detector_identify(struct qres_cell name, uint8_t id[DETECTOR_ID_SIZE]);
/* NULL if there is none. The next claim or tick can free it. */
struct stored_detector *detector_store_find(struct detector_store *store,
                                            const uint8_t *id);
/* Gives the detector a zeroed inheritance. False without memory. */
bool detector_store_inherit(struct detector_store *store,
                            struct stored_detector *detector);
/* Frees its inheritance, if it has one. */
void detector_store_disinherit(struct detector_store *store,
                               struct stored_detector *detector);
/* Once a second: saves the detectors on a worker thread when that is due. */
void detector_store_tick(struct detector_store *store, uv_loop_t *loop);
/* Saves and frees all. Call it after the loop has ended. */
void detector_store_close(struct detector_store *store);

/* ==== Anomaly peers (anomaly_peers.c) ===================================== */

struct donor {
    const struct stored_detector *detector;
    const char *stream;
    const char *label;
    double offset; /* as in an inheritance */
};

/* Applies the setting to the result of detector_store_claim(). */
void anomaly_peers_enrol(struct detector_store *store,
                         struct stored_detector *detector,
                         struct qres_cell field);
/* Writes the best donor for a gauge of the field `name`, if one suits it. */
enum peer_mismatch anomaly_peers_choose(const struct row_check *check,
                                        struct gauge *gauge,
                                        struct qres_cell name,
                                        struct donor *donor);

/* ==== Inheritance (inheritance.c) ========================================= */

#define INHERITANCE_PACKED_SIZE                                                \
    (7 * 8 + 3 + DONOR_NAME_SIZE + ANOMALY_HISTORY_PACKED_SIZE +               \
     QRES_ANOMALY_PACKED_SIZE)

/* Compares the first rows of a series with a donor, and sets its offset. */
enum peer_mismatch inheritance_fit(const struct stored_detector *own,
                                   struct donor *donor);
/* Follows a step of the own detector. True if it has reported the reading. */
bool inheritance_step(const struct row_check *check, struct gauge *gauge,
                      struct qres_cell field);
void inheritance_pack(const struct inheritance *copy, uint8_t *bytes);
/* `copy` starts zeroed. False if the bytes are invalid. */
bool inheritance_unpack(struct inheritance *copy, const uint8_t *bytes);

/* ==== Stream monitor (stream_monitor.c) =================================== */

/* Lists, counts and sends a finding. Requires `check->hook`. */
void monitor_report_anomaly(const struct row_check *check,
                            const struct gauge *gauge, const char *reason,
                            uint32_t score);

/* ==== Device silence (device_silence.c) =================================== */

/* The number of a device, which is added if new; NAME_NONE without memory. */
uint32_t device_silence_add(struct device_silence *silence, const char *label);
/* Once a second: updates the watch of each device. */
void device_silence_check(struct device_silence *silence, int64_t now_s);
/*
 * Forgets the devices that are silent or cannot become so, unless they are
 * among `keys`. It renumbers the devices.
 */
void device_silence_sweep(struct device_silence *silence,
                          const struct name_table *keys);
/* Keeps the first three members. */
void device_silence_free(struct device_silence *silence);

/* ==== Column detectors (gauge.c) ========================================== */

/* Replaces the compact model with a learner, unless that is NULL. */
void gauge_bind(struct gauge *gauge, struct learner *learner);
/* The gauge is about to be discarded, because its column is gone. */
void gauge_unbind(struct gauge *gauge, enum detector_claim claim);
/* Restarts the detectors if the unit of the samples has changed. */
void gauge_set_decimals(struct gauge *gauge, uint32_t decimals);
/* Adds a sample. Returns whether the value is stuck. */
bool gauge_step(struct gauge *gauge, int64_t sample);

/* ==== Gauge triage (gauge_triage.c) ======================================= */

enum anomaly_triage {
    TRIAGE_ORDINARY, /* not reported */
    TRIAGE_NOTABLE,  /* a finding that opens no incident */
    TRIAGE_FAULT     /* opens one if it is strong */
};

#define PEER_QUORUM 2 /* one peer alone may have had the same fault */

/* What peers have read that resembles the latest sample of a series. */
struct peer_evidence {
    unsigned active_count; /* peers that have a history with changes */
    unsigned burst_count;  /* of those, with bursts of a similar size */
    unsigned value_count;  /* with a similar mean, that have read this value */
    bool have_such_steps;
    bool has_switch; /* one is turned on and off, so the field is a load */
};

struct peer_evidence gauge_consult_peers(const struct row_check *check,
                                         struct gauge *gauge);
enum anomaly_triage
gauge_triage_anomaly(const struct row_check *check, struct gauge *gauge,
                     const struct peer_evidence *peers,
                     const struct qres_anomaly_event *event);
/* Whether a series of 0 and 1 has just taken a value that it rarely has. */
bool gauge_has_tripped(const struct row_check *check, struct gauge *gauge);
/* The mean of the last days, in the unit of the readings. */
double detector_measure_mean(const struct stored_detector *detector);
/* Whether it is exempt from automatic alerts. */
bool gauge_is_ignored(const struct row_check *check, struct gauge *gauge);
/* Whether its known values are at most slightly negative. */
bool baseline_starts_at_zero(const struct qres_anomaly_baseline *baseline);
/* After gauge_is_ignored(): whether it has bursts in this detector. */
bool gauge_has_bursts(const struct gauge *gauge,
                      const struct stored_detector *detector);
/* Whether it runs away with other devices, of which one has reported that. */
bool gauge_follows_peers(const struct row_check *check, struct gauge *gauge,
                         const struct anomaly_evidence *evidence);
/* After a passage through north. Those of all devices make a field an angle. */
void gauge_pool_wraps(const struct row_check *check, struct gauge *gauge);
/* Whether it gets an alert and an event of its own. */
bool anomaly_is_listed(const struct row_anomaly *found,
                       const struct qres_anomaly_event *event,
                       const struct peer_evidence *peers);
/* Whether a storm, or the current repetition of a value, is ordinary. */
bool gauge_may_swing(const struct row_check *check, struct gauge *gauge);
bool gauge_may_rest(const struct row_check *check, struct gauge *gauge);
/* Whether it has been stuck for long enough to be an incident. */
bool gauge_is_dead(const struct row_check *check, const struct gauge *gauge);
/* Before the first sample: recalls its usual rests and its alert. */
void gauge_resume_still(const struct row_check *check, struct gauge *gauge,
                        int64_t sample);

/* ==== Gauge incidents (gauge_incidents.c) ================================= */

/* After a row: passes the gauge's reading to its incidents, if it has any. */
__attribute__((cold)) void gauge_inform_incidents(const struct row_check *check,
                                                  struct gauge *gauge);

/* Whether the value is over half its width away. */
bool usual_range_is_far(const struct usual_range *range, double value);
/*
 * Follows a step of a detector with a usual range. If the sample repeats a
 * reported fault, it writes that event and returns true. `is_found` is the
 * result of the step.
 */
__attribute__((cold)) bool
gauge_repeats_fault(struct stored_detector *detector, bool is_found,
                    struct qres_anomaly_event *event);

/* ==== Gauge states (gauge_states.c) ======================================= */

/* 0 or 1 for false and true, or off and on; otherwise -1. */
int state_of_word(struct qres_cell word);
/* Precedes gauge_step(). Starts and ends the alarm of a sensor that has one. */
void gauge_check_alarm(const struct row_check *check, struct gauge *gauge,
                       int64_t sample);
/* Follows a step of a constant. True if it has reported the first change. */
bool gauge_check_first_change(const struct row_check *check,
                              struct gauge *gauge, double previous);

/* ==== Learner store (learner_store.c) ===================================== */

void learner_snapshot_take(struct learner_snapshot *snapshot,
                           const struct learner *learner);
/* Returns 0 once it is durable, or an error. Creates the directory. */
int learner_snapshot_write(const struct learner_snapshot *snapshot,
                           const char *state);
/* Whether any learner was ever saved. Release 0.3 saved none. */
bool learner_store_exists(const char *state);
/* Restores a learner that was saved. Logs why its state is not used. */
void learner_store_load(struct learner *learner, const char *state);

/* ==== Learner set (learner_set.c) ========================================= */

/*
 * The learner of a column or series that has its first number, or NULL. It is
 * not returned again before learner_unbind().
 */
struct learner *learner_set_bind(struct learner_set *set, const char *stream,
                                 struct qres_cell name, bool is_series);
/*
 * Logs, once each, the columns that a header row lacks, and ends their storms.
 * Returns whether an earlier run had reported one, so that `calm` is due.
 */
bool learner_set_note_header(struct learner_set *set, const char *stream,
                             struct qres_cell header);
/* A series row arrived: logs the configured series that are long overdue. */
void learner_set_note_series(struct learner_set *set, const char *stream,
                             int64_t now_s);

/* ==== Findings (findings.c) =============================================== */

/* Compares a group of sensors, and collects their current faults. */

enum finding_scope {
    FINDING_SENSOR,
    FINDING_DEVICE, /* all sensors of its device are offline */
    FINDING_COVERED /* the same, and an earlier finding reports that */
};

struct finding {
    uint32_t sensor; /* the caller's number */
    enum watch_kind kind;
    int64_t from_s;
    bool is_explained; /* by `details` alone */
    bool is_worse;     /* much worse than in the last check */
    /* The evidence that a sensor is stuck. */
    double value;
    int decimals;
    bool has_changed;        /* often, in the period of the check */
    unsigned changing_count; /* neighbours that have changed since */
    /* The caller sets all of these but `details`. The texts are allocated. */
    uint32_t device;
    enum finding_scope scope;
    char *name;
    char *device_name;
    char *details; /* may be empty */
};

/* Limits a check to the group of one sensor, and receives its results. */
struct sensor_focus {
    const char *name;
    void (*put)(void *context, const struct watcher *watcher, size_t sensor);
    void *context;
    bool is_found;
};

/* Zeroed, with the clock filled in, is empty. */
struct findings {
    struct sensor_clock clock;
    ARRAY(struct finding) list;
    ARRAY(uint8_t) heard; /* per hour: some sensor has a reading */
    /*
     * Per table, or one for series: a list of "Sensor checks" in
     * sensor_review.h.
     */
    ARRAY(struct qres_buffer) checks;
    /* If not NULL, no findings are collected. */
    struct sensor_focus *focus;
};

/*
 * Judges the sensors of a watcher, which the caller frees. With `is_resumed`,
 * it acts as watcher_resume().
 */
int findings_compare(struct findings *findings, struct watcher *watcher,
                     struct reviewed_sensor *const *sensors, bool is_resumed);
/* Adds the faults of one of them, after witness_check() without resuming. */
int findings_collect(struct findings *findings, const struct watcher *watcher,
                     struct reviewed_sensor *const *sensors, size_t index,
                     uint32_t number);
int findings_add(struct findings *findings, struct finding finding,
                 struct qres_cell details);
/* After the last group: drops uncertain ones, and sorts by sensor and time. */
void findings_settle(struct findings *findings);
void findings_free(struct findings *findings);

/* ==== Meter check (meter_check.c) ========================================= */

/* The result of a check that follows watcher_judge(). Zeroed is none. */
struct lasting_change {
    int64_t from_s;
    int64_t due_s;  /* readings from then on can change the result; 0: none */
    char text[200]; /* empty without a fault */
};

/* Returns 0 or QRES_E_MEMORY. */
int meter_check_leak(const struct watcher *watcher, size_t index,
                     struct lasting_change *change);
void meter_check_stop(const struct watcher *watcher,
                      struct reviewed_sensor *const *sensors, size_t index,
                      struct lasting_change *change);

/* ==== Gauge names (gauge.c) =============================================== */

/* The names of a gauge in events, alerts and silences. */

/* "series" or "column". */
const char *name_kind(const struct row_check *check);
/* For events: the label of a series, or the header cell of a column. */
struct qres_cell name_gauge(const struct row_check *check,
                            const struct gauge *gauge,
                            char label[SERIES_LABEL_SIZE]);
/* For saved state and settings. */
struct qres_cell name_exactly(const struct row_check *check,
                              struct qres_cell field,
                              uint8_t text[SERIES_FULL_NAME_SIZE]);
void unquote_alert_name(struct qres_cell cell, char out[ALERT_TEXT_SIZE]);

bool gauge_is_silenced(const struct row_check *check, const struct gauge *gauge,
                       enum alert_kind kind);
/* Whether all gauges in the group's storm are; or, after it, any gauge. */
bool storm_is_silenced(const struct row_check *check);

/* ==== Row behaviour (row_behaviour.c) ===================================== */

void row_behaviour_put_series(const struct row_check *check,
                              const uint32_t *numbers);
/* `real` is the number in the cell, or NaN. */
void row_behaviour_put_cell(const struct row_check *check,
                            struct column_gauge *column, struct qres_cell cell,
                            double real);
/* Includes the current row. NULL if the table has no room for the series. */
const struct series_habits *gauge_habits(const struct row_check *check,
                                         const struct gauge *gauge);
/* Applies a change after which the series must look up their entries again. */
void row_behaviour_renumber(struct stream_monitor *monitor,
                            void (*change)(struct behaviour_table *table));

/* ==== Sensor review (sensor_review.c) ===================================== */

/*
 * The sensor check of all tables, or of one stream's series. A sensor is a
 * field of a device or a column of a table. Sensors with the same name are
 * compared with each other, in groups of bounded size, as are those whose name
 * is unique.
 */

#define REVIEW_GROUP_MAX   24 /* series that are compared with each other */
#define REVIEW_MEMORY_SIZE ((size_t)9 << 20)
#define REVIEW_EXACT_MAX   2000000

struct review_request {
    const char *state;
    int64_t now_s;
    const char *saved_path;   /* for the results of completed days; or NULL */
    const char *witness_path; /* for the faults of that check; or NULL */
    const struct settings *settings; /* NULL: behaviours are not read */
    /* The rest applies to series. */
    const struct series_log *log; /* NULL: the check reads the logs */
    size_t memory_size;  /* for summaries; more are read in several passes */
    uint64_t exact_max;  /* values; more are read from their rollups */
    uint64_t series_max; /* further series are not checked */
};

/*
 * Both add to findings that have only a clock and a focus so far. The device of
 * a table's finding is the index of its stream in the settings.
 */
int sensor_review_tables(const struct review_request *request,
                         const struct settings *settings,
                         struct findings *findings);
int sensor_review_series(const struct review_request *request,
                         const char *stream, struct findings *findings,
                         struct fault *fault);

/* ==== Review input (review_input.c) ======================================= */

/*
 * The state of a sensor check, and how it is read and saved. Private to
 * sensor_review.c.
 */

#define COLUMN_GROUP_MAX 256 /* columns that are compared with each other */

/* A key, or a table. */
struct reviewed_device {
    int64_t end_s; /* a sensor is offline if its stream goes on without it */
    uint32_t checked_count;
    uint32_t missing_count;
    unsigned pass; /* that reads it */
    bool is_reported;
};

struct saved_sensor {
    struct watch_memo memo;
    struct witness_memo witness;
    int64_t due_s;       /* the earliest of its lasting_change results */
    int64_t end_s;       /* of its device */
    uint32_t group;      /* checksum of the numbers of its members */
    uint32_t hour_count; /* before the current day */
    uint32_t size;       /* of its track */
};

/* Describes the series rows that a check has read. */
struct review_input {
    uint64_t end_sequence;
    uint64_t row_count;
    int64_t last_ns;
};

struct reviewed_sensor {
    struct saved_sensor saved;
    struct hour_track track;
    uint32_t device;
    uint32_t field;
    unsigned pass;
    bool is_current; /* its saved findings still hold */
    bool is_held;    /* it reports only changes */
    uint8_t role;    /* enum alerting_role */
};

/* A sensor that is checked. */
struct review_member {
    const char *quantity; /* NULL if no other device has it */
    struct qres_cell key;
    uint32_t number;
};

struct sensor_review {
    struct row_sink sink;
    const struct review_request *request;
    const struct settings *tables; /* NULL: it checks series */
    struct findings *findings;
    struct fault *fault;
    const char *stream;
    struct stream_snapshot snapshot;
    struct row_request rows;
    struct ns_range range;
    struct fault damage;
    struct u32_array
        recent; /* the last sensor of each field of `rows`, plus 1 */
    struct track_budget budget;
    struct behaviour_table behaviours; /* of one stream at a time */
    struct witness_faults witnessed;
    struct name_table keys;
    struct name_table fields;
    struct name_table pairs; /* of a device and a field; numbers the sensors */
    ARRAY(struct reviewed_device) devices;
    ARRAY(struct reviewed_sensor) sensors;
    ARRAY(struct review_member) members;
    struct sensor group[COLUMN_GROUP_MAX]; /* the next one reuses its memory */
    uint32_t device;                       /* that is being read */
    unsigned pass;
    bool is_over_limit;
    int64_t today_s;  /* its first second */
    uint32_t version; /* checksum of what the saved results depend on */
    struct review_input input;
    bool is_resumed;   /* from saved results */
    bool is_unchanged; /* since then */
};

static inline bool reads_today(const struct sensor_review *review) {
    return review->is_resumed && review->pass == 0;
}

/* Makes each table a device. Errors go to the fault. */
void review_add_tables(struct sensor_review *review);
/* Resumes from the saved results, if the completed days have not changed. */
int review_load(struct sensor_review *review);
/* Fills the tracks of the current pass. `fields` applies to series. */
int review_read(struct sensor_review *review, const struct name_table *fields);
/* `out` is an empty buffer, which the caller frees. */
int review_save(struct sensor_review *review, struct qres_buffer *out);

/* ==== Sensor checks (verdicts.c) ========================================== */

/* Returns 0 or QRES_E_MEMORY. */
int sensor_checks_add(struct qres_buffer *list, const char *name,
                      enum watch_method method);
/* An empty list or an error removes the cache. */
void sensor_checks_save(const char *state, const char *stream,
                        struct qres_cell list);

/* ==== Verdicts (verdicts.c) =============================================== */

/* The name of a finding when all columns are offline. */
#define WHOLE_STREAM "the stream"

#define VERDICT_KIND_COUNT 3 /* of enum watch_kind */

enum verdict_age { VERDICT_NEW, VERDICT_OLD, VERDICT_END, VERDICT_AGE_COUNT };

/* Lines that were printed about single faults. */
struct verdict_lines {
    unsigned count[VERDICT_AGE_COUNT];
};

/* Zeroed, with the first four filled in, is ready to be opened. */
struct verdicts {
    const char *stream;
    const struct alert_marks *marks;
    /* Of all streams with series, whose lines are limited; otherwise NULL. */
    struct verdict_lines *all_lines;
    size_t *alerts_left; /* of all streams; NULL: print no alerts */
    struct verdict_lines lines;
    unsigned long omitted[VERDICT_AGE_COUNT][VERDICT_KIND_COUNT];
    struct name_table known;       /* the stored lines */
    uint8_t *is_seen;              /* [known.count] */
    unsigned long unrelated_count; /* at the last check */
    char path[STATE_PATH_SIZE];
    FILE *next; /* NULL after an error: nothing is printed */
};

/* "FIRST:SECOND", allocated; NULL without memory. */
char *review_join(const char *first, const char *second);

/* verdicts_close() logs any error. */
void verdicts_open(struct verdicts *verdicts, const char *state);
void verdicts_add(struct verdicts *verdicts, const struct finding *finding);
/* Logs the unrelated sensors in a list of checks, if their number changed. */
void verdicts_add_unrelated(struct verdicts *verdicts, struct qres_cell checks);
/* Prints the known faults that have ended, and saves the current ones. */
void verdicts_close(struct verdicts *verdicts);

/* ==== Row anomalies (row_anomalies.c) ===================================== */

/* Reports a finding unless it is ordinary, and keeps it for the row's end. */
__attribute__((cold)) void
monitor_weigh_anomaly(const struct row_check *check, struct gauge *gauge,
                      double value, const struct qres_anomaly_event *event);
/* The same for the event of gauge_repeats_fault(), which is never ordinary. */
__attribute__((cold)) void
monitor_keep_relapse(const struct row_check *check, struct gauge *gauge,
                     const struct qres_anomaly_event *event);
/* Counts the last finding of a restored detector towards the recorder's. */
void monitor_resume_finding(struct detector_saver *site,
                            const struct stored_detector *detector);
/* At that end: adds the kept findings to incidents. */
__attribute__((cold)) void
monitor_group_anomalies(const struct row_check *check);

#endif
