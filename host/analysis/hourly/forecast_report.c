/*
 * forecast_report.c: makes a forecast, explains it and writes it as JSON.
 *
 * Module: analysis/hourly.
 */
#include "analysis_hourly_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "wall_clock.h"

#define HOUR_S          INT64_C(3600)
#define STALE_S         (3 * HOUR_S)  /* after the start of the last hour */
#define ZONE_MAX_S      (12 * HOUR_S) /* a local clock can be this far behind */
#define TRUST_S         (FORECAST_HISTORY_MAX * HOUR_S)
#define LOCAL_TIME_SIZE 19 /* characters before the zone */

const char *forecast_method_name(enum forecast_method method) {
    static const char *const names[] = {
        [FORECAST_PERSISTENCE] = "persistence",
        [FORECAST_OWN] = "own",
        [FORECAST_FLEET] = "fleet",
        [FORECAST_WEEKLY_MEDIAN] = "weekly_median",
        [FORECAST_DAILY_MEDIAN] = "daily_median",
        [FORECAST_LAST_WEEK] = "last_week",
        [FORECAST_YESTERDAY] = "yesterday",
        [FORECAST_DAILY_PROFILE] = "daily_profile",
        [FORECAST_WEEKLY_CHANGE] = "weekly_change",
        [FORECAST_DAILY_CHANGE] = "daily_change",
        [FORECAST_COMBINED] = "combined"};

    return names[method];
}

void forecast_report_time(const struct forecast_report *report, unsigned hours,
                          char out[FORECAST_TIME_SIZE]) {
    (void)wall_clock_format(report->series.last_s + hours * HOUR_S,
                            WALL_CLOCK_SECOND, out, FORECAST_TIME_SIZE);
    if (!report->series.has_zone) {
        out[LOCAL_TIME_SIZE] = '\0';
    }
}

/* ---- notes -------------------------------------------------------------- */

static void add_note(struct forecast_report *report, const char *format, ...)
    PRINTF_LIKE(2, 3);

static void add_note(struct forecast_report *report, const char *format, ...) {
    va_list values;

    QRES_ASSERT(report->note_count < FORECAST_NOTES_MAX);
    va_start(values, format);
    (void)vsnprintf(report->notes[report->note_count++], FORECAST_NOTE_SIZE,
                    format, values);
    va_end(values);
}

static void explain_methods(struct forecast_report *report,
                            const struct forecast_origin *present) {
    unsigned on_trust = 0;
    unsigned beaten = 0;
    unsigned untested = 0;
    unsigned tentative = 0;

    for (unsigned i = 0; i < report->hours; i++) {
        const struct forecast_point *point = &report->points[i];

        tentative +=
            point->blend.method > FORECAST_FLEET && !point->is_verified;
        on_trust +=
            point->blend.method == FORECAST_FLEET && !point->is_verified;
        beaten +=
            point->blend.method == FORECAST_PERSISTENCE && point->is_verified;
        untested +=
            point->blend.method == FORECAST_PERSISTENCE && !point->is_verified;
    }
    if (present->scale == 0) {
        add_note(report, "%s, so the forecast %s.",
                 present->is_constant ? "The column has been constant recently"
                 : present->has_jump
                     ? "A single jump dominates the last 48 hours"
                     : "The last 48 hours have too many gaps for a model",
                 beaten + untested == report->hours ? "repeats the last value"
                                                    : "uses only simple rules");
        return;
    }
    if (on_trust != 0) {
        add_note(report,
                 "The fleet's weights are unverified for %u of %u hours: this "
                 "stream is too short to test them.",
                 on_trust, report->hours);
    }
    if (tentative != 0) {
        add_note(report,
                 "The rules are unverified for %u of %u hours: the history has "
                 "too few comparable hours.",
                 tentative, report->hours);
    }
    if (beaten != 0) {
        add_note(report,
                 "No method beats persistence on this data for %u of %u hours, "
                 "so they repeat the last value.",
                 beaten, report->hours);
    }
    if (untested != 0) {
        add_note(report,
                 "No model could be tested for %u of %u hours, so they repeat "
                 "the last value; tests require 6 to 8 days of history.",
                 untested, report->hours);
    }
}

/* The key `method` is "own" in this case too. */
static void explain_unused_model(struct forecast_report *report) {
    for (unsigned i = 0; i < report->hours; i++) {
        const double *shares = report->points[i].blend.shares;

        if (shares[FORECAST_OWN] > 0 || shares[FORECAST_FLEET] > 0) {
            return;
        }
    }
    if (report->note_count == 0) {
        add_note(report, "The forecast uses only simple rules, and no model.");
    }
}

static void add_warnings(struct forecast_report *report, int64_t now_s) {
    const struct hourly_series *series = &report->series;

    report->is_stale =
        now_s - series->last_s > STALE_S + (series->has_zone ? 0 : ZONE_MAX_S);
    if (report->is_stale) {
        add_note(report, "The data is stale: the forecast starts after the "
                         "last recorded hour, not now.");
    }
    if (series->skipped_rows > series->rows / 100) {
        add_note(report,
                 "%" PRIu64 " of %" PRIu64 " rows were skipped: they have no "
                 "number in this column, or no valid timestamp.",
                 series->skipped_rows, series->rows);
    }
}

/* ---- the forecast ------------------------------------------------------- */

