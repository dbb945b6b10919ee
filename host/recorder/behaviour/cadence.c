/*
 * cadence.c: learns how often a stream or device reports, and when it is due.
 *
 * Module: recorder/behaviour. Spec: spec/alerts.md 4.
 */
#include "cadence.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_platform.h"
#include "wall_clock.h"

#define HOUR_S INT64_C(3600)
#define DAY_S  (24 * HOUR_S)

#define SILENCE_FACTOR  10
#define SLOW_FACTOR     5
#define SLOW_LIMIT_S    (5 * HOUR_S)
#define PAUSE_COUNT_MIN 3
#define PAUSE_MEMORY_S  (8 * DAY_S) /* a weekly pause is not forgotten */
#define BLOCK_COUNT_MIN 32
#define BLOCK_MIN_S     (6 * HOUR_S)
#define BATCH_MAX_S     (2 * HOUR_S)
#define DURATION_MAX_S  (366 * DAY_S)
#define BREAK_FACTOR    3
#define SCHEDULED_MIN_S (2 * HOUR_S) /* a shorter break may recur at any hour */
#define BREAKS_PREFIX   "breaks\t"
#define STEP_MIN_US     2000000 /* of the clock; a smaller one may be slewing */
#define STEP_RATIO      110 /* of a certain step to the time that has passed */
#define NUMBER_COUNT    7

static inline uint32_t to_duration(int64_t seconds) {
    return (uint32_t)i64_min(seconds, DURATION_MAX_S);
}

/* Slow senders are due before the hourly check, or at least within a day. */
int64_t cadence_limit_s(int64_t interval_s) {
    int64_t limit_s = i64_min(SILENCE_FACTOR * interval_s, SLOW_LIMIT_S);

    limit_s =
        i64_max(limit_s, i64_min(SLOW_FACTOR * interval_s, SILENCE_DAY_S));
    return i64_max(limit_s, i64_max(BREAK_FACTOR * interval_s, SILENCE_MIN_S));
}

/* The usual gap; 0 if it is unknown. */
static inline int64_t interval_of(const struct cadence *cadence) {
    return i64_max(cadence->interval_s, cadence->gaps_s[CADENCE_GAP_RANK - 1]);
}

static inline int64_t usual_of(const struct cadence *cadence) {
    return i64_max(cadence->pause_s, interval_of(cadence));
}

/* ---- recurring durations ------------------------------------------------ */

void recurrence_rank(struct recurrence *recurrence, uint32_t length_s,
                     uint32_t time_s) {
    uint32_t *current_s = recurrence->current_s;

    if (time_s >= recurrence->end_s) {
        bool is_next = time_s - recurrence->end_s < RECURRENCE_PERIOD_S;

        *recurrence =
            (struct recurrence){.end_s = time_s + RECURRENCE_PERIOD_S,
                                .previous_s = {is_next ? current_s[0] : 0,
                                               is_next ? current_s[1] : 0}};
    }
    current_s[1] =
        (uint32_t)i64_max(current_s[1], i64_min(current_s[0], length_s));
    current_s[0] = (uint32_t)i64_max(current_s[0], length_s);
}

int64_t recurrence_longest_s(const struct recurrence *recurrence) {
    return i64_max(recurrence->current_s[0], recurrence->previous_s[0]);
}

int64_t recurrence_usual_s(const struct recurrence *recurrence) {
    return i64_max(
        i64_min(recurrence->current_s[0], recurrence->previous_s[0]),
        i64_max(recurrence->current_s[1], recurrence->previous_s[1]));
}

/* ---- breaks ------------------------------------------------------------- */

static uint32_t hour_bit(int64_t time_s) {
    return UINT32_C(1) << (uint64_t)time_s / HOUR_S % 24;
}

static uint32_t weekday_bit(int64_t time_s) {
    return UINT32_C(1) << (uint64_t)time_s / DAY_S % 7;
}

static inline bool is_break(const struct cadence *cadence, int64_t length_s) {
    return length_s > SILENCE_MIN_S &&
           length_s > BREAK_FACTOR * usual_of(cadence);
}

static bool have_expired(const struct cadence_breaks *breaks, int64_t time_s) {
    return time_s - breaks->lengths.end_s >= RECURRENCE_PERIOD_S;
}

/*
 * Breaks in direct succession are a slower rate, or the time between batches.
 * Returns that time, or 0. An import can run backwards. An outage that has been
 * reported becomes usual only if it is long, and recurs at its time of day.
 */
