/*
 * retention.h: deletes the oldest data of a state directory.
 *
 * Module: store/archive.
 */
#ifndef QRES_HOST_RETENTION_H
#define QRES_HOST_RETENTION_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "fault.h"
#include "state_paths.h"

struct catalog_file;
struct database_catalog;

/* ==== Retention clock (retention_clock.c) ================================= */

/*
 * Decides which time counts towards the age of data. A wrong clock and a long
 * stop look the same, so neither counts. STATE/retention-clock lists the
 * periods that do: those in which a recorder ran, joined across stops of a
 * plausible length. All time before the first period counts too. Times are
 * seconds since 1970.
 */

#define CLOCK_PERIODS_MAX 64
/* A clock that stays behind for longer is accepted. */
#define CLOCK_BEHIND_DAYS_MAX 14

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

/* ==== Retention (retention.c, retention_size.c) =========================== */

/*
 * Deletes the oldest files of all streams. The age of a file counts from its
 * day, or from the last arrival of a row if that is later (stream_catalog.h).
 */

/* Rows that arrived within this time are never deleted, even after midnight. */
#define RETENTION_GRACE_S 3600

/*
 * Protects files that are still needed. They are deleted last, and only to meet
 * the limit of bytes or if they have expired and the disk is nearly full.
 */
struct retention_guard {
    /* `is_doomed`: it is about to be deleted even if it is needed. */
    bool (*is_needed)(void *context, const char *stream,
                      const struct catalog_file *file, bool is_doomed);
    /* At most so many rows of the file of the last call were deleted. */
    void (*on_deleted)(void *context, uint64_t row_count);
    void (*on_end)(void *context); /* of each pass */
    void *context;
};

struct retention_removal {
    const char *stream;
    const char *limit;  /* such as "keep-size" */
    uint32_t first_day; /* of the timestamps, as in a segment's name */
    uint32_t last_day;
    bool is_rollup;
};

struct retention {
    const struct retention_clock *clock;
    unsigned days;  /* 0: no limit */
    uint64_t bytes; /* of all .qres files and their rollups; 0: no limit */
    /*
     * The rollup of a deleted file remains up to this age; 0: it does not. A
     * file waits for such a rollup, unless `bytes` is exceeded and maintenance
     * has had its turn.
     */
    unsigned rollup_days;
    /* Its policies limit both ages further for their streams; or NULL. */
    const struct database_catalog *databases;
    bool is_by_arrival; /* `bytes` deletes whole files, by their age */
    bool has_maintenance_run;
    struct retention_guard guard; /* zeroed: none */
    void (*on_removed)(const struct retention_removal *removal);
    const atomic_bool *is_cancelled; /* ends the trims of retention_fit() */
};

/* Streams with old timestamps, and the earliest day in the first of them. */
struct late_streams {
    size_t count;
    char first[STREAM_NAME_SIZE];
    uint32_t day;
};

struct retention_result {
    size_t deleted;         /* files */
    uint64_t bytes;         /* that remain */
    bool has_recent_excess; /* today's rows keep the archive over its size */
    struct late_streams imported; /* today, and are the next to be deleted */
    struct late_streams spared;   /* as those of a wrong clock would be */
    /* A stream that cannot be trimmed with its hours retained; or "". */
    char untrimmed[STREAM_NAME_SIZE];
    /* The first stream that was skipped as it cannot be listed; or "". */
    char unlisted[STREAM_NAME_SIZE];
    struct fault unlisted_fault;
};

/*
 * Deletes the files that are past a limit of age. Files of today and
 * files that a recorder has open remain. On an error, such as an arrival that
 * cannot be read or recorded, nothing is deleted. Rows from the misdated period
 * of the clock, which must not be behind, count as arriving now.
 */
int retention_apply(const char *state, const struct retention *limits,
                    struct retention_result *result, struct fault *fault);
/*
 * Removes the oldest days until `bytes` holds, with the same exceptions. It
 * rewrites segments and waits for locks, so it can take long.
 */
int retention_fit(const char *state, const struct retention *limits,
                  struct retention_result *result, struct fault *fault);

#endif
