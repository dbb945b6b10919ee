/*
 * analysis_detection.h: finds faulty sensors and anomalies.
 *
 * Module: analysis/detection. To compare sensors with each other, it turns
 * tables into hourly readings, runs qres/watch.h on them and imputes missing
 * values. For single series, it runs the detector of qres/anomaly.h and groups
 * the findings into events.
 */
#ifndef QRES_HOST_ANALYSIS_DETECTION_H
#define QRES_HOST_ANALYSIS_DETECTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "base_io.h"
#include "file_library.h"
#include "qres/base.h"
#include "qres/watch.h"
#include "qres/waveform.h"
#include "text_time.h"

/* ==== Watch sensor (watch_sensor.c) ======================================= */

/*
 * The readings of a sensor, hour by hour. An hour here is a step of the watch's
 * clock: sixty minutes, or more where readings come less often. Of each there
 * are the mean and when its readings changed, so that days of them take little
 * room.
 */

#define SENSOR_HOURS_MAX ((size_t)1 << 20) /* 119 years */
#define SENSOR_NONE      INT64_MIN         /* instead of a mean */

/* When hours begin, in seconds since 1970. */
struct sensor_clock {
    int64_t start_s;
    int64_t hour_s;
};

struct sensor_hour {
    int64_t sum;       /* steps: 1 / 10^decimals */
    int64_t last;      /* reading */
    uint32_t count;    /* of readings; 0: none, and nothing else holds */
    uint32_t first_s;  /* seconds from the hour's start */
    uint32_t last_s;   /* the same of the last reading */
    uint32_t change_s; /* the first that differs from the one before it */
    uint32_t same_s;   /* the first of those that are as the last is */
    bool changes;      /* change_s holds */
};

/* Zeroed, but for what the caller knows of it, which must stay. */
struct sensor {
    const char *name;
    const char *unit;     /* NULL: unknown */
    const char *quantity; /* compared with those of the same; NULL: any */
    int64_t end_s;        /* until then it could be read */
    ARRAY(struct sensor_hour) hours;
    int64_t last_s; /* time of the latest reading, if there are hours */
    unsigned decimals;
};

/*
 * A whole hour, or a part of one, as another sensor kept it in steps of so many
 * decimals. Errors as above.
 */
QRES_MUST_CHECK int sensor_put(struct sensor *sensor,
                               const struct sensor_clock *clock, int64_t time_s,
                               const struct sensor_hour *hour,
                               unsigned decimals);
/* Empties the hours that end in an error code; for unfiltered summaries. */
void sensor_drop_codes(struct sensor *sensor);
/*
 * "degC" of "T (degC)", "hPa" of "p [hPa]", as a copy; NULL: there is none, or
 * no memory, and then the column is compared with more than it need be.
 */
char *sensor_unit_of(const char *name);
void sensor_free(struct sensor *sensor);

/* A number of steps as a value. */
double sensor_value(const struct sensor *sensor, double steps);

/* ==== Watch view (watch_view.c) =========================================== */

/*
 * How a sensor sees the means of others, as levels. Levels are the values of
 * qres/watch.h: how far a mean is above the middle of its sensor, in 1/16 of
 * the viewer's step, or coarser where the range is large. Levels of amounts are
 * logarithms.
 */

struct sensor_view {
    bool is_amount; /* never below zero and often near it: dust, rain */
    unsigned shift; /* a level is 2^shift / 16 of a step */
    int64_t middle; /* of the sensor's own means, 1/16 step */
    int64_t lift;   /* added to amounts before their logarithm, the same */
};

/* ==== Watcher (watcher.c) ================================================= */

/*
 * Which sensor lies, stands still or is dead, and since when. Spec:
 * spec/arithmetic.md 8. All hours are judged at once: a year of twelve sensors
 * takes some milliseconds, so who records calls it anew whenever an hour is
 * over.
 *
 *     fill in sensors and the clock, sensor_read() for each reading
 *     watcher_judge(&watcher)
 *     look at watcher.events and watcher_expect()
 *     watcher_free(&watcher)
 */