static uint32_t add_break(struct cadence *cadence, int64_t from_s, int64_t to_s,
                          bool is_reported) {
    struct cadence_breaks *breaks = &cadence->breaks;
    uint32_t length_s = to_duration(llabs(to_s - from_s));
    int64_t shorter_s = i64_min(length_s, breaks->last_s);
    int64_t between_s = llabs(from_s - breaks->end_s);
    int64_t start_s = i64_min(from_s, to_s);
    uint32_t hours = 0;

    if (have_expired(breaks, to_s)) {
        *breaks = (struct cadence_breaks){0};
    }
    recurrence_add(&breaks->lengths, length_s, (uint32_t)to_s);
    recurrence_add(&breaks->short_lengths,
                   length_s <= SCHEDULED_MIN_S && !is_reported ? length_s : 0,
                   (uint32_t)to_s);
    for (int64_t i = -2; i <= 2 && length_s > SCHEDULED_MIN_S; i++) {
        hours |= hour_bit(start_s + i * HOUR_S);
        breaks->weekdays |=
            length_s > DAY_S ? weekday_bit(start_s + i * HOUR_S) : 0;
    }
    breaks->usual_hours |= (breaks->hours & hour_bit(start_s)) != 0 ? hours : 0;
    breaks->hours |= hours;
    breaks->last_s = length_s;
    breaks->end_s = (uint32_t)to_s;
    return between_s <= i64_min(shorter_s / 4, SILENCE_MIN_S)
               ? (uint32_t)shorter_s
               : 0;
}

/* How long a recurring break that begins at this time may last. */
static int64_t allow_break(const struct cadence_breaks *breaks,
                           int64_t start_s) {
    int64_t usual_s = recurrence_usual_s(&breaks->lengths);

    if (have_expired(breaks, start_s)) {
        return 0;
    }
    if (usual_s <= SCHEDULED_MIN_S ||
        (breaks->usual_hours & hour_bit(start_s)) == 0) {
        return 2 * recurrence_usual_s(&breaks->short_lengths);
    }
    return (breaks->weekdays & weekday_bit(start_s)) != 0
               ? usual_s * 5 / 4
               : i64_min(usual_s * 3 / 2, DAY_S);
}

/* ---- learning ----------------------------------------------------------- */

static void add_pause(struct cadence *cadence, uint32_t pause_s,
                      int64_t now_s) {
    if (cadence->pause_count < PAUSE_COUNT_MIN) {
        cadence->pause_count++;
    }
    if (pause_s > cadence->next_pause_s) {
        cadence->next_pause_s = pause_s;
    }
    if (pause_s >= cadence->pause_s ||
        now_s - cadence->pause_end_s >
            i64_max(PAUSE_MEMORY_S, cadence_limit_s(cadence->pause_s))) {
        cadence->pause_s = cadence->next_pause_s;
        cadence->next_pause_s = 0;
        cadence->pause_end_s = now_s;
    }
}

static void note_pause(struct cadence *cadence, int64_t now_s) {
    uint32_t pause_s = to_duration(now_s - cadence->last_s);

    cadence->has_paused = is_break(cadence, pause_s) &&
                          (cadence->pause_count == PAUSE_COUNT_MIN ||
                           cadence_is_overdue(cadence, now_s));
    if (cadence->has_paused) {
        pause_s = add_break(cadence, cadence->last_s, now_s,
                            cadence_is_overdue(cadence, now_s));
    }
    if (pause_s != 0) {
        add_pause(cadence, pause_s, now_s);
    }
}

void cadence_note_input(struct cadence *cadence, int64_t now_s) {
    /* A pause that includes a restart is the recorder's own. */
    if (cadence->is_restored) {
        cadence->has_paused = true;
    } else if (cadence->last_s != 0 && now_s > cadence->last_s) {
        note_pause(cadence, now_s);
    }
    cadence->last_s = now_s;
    cadence->is_restored = false;
}

static void add_gap(struct cadence *cadence, uint32_t gap_s) {
    cadence->block_s = to_duration((int64_t)cadence->block_s + gap_s);
    if (cadence->gap_count < BLOCK_COUNT_MIN) {
        cadence->gap_count++;
    }
    for (size_t i = 0; i < CADENCE_GAP_RANK; i++) {
        uint32_t ranked_s = cadence->gaps_s[i];

        if (gap_s > ranked_s) {
            cadence->gaps_s[i] = gap_s;
            gap_s = ranked_s;
        }
    }
    if (cadence->gap_count == BLOCK_COUNT_MIN &&
        cadence->block_s >= BLOCK_MIN_S) {
        cadence->interval_s = cadence->gaps_s[CADENCE_GAP_RANK - 1];
        cadence->block_s = cadence->gap_count = 0;
        for (size_t i = 0; i < CADENCE_GAP_RANK; i++) {
            cadence->gaps_s[i] = 0;
        }
    }
}

static void note_gap(struct cadence *cadence, int64_t from_s, int64_t to_s) {
    uint32_t gap_s = to_duration(llabs(to_s - from_s));

    if (is_break(cadence, gap_s) && interval_of(cadence) != 0) {
        bool is_known = cadence->has_paused;

        cadence->has_paused = false;
        gap_s = is_known ? 0 : add_break(cadence, from_s, to_s, false);
    }
    if (gap_s != 0) {
        add_gap(cadence, gap_s);
    }
}

