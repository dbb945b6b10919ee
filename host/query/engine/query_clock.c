/*
 * query_clock.c: parses the timestamps of table rows, each on its own.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include <string.h>

#include "query_time.h"
#include "row_time.h"
#include "store_row.h"

#define MINUTE_AT   14 /* in 2026-12-20T10:00:00 */
#define FRACTION_AT 19
#define NEAR_S      (2 * QUERY_DAY_S) /* from noon of the file's day */

void query_clock_start(struct query_clock *clock, const struct time_zone *zone,
                       int64_t day_s) {
    const int64_t limit_s = INT64_MAX / SERIES_SECOND_NS - 2 * QUERY_DAY_S;
    int64_t start_s = day_s > limit_s    ? limit_s
                      : day_s < -limit_s ? -limit_s
                                         : day_s;

    *clock = (struct query_clock){
        .zone = zone,
        .day_s = day_s,
        .previous = {start_s * SERIES_SECOND_NS, start_s * SERIES_SECOND_NS}};
}

/* ---- within the hour of the last timestamp ------------------------------ */

/* Reads MM:SS.fff, and returns where the zone begins; 0 if it is not there. */
static size_t read_minutes(struct qres_cell cell, int64_t *time_ns) {
    const uint8_t *text;
    int64_t unit = SERIES_SECOND_NS;
    size_t at = FRACTION_AT;

    if (cell.size < FRACTION_AT) {
        return 0;
    }
    text = cell.text + MINUTE_AT;
    if (text[0] < '0' || text[0] > '5' || !is_ascii_digit(text[1]) ||
        text[2] != ':' || text[3] < '0' || text[3] > '5' ||
        !is_ascii_digit(text[4])) {
        return 0;
    }
    *time_ns = unit * (600 * (text[0] - '0') + 60 * (text[1] - '0') +
                       10 * (text[3] - '0') + (text[4] - '0'));
    if (at + 1 < cell.size && cell.text[at] == '.' &&
        is_ascii_digit(cell.text[at + 1])) {
        for (at++; at < cell.size && is_ascii_digit(cell.text[at]); at++) {
            unit /= 10;
            *time_ns += unit * (cell.text[at] - '0');
        }
    }
    return at;
}

static bool read_same_hour(const struct query_clock *clock,
                           struct qres_cell cell, struct qres_moment *moment) {
    int64_t time_ns;
    size_t at = clock->text_size != 0 ? read_minutes(cell, &time_ns) : 0;

    if (at == 0 || cell.size - at != clock->text_size - clock->zone_at ||
        memcmp(cell.text, clock->text, MINUTE_AT) != 0 ||
        memcmp(cell.text + at, clock->text + clock->zone_at, cell.size - at) !=
            0) {
        return false;
    }
    *moment = clock->hour;
    moment->clock_ns += time_ns;
    return true;
}

static void remember_hour(struct query_clock *clock, struct qres_cell cell,
                          const struct qres_moment *moment) {
    int64_t time_ns;
    size_t at = read_minutes(cell, &time_ns);

    if (at != 0 && cell.size <= sizeof clock->text &&
        !qres_moment_is_far(moment) && cell.text[MINUTE_AT - 1] == ':' &&
        memcmp(cell.text + MINUTE_AT - 3, "24", 2) != 0 &&
        (cell.text[10] == 'T' || cell.text[10] == ' ') && cell.text[4] == '-') {
        memcpy(clock->text, cell.text, cell.size);
        clock->text_size = cell.size;
        clock->zone_at = at;
        clock->hour = *moment;
        clock->hour.clock_ns -= time_ns;
    }
}

/* ---- any format --------------------------------------------------------- */

static bool guess(struct query_clock *clock, struct qres_cell cell,
                  struct qres_moment *moment) {
    int64_t noon_s = clock->day_s + QUERY_DAY_S / 2;
    struct qres_reading all[QRES_READINGS_MAX];
    size_t count = qres_moment_readings(cell, all, QRES_READINGS_MAX);
    const struct qres_reading *nearest = row_time_nearest(all, count, noon_s);

    if (count == 0 && qres_moment_read_iso(cell, moment)) {
        return true;
    }
    /* The guess rejects the Unix times of a clock that is not set. */
    if (count == 0 &&
        !qres_moment_read_epoch(cell, noon_s - NEAR_S, noon_s + NEAR_S, all)) {
        return false;
    }
    *moment = nearest->moment;
    memcpy(clock->format, nearest->format, strlen(nearest->format) + 1);
    return true;
}

bool query_clock_parse(struct query_clock *clock, struct qres_cell cell,
                       struct qres_moment *moment) {
    if (read_same_hour(clock, cell, moment)) {
        return true;
    }
    /* Release 0.3 stored the zero bytes before a line as question marks. */
    while (cell.size != 0 && cell.text[0] == '?') {
        cell = (struct qres_cell){cell.text + 1, cell.size - 1};
    }
    if (cell.size == 0) {
        return false;
    }
    /* A format that begins with the year and month has only one reading. */
    if ((clock->format[0] == '\0' ||
         !qres_moment_read(clock->format, cell, moment) ||
         (row_time_distance(moment, clock->day_s + QUERY_DAY_S / 2) > NEAR_S &&
          strncmp(clock->format, "%Y-%m", 5) != 0)) &&
        !guess(clock, cell, moment)) {
        return false;
    }
    remember_hour(clock, cell, moment);
    return true;
}

struct query_instant query_clock_place(const struct query_clock *clock,
                                       const struct qres_moment *moment,
                                       int64_t near_s) {
    const int64_t limit_ns = INT64_MAX - 2 * QUERY_DAY_S * SERIES_SECOND_NS;
    int64_t clock_ns = moment->clock_ns;

    if (clock_ns > limit_ns || clock_ns < -limit_ns) {
        clock_ns = clock_ns > 0 ? INT64_MAX - 1 : 1 - INT64_MAX;
        return (struct query_instant){clock_ns, clock_ns};
    }
    return (struct query_instant){
        clock->zone == NULL ? clock_ns - moment->offset_s * SERIES_SECOND_NS
                            : row_time_utc(moment, clock->zone, near_s),
        clock_ns};
}

void query_clock_follow(struct query_clock *clock,
                        const struct qres_moment *moment) {
    clock->previous = query_clock_place(
        clock, moment, series_seconds(clock->previous.utc_ns) + ROW_ONWARD_S);
}

bool query_clock_advance(struct query_clock *clock, struct qres_cell cell) {
    struct qres_moment moment;

    if (!query_clock_parse(clock, cell, &moment)) {
        return false;
    }
    query_clock_follow(clock, &moment);
    return true;
}
