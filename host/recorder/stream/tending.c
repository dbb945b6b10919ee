/*
 * tending.c: the process that looks after what was recorded.
 *
 * Module: recorder/stream.
 */
#include "recorder_stream_private.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "deletion_notice.h"
#include "directories.h"
#include "hour_rollup.h"
#include "own_program.h"
#include "packer.h"
#include "segment_file.h"
#include "sensor_review.h"
#include "settings.h"
#include "space_reserve.h"
#include "wall_clock.h"

#define FIRST_MS  3000
#define HOUR_MS   3600000
#define HOUR_S    3600
#define TEXT_MOST ((size_t)256 << 20)
#define REVIEWED  '\0' /* behind the lines of a whole review */

#define TRIM_TICKS   600 /* between two looks at age and size */
#define CLOCK_STEP_S (INT64_C(12) * HOUR_S)
#define DAY_S        (INT64_C(24) * HOUR_S)
#define STEPPED_S    (7 * DAY_S) /* of rows that a step leaves misdated */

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

/* Whether another measurement of the same device reports this outage. */
static bool mute_missing(struct alert_store *store, struct alert_key key,
                         bool is_end) {
    struct alert_list *list = &store->list;
    const struct alert_key device = {ALERT_SILENT, key.stream,
                                     incident_find_device(key.series), 0};

    if (incident_role(list, alert_list_find(list, &key)) != OUTAGE_MUTED) {
        return false;
    }
    if (is_end || alert_list_find(list, &device) != NULL) {
        return true;
    }
    incident_set_role(store, key, OUTAGE_MEMBER); /* the device has returned */
    return false;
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
            char series[ALERT_TEXT_SIZE] = "";
            struct alert_key key = {.stream = stream, .series = series};

            if (!verdicts_identify(text, &key.kind, series)) {
                hook_tell(tending->hook, line, stream, "%s", text);
            } else if (key.kind != ALERT_MISSING ||
                       !mute_missing(&tending->hook->alerts, key, is_end)) {
                hook_alert(tending->hook, line, key, "%s", text);
            }
        }
    } else if (strncmp(line, "alert ", strlen("alert ")) == 0) {
        if (alert_parse(line + strlen("alert "), &alert)) {
            alert_store_raise(&tending->hook->alerts, alert.key, alert.start_s,
                              alert.text);
        }
    } else if (strncmp(line, "worse ", strlen("worse ")) == 0) {
        if (alert_parse(line + strlen("worse "), &alert)) {
            incident_worsen(&tending->hook->alerts, &alert);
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
    tending->size_limit.examined_size = 0;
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
        .variables = (const char *[]){VERDICT_ALERTS_VARIABLE "=1", NULL},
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
    if (now < tending->next_ms || tending->child != NULL ||
        tending->awaits_recovery) {
        return;
    }
    tending->next_ms = now + HOUR_MS / wall_clock_speed();
    result = own_program_start(&tending->child, config);
    if (result != 0) {
        tending->has_run = tending->has_new_rollups = true;
        tending->size_limit.examined_size = 0;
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
    size_limit_stop(&tending->size_limit);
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

/* What a visit of the streams works with. */
struct upkeep {
    const struct settings *settings;
    const char *state;
    int64_t now_s;
    unsigned rollup_days; /* keep-hours-days, in calendar days */
    struct database_catalog databases;
};

static void compact_days(const struct upkeep *upkeep, const char *stream) {
    const char *suffix = strrchr(stream, '.');
    char day[ARCHIVE_DAY_SIZE];

    /* Rows may come an hour late, and must not find their file locked. */
    archive_day_of(upkeep->now_s - HOUR_S - DAY_S, day);
    if (suffix != NULL && strcmp(suffix, ".hours") == 0) {
        archive_code_left(upkeep->state, stream, day); /* they are small */
    } else {
        pack_stream(upkeep->state, stream, day);
    }
}

static void compact_series(const struct upkeep *upkeep, const char *stream) {
    const struct settings *settings = upkeep->settings;
    struct series_compaction compaction = {.now_s = wall_clock_s(),
                                           .keep_days = settings->keep_days,
                                           .keep_size = settings->keep_size};
    struct fault fault = {0};

    /*
     * Retention deletes whole segments. Without the recorder's settings its
     * limits are unknown, so no segment may grow beyond a day.
     */
    if (!settings_have_source(settings) && settings->keep_days == 0 &&
        settings->keep_size == 0) {
        compaction.keep_days = 1;
    }
    compaction.keep_days = shorter_age_limit(
        compaction.keep_days, database_stream_days(&upkeep->databases, stream));
    if (series_store_compact(upkeep->state, stream, &compaction, &fault) !=
        QRES_OK) {
        news("%s: some series were not compacted: %s; their rows are kept, and "
             "compaction will be retried",
             stream, fault.reason);
    }
    /* The report lists the user's streams, like every other listing. */
    if (compaction.after != 0 && strcmp(stream, ALERT_STREAM) != 0) {
        (void)printf("%s: compacted series from %llu to %llu bytes\n", stream,
                     (unsigned long long)compaction.before,
                     (unsigned long long)compaction.after);
    }
}

static void purge_deleted_rows(const struct upkeep *upkeep,
                               const char *stream) {
    struct fault fault = {0};

    if (segment_purge_stream(upkeep->state, stream, UINT64_MAX, &fault) ==
        QRES_E_IO) {
        const struct space_loan loan = space_reserve_borrow(upkeep->state);

        fault = (struct fault){0};
        (void)segment_purge_stream(upkeep->state, stream, UINT64_MAX, &fault);
        space_reserve_return(loan);
    }
    if (fault.result != QRES_OK) {
        news("%s: cannot free the space of deleted rows: %s; will retry in an "
             "hour",
             stream, fault.reason);
    }
}

static void recover_rollups(const struct upkeep *upkeep, const char *stream) {
    struct fault fault = {0};

    if (rollup_recover(upkeep->state, stream, &fault) != QRES_OK) {
        news("%s: cannot check the rollups: %s; will retry in an hour", stream,
             fault.reason);
    }
}

static void update_rollups(const struct upkeep *upkeep, const char *stream) {
    struct retention_removal expired = {stream, "keep-hours-days",
                                        .is_rollup = true};
    struct fault fault = {0};

    if (stream_name_is_ordinary(stream) &&
        rollup_update(upkeep->state, stream, upkeep->now_s, upkeep->rollup_days,
                      &expired, &fault) != QRES_OK) {
        news("%s: some rollups were not written: %s; will retry in an hour",
             stream, fault.reason);
    }
    if (expired.last_day != 0) {
        size_limit_log(&expired);
    }
}

/* The streams of measurements are not in the settings. */
static void visit_streams(const struct upkeep *upkeep,
                          void (*visit)(const struct upkeep *, const char *)) {
    struct dir_list streams;
    const char *stream;

    (void)archive_open_streams(&streams, upkeep->state, &(struct fault){0});
    while ((stream = dir_list_next(&streams)) != NULL) {
        if (stream_name_is_stored(stream)) {
            visit(upkeep, stream);
        }
    }
    dir_list_close(&streams);
}

static void load_clock(struct retention_clock *clock,
                       const struct settings *settings,
                       struct policy_days policies, const char *state,
                       int64_t now_s) {
    unsigned days = settings->keep_days != 0 ? settings->keep_days
                                             : settings->keep_hours_days;

    retention_clock_load(clock, state,
                         shorter_age_limit(days, policies.shortest), now_s);
}

/* The time that the longest age limit leaves out; -1: the clock is behind. */
static int64_t find_skipped_s(const struct retention_clock *clock,
                              const struct settings *settings,
                              struct policy_days policies) {
    unsigned days = settings->keep_days > settings->keep_hours_days
                        ? settings->keep_days
                        : settings->keep_hours_days;

    days = policies.longest > days ? policies.longest : days;
    return (days != 0 || settings->keep_size != 0) &&
                   retention_clock_is_behind(clock)
               ? -1
               : retention_clock_skipped_s(clock, days * DAY_S);
}

static void warn_of_clock(int64_t skipped_s, int64_t now_s, const char *state) {
    char day[ARCHIVE_DAY_SIZE];

    archive_day_of(now_s, day);
    if (skipped_s < 0) {
        news("warning: the clock reads %s, which is before its earlier "
             "readings, so retention waits; correct the clock or, if it is "
             "right, run `qresd --state %s --trust-clock`",
             day, state);
    } else if (skipped_s > 0) {
        news("warning: the clock reads %s after a jump or a stop of %lld days, "
             "which do not count towards the age of data, so retention waits; "
             "correct the clock or, if it is right, run `qresd --state %s "
             "--trust-clock`",
             day, (long long)((skipped_s + DAY_S / 2) / DAY_S), state);
    }
}

/* The limit and the time that it refers to come from one reading. */
static void limit_rollups(struct upkeep *upkeep) {
    const struct settings *settings = upkeep->settings;
    int64_t now_s = wall_clock_s();
    struct retention_clock clock;
    const struct policy_days policies =
        database_policy_days(&upkeep->databases);
    struct fault ignored = {0}; /* the recorder reports it */

    upkeep->now_s = now_s;
    if (settings->keep_hours_days == 0) {
        return;
    }
    load_clock(&clock, settings, policies, upkeep->state, now_s);
    retention_clock_add(&clock, (struct clock_period){now_s, now_s});
    upkeep->rollup_days =
        retention_clock_days(&clock, settings->keep_hours_days);
    if (getenv(VERDICT_ALERTS_VARIABLE) == NULL) { /* no recorder started it */
        (void)retention_clock_save(&clock, upkeep->state, &ignored);
        warn_of_clock(find_skipped_s(&clock, settings, policies), now_s,
                      upkeep->state);
    }
}

int tend(const struct settings *settings, const char *state) {
    struct upkeep upkeep = {settings, state, .now_s = wall_clock_s()};
    int result;

    (void)uv_os_setpriority(0, UV_PRIORITY_LOW);
    visit_streams(&upkeep, recover_rollups);
    visit_streams(&upkeep, purge_deleted_rows);
    checkpoint_unlocked_logs(state, NULL);
    damage_audit(state, getenv(VERDICT_ALERTS_VARIABLE) != NULL);
    result = review(settings, state);
    if (result == QRES_OK && getenv(VERDICT_ALERTS_VARIABLE) != NULL) {
        (void)putchar(REVIEWED);
        (void)fflush(stdout);
    }
    for (size_t i = 0; i < settings->count; i++) {
        for (unsigned kind = 0; kind < STREAM_CONTENT_COUNT; kind++) {
            char name[STREAM_NAME_SIZE];

            stream_archive_name(settings->streams[i].name, kind, name);
            compact_days(&upkeep, name);
        }
    }
    if (settings->count == 0 && !settings_accept_measurements(settings)) {
        visit_streams(&upkeep, compact_days);
    }
    (void)database_catalog_read(&upkeep.databases, state, &(struct fault){0});
    visit_streams(&upkeep, compact_series);
    space_reserve_grow(state, getenv(VERDICT_ALERTS_VARIABLE) != NULL);
    limit_rollups(&upkeep);
    visit_streams(&upkeep, update_rollups);
    database_catalog_free(&upkeep.databases);
    return fflush(stdout) == 0 ? result : QRES_E_IO;
}

int tending_trust_clock(const char *state) {
    struct retention_clock clock;
    struct fault fault = {0};

    retention_clock_load(&clock, state, 0, wall_clock_s());
    retention_clock_trust(&clock);
    if (retention_clock_save(&clock, state, &fault) != QRES_OK) {
        news("%s: %s", state, fault.reason);
        return fault.result;
    }
    news("retention now counts all time up to %s",
         UTC_TEXT(clock.now_s, MINUTE));
    return QRES_OK;
}

/* ---- retention ---------------------------------------------------------- */

static bool has_limits(const struct settings *settings) {
    return settings->keep_days != 0 || settings->keep_size != 0;
}

/* Notes the reading, unless the clock was stepped since the last one. */
static bool follow_clock(struct tending *tending, int64_t now_s) {
    struct clock_period *readings = &tending->readings;
    uint64_t now_ms = monotonic_ms();
    uint64_t passed_ms = now_ms - tending->clock_ms;
    /* The monotonic clock of a virtual machine can jump as well. */
    int64_t passed_s = (int64_t)((passed_ms < HOUR_MS ? passed_ms : HOUR_MS) *
                                 wall_clock_speed() / 1000);

    if (tending->clock_ms == 0) {
        *readings = (struct clock_period){now_s, now_s};
    }
    tending->clock_ms = now_ms;
    if (now_s > readings->last_s + passed_s + CLOCK_STEP_S ||
        now_s < readings->last_s - CLOCK_STEP_S) {
        return false;
    }
    readings->first_s = now_s < readings->first_s ? now_s : readings->first_s;
    readings->last_s = now_s;
    return true;
}

/* If a step forward counts, it makes the newest rows look old. */
static void add_step(struct tending *tending, const struct settings *settings,
                     int64_t now_s, struct retention_clock *clock) {
    int64_t from_s = tending->readings.last_s;

    tending->readings = (struct clock_period){now_s, now_s};
    retention_clock_add(clock, tending->readings);
    if ((has_limits(settings) || tending->policies.longest != 0) &&
        clock->misdated.last_s == 0 && from_s > STEPPED_S &&
        retention_clock_count_s(clock, from_s, now_s) > CLOCK_STEP_S) {
        retention_clock_add_misdated(
            clock, (struct clock_period){from_s - STEPPED_S, from_s});
    }
}

static void save_clock(struct tending *tending,
                       const struct retention_clock *clock,
                       const struct settings *settings, const char *state) {
    struct fault fault = {0};
    bool is_saved = retention_clock_save(clock, state, &fault) == QRES_OK;

    if (is_saved) {
        tending->readings.first_s = tending->readings.last_s;
    } else if (!tending->has_warned_unsaved &&
               (settings->keep_days != 0 || tending->policies.longest != 0)) {
        news("warning: cannot record the clock in %s: %s; retention may wait "
             "after the next start",
             state, fault.reason);
    }
    tending->has_warned_unsaved = !is_saved;
}

/* Warns of each jump, and daily while it delays retention. */
static void report_clock(struct tending *tending,
                         const struct retention_clock *clock,
                         const struct settings *settings, const char *state) {
    int64_t skipped_s = find_skipped_s(clock, settings, tending->policies);

    if (llabs(skipped_s - tending->warned_skipped_s) > CLOCK_STEP_S ||
        (skipped_s < 0) != (tending->warned_skipped_s < 0) ||
        llabs(clock->now_s - tending->warned_s) >= DAY_S) {
        warn_of_clock(skipped_s, clock->now_s, state);
        tending->warned_s = clock->now_s;
        tending->warned_skipped_s = skipped_s;
    }
}

static void report_unlisted(struct tending *tending,
                            const struct retention_result *result) {
    if (result->unlisted[0] != '\0' && !tending->has_warned_unlisted) {
        news("warning: retention skips the stream %s: %s; check the owner and "
             "mode of its directories",
             result->unlisted, result->unlisted_fault.reason);
    }
    tending->has_warned_unlisted = result->unlisted[0] != '\0';
}

/* Returns whether it covered all streams. */
static bool apply_limits(struct tending *tending,
                         const struct database_catalog *databases,
                         const struct retention_clock *clock,
                         const struct settings *settings, const char *state) {
    const struct retention limits = {.clock = clock,
                                     .days = settings->keep_days,
                                     .bytes = settings->keep_size,
                                     .is_by_arrival =
                                         settings_deletes_by_arrival(settings),
                                     .guard = tending->guard,
                                     .on_removed = size_limit_log,
                                     .databases = databases,
                                     .rollup_days = settings->keep_hours_days,
                                     .has_maintenance_run = tending->has_run};
    struct retention_result result;
    struct fault fault = {0};

    if (retention_apply(state, &limits, &result, &fault) != QRES_OK) {
        news("cannot delete old data (keep-days, keep-size): %s; will retry in "
             "10 minutes",
             fault.reason);
        return false;
    }
    report_unlisted(tending, &result);
    size_limit_start(&tending->size_limit, state, &limits, result.bytes);
    return result.unlisted[0] == '\0';
}

void tending_trim(struct tending *tending, const struct settings *settings,
                  const char *state) {
    int64_t now_s = wall_clock_s();
    struct retention_clock clock;
    const char *purge = STATE_PATH(PURGE_REQUEST_PATH, state);
    struct database_catalog databases;
    bool is_stepped;

    if (tending->clock_ms == 0) { /* before the first row */
        visit_streams(&(struct upkeep){.state = state}, recover_rollups);
    }
    if (access(purge, F_OK) == 0 && unlink(purge) == 0) {
        tending->next_ms = 0;
    }
    tending->awaits_rollups =
        settings->keep_hours_days != 0 && has_limits(settings);
    if (!size_limit_poll(&tending->size_limit)) {
        return;
    }
    is_stepped = !follow_clock(tending, now_s);
    if (is_stepped ||
        (tending->has_new_rollups && settings->keep_hours_days != 0)) {
        tending->has_new_rollups = false;
        tending->trim_ticks = 0;
    }
    if (tending->trim_ticks++ % TRIM_TICKS != 0) {
        return;
    }
    (void)database_catalog_read(&databases, state, &(struct fault){0});
    tending->policies = database_policy_days(&databases);
    load_clock(&clock, settings, tending->policies, state,
               tending->readings.last_s);
    retention_clock_add(&clock, tending->readings);
    if (is_stepped) {
        add_step(tending, settings, now_s, &clock);
    }
    tending->hook->alerts.skipped_s =
        retention_clock_skipped_s(&clock, ALERT_EXPIRY_S);
    report_clock(tending, &clock, settings, state);
    save_clock(tending, &clock, settings, state);
    if ((has_limits(settings) || tending->policies.longest != 0) &&
        !retention_clock_is_behind(&clock) &&
        apply_limits(tending, &databases, &clock, settings, state) &&
        clock.misdated.last_s != 0) {
        clock.misdated = (struct clock_period){0};
        save_clock(tending, &clock, settings, state);
    }
    database_catalog_free(&databases);
}
