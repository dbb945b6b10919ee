/*
 * query_clock.h: parses the timestamps of table rows, each on its own.
 *
 * Module: query/engine. Formats and zones may change from row to row.
 */
#ifndef QRES_QUERY_CLOCK_H
#define QRES_QUERY_CLOCK_H

#include "moment.h"
#include "time_zone.h"

#define QUERY_DAY_S INT64_C(86400)

/* Nanoseconds since 1970, strictly between INT64_MIN and INT64_MAX. */
struct query_instant {
    int64_t utc_ns;
    int64_t clock_ns; /* as the row shows it, whatever its zone */
};

struct query_clock {
    const struct time_zone *zone; /* of timestamps without one; NULL: UTC */
    int64_t day_s; /* of the file; it decides between 03/04 and 04/03 */
    struct query_instant previous;
    char format[QRES_MOMENT_FORMAT_SIZE]; /* that was used last, or "" */
    /* The last ISO 8601 timestamp: the next one rarely differs in the hour. */
    uint8_t text[QRES_MOMENT_TEXT_SIZE];
    size_t text_size;
    size_t zone_at;
    struct qres_moment hour;
};

void query_clock_start(struct query_clock *clock, const struct time_zone *zone,
                       int64_t day_s);
/* False if the cell is not a timestamp. Does not change `previous`. */
bool query_clock_parse(struct query_clock *clock, struct qres_cell cell,
                       struct qres_moment *moment);
/* A local time that occurs twice is the instant nearer to `near_s`. */
struct query_instant query_clock_place(const struct query_clock *clock,
                                       const struct qres_moment *moment,
                                       int64_t near_s);
/* Sets `previous` to a time that follows it in the file. */
void query_clock_follow(struct query_clock *clock,
                        const struct qres_moment *moment);
/*
 * Sets `previous` to the time of the next row. A row without a timestamp keeps
 * the time of the row before it, and the result is false.
 */
bool query_clock_advance(struct query_clock *clock, struct qres_cell cell);

#endif
