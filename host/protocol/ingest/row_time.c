/*
 * row_time.c: tells timestamps from counters, and finds wrong clocks.
 *
 * Module: protocol/ingest.
 */
#include "protocol_ingest_private.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "column_role.h"
#include "row_time.h"
#include "store_row.h"
#include "wall_clock.h"

#define SECOND_NS INT64_C(1000000000)
#define DAY_S     INT64_C(86400)
#define BEHIND_S  (31 * DAY_S) /* a backlog up to this age is ordinary */
#define AHEAD_S   DAY_S        /* covers every time zone */
#define YEAR_S    (365 * DAY_S)
#define HOUR_S    3600

/* ---- names -------------------------------------------------------------- */

/* Not last_seen or boot_time: they may be the time of something else. */
bool row_time_names_row(struct qres_cell name) {
    static const char names[] =
        "| time | timestamp | time stamp | ts | datetime | date time | epoch "
        "| utc | tst | unix time | unixtime | unix timestamp | time utc "
        "| utc time | timestamp utc | time ms | timestamp ms | ts ms "
        "| epoch ms | received at | published at | measured at | recorded at "
        "| observed at | zeit | zeitstempel |";
    char words[QRES_COLUMN_WORDS_SIZE + 2] = "|";
    size_t size;

    for (size_t i = 0; i < name.size; i++) {
        if (isdigit(name.text[i]) != 0) { /* time.2, ts1 */
            return false;
        }
    }
    size = qres_column_words(name, words + 1);
    memcpy(words + 1 + size, "|", sizeof "|");
    return strstr(names, words) != NULL;
}

bool row_time_names_event(struct qres_cell name) {
    char words[QRES_COLUMN_WORDS_SIZE];
    struct qres_cell rest = {(const uint8_t *)words,
                             qres_column_words(name, words)};
    struct qres_cell word;
    bool has_last = false;

    while (qres_row_next_cell(&rest, QRES_BLANKS, &word)) {
        if (word.size != 0 &&
            is_word_in(" next since boot booted started reset install "
                       "installed commissioned cal calibrated calibration "
                       "serviced build built manufactured firmware expires "
                       "expiry due sunrise sunset ",
                       word)) {
            return true;
        }
        has_last =
            qres_cell_is(word, "last") ||
            (has_last && !is_word_in(" changed updated reported ", word));
    }
    return has_last;
}

/* ---- cells -------------------------------------------------------------- */

int64_t row_time_distance(const struct qres_moment *moment, int64_t time_s) {
    return llabs(series_seconds(moment->clock_ns) - time_s);
}

const struct qres_reading *row_time_nearest(const struct qres_reading *readings,
                                            size_t count, int64_t time_s) {
    const struct qres_reading *nearest = readings;

    for (size_t i = 1; i < count; i++) {
        if (row_time_distance(&readings[i].moment, time_s) <
            row_time_distance(&nearest->moment, time_s)) {
            nearest = &readings[i];
        }
    }
    return nearest;
}

int64_t row_time_utc(const struct qres_moment *moment,
                     const struct time_zone *zone, int64_t near_s) {
    int64_t local_s = series_seconds(moment->clock_ns);

    return moment->has_zone || zone == NULL
               ? qres_moment_utc(moment)
               : ns_add(moment->clock_ns,
                        (time_zone_to_utc(zone, local_s, near_s) - local_s) *
                            SECOND_NS);
}

bool row_time_parse(struct qres_cell cell,
                    char format[QRES_MOMENT_FORMAT_SIZE]) {
    struct qres_reading first;

    if (cell.size < 10 || qres_moment_readings(cell, &first, 1) == 0 ||
        (!qres_cell_has(cell, ':') && strchr(first.format, 's') == NULL)) {
        return false;
    }
    memcpy(format, first.format, sizeof first.format);
    return true;
}

/* A count since 1970 fits every unit's format, but only one is plausible. */
static bool read_moment(const char *format, struct qres_cell cell,
                        struct qres_moment *moment) {
    char other[QRES_MOMENT_FORMAT_SIZE];
    bool is_count = (qres_moment_parts(format) & QRES_MOMENT_EPOCH) != 0;
    bool is_read = format[0] != '\0' && qres_moment_read(format, cell, moment);

    if ((!is_read || (is_count && (moment->clock_ns < CLOCK_SET_S * SECOND_NS ||
                                   moment->clock_ns == QRES_MOMENT_FAR))) &&
        row_time_parse(cell, other)) {
        is_read = qres_moment_read(other, cell, moment);
    }
    return is_read;
}

bool row_time_read(const char *format, struct qres_cell cell,
                   struct qres_moment *moment) {
    const int64_t limit_ns = QRES_MOMENT_FAR - 2 * DAY_S * SECOND_NS;

    return read_moment(format, cell, moment) && moment->clock_ns <= limit_ns &&
           moment->clock_ns >= -limit_ns;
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
        qres_column_role(name, strcmp(format, "%s") == 0) == QRES_ROLE_TIME) {
        return true;
    }
    return qres_moment_read(format, cell, &moment) &&
           is_current(clock, name.size != 0,
                      qres_moment_utc(&moment) / 1000000000);
}

/* ---- repeated hours ----------------------------------------------------- */

/* Hourly rows repeat their time once each device has had its turn. */
int64_t row_course_expect(const struct row_course *course,
                          const struct qres_moment *moment) {
    int64_t last_s = series_seconds(course->utc_ns);

    if (moment->clock_ns != course->clock_ns) {
        return last_s + (course->step_s < 0 ? -ROW_ONWARD_S : ROW_ONWARD_S);
    }
    return llabs(course->step_s) == HOUR_S &&
                   course->count >= course->count_before
               ? last_s + course->step_s
               : last_s;
}

void row_course_add(struct row_course *course, const struct qres_moment *moment,
                    int64_t utc_ns) {
    if (utc_ns != course->utc_ns) {
        course->step_s =
            series_seconds(utc_ns) - series_seconds(course->utc_ns);
        course->count_before = course->count;
        course->count = 0;
    }
    course->utc_ns = utc_ns;
    course->clock_ns = moment->clock_ns;
    course->latest_ns = utc_ns > course->latest_ns ? utc_ns : course->latest_ns;
    course->is_local = !moment->has_zone;
    course->count++;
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
