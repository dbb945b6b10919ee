/*
 * time_trial.c: how well columns read as times by a format.
 *
 * Host room: file. Spec: spec/table.md 7.
 */
#include "time_trial.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "date_order.h"
#include "number.h"

#define LONG_GAP_NS  (20 * (uint64_t)TIME_DAY_NS)
#define CST_OFFSET_S (-6 * 3600)

static void add_gap(struct time_trial *trial, int64_t from, int64_t to) {
    uint64_t gap = from < to ? (uint64_t)to - (uint64_t)from : 0;

    trial->gap = gap > trial->gap ? gap : trial->gap;
    trial->long_gaps += gap > LONG_GAP_NS;
}

static void sort_times(struct time_trial *trial, int64_t *times) {
    uint64_t step = 0;

    if (trial->falls != 0) {
        qsort(times, (size_t)trial->known, sizeof *times, compare_i64s);
    }
    trial->distinct = 1;
    for (size_t i = 1; i < trial->known; i++) {
        uint64_t gap = (uint64_t)times[i] - (uint64_t)times[i - 1];

        add_gap(trial, times[i - 1], times[i]);
        trial->distinct += gap != 0;
        if (gap != 0) {
            trial->steady += (gap > step ? gap - step : step - gap) <= gap / 16;
            step = gap;
        }
    }
    trial->low = times[0];
    trial->high = times[trial->known - 1];
}

static int64_t day_of(int64_t time) {
    return time / TIME_DAY_NS - (time % TIME_DAY_NS < 0);
}

/* 0 if it is out of range. */
static int day_of_month(int64_t days) {
    int date[3];

    return qres_timestamp_date(days, date) ? date[2] : 0;
}

static bool is_turn_of_month(int64_t time) {
    return time % TIME_DAY_NS == 0 && (day_of_month(day_of(time)) == 1 ||
                                       day_of_month(day_of(time) + 1) == 1);
}

/* 6 January 23:00, then 6 February 00:00: these were 1 and 2 June. */
static inline bool is_swap(int64_t from, int64_t to) {
    bool is_long = (uint64_t)to - (uint64_t)from > LONG_GAP_NS;
    int64_t days = is_long ? day_of(to) - day_of(from) : 0;
    int day = days >= 28 && days <= 31 ? day_of_month(day_of(from)) : 0;

    return day != 0 && day <= 12 && day == day_of_month(day_of(to)) &&
           from % TIME_DAY_NS - to % TIME_DAY_NS >= TIME_DAY_NS / 4 * 3;
}

static inline void add_step(struct time_trial *trial, int64_t time) {
    trial->rises += time > trial->last;
    trial->falls += time < trial->last;
    trial->swaps += time > trial->last ? is_swap(trial->last, time)
                                       : is_swap(time, trial->last);
}

static bool ends_in_cst(const struct time_piece *piece) {
    return piece->size >= 3 && piece->size <= TIME_CELL_MAX &&
           strncasecmp((const char *)piece->text + piece->size - 3, "CST", 3) ==
               0;
}

static void note_texts(struct time_trial *trial, const struct time_rows *rows) {
    const struct time_piece *last = &rows->pieces[rows->key.count - 1];

    trial->fallbacks = rows->fallback_count;
    trial->unread = rows->unread;
    trial->is_cst = trial->is_cst && ends_in_cst(last);
    trial->has_am_pm =
        last->size <= TIME_CELL_MAX &&
        qres_date_has_am_pm((struct qres_cell){last->text, last->size});
}

static void sum_up(struct time_trial *trial, const struct time_rows *rows,
                   uint32_t count, int64_t *times) {
    trial->is_monthly = true;
    trial->is_cst = true;
    for (uint32_t i = 0; i < count; i++) {
        int64_t time;

        trial->other += rows->states[i] == TIME_OTHER;
        if (rows->states[i] != TIME_KNOWN) {
            continue;
        }
        trial->is_monthly =
            trial->is_monthly && is_turn_of_month(rows->moments[i].clock_ns);
        trial->is_cst &= rows->moments[i].offset_s == CST_OFFSET_S;
        time = qres_moment_utc(&rows->moments[i]);
        if (trial->known != 0) {
            add_step(trial, time);
        }
        trial->last = time;
        trial->sum = (int64_t)((uint64_t)trial->sum * 3 + (uint64_t)time);
        times[trial->known++] = time;
    }
    if (trial->known != 0) {
        trial->first = times[0];
        sort_times(trial, times);
        note_texts(trial, rows);
    }
}

