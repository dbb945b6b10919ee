/*
 * prefetch.h: computes numbered items on several threads, ahead of a consumer
 * that takes them in order.
 *
 * Module: base/io. Unlike pipeline.h, the consumer keeps control between
 * items. It is worker 0, and computes items instead of waiting for them.
 */
#ifndef QRES_HOST_PREFETCH_H
#define QRES_HOST_PREFETCH_H

#include "threads.h"

#define PREFETCH_SLOTS(workers) ((workers) > 1 ? 2 * (workers) : 1)

struct prefetch;

struct prefetch_job {
    /* Stores an item in one of PREFETCH_SLOTS(worker_count) slots. */
    void (*compute)(void *context, uint64_t item, uint32_t slot,
                    uint32_t worker);
    void *context;
    uint64_t first;
    uint64_t end;
    uint32_t worker_count; /* 1..QRES_WORKERS_MAX */
};

/* Starts the threads. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int prefetch_open(struct prefetch **prefetch,
                                  const struct prefetch_job *job);
/* Returns the next item's slot, which is the caller's until the next call. */
uint32_t prefetch_take(struct prefetch *prefetch);
/* Waits for the items in progress, and drops the others. Accepts NULL. */
void prefetch_close(struct prefetch *prefetch);

#endif
