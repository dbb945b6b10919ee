/*
 * time_trial.c: how well columns read as times by a format.
 *
 * Host room: file. Spec: spec/table.md 7.
 */
#include "time_trial.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static int compare_times(const void *a, const void *b) {
    int64_t left = *(const int64_t *)a;
    int64_t right = *(const int64_t *)b;

    return (left > right) - (left < right);
}

static void sort_times(struct time_trial *trial, int64_t *times) {
    uint64_t step = 0;

    if (trial->falls != 0) {
        qsort(times, trial->known, sizeof *times, compare_times);
    }
    trial->distinct = 1;
    for (uint32_t i = 1; i < trial->known; i++) {
        uint64_t gap = (uint64_t)times[i] - (uint64_t)times[i - 1];

        trial->gap = gap > trial->gap ? gap : trial->gap;
        trial->distinct += gap != 0;
        if (gap != 0) {
            trial->steady += (gap > step ? gap - step : step - gap) <= gap / 16;
            step = gap;
        }
    }
    trial->low = times[0];
    trial->high = times[trial->known - 1];
}

static bool is_first_of_month(const struct qres_moment *moment) {
    char text[QRES_MOMENT_TEXT_SIZE];

    qres_moment_write(moment, text);
    return strncmp(text + strlen("2025-06-"), "01 00:00:00", 11) == 0;
}

static void sum_up(struct time_trial *trial, const struct time_rows *rows,
                   uint32_t count, int64_t *times) {
    trial->is_monthly = true;
    for (uint32_t i = 0; i < count; i++) {
        int64_t time;

        trial->other += rows->states[i] == TIME_OTHER;
        if (rows->states[i] != TIME_KNOWN) {
            continue;
        }
        trial->is_monthly =
            trial->is_monthly && is_first_of_month(&rows->moments[i]);
        time = qres_moment_utc(&rows->moments[i]);
        if (trial->known != 0) {
            trial->rises += time > times[trial->known - 1];
            trial->falls += time < times[trial->known - 1];
        }
        trial->sum = (int64_t)((uint64_t)trial->sum * 3 + (uint64_t)time);
        times[trial->known++] = time;
    }
    if (trial->known != 0) {
        sort_times(trial, times);
    }
}

int time_trial_run(struct time_trial *trial, const struct qres_dialect *dialect,
                   const struct qres_table_group *group) {
    struct time_key key = trial->key;
    struct time_rows rows;
    int64_t *times = calloc((size_t)group->rows + 1, sizeof *times);
    int result = time_rows_open(&rows, dialect, &key);

    memset(trial, 0, sizeof *trial);
    trial->key = key;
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

/* Between points the day comes first wherever people write dates so. */
static bool is_strange(const struct time_trial *trial) {
    return strncmp(trial->key.format, "%m.%d.", 6) == 0;
}

int time_trial_compare(const struct time_trial *a, const struct time_trial *b) {
    if (a->known != b->known) {
        return a->known > b->known ? -1 : 1;
    }
    if (is_strange(a) != is_strange(b)) {
        return is_strange(a) ? 1 : -1;
    }
    /* Twelve months are as even as the first twelve days of a January. */
    if (a->gap == b->gap || (a->gap > b->gap ? a : b)->is_monthly) {
        return 0;
    }
    return a->gap < b->gap ? -1 : 1;
}

unsigned time_trial_rank(const struct time_trial *trial, unsigned name) {
    unsigned parts = qres_moment_parts(trial->key.format);
    uint32_t moves = trial->rises + trial->falls;
    uint32_t trend = trial->rises > trial->falls ? trial->rises - trial->falls
                                                 : trial->falls - trial->rises;
    /* The day when a device was built comes again and again. */
    bool goes_on = (uint64_t)trial->distinct * trial->distinct >= trial->known;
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