#define WATCH_LASTS   INT64_MAX /* instead of an event's end */
#define WATCH_NOBODY  SIZE_MAX
#define WATCH_LEAST_S (6 * 3600) /* a shorter gap is no event */

enum watch_kind { WATCH_MISSING, WATCH_STILL, WATCH_SUSPECT };

/* How a sensor was last checked for offsets and drifts, or why it was not. */
enum watch_method {
    WATCH_TOO_SHORT,
    WATCH_UNRELATED,
    WATCH_PATTERN,   /* daily, against its own past */
    WATCH_RELATED,   /* daily, against its references */
    WATCH_NEIGHBOURS /* hourly */
};

struct watch_event {
    size_t sensor;
    enum watch_kind kind;
    int64_t from_s;    /* when it began, which is before it was noticed */
    int64_t to_s;      /* WATCH_LASTS: it lasts */
    int64_t learned_s; /* since then taken as moved or replaced; or LASTS */
    double by;         /* mean of own - expected; NaN: nobody expects */
    double by_last;    /* the same of its last day with readings */
    double apart;      /* mean of |own - expected|; NaN as above */
    double size;       /* of a suspicion: the same in levels */
    double factor;     /* of amounts: own / expected; else NaN */
    double low;        /* the least that was expected; NaN as above */
    double high;
    size_t swapped_with; /* the sensor that reads what this one should */
    size_t rival;        /* the sensor that may be the faulty one instead */
    bool is_lone;        /* only the sensor's own past shows the fault */
    bool is_common;      /* a gap that all of several sensors have */
};

/* What is known of an hour of a sensor. */
struct watch_word {
    int32_t level;    /* of its mean, or QRES_WATCH_NONE */
    int32_t expected; /* level, or QRES_WATCH_NONE */
    uint32_t bound;
    uint8_t state;   /* WORD_* */
    uint8_t ignored; /* a bit for each neighbour whose vote does not count */
    bool is_outlier; /* its mean is far from those of its other hours */
};
#define WORD_SPOKEN  1 /* its mean was a vote */
#define WORD_SUSPECT 2
#define WORD_STILL   4
#define WORD_FAULTY  8 /* in an event of the hourly check */

/* What a sensor knows of others. */
struct watch_post {
    struct sensor_view view;
    size_t scale; /* the first sensor whose view gives the same levels */
    size_t neighbours[QRES_WATCH_PEERS]; /* the nearest first */
    size_t neighbour_count;
    size_t references[QRES_WATCH_PEERS + 1]; /* the best first; one spare */
    bool is_real[QRES_WATCH_PEERS + 1];      /* each one, beyond chance */
    size_t reference_count;
    bool is_related;  /* to a reference, beyond chance */
    bool has_pattern; /* daily or weekly */
    enum watch_method method;
    size_t start;       /* hour from which on they are compared */
    int64_t interval_s; /* between readings, mostly */
    bool is_fine;       /* several make an hour */
    int64_t low;        /* a mean beyond these is an outlier */
    int64_t high;
    int64_t rest_s; /* a shorter repetition at the end is not stuck */
    int64_t *means; /* [hour_count] as of sensor_mean */
    struct qres_watch watch;
    struct qres_watch *past;  /* a copy for each day, at its start */
    struct watch_word *words; /* [hour_count] */
};

/* The latest readings that are all the same. */
struct watch_repeat {
    int64_t value;
    int64_t from_s;
    int64_t last_s; /* 0: there are no readings */
};

/* What watcher_resume() needs of a sensor's past. It has no pointers. */
struct watch_memo {
    struct sensor_view view;
    struct watch_repeat morning; /* at the start of the day, as is `watch` */
    struct watch_repeat judged;  /* at the end of the judged hours */
    int64_t low;                 /* these three as in its post */
    int64_t high;
    int64_t rest_s;
    int64_t gap_s; /* a shorter pause is not an event */
    double min;    /* a reading beyond these may be an error code */
    double max;
    struct qres_watch watch;
    uint8_t neighbours[QRES_WATCH_PEERS];
    uint8_t neighbour_count;
    uint8_t decimals;
    uint8_t method; /* enum watch_method */
    uint8_t kinds;  /* a bit for each kind of event that lasts */
};

