/*
 * neighbour_estimates.h: estimates a recorded sensor from its neighbours.
 *
 * Module: recorder/monitor. Repeats the sensor check for any period, and
 * changes no file.
 */
#ifndef QRESD_NEIGHBOUR_ESTIMATES_H
#define QRESD_NEIGHBOUR_ESTIMATES_H

#include "fault.h"
#include "watcher.h"

#define ESTIMATE_DAYS_MAX 366

struct estimate_request {
    const char *state;
    const char *stream;
    const char *column; /* or FIELD{KEY} */
    int64_t from_s;
    int64_t to_s;
    /* Called at most once: not if the period has too few readings. */
    void (*put)(void *context, const struct watcher *watcher, size_t sensor);
    void *context;
};

/* Returns 0, QRES_E_FOUND for an unknown stream, or a read error. */
int neighbour_estimates_run(const struct estimate_request *request,
                            struct fault *fault);

#endif
