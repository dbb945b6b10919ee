/*
 * row_time.c: tells timestamps from counters, and finds wrong clocks.
 *
 * Module: ingest.
 */
#include "row_time.h"

#include <ctype.h>
#include <string.h>

#define DAY_S       INT64_C(86400)
#define BEHIND_S    (31 * DAY_S) /* a backlog up to this age is ordinary */
#define AHEAD_S     DAY_S        /* covers every time zone */
#define YEAR_S      (365 * DAY_S)
#define CLOCK_SET_S INT64_C(347155200) /* 1981; unset clocks start earlier */

#define WORD_SIZE 32

/* ---- names -------------------------------------------------------------- */

static const char timestamp_words[] =
    " time timestamp timestamps stamp tstamp ts tst dt date datetime epoch "
    "epochtime epochms unix unixtime unixtimestamp unixts posix utc utctime "
    "systime localtime gpstime clock when at seen created updated received "
    "zeit zeitstempel zeitpunkt datum ";
/* "run_time" and "cpu.time" are durations, which grow like any counter. */
static const char duration_words[] =
    " up run running on elapsed total sum cpu idle busy operating duration "
    "count counter boot ";
/* Ten digits of milliseconds are an uptime of some weeks. */
static const char subsecond_words[] =
    " ms msec millis milliseconds us usec micros microseconds ns nanos "
    "nanoseconds ";

/* The next word of "rx_time" or "rxTime", in lower case between spaces. */
static bool next_word(struct qres_cell *name, char word[WORD_SIZE]) {
    const uint8_t *at = name->text;
    size_t left = name->size;
    size_t size = 1;

    for (; left != 0 && isalpha(*at) == 0; left--) {
        at++;
    }
    word[0] = ' ';
    for (; left != 0 && isalpha(*at) != 0; left--, at++) {
        if (size > 1 && isupper(*at) != 0 && islower(at[-1]) != 0) {
            break;
        }
        if (size < WORD_SIZE - 2) {
            word[size++] = (char)tolower(*at);
        }
    }
    memcpy(word + size, " ", sizeof " ");
    *name = (struct qres_cell){at, left};
    return size > 1;
}

bool row_time_is_named(struct qres_cell name, const char *format) {
    bool is_in_seconds = strcmp(format, "%s") == 0;
    bool is_named = false;
    char word[WORD_SIZE];

    for (bool is_first = true; next_word(&name, word); is_first = false) {
        if (strstr(duration_words, word) != NULL ||
            (is_in_seconds && strstr(subsecond_words, word) != NULL)) {
            return false;
        }
        is_named |= strstr(timestamp_words, word) != NULL ||
                    (is_first && strcmp(word, " t ") == 0);
    }
    return is_named;
}

/* ---- cells -------------------------------------------------------------- */

bool row_time_parse(struct qres_cell cell,
                    char format[QRES_MOMENT_FORMAT_SIZE]) {
    char formats[1][QRES_MOMENT_FORMAT_SIZE];

    if (cell.size < 10 || qres_moment_guess(cell, formats, 1) == 0 ||
        (memchr(cell.text, ':', cell.size) == NULL &&
         strchr(formats[0], 's') == NULL)) {
        return false;
    }
    memcpy(format, formats[0], QRES_MOMENT_FORMAT_SIZE);
    return true;
}

static bool is_current(const struct row_clock *clock, bool has_name,
                       int64_t time_s) {
    int64_t last_s = has_name ? 0 : clock->recorded_s;

    if (time_s >= clock->now_s - BEHIND_S && time_s <= clock->now_s + AHEAD_S) {
        return true;
    }
    return last_s != 0 && time_s >= last_s - BEHIND_S &&
           (time_s <= clock->now_s || time_s <= last_s + BEHIND_S);
}

bool row_time_detect(const struct row_clock *clock, struct qres_cell name,
                     struct qres_cell cell,
                     char format[QRES_MOMENT_FORMAT_SIZE]) {
    struct qres_moment moment;

    if (!row_time_parse(cell, format)) {
        return false;
    }
    if ((qres_moment_parts(format) & QRES_MOMENT_EPOCH) == 0 ||
        row_time_is_named(name, format)) {
        return true;
    }
    return qres_moment_read(format, cell, &moment) &&
           is_current(clock, name.size != 0,
                      qres_moment_utc(&moment) / 1000000000);
}

/* ---- outliers ----------------------------------------------------------- */

uint64_t time_outliers_add(struct time_outliers *outliers, int64_t time_s,
                           int64_t now_s) {
    uint64_t found = 0;

    if (time_s < CLOCK_SET_S ||
        (now_s >= CLOCK_SET_S && time_s > now_s + AHEAD_S) ||
        (outliers->rows != 0 && time_s < outliers->latest_s - BEHIND_S)) {
        return 1;
    }
    if (outliers->rows == 0 || time_s > outliers->latest_s + YEAR_S) {
        if (outliers->latest_s - outliers->first_s < DAY_S) {
            found = outliers->rows;
        }
        *outliers = (struct time_outliers){time_s, time_s, 0};
    }
    if (time_s > outliers->latest_s) {
        outliers->latest_s = time_s;
    }
    outliers->rows++;
    return found;
}
