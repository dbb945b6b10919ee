/*
 * gap_watch.c: reports unplanned gaps in recording.
 *
 * Module: recorder/daemon. Spec: spec/notification-targets.md 6.1. A recorder
 * notes its signs of life in STATE/run/.alive-N, and the next run reads them.
 */
#include "recorder_daemon_private.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "directories.h"
#include "recorder_node.h"
#include "source_type.h"
#include "unprotected.h"
#include "wall_clock.h"

#define NOTE_PATH(state, slot) STATE_PATH("%s/run/.alive-%u", state, slot)
#define NOTE_MAGIC             "qres-alive 1\n"
#define NOTE_SIZE              512             /* one sector */
#define NOTE_TEXT_SIZE         (NOTE_SIZE - 9) /* before the checksum line */
#define SLOT_COUNT             64

#define BUSY_NOTE_S       60
#define IDLE_NOTE_S       300
#define GAP_MIN_S         90 /* longer than a restart */
#define STABLE_RUN_S      120
#define LOOP_CRASHES      3
#define LOOP_RUN_S        1800 /* such a run ends a series of crashes */
#define LOOP_STEP_S       300  /* for each crash, between its reports */
#define LOOP_REPORT_MIN_S 3600
#define LOOP_REPORT_MAX_S 14400
#define CATCH_UP_S        15
#define LONG_STOP_S       600
#define CLOCK_WAIT_S      900   /* for NTP, if the clock is known to be wrong */
#define CLOCK_WATCH_S     86400 /* for NTP, if the clock may be wrong */

static const char *const field_names[LIFE_FIELD_COUNT] = {
    "owner",    "inode",   "boot",    "process", "end",
    "seen",     "due",     "from",    "until",   "resumed_ms",
    "rebooted", "stopped", "crashes", "held",    "reported"};

enum run_end { END_UNKNOWN, END_STOP, END_RELOAD };
enum gap_kind { GAP_SINGLE, GAP_LOOP, GAP_STOP };

/* ---- the file ----------------------------------------------------------- */

bool gap_note_parse(const struct qres_buffer *text,
                    int64_t note[LIFE_FIELD_COUNT]) {
    size_t at = 0;
    char *fields[2];
    char *line;

    memset(note, 0, LIFE_FIELD_COUNT * sizeof *note);
    while ((line = state_file_line(text, &at)) != NULL) {
        bool has_value = alert_split(line, fields, 2);

        for (size_t i = 0; has_value && i < LIFE_FIELD_COUNT; i++) {
            bool is_name = i <= LIFE_BOOT;
            int64_t max = ALERT_TIME_MAX_S * (i == LIFE_RESUMED ? 1000 : 1);

            if (strcmp(line, field_names[i]) == 0 &&
                !scalar_parse_integer(fields[1], is_name ? INT64_MIN : 0,
                                      is_name ? INT64_MAX : max, &note[i])) {
                note[i] = 0;
            }
        }
    }
    return note[LIFE_DUE] != 0;
}

static bool read_note(const char *path, int64_t note[LIFE_FIELD_COUNT]) {
    struct qres_buffer text = {0};
    bool is_valid;

    (void)checked_file_read(path, NOTE_MAGIC, &text, &(struct fault){0});
    is_valid = gap_note_parse(&text, note);
    qres_buffer_free(&text);
    return is_valid;
}

/*
 * Overwriting in place needs no free space, and dirties only one block. A sync
 * could block the loop, and an outdated note only makes a gap look longer.
 */
static void write_note(struct gap_watch *watch, int64_t next_in_s) {
    struct qres_buffer text = {0};
    int result = state_file_print(&text, NOTE_MAGIC);

    watch->note[LIFE_SEEN] = wall_clock_s();
    watch->note[LIFE_DUE] = watch->note[LIFE_SEEN] + next_in_s;
    for (size_t i = 0; i < LIFE_FIELD_COUNT && result == QRES_OK; i++) {
        result = state_file_print(&text, "%s\t%" PRId64 "\n", field_names[i],
                                  watch->note[i]);
    }
    if (result == QRES_OK &&
        state_file_print(&text, "%*s\n", NOTE_TEXT_SIZE - 1 - (int)text.size,
                         "") == QRES_OK &&
        checked_file_seal(&text) == QRES_OK) {
        (void)file_write_at(watch->file, text.data, text.size, 0);
    }
    qres_buffer_free(&text);
}