/*
 * Only a timestamp that extends the range has a gap. This works for imports in
 * either direction, and for live rows that alternate with a backlog.
 */
void cadence_note_time(struct cadence *cadence, int64_t time_s, int64_t now_s) {
    if (time_s <= 0 || time_s > now_s + CADENCE_AHEAD_S) {
        return;
    }
    if (cadence->newest_s == 0 || cadence->newest_s > now_s + CADENCE_AHEAD_S) {
        cadence->oldest_s = cadence->newest_s = time_s;
    } else if (time_s > cadence->newest_s) {
        note_gap(cadence, cadence->newest_s, time_s);
        cadence->newest_s = time_s;
    } else if (time_s < cadence->oldest_s) {
        note_gap(cadence, cadence->oldest_s, time_s);
        cadence->oldest_s = time_s;
    }
}

/* ---- steps of the clock ------------------------------------------------- */

struct clock_step clock_take_step(struct clock_watch *watch) {
    const struct clock_watch before = *watch;
    int64_t step_us;

    watch->checked_us = (int64_t)monotonic_us();
    watch->offset_us = platform_real_time_us() - watch->checked_us;
    step_us = watch->offset_us - before.offset_us;
    if (before.offset_us == 0 || step_us < STEP_MIN_US) {
        return (struct clock_step){0};
    }
    return (struct clock_step){step_us / 1000 * wall_clock_speed(),
                               step_us / STEP_RATIO >=
                                   watch->checked_us - before.checked_us};
}

bool clock_skip(int64_t *time_s, int64_t step_s, int64_t now_s) {
    if (*time_s == 0 || *time_s + step_s > now_s + 1) {
        return false;
    }
    *time_s = i64_min(*time_s + step_s, now_s);
    return true;
}

void cadence_skip(struct cadence *cadence, int64_t step_s, int64_t now_s) {
    if (clock_skip(&cadence->last_s, step_s, now_s) && cadence->newest_s != 0) {
        cadence->oldest_s = i64_min(cadence->oldest_s + step_s, now_s);
        cadence->newest_s = i64_min(cadence->newest_s + step_s, now_s);
    }
}

/* ---- judging ------------------------------------------------------------ */

/* Very old timestamps are history, or come from a clock that was never set. */
static bool has_recent_times(const struct cadence *cadence) {
    return interval_of(cadence) != 0 &&
           cadence->last_s - cadence->newest_s < ALERT_EXPIRY_S;
}

bool cadence_is_known(const struct cadence *cadence) {
    return cadence->last_s != 0 && (cadence->pause_count == PAUSE_COUNT_MIN ||
                                    has_recent_times(cadence));
}

bool cadence_is_current(const struct cadence *cadence, int64_t now_s) {
    return cadence_is_known(cadence) &&
           now_s - cadence_seen_s(cadence) < ALERT_EXPIRY_S;
}

int64_t cadence_seen_s(const struct cadence *cadence) {
    bool is_import = has_recent_times(cadence) &&
                     interval_of(cadence) > 2 * (int64_t)cadence->pause_s;

    return is_import ? i64_min(cadence->newest_s, cadence->last_s)
                     : cadence->last_s;
}

int64_t cadence_grace_s(const struct cadence *cadence) {
    return 2 * usual_of(cadence);
}

int64_t cadence_lag_s(const struct cadence *cadence) {
    if (cadence->pause_count < PAUSE_COUNT_MIN || cadence->newest_s == 0 ||
        interval_of(cadence) > 2 * (int64_t)cadence->pause_s) {
        return 0;
    }
    return i64_max(cadence->last_s - cadence->newest_s, 0) +
           (cadence->pause_s > 2 * interval_of(cadence) ? cadence->pause_s : 0);
}

bool cadence_is_off_schedule(const struct cadence *cadence, int64_t now_s) {
    int64_t seen_s = cadence_seen_s(cadence);

    return is_break(cadence, now_s - seen_s) &&
           cadence->breaks.lengths.end_s != 0 &&
           (cadence->breaks.hours & hour_bit(seen_s)) == 0;
}

int64_t cadence_due_s(const struct cadence *cadence) {
    int64_t seen_s = cadence_seen_s(cadence);
    int64_t limit_s = cadence_limit_s(usual_of(cadence));

    /* Until the pauses are known, current rows may be one batch of many. */
    if (cadence->pause_count < PAUSE_COUNT_MIN &&
        cadence->last_s - cadence->newest_s <= limit_s) {
        int64_t span_s = cadence->newest_s - cadence->oldest_s;

        limit_s = i64_max(limit_s, i64_min(2 * span_s, BATCH_MAX_S));
    }
    return seen_s + i64_max(limit_s, allow_break(&cadence->breaks, seen_s));
}

