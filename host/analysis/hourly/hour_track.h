/*
 * hour_track.h: the hourly summaries of one series, packed in memory.
 *
 * Module: analysis/hourly. An hour takes about 10 bytes, or 3 if it has a
 * single reading.
 */
#ifndef QRES_HOUR_TRACK_H
#define QRES_HOUR_TRACK_H

#include "hour_summary.h"

/* Zeroed is empty. The caller adds readings to `open`, and frees `bytes`. */
struct hour_track {
    struct hour_summary open;
    int64_t hour; /* of `open`, since 1970 */
    int64_t packed_hour;
    int64_t packed_last;
    struct qres_buffer bytes;
    uint32_t size; /* that the bytes require */
    uint32_t hour_count;
};

/* Shared by tracks, which only measure their hours once it is exceeded. */
struct track_budget {
    size_t size;
    size_t size_max;
    int64_t last_s; /* of the latest reading in any of them */
};

/* Packs the open hour and opens another. Both return 0 or QRES_E_MEMORY. */
int hour_track_turn(struct hour_track *track, int64_t hour,
                    struct track_budget *budget);
/* Adds the packed hours to a sensor. */
int hour_track_unpack(const struct hour_track *track,
                      const struct sensor_clock *clock, struct sensor *sensor);

#endif
