/*
 * hour_rollup.h: hourly rollups of a stream.
 *
 * Module: query/engine.
 */
#ifndef QRES_HOST_HOUR_ROLLUP_H
#define QRES_HOST_HOUR_ROLLUP_H

#include <stdint.h>

#include "value_math.h"

struct fault;

/* ==== Hour rollup (hour_rollup.c) ========================================= */

/*
 * The summary of one field and hour, and how it is stored. Spec:
 * spec/rollups.md 2.
 */

enum rollup_part {
    ROLLUP_COUNT,
    ROLLUP_SUM,
    ROLLUP_REST,
    ROLLUP_MIN,
    ROLLUP_MAX,
    ROLLUP_BOOLEANS,
    ROLLUP_STRINGS,
    ROLLUP_TIMES,
    ROLLUP_SEEN,
    ROLLUP_PART_COUNT
};

#define HOUR_CHECK_MODULUS 65521 /* part of the format */

/* Identifies the timestamps of some values. Zeroed is empty or unknown. */
struct hour_times {
    uint16_t first_s; /* seconds of the hour */
    uint16_t end_s;
    uint16_t check;
};

/* Zeroed is empty. */
struct hour_rollup {
    uint64_t count; /* of numbers */
    uint64_t boolean_count;
    uint64_t string_count;
    struct wide_sum sum;
    struct series_value min;
    struct series_value max;
    struct hour_times times;
    uint64_t seen_sequence; /* the end of the source's successors; or 0 */
};

void hour_times_add(struct hour_times *times, int64_t time_ns);
void hour_rollup_merge(struct hour_rollup *rollup,
                       const struct hour_rollup *other);

/* ==== Rollup update (rollup_update.c) ===================================== */

/* Brings the rollups of a stream up to date. Spec: spec/rollups.md 1. */

struct retention_removal;

/*
 * Undoes what an interrupted deletion has done to the rollups. Call it before
 * their sources can change, or the rows of those would count twice.
 */
int rollup_recover(const char *state, const char *stream, struct fault *fault);
/*
 * Writes the missing rollups of the days before `now_s`, and deletes outdated
 * ones. If `keep_days` is not 0, every source gets a rollup, and retained ones
 * expire after so many days; `expired`, unless NULL, then receives their dates.
 * After an error, it continues with the other files.
 */
int rollup_update(const char *state, const char *stream, int64_t now_s,
                  unsigned keep_days, struct retention_removal *expired,
                  struct fault *fault);

#endif
