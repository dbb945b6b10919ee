/*
 * repeated_times.h: finds rows that would replace a reading of the same time.
 *
 * Module: recorder/source. Tagged rows with equal timestamps merge. That suits
 * a retry or a correction, but a device whose clock has stopped, or a bridge
 * that repeats a cached time, would leave one row of all its readings.
 */
#ifndef QRESD_REPEATED_TIMES_H
#define QRESD_REPEATED_TIMES_H

#include "series_index.h"

enum time_repeat {
    REPEAT_NONE,     /* the row replaces no other value */
    REPEAT_REPLACES, /* it does, but the clock seems to run */
    REPEAT_STALE     /* the time cannot be that of its readings */
};

/* The last timestamp of a series. */
struct series_time {
    int64_t time_ns;
    int64_t arrival_ns; /* of its first row; 0: there is none */
    uint64_t replaced;  /* a bit for each replaced value, to know retries */
    uint32_t checksum;  /* of the value that is stored at that time */
    bool has_advanced;  /* it followed an earlier one */
    bool is_stale;
};

/* Zeroed is empty. */
struct repeated_times {
    struct series_index index;
    ARRAY(struct series_time) series; /* numbered by the index */
};

/* Takes the next row. Remembers up to twice `series_max` series. */
enum time_repeat repeated_times_add(struct repeated_times *times,
                                    const struct series_row *row,
                                    int64_t now_ns, uint32_t series_max);
/*
 * Appends the timestamps that were stale or old on arrival, so that the first
 * row after a restart is checked too. Returns 0 or QRES_E_MEMORY.
 */
int repeated_times_format(const struct repeated_times *times,
                          struct qres_buffer *out);
/* Restores them, as far as they are readable. */
void repeated_times_parse(struct repeated_times *times, struct qres_cell bytes);
void repeated_times_free(struct repeated_times *times);

#endif