static bool is_own_note(const struct recorder *recorder, const int64_t *note) {
    return settings_is_same_recorder((uint64_t)note[LIFE_OWNER],
                                     recorder->hook.identity);
}

/* Locks this recorder's file, or else a free one. Leaves its note in `last`. */
static int claim_file(const struct recorder *recorder,
                      int64_t last[LIFE_FIELD_COUNT]) {
    for (unsigned i = 0; i < 2 * SLOT_COUNT; i++) {
        const char *path = NOTE_PATH(recorder->state, i % SLOT_COUNT);
        bool is_used = read_note(path, last);
        bool is_own = is_used && is_own_note(recorder, last);
        bool is_free = !is_used || last[LIFE_END] == END_STOP ||
                       llabs(wall_clock_s() - last[LIFE_SEEN]) > ALERT_EXPIRY_S;
        int file = (i < SLOT_COUNT ? is_own : is_free)
                       ? state_file_lock(path, "locked", &(struct fault){0})
                       : QRES_E_STATE;

        if (file != QRES_E_STATE) {
            last[LIFE_DUE] *= is_own;
            return file;
        }
    }
    return -1;
}

/* ---- reports ------------------------------------------------------------ */

static const char *word_length(int64_t length_s, char out[48]) {
    long long minutes = (length_s + 30) / 60;

    if (minutes < 120) {
        (void)snprintf(out, 48, "%lld min", minutes);
    } else {
        (void)snprintf(out, 48, "%lld h %lld min", minutes / 60, minutes % 60);
    }
    return out;
}

/* `end_s` is 0 if the clock does not tell it. */
static void report_gap(struct hook *hook, int64_t start_s, int64_t end_s,
                       enum gap_kind kind, const char *cause) {
    static const char *const verbs[] = {"interrupted", "interrupted repeatedly",
                                        "stopped"};
    const struct alert_key key = unprotected_key(hook, "gap");
    bool has_start = start_s >= CLOCK_SET_S;
    char text[ALERT_TEXT_SIZE];
    char length[48];

    (void)snprintf(
        text, sizeof text,
        "recording was %s for %s%s%s: %s. Alerts may have been "
        "missed, and queued rows without timestamps have uncertain times, "
        "so check the site",
        verbs[kind],
        end_s != 0 ? word_length(end_s - start_s, length)
                   : "an unknown time (the clock was wrong)",
        has_start ? " from about " : "",
        has_start ? UTC_TEXT(start_s, SECOND) : "", cause);
    alert_store_raise(&hook->alerts, key, has_start ? start_s : wall_clock_s(),
                      text);
    /* A program does not expect an event after a stop. */
    hook_send(hook_for(hook, key),
              &(struct hook_event){
                  "interrupted", text, .key = key,
                  .reach = kind == GAP_STOP ? EVENT_LATE : EVENT_FOR_ALL,
                  .title = kind == GAP_STOP ? "Recording was stopped" : NULL});
    alert_store_end(&hook->alerts, key, end_s);
    alert_store_flush(&hook->alerts, hook->loop);
}

/* A recorder without rules or people to notify may be run only at times. */
static void report_stop(struct recorder *recorder, int64_t end_s) {
    const int64_t *note = recorder->gaps.note;
    char length[48];

    if (recorder->settings.rules == NULL &&
        recorder->settings.remotes == NULL) {
        news("recording was stopped for %s from %s",
             word_length(end_s - note[LIFE_FROM], length),
             UTC_TEXT(note[LIFE_FROM], SECOND));
        return;
    }
    report_gap(&recorder->hook, note[LIFE_FROM], end_s, GAP_STOP,
               note[LIFE_REBOOTED] ? "the machine was shut down, by a person "
                                     "or by a UPS in a power cut"
                                   : "qresd was shut down");
}

