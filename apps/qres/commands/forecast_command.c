/*
 * forecast_command.c: qres forecast: prints the next hours of a column.
 *
 * Program: qres. forecast_report.h makes the forecast.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "archive.h"
#include "archive_paths.h"
#include "choices.h"
#include "databases.h"
#include "forecast_report.h"
#include "options.h"
#include "state_folder.h"
#include "stream_name.h"
#include "wall_clock.h"

/* Enough for two significant digits of the narrowest interval. */
static int choose_decimals(const struct forecast_report *report) {
    double radius = INFINITY;

    for (unsigned i = 0; i < report->hours; i++) {
        if (report->points[i].radius > 0) {
            radius = fmin(radius, report->points[i].radius);
        }
    }
    if (isinf(radius)) {
        radius = fabs(report->points[0].value) / 1000;
    }
    return radius > 0 ? (int)fmin(fmax(1 - floor(log10(radius)), 0), 20) : 0;
}

static void print_point(const struct forecast_report *report, unsigned hours,
                        int decimals) {
    const struct forecast_point *point = &report->points[hours - 1];
    char time[FORECAST_TIME_SIZE];

    forecast_report_time(report, hours, time);
    (void)printf("%-20s %9.*f %9.*f %9.*f  %s", time, decimals, point->value,
                 decimals, point->value - point->radius, decimals,
                 point->value + point->radius,
                 forecast_method_name(point->method));
    if (point->method == FORECAST_PERSISTENCE) {
        (void)putchar('\n');
    } else if (point->is_verified) {
        (void)printf(", error %.0f %% of persistence\n",
                     100 * (point->method == FORECAST_OWN
                                ? point->own_error
                                : point->fleet_error));
    } else {
        (void)puts(", unverified");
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
    for (unsigned i = 0; i < report->note_count; i++) {
        print_visible("%s\n", report->notes[i]);
    }
}

/* A stream has precedence over a file of the same name. */
static bool is_file(const char *state, const char *name) {
    char stored[STREAM_NAME_SIZE];
    struct stat status;
    char *stream;
    bool is_stream;

    if (!database_resolve_stream(state, name, stored) ||
        strcmp(name, "-") == 0) {
        return true;
    }
    stream = archive_path(state, stored, NULL);
    is_stream = stream != NULL && stat(stream, &status) == 0;
    free(stream);
    return !is_stream && (!archive_is_name(name) || (stat(name, &status) == 0 &&
                                                     !S_ISDIR(status.st_mode)));
}

static enum exit_code forecast(const struct options *options, const char *state,
                               struct forecast_report *report) {
    const char *name = options->operands[0];
    const struct hourly_request request = {
        .state = is_file(state, name) ? NULL : state,
        .source = strcmp(name, "-") == 0 ? "/dev/stdin" : name,
        .column = options->column,
        .reading = choice_of_table(options),
        .now_s = wall_clock_s()};
    struct fault fault = {0};
    int result = forecast_report_make(
        report, &request,
        options->hours == 0 ? FORECAST_HOURS_MAX : options->hours, &fault);

    if (report->series.date_warning.text[0] != '\0') {
        say("%s", report->series.date_warning.text);
    }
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
    if (options->json) {
        forecast_report_write(report, &(struct json){0});
    } else {
        print_report(report);
    }
    return EXIT_CODE_DONE;
}

enum exit_code run_forecast(const struct options *options) {
    static struct forecast_report report;
    char *state = state_folder(options->state);
    enum exit_code code =
        state == NULL ? EXIT_CODE_INTERNAL : forecast(options, state, &report);

    free(state);
    return code;
}
