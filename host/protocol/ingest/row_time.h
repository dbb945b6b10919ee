/*
 * row_time.h: the timestamps of incoming rows.
 *
 * Module: protocol/ingest.
 */
#ifndef QRES_HOST_ROW_TIME_H
#define QRES_HOST_ROW_TIME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "text_time.h"
#include "time_zone.h"

struct fault;

/* ==== Row time (row_time.c) =============================================== */

/*
 * Which first cells are timestamps, and which timestamps are wrong. A date with
 * a time of day is always a timestamp. A bare number such as 1512345678 may as
 * well be a meter reading, so it needs a name that indicates a timestamp or a
 * value close to the current time.
 */

/* Seconds since 1970. */
struct row_clock {
    int64_t now_s;
    /*
     * The last day that the stream has recorded, or 0. Unnamed numbers since
     * then are a backlog, however long the recorder was stopped.
     */
    int64_t recorded_s;
};

/*
 * Whether `cell` is the timestamp of its row; if so, `format` receives its
 * format. `name` is that of the column and empty if it has none.
 */
bool row_time_detect(const struct row_clock *clock, struct qres_cell name,
                     struct qres_cell cell,
                     char format[QRES_MOMENT_FORMAT_SIZE]);
/* The same where the position in the line suggests a timestamp. */
bool row_time_parse(struct qres_cell cell,
                    char format[QRES_MOMENT_FORMAT_SIZE]);

/*
 * Reads a timestamp that is likely in `format`, which may be empty, but accepts
 * any other.
 */
bool row_time_read(const char *format, struct qres_cell cell,
                   struct qres_moment *moment);

/* The seconds between the time that a moment shows and another. */
int64_t row_time_distance(const struct qres_moment *moment, int64_t time_s);
/* The first of the readings that are nearest to a time. */
const struct qres_reading *row_time_nearest(const struct qres_reading *readings,
                                            size_t count, int64_t time_s);
/*
 * The instant of a moment, which saturates. `zone` applies if it has none, and
 * `near_s` is for time_zone_to_utc().
 */
int64_t row_time_utc(const struct qres_moment *moment,
                     const struct time_zone *zone, int64_t near_s);

/* Zeroed at the start of a stream. */
struct time_outliers {
    int64_t first_s; /* of the rows since the last jump forward */
    int64_t latest_s;
    uint64_t rows;
};

/*
 * Takes the timestamp of the next row and returns how many rows it reveals as
 * outliers: itself, or the few before it when a device has just set its clock.
 */
uint64_t time_outliers_add(struct time_outliers *outliers, int64_t time_s,
                           int64_t now_s);

/* ==== Repeated hours (row_time.c) ========================================= */

/* In an hour that repeats, rows may be 10 minutes late or 50 minutes apart. */
#define ROW_ONWARD_S 1200

/*
 * When summer time ends, an hour of local times occurs twice. The rows before
 * such a time show which instant it is. Zeroed: no rows.
 */
struct row_course {
    int64_t utc_ns; /* of the last row */
    int64_t clock_ns;
    bool is_local;         /* it had no offset */
    int64_t latest_ns;     /* of all rows */
    int64_t step_s;        /* from the time before that */
    uint32_t count;        /* of the rows with that time */
    uint32_t count_before; /* and with the time before it */
};

/* The `near_s` of row_time_utc() for the next row. */
int64_t row_course_expect(const struct row_course *course,
                          const struct qres_moment *moment);
void row_course_add(struct row_course *course, const struct qres_moment *moment,
                    int64_t utc_ns);

#endif
