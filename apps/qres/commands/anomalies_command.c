/*
 * anomalies_command.c: qres anomalies: lists the unusual readings of tables.
 *
 * Program: qres.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "analysis_drawing.h"
#include "anomaly_scan.h"
#include "base_json.h"
#include "choices.h"
#include "interrupt.h"
#include "options.h"
#include "reading.h"
#include "say_counts.h"
#include "say_inputs.h"

/* Returns `out`, or NULL if the table has no timestamps. */
static const char *format_time(const struct anomaly_finding *finding,
                               char out[QRES_MOMENT_TEXT_SIZE]) {
    struct qres_moment moment = {finding->time_ns, finding->offset_s,
                                 finding->has_zone};

    if (finding->time_ns == NO_TIME) {
        return NULL;
    }
    moment.clock_ns += finding->offset_s * INT64_C(1000000000);
    qres_moment_write(&moment, out);
    return out;
}

/* `column` may be NULL. */
static void write_finding(const struct anomaly_finding *finding,
                          const char *column, struct json *json) {
    char time[QRES_MOMENT_TEXT_SIZE];

    json_open_compact(json, NULL, '{');
    if (column != NULL) {
        json_text(json, "column", column);
    }
    json_count(json, "row", finding->row);
    json_text(json, "time", format_time(finding, time));
    json_exact(json, "value", finding->value);
    json_exact(json, "score", finding->score);
    json_text(json, "kind", finding->kind);
    json_text(json, "reason", finding->reason);
    json_close(json, '}');
}

static bool is_first_of_column(const struct anomaly_group *event,
                               size_t index) {
    size_t first = 0;

    while (event->findings[first]->series != event->findings[index]->series) {
        first++;
    }
    return first == index;
}

static void write_event(const struct anomaly_scan *scan,
                        const struct anomaly_group *event, struct json *json) {
    char time[QRES_MOMENT_TEXT_SIZE];

    json_open(json, NULL, '{');
    json_count(json, "row", event->findings[0]->row);
    json_text(json, "time", format_time(event->findings[0], time));
    json_open_compact(json, "columns", '[');
    for (size_t i = 0; i < event->count; i++) {
        if (is_first_of_column(event, i)) {
            json_text(json, NULL,
                      scan->series[event->findings[i]->series].name);
        }
    }
    json_close(json, ']');
    json_open(json, "findings", '[');
    for (size_t i = 0; i < event->count; i++) {
        write_finding(event->findings[i],
                      scan->series[event->findings[i]->series].name, json);
    }
    json_close(json, ']');
    json_close(json, '}');
}

static void write_series(const struct anomaly_series *series,
                         struct json *json) {
    json_open(json, NULL, '{');
    json_text(json, "name", series->name);
    json_count(json, "samples", series->samples);
    json_open(json, "events", '[');
    for (size_t i = 0; i < series->findings.count; i++) {
        write_finding(&series->findings.items[i], NULL, json);
    }
    json_close(json, ']');
    json_close(json, '}');
}

static void print_scan_json(const struct anomaly_scan *scan) {
    struct json json = {0};

    json_open(&json, NULL, '{');
    json_open(&json, "columns", '[');
    for (size_t i = 0; i < scan->series_count; i++) {
        if (scan->series[i].name != NULL) {
            write_series(&scan->series[i], &json);
        }
    }
    json_close(&json, ']');
    json_open(&json, "events", '[');
    for (size_t i = 0; i < scan->events.count; i++) {
        write_event(scan, &scan->events.items[i], &json);
    }
    json_close(&json, ']');
    json_close(&json, '}');
}

static void print_series(const struct anomaly_series *series) {
    print_visible("%s\n", series->name);
    for (size_t i = 0; i < series->findings.count; i++) {
        const struct anomaly_finding *finding = &series->findings.items[i];
        char time[QRES_MOMENT_TEXT_SIZE];

        if (format_time(finding, time) != NULL) {
            (void)printf("  %s", time);
        }
        (void)printf("  row %-6llu score %-6.1f %s\n",
                     (unsigned long long)finding->row, finding->score,
                     finding->reason);
    }
}

static void print_event(const struct anomaly_scan *scan,
                        const struct anomaly_group *event) {
    char time[QRES_MOMENT_TEXT_SIZE];

    (void)printf("Alert at ");
    if (format_time(event->findings[0], time) != NULL) {
        (void)printf("%s, ", time);
    }
    (void)printf("row %llu\n", (unsigned long long)event->findings[0]->row);
    for (size_t i = 0; i < event->count; i++) {
        if (is_first_of_column(event, i)) {
            print_visible("  %s: %s\n",
                          scan->series[event->findings[i]->series].name,
                          event->findings[i]->reason);
        }
    }
}