static void report_crash(struct gap_watch *watch, struct hook *hook,
                         int64_t end_s) {
    int64_t *note = watch->note;
    char loop[100];

    (void)snprintf(loop, sizeof loop,
                   "qresd ended %" PRId64 " times in a row without a clean "
                   "stop; its log may give the reason",
                   note[LIFE_CRASHES]);
    report_gap(hook, note[LIFE_FROM], end_s,
               note[LIFE_CRASHES] >= LOOP_CRASHES ? GAP_LOOP : GAP_SINGLE,
               note[LIFE_CRASHES] >= LOOP_CRASHES ? loop
               : note[LIFE_REBOOTED] != 0
                   ? "the machine lost power or crashed"
                   : "qresd ended without a clean stop, as in a crash or a "
                     "power cut");
    note[LIFE_REPORTED] = wall_clock_s();
}

/* ---- the previous run --------------------------------------------------- */

static int64_t measure_run_s(const struct gap_watch *watch) {
    return (int64_t)((monotonic_ms() - (uint64_t)watch->note[LIFE_RESUMED]) *
                     wall_clock_speed() / 1000);
}

/*
 * Queued rows, and rules whose duration ran out in the gap, have more urgent
 * messages. After a second crash, this run may not last either.
 */
static bool is_catching_up(const struct recorder *recorder, int64_t run_s) {
    const struct rule_set *set = &recorder->rules;
    bool has_pending = false;

    for (size_t i = 0; i < set->rules.count; i++) {
        has_pending |= set->rules.items[i].counts[RULE_PENDING] != 0;
    }
    return recorder->gaps.note[LIFE_CRASHES] == 1 &&
           (run_s < CATCH_UP_S ||
            (has_pending &&
             llabs(recorder->gaps.tick_s - set->ready_s) < CATCH_UP_S));
}

/* The reports of a series of crashes become rarer as it goes on. */
static bool is_report_due(const int64_t *note) {
    int64_t age_s = llabs(wall_clock_s() - note[LIFE_REPORTED]);

    return age_s >= LOOP_REPORT_MAX_S ||
           (age_s >= LOOP_REPORT_MIN_S &&
            age_s >= note[LIFE_CRASHES] * LOOP_STEP_S);
}

/*
 * Recording resumed a known time ago. When NTP sets the clock, the date of that
 * moment moves, and a restart that looked quick can turn out to be a long gap.
 */
static void judge_gap(struct recorder *recorder) {
    struct gap_watch *watch = &recorder->gaps;
    int64_t *note = watch->note;
    int64_t run_s = measure_run_s(watch);
    int64_t end_s = wall_clock_s() - run_s;
    bool is_reported = note[LIFE_FROM] == note[LIFE_UNTIL];
    bool is_wrong = !is_reported && end_s < note[LIFE_FROM] - GAP_MIN_S;
    bool is_undated = note[LIFE_FROM] < CLOCK_SET_S && end_s >= CLOCK_SET_S;
    bool is_long = end_s >= note[LIFE_UNTIL] + GAP_MIN_S;

    note[LIFE_HELD] =
        (is_wrong && run_s < CLOCK_WAIT_S) ||
        (is_long && is_catching_up(recorder, run_s)) ||
        (note[LIFE_CRASHES] >= LOOP_CRASHES && run_s < LOOP_RUN_S &&
         (!is_long || !is_report_due(note)));
    if (note[LIFE_HELD]) {
        return;
    }
    if (is_wrong || is_undated) {
        if (!note[LIFE_STOPPED] &&
            (note[LIFE_REBOOTED] || end_s < CLOCK_SET_S)) {
            report_crash(watch, &recorder->hook, 0);
        }
        note[LIFE_UNTIL] = 0;
    } else if (is_long) {
        if (note[LIFE_STOPPED]) {
            report_stop(recorder, end_s);
        } else {
            report_crash(watch, &recorder->hook, end_s);
        }
        note[LIFE_FROM] = note[LIFE_UNTIL] = end_s;
    }
    /* Only after a boot can the clock be behind, until it is set. */
    if (!note[LIFE_REBOOTED] ||
        run_s >= (is_long ? STABLE_RUN_S : CLOCK_WATCH_S)) {
        note[LIFE_UNTIL] = 0;
    }
}

