/*
 * tending.c: the process that looks after what was recorded.
 *
 * Program: qresd.
 */
#include "tending.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive.h"
#include "archive_paths.h"
#include "dir_list.h"
#include "log_recovery.h"
#include "own_program.h"
#include "retention.h"
#include "review.h"
#include "rollup_update.h"
#include "series_store.h"
#include "stream.h"
#include "verdicts.h"
#include "wall_clock.h"

#define FIRST_MS  3000
#define HOUR_MS   3600000
#define HOUR_S    3600
#define TEXT_MOST ((size_t)8 << 20)
#define REVIEWED  '\0' /* behind the lines of a whole review */

#define TRIM_TICKS   600 /* between two looks at age and size */
#define CLOCK_STEP_S (INT64_C(12) * HOUR_S)

/* ---- the recorder's side ------------------------------------------------ */

/* "KIND STREAM: TEXT", cut into its words; false: it is none. */
static bool cut(char *line, char **stream, char **text) {
    *stream = strchr(line, ' ');
    *text = *stream == NULL ? NULL : strstr(*stream, ": ");
    if (*text == NULL) {
        return false;
    }
    *(*stream)++ = '\0';
    **text = '\0';
    *text += 2;
    return true;
}

static void take_line(struct tending *tending, char *line, FILE *lasting) {
    bool is_old = strncmp(line, "old ", 4) == 0;
    bool is_end = strncmp(line, "end ", 4) == 0;
    char *stream;
    char *text;
    struct alert alert;

    if (is_old || is_end || strncmp(line, "new ", 4) == 0) {
        line += 4;
        if (!is_end && lasting != NULL) {
            (void)fprintf(lasting, "%s\n", line);
        }
        if (!is_old && cut(line, &stream, &text)) {
            hook_tell(tending->hook, line, stream, "%s", text);
        }
    } else if (strncmp(line, "alert ", strlen("alert ")) == 0) {
        if (alert_parse(line + strlen("alert "), &alert)) {
            alert_store_raise(&tending->hook->alerts, alert.key, alert.start_s,
                              alert.text);
        }
    } else if (strncmp(line, "checked ", strlen("checked ")) == 0) {
        alert_store_end_check(&tending->hook->alerts,
                              line + strlen("checked "));
    } else {
        news("%s", line);
    }
}

/* Lines up to the byte 0 that ends them. */
static void take_text(struct tending *tending, char *text, FILE *lasting) {
    char *place = NULL;

    for (char *line = strtok_r(text, "\n", &place); line != NULL;
         line = strtok_r(NULL, "\n", &place)) {
        take_line(tending, line, lasting);
    }
}

/* What columns told is said before the days are coded, which takes longer. */
static size_t take_review(void *context, void *output, size_t output_size) {
    struct tending *tending = context;
    const char *end = memchr(output, REVIEWED, output_size);
    char *list = NULL;
    size_t size = 0;
    FILE *lasting = end == NULL ? NULL : open_memstream(&list, &size);

    if (lasting == NULL) {
        return 0;
    }
    take_text(tending, output, lasting);
    if (fclose(lasting) == 0) {
        free(tending->lasting);
        tending->lasting = list;
    } else {
        free(list);
    }
    return (size_t)(end + 1 - (char *)output);
}

static void on_end(void *context, const struct child_result *result) {
    struct tending *tending = context;

    tending->has_run = tending->has_new_rollups = true;
    take_text(tending, result->output, NULL);
}

void tending_warn(const struct settings *settings) {
    if (settings_watch_in_vain(settings)) {
        news("warning: watch-days %u is too short to detect faulty sensors; "
             "use at least %d, or 0 to disable the check",
             settings->watch_days, SETTINGS_WATCH_LEAST);
    }
}

