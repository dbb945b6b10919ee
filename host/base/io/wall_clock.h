/*
 * wall_clock.h: the current time and calendar dates.
 *
 * Module: base/io. What time it is, for all programs of one story. It is the
 * time of day, unless $QRES_CLOCK has months pass in seconds, for tests and
 * demonstrations.
 */
#ifndef QRES_HOST_WALL_CLOCK_H
#define QRES_HOST_WALL_CLOCK_H

#include <stddef.h>
#include <stdint.h>

/*
 * "REAL,TOLD,SPEED": at the real time REAL, in seconds since 1970, this clock
 * shows TOLD, and it runs SPEED times as fast. A story has one value for all.
 */
#define WALL_CLOCK_NAME "QRES_CLOCK"
#define WALL_CLOCK_WANTED                                                      \
    WALL_CLOCK_NAME " must be REAL,TOLD,SPEED: two Unix times in seconds "     \
                    "and a speed factor from 1 to 1000000"

/*
 * To be called once, before there are threads.
 *
 *   text  in  the value of $QRES_CLOCK; NULL: the time of day
 *
 * Returns 0 if it has another form; then the time of day holds.
 */
int wall_clock_set(const char *text);

#define CLOCK_SET_S INT64_C(347155200) /* 1981; unset clocks start earlier */

uint64_t wall_clock_us(void); /* since 1970 */
int64_t wall_clock_s(void);
/*
 * Converts a reading of the clock to nanoseconds, which overflow in 2262. A
 * later reading maps into 2261, so that rows keep distinct timestamps.
 */
int64_t wall_clock_to_ns(uint64_t now_us);
static inline int64_t wall_clock_ns(void) {
    return wall_clock_to_ns(wall_clock_us());
}
/* The current time in ISO 8601, UTC, with milliseconds. */
void wall_clock_text(char out[40]);

/* For durations: real time from an arbitrary start, whatever $QRES_CLOCK is. */
uint64_t monotonic_us(void);
static inline uint64_t monotonic_ms(void) {
    return monotonic_us() / 1000;
}
static inline double monotonic_s(void) {
    return (double)monotonic_us() / 1e6;
}

enum wall_clock_form {
    WALL_CLOCK_DAY,    /* 2026-12-20 */
    WALL_CLOCK_MINUTE, /* 2026-12-20 10:00 UTC */
    WALL_CLOCK_SECOND  /* 2026-12-20T10:00:00Z */
};

/*
 * Formats seconds since 1970 in UTC. Returns `out`, which is empty if the time
 * is out of range or `size` is too small.
 */
const char *wall_clock_format(int64_t time_s, enum wall_clock_form form,
                              char *out, size_t size);
/* The same, valid until the block ends. `form` is DAY, MINUTE or SECOND. */
#define UTC_TEXT(time_s, form)                                                 \
    wall_clock_format(time_s, WALL_CLOCK_##form, (char[32]){0}, 32)
/* ISO 8601 in UTC, with 1 to 6 decimals of the second, truncated. */
void wall_clock_format_us(uint64_t time_us, int decimals, char out[40]);

/* How often it is as fast as a real one, mostly 1. */
uint32_t wall_clock_speed(void);

/*
 * For how many real milliseconds a timer has to run until `due_us`: at most
 * 1000, as a clock that is set may make all due at once.
 */
uint64_t wall_clock_wait_ms(uint64_t due_us);

#endif
