/*
 * analysis_detection_private.h: declarations that only this module uses.
 *
 * Module: analysis/detection.
 */
#ifndef QRES_HOST_ANALYSIS_DETECTION_PRIVATE_H
#define QRES_HOST_ANALYSIS_DETECTION_PRIVATE_H

#include "qres/anomaly.h"
#include "watcher.h"

struct anomaly_grouper;
struct fault;
struct watch_table;
struct watch_tables;

/* ==== Watch sensor (watch_sensor.c) ======================================= */

/*
 * One reading more. Readings should come in the order of time: one that comes
 * late counts in its hour's mean only. What is no number is passed over.
 * QRES_E_RANGE: the time is outside the clock; QRES_E_MEMORY.
 */
QRES_MUST_CHECK int sensor_read(struct sensor *sensor,
                                const struct sensor_clock *clock,
                                int64_t time_s, double value);

/* Mean of an hour in 1/16 of the sensor's step, half away from zero. */
int64_t sensor_mean(const struct sensor *sensor, size_t hour);
/* Sorts in linear time. The array must have room for twice the count. */
void sensor_sort(int64_t *numbers, size_t count);
/* Seconds between readings, mostly; 0: fewer than two; or QRES_E_MEMORY. */
int64_t sensor_interval(const struct sensor *sensor,
                        const struct sensor_clock *clock);

/* ==== Watch view (watch_view.c) =========================================== */

/* `means` are those of the hours with readings, in time order and sorted. */
struct sensor_view view_choose(const int64_t *means, const int64_t *sorted,
                               size_t count);

/* What `viewer` sees of a mean of another, or of its own; SENSOR_NONE gives
 * QRES_WATCH_NONE. */
int32_t view_level(const struct sensor *viewer, const struct sensor_view *view,
                   const struct sensor *seen,
                   const struct sensor_view *seen_view, int64_t mean);

/* A level of the sensor itself as a value. */
double view_value(const struct sensor *sensor, const struct sensor_view *view,
                  double level);

/* ==== Watcher (watcher.c) ================================================= */

/*
 * Each sensor has a quantity: those that none shares are dropped, so that their
 * sensors are compared with each other.
 */
void watcher_drop_lone(struct watcher *watcher);

/* ==== Absent codes (absent_codes.c) ======================================= */

/* The number of distinct values seen, up to ABSENT_EXTREME_COUNT. */
static inline size_t absent_distinct(const struct absent *absent) {
    return absent->ends[0].extreme_count;
}

/* ==== Long table (long_table.c) =========================================== */

/*
 * Finds the columns that name the sensor in each row. A long table has one row
 * per sensor and timestamp; a wide table has one column per sensor.
 */

/*
 * Sets table->label_fields; none if the table is wide. The rows must have been
 * ordered. Returns 0, QRES_E_MEMORY, or an error of reading.
 */
int long_table_detect(struct watch_table *table, struct fault *fault);

/*
 * Sets table->label_fields from names or indices that are separated by commas,
 * or from "none". Returns 0 or QRES_E_ARG.
 */
int long_table_choose(struct watch_table *table, const char *columns,
                      struct fault *fault);

/* Adopts the label columns of `other` if they are more and all present. */
void long_table_imitate(struct watch_table *table,
                        const struct watch_table *other);

/* Whether a column is part of the timestamp or of the label. */
bool long_table_is_key(const struct watch_table *table, uint32_t field);

/* ==== Shortlist (shortlist.c) ============================================= */

/*
 * A quick preselection of neighbours in a large network. Comparing every pair
 * of sensors exactly takes too long, so a sample of hours selects the
 * candidates that are worth it.
 */

#define SHORTLIST_COUNT 32

struct shortlist {
    const struct watcher *watcher;
    size_t width;     /* the number of sensors, rounded up */
    float *values;    /* [2][block][hour][lane] linear, then logarithmic */
    float *weights;   /* [block][hour][lane] 1 for a reading, else 0 */
    float *distances; /* [width] the result of shortlist_measure */
};

/* Returns 0 or QRES_E_MEMORY; close the list in any case. */
int shortlist_open(struct shortlist *list, const struct watcher *watcher);
void shortlist_close(struct shortlist *list);

/*
 * Estimates how far each sensor is from `own` in the first `hours` in which
 * that has readings: the mean absolute deviation of their difference, or
 * FLT_MAX if they have too few of these hours in common.
 */
void shortlist_measure(struct shortlist *list, size_t own, size_t hours);

/* ==== Watch columns (watch_columns.c) ===================================== */

/*
 * Which cells of the tables belong to which sensor. The functions return 0 or
 * an error code, and do not set `fault` for QRES_E_MEMORY.
 */

/* Chooses the table's fields that hold readings, after its label fields. */
int watch_columns_choose(struct watch_table *table);
/* Makes a column for each field and label, and maps the cells to them. */
int watch_columns_add(struct watch_tables *all, struct watch_table *table,
                      struct fault *fault);
/*
 * After the readings have been surveyed: drops the columns of long tables that
 * are not sensors, and makes the watcher's sensors from the others.
 */
int watch_columns_finish(struct watch_tables *all, struct fault *fault);
/* Reports that the table has too many sensors; returns QRES_E_LIMIT. */
int watch_columns_refuse(const struct watch_table *table, struct fault *fault);
void watch_columns_free(struct watch_tables *all);

