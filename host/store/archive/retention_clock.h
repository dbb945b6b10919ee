/*
 * retention_clock.h: decides which time counts towards the age of data.
 *
 * Module: store/archive. A wrong clock and a long stop look the same, so
 * neither counts. STATE/retention-clock lists the periods that do: those in
 * which a recorder ran, joined across stops of a plausible length. All time
 * before the first period counts too. Times are seconds since 1970.
 */
#ifndef QRES_ARCHIVE_RETENTION_CLOCK_H
#define QRES_ARCHIVE_RETENTION_CLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "fault.h"
#include "wall_clock.h"

#define CLOCK_PERIODS_MAX 64

struct clock_period {
    int64_t first_s;
    int64_t last_s;
};

struct retention_clock {
    struct clock_period periods[CLOCK_PERIODS_MAX + 1]; /* [count], sorted */
    size_t count;
    int64_t now_s;
    int64_t stop_max_s; /* the longest stop that counts */
    /* Readings of a clock that was behind; `last_s` is 0 if there are none. */
    struct clock_period misdated;
    bool is_partial; /* derived from an archive that could not all be listed */
};

/*
 * Reads the record. If it is missing or damaged, the periods are derived from
 * the dates of the stored files. `keep_days` is the shortest age limit, which
 * determines `stop_max_s`; with 0, the recorded value stays.
 */
void retention_clock_load(struct retention_clock *clock, const char *state,
                          unsigned keep_days, int64_t now_s);
/* Not synced: a lost or outdated record only delays retention. */
int retention_clock_save(const struct retention_clock *clock, const char *state,
                         struct fault *fault);

/* Notes that the clock ran through `period`, and makes its end `now_s`. */
void retention_clock_add(struct retention_clock *clock,
                         struct clock_period period);
void retention_clock_add_misdated(struct retention_clock *clock,
                                  struct clock_period period);
/* Lets all time up to `now_s` count, and forgets later readings. */
void retention_clock_trust(struct retention_clock *clock);

/* Whether `now_s` is implausibly far before earlier readings. */
bool retention_clock_is_behind(const struct retention_clock *clock);
/* The time that counts between `from_s` and `to_s`. */
int64_t retention_clock_count_s(const struct retention_clock *clock,
                                int64_t from_s, int64_t to_s);
/* The time that does not count in the life of data whose age is `age_s`. */
int64_t retention_clock_skipped_s(const struct retention_clock *clock,
                                  int64_t age_s);
/* Converts an age limit to calendar days before `now_s`. 0 stays 0. */
unsigned retention_clock_days(const struct retention_clock *clock,
                              unsigned keep_days);

#endif
