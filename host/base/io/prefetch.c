/*
 * prefetch.c: computes numbered items ahead of their consumer.
 *
 * Module: base/io.
 */
#include "thread_pool.h"

#include <stdbool.h>
#include <stdlib.h>

#include "base_platform.h"

struct prefetch {
    struct prefetch_job job;
    struct qres_threads *threads;
    uint32_t slot_count;
    struct platform_mutex lock; /* of job.end and the following fields */
    struct platform_condition has_room;
    struct platform_condition has_item;
    uint64_t oldest; /* the first item that still occupies its slot */
    uint64_t taken;  /* the next item for the consumer */
    uint64_t next;   /* the next item to compute */
    bool is_ready[PREFETCH_SLOTS(QRES_WORKERS_MAX)];
};

/* Computes one item if its slot is free. The caller holds the lock. */
static bool compute_next_item(struct prefetch *prefetch, uint32_t worker) {
    uint64_t item = prefetch->next;
    uint32_t slot = (uint32_t)(item % prefetch->slot_count);

    if (item >= prefetch->job.end ||
        item - prefetch->oldest >= prefetch->slot_count) {
        return false;
    }
    prefetch->next++;
    platform_mutex_unlock(&prefetch->lock);
    prefetch->job.compute(prefetch->job.context, item, slot, worker);
    platform_mutex_lock(&prefetch->lock);
    prefetch->is_ready[slot] = true;
    platform_condition_signal(&prefetch->has_item);
    return true;
}

static void compute_items(void *context, uint32_t index, uint32_t worker) {
    struct prefetch *prefetch = context;

    (void)index;
    platform_mutex_lock(&prefetch->lock);
    while (prefetch->next < prefetch->job.end) {
        if (!compute_next_item(prefetch, worker)) {
            platform_condition_wait(&prefetch->has_room, &prefetch->lock);
        }
    }
    platform_mutex_unlock(&prefetch->lock);
}

int prefetch_open(struct prefetch **prefetch, const struct prefetch_job *job) {
    struct prefetch *made = calloc(1, sizeof *made);

    if (made == NULL ||
        qres_threads_open(&made->threads, job->worker_count) != QRES_OK) {
        free(made);
        return QRES_E_MEMORY;
    }
    made->job = *job;
    made->slot_count = PREFETCH_SLOTS(job->worker_count);
    made->oldest = made->taken = made->next = job->first;
    platform_mutex_init(&made->lock);
    platform_condition_init(&made->has_room);
    platform_condition_init(&made->has_item);
    qres_threads_begin(made->threads, compute_items, made,
                       job->worker_count - 1);
    *prefetch = made;
    return QRES_OK;
}

uint32_t prefetch_take(struct prefetch *prefetch) {
    uint32_t slot;

    platform_mutex_lock(&prefetch->lock);
    QRES_ASSERT(prefetch->taken < prefetch->job.end);
    prefetch->oldest = prefetch->taken++;
    slot = (uint32_t)(prefetch->oldest % prefetch->slot_count);
    platform_condition_signal(&prefetch->has_room);
    while (!prefetch->is_ready[slot]) {
        if (!compute_next_item(prefetch, 0)) {
            platform_condition_wait(&prefetch->has_item, &prefetch->lock);
        }
    }
    prefetch->is_ready[slot] = false;
    platform_mutex_unlock(&prefetch->lock);
    return slot;
}

void prefetch_close(struct prefetch *prefetch) {
    if (prefetch == NULL) {
        return;
    }
    platform_mutex_lock(&prefetch->lock);
    prefetch->job.end = 0;
    platform_condition_broadcast(&prefetch->has_room);
    platform_mutex_unlock(&prefetch->lock);
    qres_threads_end(prefetch->threads);
    qres_threads_close(prefetch->threads);
    platform_condition_destroy(&prefetch->has_item);
    platform_condition_destroy(&prefetch->has_room);
    platform_mutex_destroy(&prefetch->lock);
    free(prefetch);
}