/* Zeroed, but for the first three. */
struct watcher {
    struct sensor *sensors;
    size_t sensor_count;
    struct sensor_clock clock;
    size_t hour_count;
    struct watch_post *posts;
    ARRAY(struct watch_event) events; /* by sensor, then by time */
    struct watch_fit_row *fit;        /* workspace of residuals.c */
};

/* Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int watcher_judge(struct watcher *watcher);
/* After that, for at most 256 sensors. `day` counts from the clock's start. */
void watcher_remember(const struct watcher *watcher, size_t sensor, size_t day,
                      struct watch_memo *memo);
/*
 * Continues the judgement from the memo of each sensor, with the same
 * neighbours. The sensors have only the hours of the memos' day, which is the
 * second of the clock. Returns 0 if the same events still last, QRES_E_STATE if
 * that requires watcher_judge() with all hours, or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int watcher_resume(struct watcher *watcher,
                                   struct watch_memo *const *memos);
/* The index of a sensor's first event, or else of the next sensor's. */
size_t watcher_first_event(const struct watcher *watcher, size_t sensor);
/* Whether there were hours enough for a verdict about it. */
bool watcher_is_ready(const struct watcher *watcher, size_t sensor);
/* Leaves the sensors, which are the caller's. */
void watcher_free(struct watcher *watcher);

struct watch_estimate {
    double value;
    double low; /* 19 of 20 readings were within these */
    double high;
};

/* What its neighbours say that a sensor read at a time; false: nothing. */
bool watcher_expect(const struct watcher *watcher, size_t sensor,
                    int64_t time_s, struct watch_estimate *estimate);

/* ==== Event descriptions (event_words.c) ================================== */

/* What is wrong with a sensor, in words. */

#define WATCH_WORDS_SIZE 512

/*
 * "reads 2.60 hPa too high", "estimated range 15.3 to 28.4"; empty where nobody
 * expects anything.
 */
void watch_event_words(const struct watcher *watcher,
                       const struct watch_event *event,
                       char out[WATCH_WORDS_SIZE]);

/* The value of the JSON key "check": "neighbours", "related", and so on. */
const char *watch_method_name(enum watch_method method);
/* Why offsets and drifts cannot be detected; NULL if they can. */
const char *watch_unchecked_reason(enum watch_method method);

/* ==== Watch absent (watch_absent.c) ======================================= */

/* Error codes that stand for a missing value, such as -999.9. */

#define ABSENT_EXTREME_COUNT 4 /* up to three codes, and one reading */

struct absent_extreme {
    double value;
    uint8_t count;     /* of occurrences, up to 2 */
    uint8_t run_count; /* of separate runs of them, up to 2 */
};

/* The lowest distinct values, in ascending order. */
struct absent_end {
    struct absent_extreme extremes[ABSENT_EXTREME_COUNT];
    uint8_t extreme_count;
    uint8_t code_count; /* the first so many extremes are codes */
};

/* The extremes of a column; zeroed at first. */
struct absent {
    struct absent_end ends[2]; /* of the values, and of their negations */
    double last;
};

/* Adds the column's next value. Ignores NaN and infinities. */
void absent_look(struct absent *absent, double value);
/*
 * Identifies the codes among the values seen so far. A code is further from
 * the readings than these are from each other. The code of one column also
 * counts in the others of its table, unless they have readings near it.
 */
void absent_decide(struct absent *columns, size_t count);
bool absent_is(const struct absent *absent, double value);

/* ==== Watch tables (watch_tables.c) ======================================= */

/*
 * The columns of tables as sensors with a common clock. Rows may be in any
 * order. Each sensor is a column of a wide table, or a value column for one
 * label of a long table.
 */

#define WATCH_SENSORS_MAX 16384
#define NO_SENSOR         UINT32_MAX

/* From this instant on the rows' clock shows so much more than UTC. */
struct zone_change {
    int64_t from_s;
    int32_t offset_s;
};

