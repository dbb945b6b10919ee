/*
 * cadence.h: learns the interval between the rows of a stream.
 *
 * Module: recorder/behaviour. Learns how often a stream or device reports, and
 * when it is due. Spec: spec/alerts.md 4. A pause is the time between two
 * arrivals, and a gap the time between two timestamps. Both are needed: an
 * import has short pauses, and a device that uploads batches has short gaps.
 */
#ifndef QRES_HOST_CADENCE_H
#define QRES_HOST_CADENCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "recorder_alerts.h"

#define SILENCE_MIN_S       60
#define SILENCE_DAY_S       (22 * INT64_C(3600)) /* to report it within a day */
#define SILENCE_ADVICE      "check the device and its connection"
#define SILENCE_TEXT        "no data received; " SILENCE_ADVICE
#define SILENCE_ADVICE_SIZE 256

#define CADENCE_AHEAD_S     60 /* a later timestamp comes from a wrong clock */
#define CADENCE_GAP_RANK    3  /* the two longest gaps may be outages */
#define CADENCE_RECORD_SIZE (ALERT_TEXT_SIZE + 300)
#define CADENCE_PATH        "%s/cadence/%s"
#define IMPORT_TIME_PATH    "%s/imported"
#define CADENCE_STREAM      "-" /* the subject of a stream's own record */

#define RECURRENCE_PERIOD_S (15 * 86400) /* it includes two weekends */

static inline int64_t i64_min(int64_t a, int64_t b) {
    return a < b ? a : b;
}

static inline int64_t i64_max(int64_t a, int64_t b) {
    return a > b ? a : b;
}

/*
 * The two longest durations of the current period and of the previous one. The
 * longest of all may be an outage; the second has recurred. Zeroed is a start.
 */
struct recurrence {
    uint32_t end_s; /* of the current period */
    uint32_t current_s[2];
    uint32_t previous_s[2];
};

void recurrence_rank(struct recurrence *recurrence, uint32_t length_s,
                     uint32_t time_s);
int64_t recurrence_longest_s(const struct recurrence *recurrence);
int64_t recurrence_usual_s(const struct recurrence *recurrence);

/* Adds a duration that ended at `time_s`. */
static inline void recurrence_add(struct recurrence *recurrence,
                                  uint32_t length_s, uint32_t time_s) {
    if (length_s > recurrence->current_s[1] || time_s >= recurrence->end_s) {
        recurrence_rank(recurrence, length_s, time_s);
    }
}

/* Pauses and gaps far beyond the usual ones: outages, nights or weekends. */
struct cadence_breaks {
    struct recurrence lengths;
    struct recurrence short_lengths; /* of those up to two hours */
    uint32_t hours; /* a bit for each hour of the day at which one began */
    uint32_t usual_hours; /* at which that has recurred */
    uint32_t weekdays;    /* on which one of over a day began */
    uint32_t last_s;      /* the length of the last one */
    uint32_t end_s;
};

/* Zeroed is a start. */
struct cadence {
    int64_t last_s;   /* arrival; 0: none */
    int64_t oldest_s; /* timestamps; 0: none */
    int64_t newest_s;
    int64_t pause_end_s;
    uint32_t pause_s;      /* the longest recent one */
    uint32_t next_pause_s; /* the longest since that */
    /* Gaps are ranked in blocks, so that old ones are forgotten. */
    uint32_t gaps_s[CADENCE_GAP_RANK]; /* the longest first */
    uint32_t block_s;                  /* the sum of the block's gaps */
    uint32_t interval_s;               /* the result of the previous block */
    struct cadence_breaks breaks;
    uint8_t gap_count;   /* of the block; it saturates */
    uint8_t pause_count; /* it saturates too */
    bool has_paused;     /* the next long gap is a break that is known */
    bool is_restored;    /* and no input has arrived since */
};

void cadence_note_input(struct cadence *cadence, int64_t now_s);
/* The timestamp of a row that arrived at `now_s`. */
void cadence_note_time(struct cadence *cadence, int64_t time_s, int64_t now_s);

/* Zeroed is a start. */
struct clock_watch {
    int64_t offset_us;  /* of the time of day from the monotonic clock */
    int64_t checked_us; /* on the latter */
};

struct clock_step {
    int64_t ms;      /* by which the time of day was set forward; or 0 */
    bool is_certain; /* it is so large that no timestamps can overrule it */
};

/* The step since the last call. */
struct clock_step clock_take_step(struct clock_watch *watch);
/* Moves a time by such a step, unless it is 0 or would then lie ahead. */
bool clock_skip(int64_t *time_s, int64_t step_s, int64_t now_s);
/* Such a step, which has just led to `now_s`, is no pause of the sender. */
void cadence_skip(struct cadence *cadence, int64_t step_s, int64_t now_s);

/* The longest silence of a sender with this interval that is not an outage. */
int64_t cadence_limit_s(int64_t interval_s);
/* Whether there is enough evidence for the times below. */
bool cadence_is_known(const struct cadence *cadence);
/* The same, and not so long ago that the sensor has probably been removed. */
bool cadence_is_current(const struct cadence *cadence, int64_t now_s);
/* The last sign of life: an arrival, or the newest timestamp of an import. */
int64_t cadence_seen_s(const struct cadence *cadence);
/* The time that it needs to report again after an outage. */
int64_t cadence_grace_s(const struct cadence *cadence);
/* How far batches or a slow clock keep its timestamps behind. */
int64_t cadence_lag_s(const struct cadence *cadence);
/* Whether it is in a break, and earlier long ones began at other hours. */
bool cadence_is_off_schedule(const struct cadence *cadence, int64_t now_s);
/* Data is missing if there is none for the time after this. */
int64_t cadence_due_s(const struct cadence *cadence);
/* Whether that time has passed, and input has also stopped arriving. */
bool cadence_is_overdue(const struct cadence *cadence, int64_t now_s);

/* Adds what a run before `start_s` saved or stored. */
void cadence_restore(struct cadence *cadence, const struct cadence *earlier,
                     int64_t start_s);
/* Writes one or two lines, and a NUL byte. Returns their length. */
size_t cadence_format(const struct cadence *cadence, const char *subject,
                      char out[CADENCE_RECORD_SIZE]);
/*
 * Parses a line without its line feed, and returns its subject or NULL. A line
 * of breaks only fills in that member, which the next line leaves unchanged.
 */
const char *cadence_parse(const char *line, struct cadence *cadence);

#endif
