/*
 * retention_clock.c: decides which time counts towards the age of data.
 *
 * Module: store/archive.
 */
#include "retention.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "day_files.h"
#include "directories.h"
#include "state_file.h"
#include "stream_catalog.h"
#include "wall_clock.h"

#define CLOCK_PATH "%s/retention-clock"
#define DAY_S      INT64_C(86400)
#define TIME_MAX   (INT64_C(1) << 48)

/* A stop counts up to half of the age limit, within these bounds. */
#define STOP_MIN_S (3 * DAY_S)
#define STOP_MAX_S (14 * DAY_S)

static int64_t earlier(int64_t a, int64_t b) {
    return a < b ? a : b;
}

static int64_t later(int64_t a, int64_t b) {
    return a > b ? a : b;
}

static int64_t length_of(struct clock_period period) {
    return period.last_s - period.first_s;
}

static struct clock_period join(struct clock_period a, struct clock_period b) {
    return (struct clock_period){earlier(a.first_s, b.first_s),
                                 later(a.last_s, b.last_s)};
}

/* ---- periods ------------------------------------------------------------ */

/* Less time counts afterwards, so nothing expires earlier. */
static void drop_shortest(struct retention_clock *clock, size_t spared) {
    size_t shortest = spared == 1 ? 2 : 1;

    for (size_t i = shortest + 1; i < clock->count; i++) {
        if (i != spared && length_of(clock->periods[i]) <
                               length_of(clock->periods[shortest])) {
            shortest = i;
        }
    }
    clock->count--;
    memmove(&clock->periods[shortest], &clock->periods[shortest + 1],
            (clock->count - shortest) * sizeof *clock->periods);
}

static void insert_period(struct retention_clock *clock,
                          struct clock_period period) {
    struct clock_period *periods = clock->periods;
    size_t first = 0;
    size_t end;

    while (first < clock->count &&
           periods[first].last_s + clock->stop_max_s < period.first_s) {
        first++;
    }
    for (end = first; end < clock->count &&
                      periods[end].first_s - clock->stop_max_s <= period.last_s;
         end++) {
        period = join(period, periods[end]);
    }
    memmove(&periods[first + 1], &periods[end],
            (clock->count - end) * sizeof *periods);
    periods[first] = period;
    clock->count = clock->count + 1 - (end - first);
    if (clock->count > CLOCK_PERIODS_MAX) {
        drop_shortest(clock, first);
    }
}

static void forget_after(struct retention_clock *clock, int64_t time_s) {
    struct clock_period *last = &clock->periods[clock->count - 1];

    for (; clock->count > 1 && last->first_s > time_s; last--) {
        clock->count--;
    }
    last->last_s = earlier(last->last_s, time_s);
}

void retention_clock_add_misdated(struct retention_clock *clock,
                                  struct clock_period period) {
    period.last_s = later(period.last_s, 1);
    clock->misdated =
        clock->misdated.last_s == 0 ? period : join(clock->misdated, period);
}

void retention_clock_add(struct retention_clock *clock,
                         struct clock_period period) {
    clock->now_s = period.last_s;
    if (clock->count == 0 && period.last_s < CLOCK_SET_S) {
        return;
    }
    if (retention_clock_is_behind(clock)) {
        retention_clock_add_misdated(clock, period);
        if (length_of(clock->misdated) <= CLOCK_BEHIND_DAYS_MAX * DAY_S) {
            return;
        }
        forget_after(clock, clock->misdated.first_s);
        clock->misdated = (struct clock_period){0};
    }
    insert_period(clock, period);
    clock->periods[0].first_s = 0;
}

void retention_clock_trust(struct retention_clock *clock) {
    if (retention_clock_is_behind(clock)) {
        clock->misdated = (struct clock_period){0};
    }
    clock->periods[0] = (struct clock_period){0, clock->now_s};
    clock->count = 1;
    clock->is_partial = false;
}

/* ---- ages --------------------------------------------------------------- */

int64_t retention_clock_count_s(const struct retention_clock *clock,
                                int64_t from_s, int64_t to_s) {
    int64_t count_s = 0;

    for (size_t i = 0; i < clock->count; i++) {
        count_s += later(0, earlier(clock->periods[i].last_s, to_s) -
                                later(clock->periods[i].first_s, from_s));
    }
    return count_s;
}

bool retention_clock_is_behind(const struct retention_clock *clock) {
    return retention_clock_count_s(clock, clock->now_s, TIME_MAX) >
           clock->stop_max_s;
}

int64_t retention_clock_skipped_s(const struct retention_clock *clock,
                                  int64_t age_s) {
    int64_t at_s = clock->now_s;
    int64_t skipped_s = 0;

    for (size_t i = clock->count; i-- > 0 && age_s > 0;) {
        const struct clock_period period = {
            clock->periods[i].first_s, earlier(clock->periods[i].last_s, at_s)};

        if (length_of(period) >= 0) {
            skipped_s += at_s - period.last_s;
            age_s -= length_of(period);
            at_s = period.first_s;
        }
    }
    return skipped_s;
}

unsigned retention_clock_days(const struct retention_clock *clock,
                              unsigned keep_days) {
    int64_t skipped_s = retention_clock_skipped_s(clock, keep_days * DAY_S);
    int64_t days = keep_days + (skipped_s + DAY_S - 1) / DAY_S;
    int64_t all_days = clock->now_s / DAY_S + 1; /* keeps everything */

    return (unsigned)(keep_days != 0 && retention_clock_is_behind(clock)
                          ? all_days
                          : earlier(days, all_days));
}