void tending_tick(struct tending *tending) {
    const struct child_config config = {
        .loop = tending->hook->loop,
        .subcommand = "--tend",
        .arguments = (const char *const *)tending->words + 1,
        .variable = VERDICT_ALERTS_VARIABLE "=1",
        .ends_with_parent = true,
        .output_max = TEXT_MOST,
        .on_output = take_review,
        .on_end = on_end,
        .context = tending};
    uint64_t now = uv_now(tending->hook->loop);
    int result;

    if (tending->next_ms == 0) {
        tending->next_ms = now + FIRST_MS;
    }
    if (now < tending->next_ms || tending->child != NULL) {
        return;
    }
    tending->next_ms = now + HOUR_MS / wall_clock_speed();
    result = own_program_start(&tending->child, config);
    if (result != 0) {
        tending->has_run = tending->has_new_rollups = true;
        news("cannot start the hourly maintenance (compaction and sensor "
             "check): %s; will retry in an hour",
             uv_strerror(result));
    }
}

void tending_stop(struct tending *tending) {
    if (tending->awaits_rollups && !tending->has_run) {
        news("warning: with keep-hours-days, retention waits for maintenance, "
             "which this run did not complete; if all runs are short, schedule "
             "`qresd --tend` with the same settings");
    }
    child_kill(tending->child, SIGTERM);
}

void tending_free(struct tending *tending) {
    free(tending->lasting);
}

/* ---- the other process -------------------------------------------------- */

static void pack_stream(const char *state, const char *stream,
                        const char *last_day) {
    struct archive_list list;
    struct fault fault = {0};

    if (archive_list(&list, state, stream, "0000-00-00", last_day, &fault) !=
        QRES_OK) {
        return;
    }
    for (size_t i = 0; i < list.count; i++) {
        struct archive_gain gain = {0, 0};

        fault = (struct fault){0};
        if (archive_pack(list.paths[i], &gain, &fault) != QRES_OK) {
            news("%s: not compacted: %s; its rows are kept, and compaction "
                 "will be retried",
                 list.paths[i], fault.reason);
        } else if (gain.after != 0) {
            (void)printf("%s: compacted %.10s from %llu to %llu bytes\n",
                         stream, strrchr(list.paths[i], '/') + 1,
                         (unsigned long long)gain.before,
                         (unsigned long long)gain.after);
        }
    }
    archive_list_free(&list);
}

static void compact_series(const struct settings *settings, const char *state,
                           const char *stream) {
    struct series_compaction compaction = {.now_s = wall_clock_s(),
                                           .keep_days = settings->keep_days,
                                           .keep_size = settings->keep_size};
    struct fault fault = {0};

    if (series_store_compact(state, stream, &compaction, &fault) != QRES_OK) {
        news("%s: some series were not compacted: %s; their rows are kept, and "
             "compaction will be retried",
             stream, fault.reason);
    }
    if (compaction.after != 0) {
        (void)printf("%s: compacted series from %llu to %llu bytes\n", stream,
                     (unsigned long long)compaction.before,
                     (unsigned long long)compaction.after);
    }
}

static void recover_rollups(const struct settings *settings, const char *state,
                            const char *stream) {
    struct fault fault = {0};

    (void)settings;
    if (rollup_recover(state, stream, &fault) != QRES_OK) {
        news("%s: cannot check the rollups: %s; will retry in an hour", stream,
             fault.reason);
    }
}

static void update_rollups(const struct settings *settings, const char *state,
                           const char *stream) {
    struct fault fault = {0};

    if (!stream_name_is_internal(stream) &&
        rollup_update(state, stream, wall_clock_s(), settings->keep_hours_days,
                      &fault) != QRES_OK) {
        news("%s: some rollups were not written: %s; will retry in an hour",
             stream, fault.reason);
    }
}

/* The streams of measurements are not in the settings. */
static void visit_streams(const struct settings *settings, const char *state,
                          void (*visit)(const struct settings *, const char *,
                                        const char *)) {
    struct dir_list streams;
    const char *stream;

    (void)archive_list_streams(&streams, state);
    while ((stream = dir_list_next(&streams)) != NULL) {
        if (stream_name_is_stored(stream)) {
            visit(settings, state, stream);
        }
    }
    dir_list_close(&streams);
}

static void recover_logs(const char *state) {
    struct fault fault = {0};

    if (log_recovery_is_needed(state) &&
        log_recovery_run(state, &fault) != QRES_OK) {
        news("cannot recover the write-ahead log of an earlier run: %s; its "
             "rows stay readable, and recovery will be retried",
             fault.reason);
    }
}