/* A copy has another inode. FAT renumbers them, but has the time of writing. */
static bool is_copy(const int64_t *last, const struct stat *facts) {
    return last[LIFE_INODE] != (int64_t)facts->st_ino &&
           llabs((int64_t)facts->st_ctime - last[LIFE_SEEN]) > GAP_MIN_S;
}

static void continue_from(struct gap_watch *watch, const int64_t *last) {
    int64_t *note = watch->note;
    bool is_same_boot = last[LIFE_BOOT] == note[LIFE_BOOT];
    bool is_planned = last[LIFE_END] == END_STOP ||
                      (last[LIFE_END] == END_RELOAD && is_same_boot &&
                       last[LIFE_PROCESS] == note[LIFE_PROCESS]);
    /* The earlier gap is still unreported, and the new one continues it. */
    bool is_open = last[LIFE_HELD] && last[LIFE_UNTIL] != 0;
    int64_t pause_s = wall_clock_s() - last[LIFE_SEEN];
    bool is_series = is_open || (pause_s > -GAP_MIN_S && pause_s < LOOP_RUN_S);

    note[LIFE_REPORTED] = last[LIFE_REPORTED];
    /* After a boot, a stop can turn out to be long once the clock is set. */
    if (last[LIFE_END] == END_STOP && !is_open &&
        (!is_same_boot || pause_s >= LONG_STOP_S)) {
        note[LIFE_FROM] = last[LIFE_SEEN];
        note[LIFE_UNTIL] = last[LIFE_SEEN] + LONG_STOP_S - GAP_MIN_S;
        note[LIFE_REBOOTED] = !is_same_boot;
        note[LIFE_STOPPED] = true;
    } else if (is_planned && is_same_boot) {
        for (size_t i = LIFE_FROM; last[LIFE_UNTIL] != 0 && i <= LIFE_CRASHES;
             i++) {
            note[i] = last[i];
        }
    } else {
        note[LIFE_STOPPED] = is_planned && last[LIFE_STOPPED];
        note[LIFE_FROM] = last[is_open ? LIFE_FROM : LIFE_SEEN];
        note[LIFE_UNTIL] = last[is_open ? LIFE_UNTIL : LIFE_DUE];
        note[LIFE_CRASHES] = (is_series ? last[LIFE_CRASHES] : 0) + !is_planned;
        note[LIFE_REBOOTED] =
            !is_same_boot || (is_open && last[LIFE_REBOOTED] != 0);
    }
}

/* ---- this run ----------------------------------------------------------- */

/* A pipeline ends with its producer, often by a signal. */
static bool reads_standard_input(const struct settings *settings) {
    for (size_t i = 0; i < settings->count; i++) {
        if (strcmp(settings->streams[i].type->key, "stdin") == 0) {
            return true;
        }
    }
    return false;
}

bool gap_watch_is_looping(const struct gap_watch *watch) {
    return watch->note[LIFE_CRASHES] >= LOOP_CRASHES &&
           measure_run_s(watch) < STABLE_RUN_S;
}

bool gap_watch_is_missed(const struct recorder *recorder) {
    bool is_running = reads_standard_input(&recorder->settings);

    for (unsigned i = 0; i < SLOT_COUNT && !is_running; i++) {
        int64_t note[LIFE_FIELD_COUNT];

        is_running = read_note(NOTE_PATH(recorder->state, i), note) &&
                     is_own_note(recorder, note) &&
                     note[LIFE_END] != END_STOP &&
                     note[LIFE_PROCESS] != getpid() && note[LIFE_PROCESS] > 0 &&
                     note[LIFE_PROCESS] <= INT32_MAX &&
                     kill((pid_t)note[LIFE_PROCESS], 0) == 0;
    }
    return !is_running;
}

