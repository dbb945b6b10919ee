/*
 * sensor_review.h: compares sensors with their neighbours hourly.
 *
 * Module: recorder/monitor.
 */
#ifndef QRES_HOST_SENSOR_REVIEW_H
#define QRES_HOST_SENSOR_REVIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "recorder_alerts.h"
#include "watcher.h"

struct settings;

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
 * "alert RECORD" for each fault, then "worse RECORD" if it has become much
 * worse, and "checked STREAM" after each stream.
 */
#define VERDICT_ALERTS_VARIABLE "QRESD_PRINT_ALERTS"

/* Finds the alert that the text of an event names. False for a summary. */
bool verdicts_identify(const char *text, enum alert_kind *kind,
                       char series[ALERT_TEXT_SIZE]);

#endif
