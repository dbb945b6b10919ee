/*
 * pauses.h: decides when a stream or device has been silent for too long.
 *
 * Module: recorder/config.
 */
#ifndef QRESD_PAUSES_H
#define QRESD_PAUSES_H

#include <stdbool.h>
#include <stdint.h>

#define PAUSE_COUNT_MIN 3 /* before silence is judged */
#define SILENCE_MIN_S   60
#define SILENCE_FACTOR  10 /* times the longest pause so far */

#define SILENCE_TEXT "no data received; check the device and its connection"

/* Between inputs. Zeroed is a start. */
struct pauses {
    int64_t max_s;
    unsigned count; /* of at least a second, up to PAUSE_COUNT_MIN */
};

static inline void pauses_add(struct pauses *pauses, int64_t pause_s) {
    pauses->max_s = pause_s > pauses->max_s ? pause_s : pauses->max_s;
    pauses->count += pause_s > 0 && pauses->count < PAUSE_COUNT_MIN;
}

static inline bool pauses_is_silence(const struct pauses *pauses,
                                     int64_t pause_s) {
    return pauses->count == PAUSE_COUNT_MIN && pause_s > SILENCE_MIN_S &&
           pause_s > SILENCE_FACTOR * pauses->max_s;
}

#endif