void gap_watch_open(struct recorder *recorder) {
    struct gap_watch *watch = &recorder->gaps;
    char boot[BOOT_ID_SIZE + 1] = "";
    int64_t last[LIFE_FIELD_COUNT];
    struct stat facts = {0};

    watch->file = reads_standard_input(&recorder->settings)
                      ? -1
                      : claim_file(recorder, last);
    watch->is_open = watch->file >= 0;
    if (!watch->is_open) {
        return;
    }
    (void)fstat(watch->file, &facts);
    if (facts.st_size > NOTE_SIZE) {
        (void)!ftruncate(watch->file, NOTE_SIZE);
    }
    (void)boot_id_read((uint8_t *)boot);
    watch->note[LIFE_OWNER] = (int64_t)recorder->hook.identity;
    watch->note[LIFE_INODE] = (int64_t)facts.st_ino;
    watch->note[LIFE_BOOT] = (int64_t)alert_hash(0, boot);
    watch->note[LIFE_PROCESS] = getpid();
    watch->note[LIFE_RESUMED] = (int64_t)monotonic_ms();
    if (last[LIFE_DUE] != 0 && !is_copy(last, &facts)) {
        continue_from(watch, last);
    }
    watch->tick_s = wall_clock_s();
    if (watch->note[LIFE_UNTIL] != 0) {
        judge_gap(recorder);
    }
    write_note(watch, BUSY_NOTE_S);
}

/* Unlike the time of day, this clock is never set, and it counts a suspend. */
static int64_t read_uptime_s(void) {
    struct timespec now = {0};

#ifdef CLOCK_BOOTTIME
    (void)clock_gettime(CLOCK_BOOTTIME, &now);
#else
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
#endif
    return now.tv_sec;
}

static void detect_pause(struct gap_watch *watch, struct hook *hook) {
    int64_t uptime_s = read_uptime_s();
    int64_t pause_s = uptime_s - watch->uptime_s;

    if (watch->uptime_s != 0 && pause_s >= GAP_MIN_S) {
        report_gap(hook, wall_clock_s() - pause_s, wall_clock_s(), GAP_SINGLE,
                   "the machine was suspended, or qresd was frozen");
        watch->note[LIFE_UNTIL] = 0; /* it would look like a step by NTP */
    }
    watch->uptime_s = uptime_s;
}

void gap_watch_tick(struct recorder *recorder, bool is_over) {
    struct gap_watch *watch = &recorder->gaps;
    int64_t *note = watch->note;
    int64_t age_s = llabs(wall_clock_s() - note[LIFE_SEEN]);
    bool has_committed = recorder->group.started_ms != watch->commit_ms;
    int64_t before[LIFE_FIELD_COUNT];

    if (!watch->is_open) {
        return;
    }
    memcpy(before, note, sizeof before);
    detect_pause(watch, &recorder->hook);
    if (note[LIFE_UNTIL] != 0) {
        judge_gap(recorder);
    }
    if (measure_run_s(watch) >= LOOP_RUN_S) {
        note[LIFE_CRASHES] = 0;
    }
    watch->tick_s = wall_clock_s();
    if (is_over) {
        note[LIFE_END] = recorder->is_again ? END_RELOAD : END_STOP;
        write_note(watch, BUSY_NOTE_S);
        (void)close(watch->file);
        watch->is_open = false;
    } else if (memcmp(before, note, sizeof before) != 0 ||
               (has_committed && age_s >= BUSY_NOTE_S) ||
               age_s >= note[LIFE_DUE] - note[LIFE_SEEN]) {
        /* Rare commits are noted as they come, and need no note in between. */
        write_note(watch, has_committed && age_s < 2 * BUSY_NOTE_S
                              ? BUSY_NOTE_S
                              : IDLE_NOTE_S);
        watch->commit_ms = recorder->group.started_ms;
    }
}