int tend(const struct settings *settings, const char *state) {
    /* Rows may come an hour late. */
    int64_t yesterday = wall_clock_s() - HOUR_S - 24 * HOUR_S;
    char day[ARCHIVE_DAY_SIZE];
    int result;

    (void)uv_os_setpriority(0, UV_PRIORITY_LOW);
    (void)wall_clock_format(yesterday, WALL_CLOCK_DAY, day, sizeof day);
    visit_streams(settings, state, recover_rollups);
    recover_logs(state);
    result = review(settings, state);
    if (result == QRES_OK) {
        (void)putchar(REVIEWED);
        (void)fflush(stdout);
    }
    for (size_t i = 0; i < settings->count; i++) {
        for (unsigned kind = 0; kind < STREAM_CONTENT_COUNT; kind++) {
            char name[STREAM_NAME_SIZE];

            stream_archive_name(settings->streams[i].name, kind, name);
            if (kind == STREAM_HOURS) { /* which are small anyway */
                archive_code_left(state, name);
            } else {
                pack_stream(state, name, day);
            }
        }
    }
    visit_streams(settings, state, compact_series);
    visit_streams(settings, state, update_rollups);
    return fflush(stdout) == 0 ? result : QRES_E_IO;
}

/* A clock that is set forward makes the newest rows look old. */
static void watch_clock(struct tending *tending, int64_t now_s) {
    uint64_t now_ms = uv_now(tending->hook->loop);
    int64_t passed_s =
        (int64_t)((now_ms - tending->clock_ms) * wall_clock_speed() / 1000);

    if (tending->clock_ms != 0 && tending->stepped_from_s == 0 &&
        now_s - tending->clock_s > passed_s + CLOCK_STEP_S) {
        tending->stepped_from_s = tending->clock_s;
        tending->trim_ticks = 0;
    }
    tending->clock_s = now_s;
    tending->clock_ms = now_ms;
}

static void report_trim(struct tending *tending, const struct retention *limits,
                        const struct retention_result *result) {
    bool is_over_size = limits->bytes != 0 && result->bytes > limits->bytes &&
                        (limits->rollup_days == 0 || tending->has_run);

    if (result->deleted != 0) {
        news("retention deleted %zu file%s", result->deleted,
             result->deleted == 1 ? "" : "s");
    }
    if (is_over_size && !tending->is_over_size) {
        news("the archive has %llu bytes, more than keep-size, because rows "
             "that arrived today are never deleted; raise keep-size or record "
             "less data",
             (unsigned long long)result->bytes);
    }
    tending->is_over_size = is_over_size;
}

void tending_trim(struct tending *tending, const struct settings *settings,
                  const char *state) {
    struct retention limits = {.now_s = wall_clock_s(),
                               .days = settings->keep_days,
                               .bytes = settings->keep_size,
                               .guard = tending->guard,
                               .rollup_days = settings->keep_hours_days,
                               .has_maintenance_run = tending->has_run};
    struct retention_result result;
    struct fault fault = {0};

    if (tending->clock_ms == 0) { /* before the first row */
        visit_streams(settings, state, recover_rollups);
    }
    tending->awaits_rollups =
        limits.rollup_days != 0 && (limits.days != 0 || limits.bytes != 0);
    watch_clock(tending, limits.now_s);
    if (tending->has_new_rollups && limits.rollup_days != 0) {
        tending->has_new_rollups = false;
        tending->trim_ticks = 0;
    }
    if (tending->trim_ticks++ % TRIM_TICKS != 0 ||
        (limits.days == 0 && limits.bytes == 0)) {
        return;
    }
    limits.stepped_from_s = tending->stepped_from_s;
    if (retention_apply(state, &limits, &result, &fault) != QRES_OK) {
        news("cannot delete old data (keep-days, keep-size): %s; will retry in "
             "10 minutes",
             fault.reason);
        return;
    }
    tending->stepped_from_s = 0;
    report_trim(tending, &limits, &result);
}