/* ==== Watch readings (watch_readings.c) =================================== */

/* The first pass over each table: finds all->absents and all->is_on_change. */
int watch_readings_survey(struct watch_tables *all, struct watch_table *table,
                          struct fault *fault);
/* The second pass, once the watcher has its sensors and its clock. */
int watch_readings_feed(struct watch_tables *all, struct watch_table *table,
                        struct fault *fault);

/* ==== Watcher parts ======================================================= */

/* What the files behind "Watcher" in watcher.h share. */

#define WATCH_DAY  24 /* hours */
#define WATCH_WEEK 168

/* daily_references.c: sets `references`, `is_related` and `has_pattern`. */
int watch_choose_references(struct watcher *watcher);
/* daily_check.c: after the hourly check, adds events and sets each `method`. */
int watch_check_days(struct watcher *watcher);

/* neighbour_choice.c: who is near whom, by what they read at first. */
int watch_choose_neighbours(struct watcher *watcher);

/* What the neighbours of a sensor said in an hour. */
void watch_hear(const struct watcher *watcher, size_t sensor, size_t hour,
                int32_t theirs[QRES_WATCH_PEERS]);

static inline int32_t watch_own_level(const struct watcher *watcher,
                                      size_t sensor, size_t hour) {
    return watcher->posts[sensor].words[hour].level;
}

/* The level of another sensor in the view of `sensor`. */
static inline int32_t watch_level(const struct watcher *watcher, size_t sensor,
                                  size_t other, size_t hour) {
    const struct watch_post *own = &watcher->posts[sensor];
    const struct watch_post *post = &watcher->posts[other];

    return own->scale == post->scale
               ? post->words[hour].level
               : view_level(&watcher->sensors[sensor], &own->view,
                            &watcher->sensors[other], &post->view,
                            post->means[hour]);
}

/* outliers.c: sets `low` and `high`, from the sorted means. */
void watch_find_edges(struct watch_post *post, const int64_t *sorted,
                      size_t count);
/*
 * Decides which neighbours the sensor ignores in this hour, and writes the
 * levels of the others. Returns `own`, limited if it is an outlier.
 */
int32_t watch_screen(struct watcher *watcher, size_t sensor, size_t hour,
                     int32_t own, int32_t theirs[QRES_WATCH_PEERS]);

struct watch_event watch_event_of(size_t sensor, enum watch_kind kind,
                                  int64_t from_s, int64_t to_s);
int64_t watch_time(const struct watcher *watcher, size_t hour);
size_t watch_hour(const struct watcher *watcher, int64_t time_s);

/*
 * standstill.c: finds where a sensor stands still, marks these hours and adds
 * the events, which exclude the gaps that were added before.
 */
int watch_find_still(struct watcher *watcher, size_t sensor);
static inline int64_t watch_least_gap(const struct watch_post *post) {
    return 6 * post->interval_s > WATCH_LEAST_S ? 6 * post->interval_s
                                                : WATCH_LEAST_S;
}
/* gaps.c */
int watch_find_gaps(struct watcher *watcher, size_t sensor);
int64_t watch_find_end(const struct watcher *watcher, size_t sensor);
/* suspicion.c: the events of hours that are suspect. */
int watch_find_suspects(struct watcher *watcher, size_t sensor);
/*
 * Ends a fault at the hour `end`, or with the last reading before it, and
 * returns that hour. A fault of four weeks since `noticed` counts as learned.
 */
size_t watch_set_end(const struct watcher *watcher, size_t noticed, size_t end,
                     struct watch_event *event);
/* expectation.c: what the words say of an event's hours. */
void watch_describe(const struct watcher *watcher, struct watch_event *event);

#define WATCH_FIT_COUNT   (7 * WATCH_WEEK)
#define WATCH_INPUT_COUNT (1 + QRES_WATCH_PEERS)

/* residuals.c: one hour of the regression on the neighbours, in levels. */
struct watch_fit_row {
    double inputs[WATCH_INPUT_COUNT]; /* 1, then each neighbour's deviation */
    double expected;
    double residual;
    size_t hour;
};

/*
 * Tests an alarm that the core check raised in `hour`. Returns false if the
 * deviation is small and within the normal error of the regression.
 */
bool watch_confirm(struct watcher *watcher, size_t sensor, size_t hour);
/*
 * Writes the residuals of the hours from..end - 1, or NaN where there is none.
 * The regression is fitted to the weeks before the hour `alarm`.
 */
void watch_residuals(struct watcher *watcher, size_t sensor, size_t from,
                     size_t alarm, size_t end, double *residuals);

/*
 * suspicion.c: the index at which a step or, if `may_grow`, a drift starts in
 * the differences, or `count` if there is neither. NaN marks a missing
 * difference. For a drift, the result is the latest start that fits the data.
 */
size_t watch_onset(const double *differences, size_t count, bool may_grow);

/* ==== Anomaly value (anomaly_value.c) ===================================== */

/* "range", "step" and so on, as in JSON. */
const char *anomaly_kind_name(const struct qres_anomaly_event *event);

/* ==== Anomaly events (anomaly_events.c) =================================== */

/* Whether a finding at this time could still join the latest event. */
bool anomaly_grouper_is_open(const struct anomaly_grouper *grouper,
                             int64_t time_ms);

#endif
