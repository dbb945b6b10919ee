/*
 * uplink_timeline.h: decides when the rows of a boot were sampled.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.4.
 */
#ifndef QRES_UPLINK_TIMELINE_H
#define QRES_UPLINK_TIMELINE_H

#include "uplink_boot.h"

#define UPLINK_CRYSTAL_ERROR 1e-4
#define UPLINK_WANDER_MAX    0.06
#define UPLINK_PERIOD_CHANGE 0.05 /* the least that is reported */
#define UPLINK_BACKLOG_SPEED 16   /* the least, in multiples of real time */

/* The time of any row, from one row and a constant period. */
struct uplink_line {
    int64_t row;
    int64_t time_ns;
    double period_ns;
};

/* The end of a boot: the frames after its last stored one. */
struct uplink_pending {
    const struct uplink_boot *boot;
    size_t first; /* in the boot; 0 if the boot has no timeline yet */
    /* The boot's, or else the best guess of its period and wander. */
    struct uplink_timeline timeline;
};

/* The frames from `first` up to `end` get their times from this timeline. */
struct uplink_decision {
    size_t end;
    struct uplink_timeline timeline;
    double uncertainty_ns; /* because arrivals contradict each other */
    double drift_ns;       /* the error that the measured wander can cause */
};

static inline struct uplink_line
uplink_line_of(const struct uplink_timeline *timeline) {
    return (struct uplink_line){timeline->row, timeline->time_ns,
                                (double)timeline->period_ns};
}

/* Saturates at the years 1970 and 2191. */
int64_t uplink_line_time(struct uplink_line line, int64_t row);
/* By how much `time_ns` is later than the time of that row. */
double uplink_line_lateness(struct uplink_line line, int64_t row,
                            int64_t time_ns);

/* The delay of a prompt frame. A row that may be further off is doubtful. */
static inline double uplink_usual_error_ns(double period_ns) {
    return period_ns + UPLINK_JITTER_NS;
}

/* Returns false if the frames must wait for later ones. */
bool uplink_timeline_decide(const struct uplink_pending *pending,
                            struct uplink_decision *decision);

/*
 * Decides for all frames, because no more evidence can be expected. The last
 * row was not sampled much later than `limit_ns`.
 */
struct uplink_decision
uplink_timeline_settle(const struct uplink_pending *pending, int64_t limit_ns);

#endif
