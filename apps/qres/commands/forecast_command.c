/*
 * forecast_command.c: qres forecast: prints the next hours of a column.
 *
 * Program: qres. "Forecast report" in analysis_hourly.h makes the forecast.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "analysis_hourly.h"
#include "choices.h"
#include "options.h"
#include "wall_clock.h"

#ifndef QRES_PORTABLE_ONLY
#include "databases.h"
#include "day_files.h"
#endif

/* Enough for two significant digits of the narrowest interval. */
static int choose_decimals(const struct forecast_report *report) {
    double radius = INFINITY;

    for (unsigned i = 0; i < report->hours; i++) {
        /* An exactly periodic series leaves only rounding errors. */
        if (report->points[i].blend.radius >
            1e-12 * fmax(fabs(report->points[i].high),
                         fabs(report->points[0].high))) {
            radius = fmin(radius, report->points[i].blend.radius);
        }
    }
    if (isinf(radius)) {
        radius = fabs(report->points[0].blend.value) / 1000;
    }
    return radius > 0 ? (int)fmin(fmax(1 - floor(log10(radius)), 0), 20) : 0;
}

static void print_point(const struct forecast_report *report, unsigned hours,
                        int decimals) {
    const struct forecast_point *point = &report->points[hours - 1];
    char time[FORECAST_TIME_SIZE];

    forecast_report_time(report, hours, time);
    (void)printf("%-20s %9.*f %9.*f %9.*f  %s", time, decimals,
                 point->blend.value, decimals, point->low, decimals,
                 point->high, forecast_method_name(point->blend.method));
    if (point->blend.method != FORECAST_PERSISTENCE && !point->is_verified) {
        (void)fputs(", unverified", stdout);
    } else if (point->blend.method != FORECAST_PERSISTENCE &&
               !isnan(point->blend.error)) {
        (void)printf(", error %.0f %% of persistence",
                     100 * point->blend.error);
    }
    (void)putchar('\n');
}

/* The mean shares in the combined hours, largest first. */
static void print_shares(const struct forecast_report *report) {
    double sums[FORECAST_PART_COUNT] = {0};
    unsigned count = 0;

    for (unsigned i = 0; i < report->hours; i++) {
        const struct forecast_blend *blend = &report->points[i].blend;

        if (blend->method == FORECAST_COMBINED) {
            for (size_t part = 0; part < FORECAST_PART_COUNT; part++) {
                sums[part] += blend->shares[part];
            }
            count++;
        }
    }
    for (const char *lead = "combined, on average:"; count != 0; lead = ",") {
        size_t best = 0;

        for (size_t part = 1; part < FORECAST_PART_COUNT; part++) {
            best = sums[part] > sums[best] ? part : best;
        }
        if (100 * sums[best] < count) {
            (void)putchar('\n');
            return;
        }
        (void)printf("%s %.0f %% %s", lead, 100 * sums[best] / count,
                     forecast_method_name((enum forecast_method)best));
        sums[best] = 0;
    }
}

static void print_report(const struct forecast_report *report) {
    const struct hourly_series *series = &report->series;
    int decimals = choose_decimals(report);
    char time[FORECAST_TIME_SIZE];

    forecast_report_time(report, 0, time);
    print_visible("%s: %zu hourly means; the last is %.*f at %s\n",
                  series->column, report->known, decimals,
                  series->values[series->count - 1], time);
    if (report->has_fleet) {
        (void)wall_clock_format(report->fleet.time_s, WALL_CLOCK_MINUTE, time,
                                sizeof time);
        print_visible("fleet: weights of %u members of swarm %s, from %s\n",
                      report->fleet.members, report->fleet.swarm, time);
    }
    (void)printf("%-20s %9s %19s  %s\n", "hour", "mean", "90 % interval",
                 "method");
    for (unsigned hours = 1; hours <= report->hours; hours++) {
        print_point(report, hours, decimals);
    }
    print_shares(report);
    for (unsigned i = 0; i < report->note_count; i++) {
        print_visible("%s\n", report->notes[i]);
    }
}

/* `state` is NULL for a file. */
static enum exit_code forecast(const struct options *options, const char *state,
                               struct forecast_report *report) {
    const char *name = options->operands[0];
    const struct hourly_request request = {.state = state,
                                           .source = name,
                                           .column = options->column,
                                           .reading =
                                               choice_of_reading(options),
                                           .now_s = wall_clock_s()};
    struct fault fault = {0};
    int result = forecast_report_make(
        report, &request,
        options->hours == 0 ? FORECAST_HOURS_MAX : options->hours, &fault);

    if (result == QRES_E_STATE) {
        say("%s: %s", name, fault.reason);
        return EXIT_CODE_NO;
    }
    if (result == QRES_E_FOUND && request.state != NULL) {
        fault = (struct fault){0};
        (void)fault_set(
            &fault, result,
            "no such stream or file; `qres query` lists the streams");
    }
    if (result != QRES_OK) {
        return fault_say(&fault, name);
    }
    if (strcmp(name, "-") == 0) {
        report->source = "/dev/stdin"; /* the released value in JSON */
    }
    if (options->json) {
        forecast_report_write(report, &(struct json){0});
    } else {
        print_report(report);
    }
    return EXIT_CODE_DONE;
}

#ifdef QRES_PORTABLE_ONLY

enum exit_code run_forecast(const struct options *options) {
    static struct forecast_report report;

    if (options->state != NULL) {
        say("forecast: --state requires Linux or macOS; name a file instead");
        return EXIT_CODE_INTERNAL;
    }
    return forecast(options, NULL, &report);
}

#else

/* A stream has precedence over a file of the same name. */
static bool is_file(const char *state, const char *name) {
    char stored[STREAM_NAME_SIZE];
    struct platform_status status;
    char *stream;
    bool is_stream;

    if (!database_resolve_stream(state, name, stored) ||
        strcmp(name, "-") == 0) {
        return true;
    }
    stream = archive_path(state, stored, NULL);
    is_stream = stream != NULL && platform_stat(stream, &status) == 0;
    free(stream);
    return !is_stream &&
           (!archive_is_name(name) || (platform_stat(name, &status) == 0 &&
                                       status.kind != PLATFORM_DIRECTORY));
}

enum exit_code run_forecast(const struct options *options) {
    static struct forecast_report report;
    char *state = state_folder(options->state);
    struct fault fault = {0};
    enum exit_code code;

    if (state == NULL) {
        code = EXIT_CODE_INTERNAL;
    } else if (is_file(state, options->operands[0])) {
        code = forecast(options, NULL, &report);
    } else if (state_folder_check_access(state, &fault) != QRES_OK) {
        code = fault_say(&fault, state);
    } else {
        code = forecast(options, state, &report);
    }
    free(state);
    return code;
}

#endif
