/*
 * review.c: runs the hourly sensor check on all streams of a recorder.
 *
 * Module: recorder/monitor.
 */
#include "recorder_monitor_private.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "analysis_hourly.h"
#include "directories.h"
#include "sensor_review.h"
#include "series_store.h"
#include "settings.h"
#include "wall_clock.h"

#define DAY_S 86400

struct review_check {
    const struct settings *settings;
    struct review_request request;
    struct fault log_fault;
    struct findings tables;
    struct verdict_lines lines;
    size_t alerts_left;
    struct alert_marks marks;
};

/* `index` is that of the stream's setting, or their count if it has none. */
static void check_stream(struct review_check *check, const char *stream,
                         size_t index) {
    const struct settings *settings = check->settings;
    /* Predicted values repeat, so none counts as stuck. */
    bool is_predictive =
        index < settings->count && settings->streams[index].link != NULL;
    bool has_series = series_store_exists(check->request.state, stream);
    struct review_request request = check->request;
    struct fault fault = check->log_fault;
    struct findings series = {.clock = check->tables.clock};
    struct verdicts verdicts = {.stream = stream,
                                .marks = &check->marks,
                                .all_lines = has_series ? &check->lines : NULL};

    request.saved_path =
        STATE_PATH("%s/watched/%s:last", request.state, stream);
    request.witness_path =
        STATE_PATH("%s/watched/%s:witness", request.state, stream);
    if (has_series &&
        (fault.result != QRES_OK ||
         sensor_review_series(&request, stream, &series, &fault) != QRES_OK)) {
        news("%s: cannot check for faulty sensors: %s; will retry in an hour",
             stream, fault.reason);
    } else {
        struct qres_cell checks = {0};

        if (getenv(VERDICT_ALERTS_VARIABLE) != NULL) {
            verdicts.alerts_left = &check->alerts_left;
        }
        verdicts_open(&verdicts, check->request.state);
        for (size_t i = 0; i < check->tables.list.count; i++) {
            if (check->tables.list.items[i].device == index) {
                verdicts_add(&verdicts, &check->tables.list.items[i]);
            }
        }
        for (size_t i = 0; i < series.list.count; i++) {
            if (!is_predictive || series.list.items[i].kind != WATCH_STILL) {
                verdicts_add(&verdicts, &series.list.items[i]);
            }
        }
        if (series.checks.count != 0) {
            checks = qres_buffer_view(series.checks.items);
        } else if (index < check->tables.checks.count) {
            checks = qres_buffer_view(&check->tables.checks.items[index]);
        }
        verdicts_add_unrelated(&verdicts, checks);
        sensor_checks_save(request.state, stream, checks);
        verdicts_close(&verdicts);
    }
    findings_free(&series);
}

static bool is_configured(const struct settings *settings, const char *stream) {
    for (size_t i = 0; i < settings->count; i++) {
        if (strcmp(settings->streams[i].name, stream) == 0) {
            return true;
        }
    }
    return false;
}

/* Without `check`, only the old caches are removed. */
static void visit_series_streams(struct review_check *check,
                                 const char *state) {
    struct dir_list streams;
    const char *stream;

    (void)archive_list_streams(&streams, state);
    while ((stream = dir_list_next(&streams)) != NULL) {
        if (check == NULL) {
            sensor_checks_save(state, stream, qres_cell_of(""));
        }
        if (stream[0] != '.' && series_store_exists(state, stream)) {
            if (check != NULL && !is_configured(check->settings, stream)) {
                check_stream(check, stream, check->settings->count);
            }
            archive_remove_hour_cache(state, stream);
        }
    }
    dir_list_close(&streams);
}

int review(const struct settings *settings, const char *state) {
    int64_t now_s = wall_clock_s();
    int64_t first_day = now_s / DAY_S - (int64_t)settings->watch_days;
    struct series_log log = {0};
    struct display_names names; /* `series` settings can select by class */
    struct review_check check = {
        .settings = settings,
        .request = {.state = state,
                    .now_s = now_s,
                    .settings = settings,
                    .saved_path = STATE_PATH("%s/watched/:last", state),
                    .witness_path = STATE_PATH("%s/watched/:witness", state),
                    .log = &log,
                    .memory_size = REVIEW_MEMORY_SIZE,
                    .exact_max = REVIEW_EXACT_MAX,
                    /* The period can also have series that were swept. */
                    .series_max = 2 * (uint64_t)settings->max_series},
        .alerts_left = 4 * (size_t)settings->max_series,
        .tables.clock = {first_day * DAY_S, HOUR_SECONDS}};
    int result;

    if (settings->watch_days == 0) {
        visit_series_streams(NULL, state);
        return QRES_OK;
    }
    display_names_open(&names, settings, state);
    result = sensor_review_tables(&check.request, settings, &check.tables);
    if (result == QRES_OK) {
        struct fault ignored = {0};

        (void)alert_marks_read(&check.marks, state, &ignored);
        (void)mkdir(STATE_PATH("%s/watched", state), 0777);
        (void)series_log_read(&log, state, NULL, &check.log_fault);
        for (size_t i = 0; i < settings->count; i++) {
            check_stream(&check, settings->streams[i].name, i);
        }
        visit_series_streams(&check, state);
    } else {
        news("cannot check for faulty sensors: out of memory");
    }
    series_settings_use_names(settings, NULL);
    display_names_close(&names);
    alert_marks_free(&check.marks);
    series_log_free(&log);
    findings_free(&check.tables);
    return result;
}
