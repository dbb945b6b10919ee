/*
 * progress.h: reports the progress of a long operation.
 *
 * Module: base/io. Whoever waits for a long job hears of it and can end it.
 */
#ifndef QRES_HOST_PROGRESS_H
#define QRES_HOST_PROGRESS_H

#include <stdint.h>

struct fault;

struct progress {
    /* Not 0 ends the job, which then returns QRES_E_CANCEL. NULL: nobody. */
    int (*call)(void *context, uint64_t done, uint64_t total);
    void *context;
};

int progress_tell(const struct progress *progress, uint64_t done,
                  uint64_t total, struct fault *fault);

#endif
