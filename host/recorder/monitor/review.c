/*
 * review.c: runs the hourly sensor check on all streams of a recorder.
 *
 * Module: recorder/monitor.
 */
#include "review.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "archive.h"
#include "archive_paths.h"
#include "dir_list.h"
#include "hook.h"
#include "hour_cache.h"
#include "series_review.h"
#include "series_store.h"
#include "table_review.h"
#include "wall_clock.h"

#define DAY_S 86400

struct check {
    const struct settings *settings;
    const char *state;
    char *directory; /* STATE/watched */
    struct table_review tables;
    struct verdict_lines lines;
    size_t alerts_left;
};

/* `index` is that of the stream's setting, or their count if it has none. */
static void check_stream(struct check *check, const char *stream,
                         size_t index) {
    const struct settings *settings = check->settings;
    const struct sensor_clock *clock = &check->tables.findings.clock;
    /* The period can also have series that the recorder has forgotten. */
    uint64_t series_max = 2 * (uint64_t)settings->max_series;
    struct series_review series = {
        .state = check->state,
        .stream = stream,
        .now_s = check->tables.now_s,
        .memory_size = REVIEW_MEMORY_SIZE,
        .budget.max = series_max < NAME_NONE ? (uint32_t)series_max : NAME_NONE,
        .is_predictive =
            index < settings->count && settings->streams[index].link != NULL,
        .findings.clock = *clock};
    bool has_series = series_store_exists(check->state, stream);
    struct verdicts verdicts = {.stream = stream,
                                .all_lines = has_series ? &check->lines : NULL};
    struct fault fault = {0};

    if (has_series && series_review_run(&series, &fault) != QRES_OK) {
        news("%s: cannot check for faulty sensors: %s; will retry in an hour",
             stream, fault.reason);
    } else {
        if (getenv(VERDICT_ALERTS_VARIABLE) != NULL) {
            verdicts.alerts_left = &check->alerts_left;
        }
        verdicts_open(&verdicts, check->directory);
        table_review_report(&check->tables, index, &verdicts);
        series_review_report(&series, &verdicts);
        verdicts_close(&verdicts);
    }
    series_review_free(&series);
}

static bool is_configured(const struct settings *settings, const char *stream) {
    for (size_t i = 0; i < settings->count; i++) {
        if (strcmp(settings->streams[i].name, stream) == 0) {
            return true;
        }
    }
    return false;
}

/* Without `check`, only the caches are pruned. */
static void visit_series_streams(struct check *check, const char *state,
                                 int64_t first_day) {
    struct dir_list streams;
    const char *stream;

    (void)archive_list_streams(&streams, state);
    while ((stream = dir_list_next(&streams)) != NULL) {
        if (stream[0] != '.' && series_store_exists(state, stream)) {
            if (check != NULL && !is_configured(check->settings, stream)) {
                check_stream(check, stream, check->settings->count);
            }
            hour_cache_prune(state, stream, first_day);
        }
    }
    dir_list_close(&streams);
}

int review(const struct settings *settings, const char *state) {
    int64_t now_s = wall_clock_s();
    int64_t first_day = now_s / DAY_S - (int64_t)settings->watch_days;
    struct check check = {
        .settings = settings,
        .state = state,
        .alerts_left = ALERT_ACTIVE_MAX,
        .tables = {.settings = settings,
                   .now_s = now_s,
                   .findings.clock = {first_day * DAY_S, HOUR_SECONDS}}};
    int result;

    if (settings->watch_days == 0) {
        visit_series_streams(NULL, state, first_day);
        return QRES_OK;
    }
    check.directory = path_join(state, "watched");
    result = check.directory != NULL ? table_review_run(&check.tables, state)
                                     : QRES_E_MEMORY;
    if (result == QRES_OK) {
        (void)mkdir(check.directory, 0777);
        for (size_t i = 0; i < settings->count; i++) {
            check_stream(&check, settings->streams[i].name, i);
        }
        visit_series_streams(&check, state, first_day);
    } else {
        news("cannot check for faulty sensors: out of memory");
    }
    table_review_free(&check.tables);
    free(check.directory);
    return result;
}