struct watch_table {
    const char *path;
    struct number_table data;
    struct row_order order;
    int64_t first_s; /* of its rows */
    int64_t last_s;
    int64_t interval_s;               /* between readings, mostly */
    bool keeps_file_order;            /* its readings are not sorted by time */
    struct label_fields label_fields; /* none: the table is wide */
    struct row_labels labels;
    uint32_t *fields; /* [field_count] of the file, which hold readings */
    size_t field_count;
    uint32_t *sensors; /* [labels][field_count] index, or NO_SENSOR */
};

/* The successive readings of a sensor, as far as they have been read. */
struct watch_steps {
    int64_t last_s;
    double last;
    bool has_last;         /* false after a missing value */
    size_t repeats;        /* readings equal to the one before */
    size_t late;           /* readings that come after the usual interval */
    double smallest;       /* change between two readings; 0: none yet */
    size_t by_smallest[2]; /* such changes downwards and upwards */
};

/* What the tables contribute to a sensor. */
struct watch_column {
    char *name;
    char *unit;     /* or NULL */
    char *quantity; /* or NULL */
    uint32_t field; /* in the first table that has the sensor */
    int64_t end_s;
    struct watch_steps steps;
};

struct watch_tables {
    struct watch_table *tables;
    size_t count;
    /* Timestamps stay as they are; without any, time_s is the row number. */
    bool is_unaligned;
    bool is_one_table; /* the files follow each other in time, in this order */
    bool is_on_change; /* long tables have rows only when a value changes */
    ARRAY(struct watch_column) columns; /* like watcher.sensors */
    struct absent *absents;             /* likewise */
    struct name_table names; /* of the listed columns, if is_one_table */
    size_t skipped;          /* labels without numeric readings */
    struct watcher watcher;
    int64_t last_row_s; /* of the readings that it was fed, or NO_TIME */
    ARRAY(struct zone_change) zones; /* of the first table */
    bool has_zone;
    struct qres_error date_warning; /* no text: the dates are not ambiguous */
    struct qres_options options;    /* the caller's */
    const char *sensor;             /* likewise */
    bool is_muted;                  /* notices are not passed on */
    struct qres_error notice;       /* the last that was */
};

/*
 * Reads all files. Errors have their file's name; the caller frees in any case.
 * `options` may be NULL; only `time`, `time_format`, `hints`, `notice` and
 * `context` are used. `sensor` is the value of --sensor, or NULL.
 */
int watch_tables_read(struct watch_tables *all, const char *const *paths,
                      size_t count, const struct qres_options *options,
                      const char *sensor, struct qres_error *error);
/*
 * The first part of that: opens the files and lists their columns. `all` must
 * be zeroed, except for `is_unaligned`.
 */
int watch_tables_open(struct watch_tables *all, const char *const *paths,
                      size_t count, const struct qres_options *options,
                      const char *sensor, struct qres_error *error);
void watch_tables_free(struct watch_tables *all);

/* An instant as the first table's clock shows it. */
struct qres_moment watch_tables_moment(const struct watch_tables *all,
                                       int64_t time_s);

/* The sensor of a row's cell in table->fields[index], or NO_SENSOR. */
static inline uint32_t watch_table_sensor(const struct watch_table *table,
                                          size_t row, size_t index) {
    return table
        ->sensors[row_labels_of(&table->labels, row) * table->field_count +
                  index];
}

static inline bool watch_table_is_long(const struct watch_table *table) {
    return table->label_fields.count != 0;
}

/* Writes "PATH: reason" to `error` unless `result` is 0; returns `result`. */
int watch_table_fail(const struct watch_table *table, int result,
                     struct fault *fault, struct qres_error *error);

/* ==== Watch fill (watch_fill.c) =========================================== */

/* A table whose missing cells are what the neighbours say. */

/*
 * Writes all rows and columns of the only table, and beside each watched column
 * NAME.status: exact, estimated, unknown. As CSV, which the caller commits:
 */
int watch_fill_csv(const struct watch_tables *all, struct output *out,
                   struct qres_error *error);
/* As a .qres file; `force`: it may replace another. */
int watch_fill_qres(const struct watch_tables *all, const char *path,
                    bool force, struct qres_error *error);

/* ==== Watch layout (watch_layout.c) ======================================= */

/* Tells the user how tables were turned into sensors. */