/* ---- a state directory without a record --------------------------------- */

/*
 * The recorder probably ran while a file was filled. Each file vouches only for
 * its own days, so one with a wrong date does not make the others old.
 */
static void add_file(struct retention_clock *clock, uint32_t first_day,
                     uint32_t last_day, uint32_t expiry_day) {
    int64_t start_s = segment_day_start(expiry_day);
    int64_t length_s =
        later(0, segment_day_start(last_day) - segment_day_start(first_day));

    if (start_s >= CLOCK_SET_S && start_s <= clock->now_s) {
        insert_period(clock, (struct clock_period){
                                 start_s - length_s,
                                 earlier(start_s + DAY_S, clock->now_s)});
    }
}

static void add_stream(struct retention_clock *clock, const char *state,
                       const char *stream, struct fault *fault) {
    struct stream_catalog catalog;

    (void)stream_catalog_read(&catalog, state, stream, fault, fault);
    (void)stream_catalog_read_arrivals(&catalog, 0, fault);
    for (size_t i = 0; i < catalog.files.count; i++) {
        const struct segment *segment = &catalog.files.items[i].extent;

        add_file(clock, segment->first_day, segment->last_day,
                 segment_expiry_day(segment));
    }
    for (size_t i = 0; i < catalog.rollups.count; i++) {
        const struct rollup_file *file = &catalog.rollups.files[i];

        if (file->retained_day != 0) {
            add_file(clock, file->first_day, file->last_day,
                     file->retained_day);
        }
    }
    stream_catalog_free(&catalog);
}

static void derive_periods(struct retention_clock *clock, const char *state) {
    struct fault fault = {0};
    struct dir_list streams;
    const char *stream;

    (void)archive_open_streams(&streams, state, &fault);
    while ((stream = dir_list_next(&streams)) != NULL) {
        if (archive_is_stream(&streams, stream)) {
            add_stream(clock, state, stream, &fault);
        }
    }
    dir_list_close(&streams);
    clock->periods[0].first_s = 0;
    clock->is_partial = fault.result != QRES_OK;
}

/* ---- the record --------------------------------------------------------- */

/*
 * Each line has two numbers: `stop_max_s` and the number of periods, then the
 * misdated period, then each period.
 */
static bool read_line(const struct qres_buffer *text, size_t *at,
                      int64_t *first, int64_t *second) {
    char *end = state_file_line(text, at);

    if (end == NULL || *at > text->size) {
        return false;
    }
    *first = strtoll(end, &end, 10);
    *second = strtoll(end, &end, 10);
    return *end == '\0' && *first >= 0 && *first <= TIME_MAX && *second >= 0 &&
           *second <= TIME_MAX;
}

static bool read_period(const struct qres_buffer *text, size_t *at,
                        struct clock_period *period) {
    return read_line(text, at, &period->first_s, &period->last_s) &&
           length_of(*period) >= 0;
}

static bool read_record(struct retention_clock *clock,
                        const struct qres_buffer *text) {
    struct clock_period *periods = clock->periods;
    int64_t count;
    size_t at = 0;

    if (!read_line(text, &at, &clock->stop_max_s, &count) || count == 0 ||
        count > CLOCK_PERIODS_MAX || clock->stop_max_s < STOP_MIN_S ||
        clock->stop_max_s > STOP_MAX_S ||
        !read_period(text, &at, &clock->misdated)) {
        return false;
    }
    clock->count = (size_t)count;
    for (size_t i = 0; i < clock->count; i++) {
        if (!read_period(text, &at, &periods[i]) ||
            (i == 0 ? periods[i].first_s != 0
                    : periods[i].first_s <= periods[i - 1].last_s)) {
            return false;
        }
    }
    return true;
}

void retention_clock_load(struct retention_clock *clock, const char *state,
                          unsigned keep_days, int64_t now_s) {
    struct qres_buffer text = {0};

    (void)state_file_read(STATE_PATH(CLOCK_PATH, state), &text,
                          &(struct fault){0});
    *clock = (struct retention_clock){0};
    if (!read_record(clock, &text)) {
        *clock = (struct retention_clock){.stop_max_s = STOP_MAX_S};
    }
    clock->now_s = now_s;
    if (keep_days != 0) {
        clock->stop_max_s =
            later(STOP_MIN_S, earlier(keep_days * DAY_S / 2, STOP_MAX_S));
    }
    if (clock->count == 0) {
        derive_periods(clock, state);
    }
    qres_buffer_free(&text);
}

int retention_clock_save(const struct retention_clock *clock, const char *state,
                         struct fault *fault) {
    const char *path = STATE_PATH(CLOCK_PATH, state);
    struct qres_buffer text = {0};
    int result;

    if (clock->is_partial) {
        return fault_set(fault, QRES_E_IO, "cannot list the whole archive");
    }
    if (clock->count == 0) {
        return QRES_OK;
    }
    result = state_file_print(&text, "%" PRId64 " %zu\n", clock->stop_max_s,
                              clock->count);
    for (size_t i = 0; i <= clock->count && result == QRES_OK; i++) {
        const struct clock_period period =
            i == 0 ? clock->misdated : clock->periods[i - 1];

        result = state_file_print(&text, "%" PRId64 " %" PRId64 "\n",
                                  period.first_s, period.last_s);
    }
    if (result == QRES_OK) {
        /* Readable by all, so a run as root does not lock the service out. */
        result = state_file_cache(path, qres_buffer_view(&text), 0644, fault);
    }
    qres_buffer_free(&text);
    return fault_code(fault, result);
}
