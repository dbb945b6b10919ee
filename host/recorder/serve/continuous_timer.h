/*
 * continuous_timer.h: starts a child process when continuous queries are due.
 *
 * Module: recorder/serve. Spec: spec/continuous.md 3. The child has a low
 * priority, and is not one of the processes that answer HTTP queries.
 */
#ifndef QRESD_CONTINUOUS_TIMER_H
#define QRESD_CONTINUOUS_TIMER_H

#include <stdio.h>

#include "continuous_run.h"
#include "source_set.h"

/* STATE NOW SECONDS POINTS */
#define CONTINUOUS_OPTION         "--continuous-queries"
#define CONTINUOUS_ARGUMENT_COUNT 4

/* Zeroed is ready. */
struct continuous_timer {
    struct child *child;
    uint64_t version; /* of the definitions when the last child started */
    int64_t started_ns;
    struct continuous_report total;
    bool is_stopped;
};

/* Once a second. */
void continuous_timer_tick(struct continuous_timer *timer,
                           const struct source_set *set);
/* An interrupted run is repeated after the next start. */
void continuous_timer_stop(struct continuous_timer *timer);
void continuous_timer_write_metrics(const struct continuous_timer *timer,
                                    FILE *out);

/* The child process. Returns its exit code. */
int continuous_child_run(char **words);

#endif