static void load_fleet(struct forecast_report *report, const char *state) {
    struct fault fault = {0};
    int result = fleet_weights_read(&report->fleet, state, &fault);

    report->has_fleet = result == QRES_OK;
    if (result != QRES_OK && result != QRES_E_FOUND) {
        add_note(report,
                 "The fleet's weights in %s are ignored: %s. The recorder "
                 "replaces the file with the next global model.",
                 FLEET_WEIGHTS_FILE, fault.reason);
    }
}

static bool is_fleet_stream(const struct forecast_report *report) {
    return report->has_fleet &&
           strcmp(report->fleet.stream, report->source) == 0;
}

static bool is_fleet_column(const struct forecast_report *report) {
    return is_fleet_stream(report) &&
           (report->fleet.column[0] == '\0'
                ? report->series.is_first_column
                : strcmp(report->fleet.column, report->series.column) == 0);
}

static void predict_hours(struct forecast_report *report,
                          struct forecaster *forecaster) {
    const struct forecast_fleet fleet = {
        .vector = report->has_fleet ? report->fleet.vector : NULL,
        .is_trusted = is_fleet_column(report) &&
                      report->series.last_s - report->fleet.time_s <= TRUST_S};

    report->known = forecaster->known;
    if (report->series.has_negative) {
        forecaster->floor = -INFINITY;
    }
    for (unsigned i = 0; i < report->hours; i++) {
        forecaster_predict(forecaster, &fleet, i + 1, &report->points[i]);
    }
    explain_methods(report, &forecaster->origins[forecaster->count - 1]);
    explain_unused_model(report);
}

int forecast_report_make(struct forecast_report *report,
                         const struct hourly_request *request, unsigned hours,
                         struct fault *fault) {
    struct hourly_request chosen = *request;
    struct forecaster forecaster;
    int result;

    QRES_ASSERT(hours >= 1 && hours <= FORECAST_HOURS_MAX);
    memset(report, 0, sizeof *report);
    report->source = request->source;
    report->hours = hours;
    if (request->state != NULL) {
        load_fleet(report, request->state);
    }
    if (chosen.column == NULL && is_fleet_stream(report) &&
        report->fleet.column[0] != '\0') {
        chosen.column = report->fleet.column;
    }
    result = hourly_series_read(&report->series, &chosen, fault);
    if (result != QRES_OK) {
        return result;
    }
    result = forecaster_init(&forecaster, report->series.values,
                             report->series.count, fault);
    if (result == QRES_OK) {
        predict_hours(report, &forecaster);
        add_warnings(report, request->now_s);
    }
    forecaster_free(&forecaster);
    return result;
}

/* ---- JSON --------------------------------------------------------------- */

static void write_fleet(const struct forecast_report *report,
                        struct json *json) {
    if (!report->has_fleet) {
        json_null(json, "fleet");
        return;
    }
    json_open_compact(json, "fleet", '{');
    json_text(json, "swarm", report->fleet.swarm);
    json_count(json, "members", report->fleet.members);
    json_text(json, "time", UTC_TEXT(report->fleet.time_s, SECOND));
    json_text(json, "digest", report->fleet.digest);
    json_bool(json, "same_quantity", is_fleet_column(report));
    json_close(json, '}');
}

/* The released key `method` has only three values. */
static enum forecast_method source_of(const struct forecast_blend *blend) {
    if (blend->method == FORECAST_PERSISTENCE) {
        return FORECAST_PERSISTENCE;
    }
    return blend->shares[FORECAST_FLEET] > 0 ? FORECAST_FLEET : FORECAST_OWN;
}

static void write_point(const struct forecast_report *report, unsigned hours,
                        struct json *json) {
    const struct forecast_point *point = &report->points[hours - 1];
    char time[FORECAST_TIME_SIZE];

    forecast_report_time(report, hours, time);
    json_open_compact(json, NULL, '{');
    json_count(json, "hours", hours);
    json_text(json, "time", time);
    json_exact(json, "value", point->blend.value);
    json_exact(json, "low", point->low);
    json_exact(json, "high", point->high);
    json_text(json, "method", forecast_method_name(source_of(&point->blend)));
    json_text(json, "choice", forecast_method_name(point->blend.method));
    json_bool(json, "verified", point->is_verified);
    json_count(json, "tests", point->tests);
    json_real(json, "own_error", point->own_error, 3);
    json_real(json, "fleet_error", point->fleet_error, 3);
    json_real(json, "error", point->blend.error, 3);
    json_open_compact(json, "shares", '{');
    for (size_t part = 0; part < FORECAST_PART_COUNT; part++) {
        if (point->blend.shares[part] > 0) {
            json_real(json, forecast_method_name((enum forecast_method)part),
                      point->blend.shares[part], 3);
        }
    }
    json_close(json, '}');
    json_close(json, '}');
}

void forecast_report_write(const struct forecast_report *report,
                           struct json *json) {
    const struct hourly_series *series = &report->series;
    char time[FORECAST_TIME_SIZE];

    forecast_report_time(report, 0, time);
    json_open(json, NULL, '{');
    json_text(json, "stream", report->source);
    json_text(json, "column", series->column);
    json_count(json, "history_hours", report->known);
    json_text(json, "last_time", time);
    json_exact(json, "last_value", series->values[series->count - 1]);
    json_bool(json, "stale", report->is_stale);
    write_fleet(report, json);
    json_open(json, "notes", '[');
    for (unsigned i = 0; i < report->note_count; i++) {
        json_text(json, NULL, report->notes[i]);
    }
    json_close(json, ']');
    json_open(json, "forecast", '[');
    for (unsigned hours = 1; hours <= report->hours; hours++) {
        write_point(report, hours, json);
    }
    json_close(json, ']');
    json_close(json, '}');
}
