/*
 * query_time.h: the time range of a query.
 *
 * Module: query/engine.
 */
#ifndef QRES_QUERY_TIME_H
#define QRES_QUERY_TIME_H

#include "query_clock.h"

struct query_bound {
    int64_t time_ns;
    /* Otherwise it is compared with the time that a row shows. */
    bool has_zone;
};

/* from <= time < to; INT64_MIN and INT64_MAX are open ends. */
struct query_range {
    struct query_bound from;
    struct query_bound to;
};

static inline bool query_range_overlaps(const struct query_range *range,
                                        struct query_instant first,
                                        struct query_instant last) {
    return (range->from.has_zone ? last.utc_ns : last.clock_ns) >=
               range->from.time_ns &&
           (range->to.has_zone ? first.utc_ns : first.clock_ns) <
               range->to.time_ns;
}

/* The last table row of a stream. */
struct query_latest {
    struct qres_buffer text; /* its timestamp as stored; empty: no row */
    char format[QRES_MOMENT_FORMAT_SIZE]; /* "" if that is not a timestamp */
    struct qres_moment moment;
};

/* The zone of a stream's timestamps that lack one; NULL if it is not set. */
int query_time_zone(struct time_zone **zone, const char *state,
                    const char *stream, struct fault *fault);
/* The seconds of "5m" or "90 s"; 0 if the text is not a duration. */
int64_t query_time_duration(const char *text);
/* The first second of the day of a path that archive_list() returned. */
int64_t query_time_day(const char *path);
/*
 * Days after tomorrow come from a wrong clock and are ignored. The caller frees
 * `latest->text`.
 */
void query_time_latest(struct query_latest *latest, const char *state,
                       const char *stream);
/*
 * Parses ISO 8601, the format of the stream's last row, or seconds,
 * milliseconds, microseconds or nanoseconds since 1970.
 */
bool query_time_bound(struct query_bound *bound, const char *text,
                      const char *state, const char *stream);
/*
 * The start of the last `duration_s` seconds. They count back from now, unless
 * the stream's timestamps have no zone: such a clock is known only by its last
 * row. `stream` is NULL if the zone is known by other means.
 */
struct query_bound query_time_since(const char *state, const char *stream,
                                    int64_t duration_s);

#endif