#define WATCH_LAYOUT_SIZE 1024

/* Writes one line without its ending, or "" if each column is one sensor. */
void watch_layout_describe(const struct watch_tables *all,
                           char out[WATCH_LAYOUT_SIZE]);

/* ==== Watch readings (watch_readings.c) =================================== */

/*
 * Passes the cells of tables to their sensors in time order. The functions
 * return 0 or an error code, and do not set `fault` for QRES_E_MEMORY.
 */

struct watch_reading {
    const struct watch_table *table;
    size_t row;
    uint32_t sensor;
    int64_t time_s;
    double value; /* NaN: missing */
};
typedef int watch_visitor(void *context, const struct watch_reading *reading);

/* Instead of those passes: gives every reading, as it is, to `visit`. */
int watch_readings_visit(struct watch_tables *all, watch_visitor *visit,
                         void *context, struct qres_error *error);

/* ==== Anomaly value (anomaly_value.c) ===================================== */

/* Real numbers and text for the detector of qres/anomaly.h. */

#define ANOMALY_REASON_SIZE       192
#define ANOMALY_RUNAWAY           15 /* kinds of anomaly_escalate() */
#define ANOMALY_FROZEN            16
#define ANOMALY_SENSITIVITY_RANGE "a number from 0.01 to 10"

/* The exact sample of a finite value. */
struct qres_anomaly_sample anomaly_sample(double value, int64_t time_ms);

/* Converts to Q8. Returns 0 outside ANOMALY_SENSITIVITY_RANGE. */
uint32_t anomaly_sensitivity(double sensitivity);
uint32_t anomaly_sensitivity_parse(const char *text);

/* Explains the event that `value` caused. */
void anomaly_reason(const struct qres_anomaly_event *event, double value,
                    char out[ANOMALY_REASON_SIZE]);

/* ==== Anomaly events (anomaly_events.c) =================================== */

/*
 * Groups the findings of one device into events. Spec: spec/anomaly-events.md.
 *
 * A finding is one result of one detector for one series. An event opens at a
 * finding with enough evidence, and collects the findings that follow it. All
 * decisions are causal and final. Nothing allocates, and zeroed state is new.
 */

#define ANOMALY_HISTORY_PACKED_SIZE 80

/* The state for one series. The fields are private. */
struct anomaly_history {
    double last;
    double step;    /* the size of the latest step */
    double recent;  /* the moving average of earlier steps other than 0 */
    double largest; /* earlier step */
    double low;     /* a value outside low to high escalates a weak finding */
    double high;
    int64_t weak_ms; /* the time of that finding */
    int64_t time_ms;
    int64_t previous_ms;
    uint32_t samples;
    uint32_t zeros;
    uint16_t probation; /* samples for which those limits still apply */
    uint16_t run;       /* repetitions of the last value */
    uint16_t longest_run;
    uint8_t changes;
    uint8_t wraps;
};

/* The state for one device. After a restart, restore the last two fields. */
struct anomaly_grouper {
    int64_t start_ms;
    int64_t end_ms;
    int64_t finding_ms; /* the latest, whether or not it is in an event */
    bool has_finding;
};

/* A finding, reduced to the facts that grouping requires. */
struct anomaly_evidence {
    int64_t time_ms;
    int64_t cause_ms;   /* of the finding that this escalates, or time_ms */
    double strength;    /* 0: never part of an event; from 1: opens one */
    double interval_ms; /* between the samples of its series */
    double day_ms;      /* 24 hours, but from 24 to 8,640 intervals */
    double age_days;
    double sensitivity;
    bool is_escalation;
};

enum anomaly_verdict {
    ANOMALY_WEAK,  /* the finding belongs to no event */
    ANOMALY_OPENS, /* it starts an event, which ends the previous one */
    ANOMALY_JOINS  /* it belongs to the latest event */
};

/* Call with every finite sample, before weighing the findings of the sample. */
void anomaly_history_add(struct anomaly_history *history, double value,
                         int64_t time_ms);

/*
 * A detector reports a slow fault only once, while it is still weak. Call this
 * for each sample without a finding. If the series has since left its range by
 * far, or has frozen, it returns true and writes a finding for events only.
 */