static void print_scan(const struct anomaly_scan *scan, bool is_summary) {
    size_t events = scan->events.count;
    size_t findings = 0;
    size_t checked = 0;
    size_t too_short = 0;

    for (size_t i = 0; i < scan->series_count; i++) {
        const struct anomaly_series *series = &scan->series[i];

        findings += series->findings.count;
        checked += series->samples > QRES_ANOMALY_WARM_UP;
        too_short +=
            series->name != NULL && series->samples <= QRES_ANOMALY_WARM_UP;
    }
    for (size_t i = 0; i < events; i++) {
        print_event(scan, &scan->events.items[i]);
    }
    if (checked != 0) {
        (void)printf("%zu alert%s\n", events, events == 1 ? "" : "s");
    }
    if (findings != 0 && !is_summary) {
        (void)printf("\nAll anomalies, including any too weak for an alert "
                     "(--summary omits them):\n");
        for (size_t i = 0; i < scan->series_count; i++) {
            if (scan->series[i].findings.count != 0) {
                print_series(&scan->series[i]);
            }
        }
    }
    if (checked != 0 && !is_summary) {
        (void)printf("%zu anomal%s in %zu column%s\n", findings,
                     findings == 1 ? "y" : "ies", checked,
                     checked == 1 ? "" : "s");
    }
    if (too_short != 0) {
        (void)printf("%zu column%s not checked: detection requires more than "
                     "%d values\n",
                     too_short, too_short == 1 ? "" : "s",
                     QRES_ANOMALY_WARM_UP);
    }
}

static enum exit_code report_scan(struct anomaly_scan *scan,
                                  const struct options *options) {
    char layout[WATCH_LAYOUT_SIZE];

    if (options->svg != NULL) {
        struct fault fault = {0};
        struct output out;
        int result = interrupt_open(&out, options->svg, options->force, &fault);

        if (result == QRES_OK) {
            result = anomaly_draw(scan, &out, &fault);
        }
        if (output_finish(&out, result, &fault) != QRES_OK) {
            return fault_say(&fault, options->svg);
        }
    }
    watch_layout_describe(&scan->tables, layout);
    if (!options->quiet && layout[0] != '\0') {
        say("%s", layout);
    }
    for (size_t i = 0; !options->quiet && i < scan->tables.count; i++) {
        say_encoding(scan->tables.tables[i].data.file,
                     scan->tables.tables[i].path);
    }
    if (options->svg != NULL && strcmp(options->svg, "-") == 0) {
        return EXIT_CODE_DONE;
    }
    if (options->json) {
        print_scan_json(scan);
    } else if (!options->quiet) {
        print_scan(scan, options->summary);
    }
    return EXIT_CODE_DONE;
}

/* Returns a NULL-terminated list in one allocation, or NULL without memory. */
static const char **split_names(const char *list) {
    size_t size = strlen(list) + 1;
    const char **names = calloc(size + 1, sizeof *names + 1);
    char *at =
        names != NULL ? memcpy((void *)(names + size + 1), list, size) : NULL;

    for (size_t i = 0; at != NULL; i++) {
        names[i] = at;
        at = strchr(at, ',');
        if (at != NULL) {
            *at++ = '\0';
        }
    }
    return names;
}

enum exit_code run_anomalies(const struct options *options) {
    struct qres_options reading = choice_of_reading(options);
    struct anomaly_request request = {
        .paths = options->operands,
        .path_count = options->operand_count,
        .options = &reading,
        .sensor = options->sensor,
        .skips_shape = options->no_shape,
        .sensitivity = anomaly_sensitivity_parse(
            options->sensitivity != NULL ? options->sensitivity : "1")};
    struct qres_error error = {.text = "out of memory"};
    struct anomaly_scan *scan = NULL;
    const char **names;
    enum exit_code code;
    int result = QRES_E_MEMORY;

    if (request.sensitivity == 0) {
        return say_usage("anomalies",
                         "invalid --sensitivity value '%s': expected %s",
                         options->sensitivity, ANOMALY_SENSITIVITY_RANGE);
    }
    if (refuse_copies(options) != QRES_OK) {
        return EXIT_CODE_DATA;
    }
    reading.notice = options->quiet ? NULL : say_any_notice;
    names = options->columns != NULL ? split_names(options->columns) : NULL;
    request.columns = names;
    if (options->columns == NULL || names != NULL) {
        result = anomaly_scan_open(&scan, &request, &error);
    }
    free((void *)names);
    if (result != QRES_OK) {
        say("%s", error.text);
        return fault_exit_code(result);
    }
    say_differences(&scan->tables);
    code = report_scan(scan, options);
    anomaly_scan_close(scan);
    return code;
}