bool cadence_is_overdue(const struct cadence *cadence, int64_t now_s) {
    return now_s - cadence->last_s > cadence_limit_s(cadence->pause_s) &&
           cadence_is_known(cadence) && now_s > cadence_due_s(cadence);
}

/* ---- records ------------------------------------------------------------ */

void cadence_restore(struct cadence *cadence, const struct cadence *earlier,
                     int64_t start_s) {
    if (cadence->last_s == 0) {
        *cadence = *earlier;
        cadence->is_restored = true;
        return;
    }
    if (interval_of(cadence) == 0) {
        cadence->interval_s = earlier->interval_s;
    }
    if (cadence->breaks.lengths.end_s == 0) {
        cadence->breaks = earlier->breaks;
    }
    /* Rows followed the last save, or it was made with a wrong clock. */
    if (cadence->is_restored && (cadence->last_s < earlier->last_s ||
                                 cadence->last_s > start_s + CADENCE_AHEAD_S)) {
        cadence->last_s = earlier->last_s;
        cadence->newest_s = 0;
    }
    if (cadence->newest_s < earlier->newest_s) {
        cadence->oldest_s = earlier->oldest_s;
        cadence->newest_s = earlier->newest_s;
    }
}

/* The numbers of a record of breaks, in their order. */
#define RECURRENCE_NUMBERS(of)                                                 \
    &(of).end_s, &(of).current_s[0], &(of).current_s[1], &(of).previous_s[0],  \
        &(of).previous_s[1]
#define BREAK_NUMBERS(of)                                                      \
    RECURRENCE_NUMBERS((of).lengths), RECURRENCE_NUMBERS((of).short_lengths),  \
        &(of).hours, &(of).usual_hours, &(of).weekdays

static size_t format_breaks(const struct cadence_breaks *breaks,
                            char out[CADENCE_RECORD_SIZE]) {
    const uint32_t *numbers[] = {BREAK_NUMBERS(*breaks)};
    size_t size = (size_t)snprintf(out, CADENCE_RECORD_SIZE, BREAKS_PREFIX);

    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        size += (size_t)snprintf(out + size, CADENCE_RECORD_SIZE - size,
                                 "%" PRIu32 "\t", *numbers[i]);
    }
    out[size - 1] = '\n';
    return size;
}

static struct cadence_breaks parse_breaks(const char *line) {
    struct cadence_breaks breaks = {0};
    uint32_t *numbers[] = {BREAK_NUMBERS(breaks)};

    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        char *end;
        uint64_t number = strtoull(line, &end, 10);

        if (end == line || number > UINT32_MAX) {
            return (struct cadence_breaks){0};
        }
        *numbers[i] = (uint32_t)number;
        line = end;
    }
    return breaks;
}

size_t cadence_format(const struct cadence *cadence, const char *subject,
                      char out[CADENCE_RECORD_SIZE]) {
    size_t size = cadence->breaks.lengths.end_s != 0
                      ? format_breaks(&cadence->breaks, out)
                      : 0;

    return size + (size_t)snprintf(
                      out + size, CADENCE_RECORD_SIZE - size,
                      "%" PRId64 "\t%" PRId64 "\t%" PRId64 "\t%" PRId64
                      "\t%" PRIu32 "\t%" PRId64 "\t%u\t%.*s\n",
                      cadence->last_s, cadence->oldest_s, cadence->newest_s,
                      interval_of(cadence), cadence->pause_s,
                      cadence->pause_end_s, (unsigned)cadence->pause_count,
                      ALERT_TEXT_SIZE - 1, subject);
}

const char *cadence_parse(const char *line, struct cadence *cadence) {
    int64_t numbers[NUMBER_COUNT];

    if (strncmp(line, BREAKS_PREFIX, strlen(BREAKS_PREFIX)) == 0) {
        cadence->breaks = parse_breaks(line + strlen(BREAKS_PREFIX));
        return NULL;
    }
    for (size_t i = 0; i < NUMBER_COUNT; i++) {
        char *end;

        numbers[i] = strtoll(line, &end, 10);
        if (end == line || *end != '\t' || numbers[i] < 0 ||
            numbers[i] > ALERT_TIME_MAX_S) {
            return NULL;
        }
        line = end + 1;
    }
    *cadence = (struct cadence){
        .breaks = cadence->breaks,
        .last_s = numbers[0],
        .oldest_s = numbers[1],
        .newest_s = numbers[2],
        .interval_s = to_duration(numbers[3]),
        .pause_s = to_duration(numbers[4]),
        .pause_end_s = numbers[5],
        .pause_count = (uint8_t)i64_min(numbers[6], PAUSE_COUNT_MIN)};
    return line;
}