int time_trial_run(struct time_trial *trial, const struct qres_dialect *dialect,
                   const struct qres_table_group *group) {
    struct time_key key = trial->key;
    bool is_strict = trial->is_strict;
    struct time_rows rows;
    int64_t *times = calloc((size_t)group->rows + 1, sizeof *times);
    int result = time_rows_open(&rows, dialect, &key);

    memset(trial, 0, sizeof *trial);
    trial->key = key;
    rows.is_strict = trial->is_strict = is_strict;
    rows.extrapolates = true;
    if (times == NULL) {
        result = QRES_E_MEMORY;
    }
    if (result == QRES_OK) {
        result = time_rows_read(&rows, group);
    }
    if (result == QRES_OK) {
        sum_up(trial, &rows, group->rows, times);
    }
    time_rows_close(&rows);
    free(times);
    return result;
}

bool time_trial_holds(const struct time_trial *trial) {
    return trial->known != 0 && trial->other <= trial->known / 3;
}

void time_trial_merge(struct time_trial *whole, const struct time_trial *next) {
    if (next->known == 0) {
        return;
    }
    if (whole->known == 0) {
        *whole = *next;
        return;
    }
    add_step(whole, next->first);
    add_gap(whole, whole->high, next->low);
    add_gap(whole, next->high, whole->low);
    whole->low = next->low < whole->low ? next->low : whole->low;
    whole->high = next->high > whole->high ? next->high : whole->high;
    whole->last = next->last;
    whole->sum = (int64_t)((uint64_t)whole->sum * 3 + (uint64_t)next->sum);
    whole->gap = next->gap > whole->gap ? next->gap : whole->gap;
    whole->long_gaps += next->long_gaps;
    whole->known += next->known;
    whole->fallbacks += next->fallbacks;
    whole->other += next->other;
    whole->rises += next->rises;
    whole->falls += next->falls;
    whole->swaps += next->swaps;
    whole->is_monthly &= next->is_monthly;
    whole->has_am_pm |= next->has_am_pm;
    whole->is_cst &= next->is_cst;
}

unsigned time_trial_rank(const struct time_trial *trial, unsigned name) {
    unsigned parts = qres_moment_parts(trial->key.format);
    uint64_t moves = trial->rises + trial->falls;
    uint64_t trend = trial->rises > trial->falls ? trial->rises - trial->falls
                                                 : trial->falls - trial->rises;
    /* The day when a device was built comes again and again. */
    bool goes_on = trial->distinct * trial->distinct >= trial->known;
    unsigned rank = !goes_on                           ? 0
                    : moves != 0 && trend >= moves / 2 ? 1000
                                                       : 500;

    /* A counter may look like seconds since 1970; a text is no accident. */
    rank += parts == (QRES_MOMENT_DAY | QRES_MOMENT_CLOCK) ? 200
            : parts == QRES_MOMENT_EPOCH                   ? 170
            : parts == QRES_MOMENT_DAY                     ? 100
                                                           : 0;
    return rank + 20 * name + TIME_COLUMNS_MAX - trial->key.count;
}

unsigned time_name_rank(const char *name) {
    static const char *const names[] = {
        "time",  "timestamp", "datetime", "date time", "date_time",
        "date",  "ts",        "t",        "utc",       "zeit",
        "datum", "zeitpunkt", "hour",     "year",      "zeitstempel"};
    static const char *const parts[] = {"time", "date", "stamp", "zeit",
                                        "datum"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return 2;
        }
    }
    for (; *name != '\0'; name++) {
        for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
            if (strncasecmp(name, parts[i], strlen(parts[i])) == 0) {
                return 1;
            }
        }
    }
    return 0;
}