bool anomaly_escalate(const struct anomaly_history *history,
                      struct qres_anomaly_event *finding);

/*
 * Weighs a finding of any detector at the latest sample of the series `name`.
 * `detector` has processed that sample, and supplies its time and the age of
 * the series. The sensitivity is Q8; 0 means the default.
 */
struct anomaly_evidence anomaly_weigh(struct anomaly_history *history,
                                      const struct qres_anomaly *detector,
                                      const char *name,
                                      const struct qres_anomaly_event *finding,
                                      uint32_t sensitivity);

/*
 * Adds the next finding of a device that has `series_count` checked series.
 * Add simultaneous findings strongest first, so that the weak ones can join.
 */
enum anomaly_verdict
anomaly_grouper_add(struct anomaly_grouper *grouper,
                    const struct anomaly_evidence *evidence,
                    size_t series_count);

/* The last time at which a finding joins the latest event, so far. */
static inline int64_t
anomaly_grouper_end_ms(const struct anomaly_grouper *grouper) {
    return grouper->end_ms;
}

/*
 * ANOMALY_HISTORY_PACKED_SIZE portable bytes; the caller adds a checksum.
 * Any bytes are safe to unpack. Zeros and invalid values give a new state.
 */
void anomaly_history_pack(const struct anomaly_history *history,
                          uint8_t *bytes);
void anomaly_history_unpack(struct anomaly_history *history,
                            const uint8_t *bytes);

/* ==== Anomaly scan (anomaly_scan.c) ======================================= */

/*
 * Runs an anomaly detector over each series of some tables. The tables are
 * interpreted as by `qres watch`, except that timestamps are optional.
 */

/* The Python package declares these structs too. */
struct anomaly_request {
    const char *const *paths; /* [path_count] */
    size_t path_count;
    const struct qres_options *options; /* as for watch_tables_read() */
    const char *sensor;                 /* likewise */
    const char *const
        *columns;         /* NULL-terminated names or indices; NULL: all */
    uint32_t sensitivity; /* Q8; 0: the default */
    bool skips_shape;     /* omits the tests of qres/waveform.h */
};

struct anomaly_finding {
    uint64_t row;    /* from 0; continues through consecutive files */
    int64_t time_ns; /* since 1970 UTC, or NO_TIME */
    int32_t offset_s;
    bool has_zone;
    double value;
    double score;
    const char *kind;
    char reason[ANOMALY_REASON_SIZE];
    uint32_t series; /* index in the scan */
    uint32_t device; /* index of the device's first series */
    struct anomaly_evidence evidence;
    enum anomaly_verdict verdict;
};

ARRAY_STRUCT(anomaly_findings, struct anomaly_finding);

/* Findings of one device, by time; the first one opened the event. */
struct anomaly_group {
    struct anomaly_finding **findings; /* [count] */
    size_t count;
};

ARRAY_STRUCT(anomaly_groups, struct anomaly_group);

struct anomaly_series {
    const char *name; /* NULL: not selected */
    uint64_t samples;
    struct anomaly_findings findings;
    uint32_t device;
    uint32_t device_size; /* in a device's first series: its checked series */
    struct anomaly_history history;
    struct qres_anomaly detector;
    struct qres_waveform waveform;
};

struct anomaly_scan {
    struct watch_tables tables;
    struct anomaly_series *series; /* [series_count], like tables.columns */
    size_t series_count;
    struct anomaly_groups events;            /* by time */
    struct anomaly_findings escalations;     /* shown only in events */
    ARRAY(struct anomaly_finding *) members; /* storage for the events */
    uint32_t sensitivity;
    bool skips_shape;
};

/*
 * Returns 0, an error of watch_tables_open(), or QRES_E_ARG if a selected
 * column is missing or no column is numeric. Skipped rows and ambiguous dates
 * are notices. The paths must outlive the scan, unless only results are read.
 */
int anomaly_scan_open(struct anomaly_scan **scan,
                      const struct anomaly_request *request,
                      struct qres_error *error);
/* Accepts NULL. */
void anomaly_scan_close(struct anomaly_scan *scan);

#endif
