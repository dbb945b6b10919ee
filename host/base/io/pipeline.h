/*
 * pipeline.h: pieces that come and go in order, and threads between.
 *
 * Module: base/io.
 */
#ifndef QRES_HOST_PIPELINE_H
#define QRES_HOST_PIPELINE_H

#include <stdbool.h>

#include "threads.h"

/* A piece is in a slot from `take` until `give` has returned. */
struct qres_pipeline {
    void *context;
    uint32_t
        slots; /* 1..QRES_PIPELINE_SLOTS_MAX, more than there are workers */
    /* By the calling thread, in order; *more = false: there was no piece. */
    int (*take)(void *context, uint32_t slot, bool *more);
    /* By any thread, for several pieces at a time. */
    void (*work)(void *context, uint32_t slot, uint32_t worker);
    /* By the calling thread, in order. */
    int (*give)(void *context, uint32_t slot);
};
#define QRES_PIPELINE_SLOTS_MAX (2 * QRES_WORKERS_MAX)

/*
 * Until `take` has no more, or the first error: that of a `give`, or of a
 * `take` once all pieces before it were given. `threads` may be NULL.
 */
QRES_MUST_CHECK int qres_pipeline_run(const struct qres_pipeline *pipeline,
                                      struct qres_threads *threads);

#endif
