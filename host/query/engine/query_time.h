/*
 * query_time.h: the timestamps and time ranges of a query.
 *
 * Module: query/engine.
 */
#ifndef QRES_HOST_QUERY_TIME_H
#define QRES_HOST_QUERY_TIME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "text_time.h"

struct fault;
struct time_zone;

/* ==== Query clock (query_clock.c) ========================================= */

/*
 * Parses the timestamps of table rows, each on its own. Formats and zones may
 * change from row to row.
 */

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

/* ==== Query time (query_time.c) =========================================== */

/* The time range of a query. */

struct query_bound {
    int64_t time_ns;
    /* Otherwise it is compared with the time that a row shows. */
    bool has_zone;
};

/*
 * Parses ISO 8601, the format of the stream's last row, or seconds,
 * milliseconds, microseconds or nanoseconds since 1970.
 */
bool query_time_bound(struct query_bound *bound, const char *text,
                      const char *state, const char *stream);
/* The zone of a stream's timestamps that lack one; NULL if it is not set. */
int query_time_zone(struct time_zone **zone, const char *state,
                    const char *stream, struct fault *fault);
/* The seconds of "5m" or "90 s"; 0 if the text is not a duration. */
int64_t query_time_duration(const char *text);
/* The first second of the day of a path that archive_list() returned. */
int64_t query_time_day(const char *path);

#endif
