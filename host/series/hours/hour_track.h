/*
 * hour_track.h: a compact encoding of the hourly summaries of one series.
 *
 * Module: series/hours. A track has the hours of one UTC day, in order. An hour
 * takes about 10 bytes, or 5 if it has a single reading.
 */
#ifndef QRES_HOUR_TRACK_H
#define QRES_HOUR_TRACK_H

#include "hour_summary.h"
#include "qres/bits.h"

#define DAY_HOURS 24

/*
 * Appends an hour of the day, 0 to 23. `previous` is 0 at the start of a track,
 * and is updated. Returns 0 or QRES_E_MEMORY.
 */
int hour_track_put(struct qres_buffer *track, int64_t *previous, unsigned hour,
                   const struct hour_summary *summary);

/* Zeroed but for `bytes`, which starts as the track. */
struct hour_track_reader {
    struct qres_reader bytes;
    int64_t previous;
};

/* False at the end, or at an invalid hour, which sets `bytes.error`. */
bool hour_track_next(struct hour_track_reader *reader, unsigned *hour,
                     struct hour_summary *summary);

#endif
