/*
 * tending.h: what is done once an hour: old days coded anew, columns watched.
 *
 * Module: recorder/stream. Another process of this program does it, with the
 * option --tend and little priority, so that the recorder neither waits nor
 * grows.
 */
#ifndef QRESD_TENDING_H
#define QRESD_TENDING_H

#include "child_process.h"
#include "hook.h"
#include "retention.h"
#include "settings.h"
#include "table.h"

struct tending {
    struct hook *hook;
    char **words;        /* of the command line, ended by NULL */
    struct child *child; /* NULL: it is not running */
    char *lasting;       /* "suspect oven: temp_c reads ...", a line each */
    uint64_t next_ms;    /* time of the loop */
    struct policy_days policies; /* when retention last ran */
    struct retention_guard guard;
    unsigned trim_ticks;
    /* Readings of the wall clock that are not yet in its record. */
    struct clock_period readings;
    uint64_t clock_ms; /* monotonic time of the last reading */
    int64_t warned_s;  /* the clock at the last warning about it; or 0 */
    int64_t warned_skipped_s;
    bool has_warned_unsaved;
    bool has_warned_unlisted;
    bool is_over_size;
    bool has_run; /* the other process has ended, or failed to start */
    bool has_new_rollups;
    bool awaits_rollups; /* retention depends on the other process */
};

/* Says if settings keep columns from ever being told apart. */
void tending_warn(const struct settings *settings);
/* Starts it where an hour is over; `hook` and `words` are filled in. */
void tending_tick(struct tending *tending);
/* Ends it: the loop waits for that. */
void tending_stop(struct tending *tending);
void tending_free(struct tending *tending);

/* What the other process does. */
int tend(const struct settings *settings, const char *state);

/* For --trust-clock: lets the time up to now count towards the age of data. */
int tending_trust_clock(const char *state);

/* Once a second: applies keep-days and keep-size when that is due. */
void tending_trim(struct tending *tending, const struct settings *settings,
                  const char *state);

#endif
