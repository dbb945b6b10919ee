/*
 * thread_pool.h: worker threads, pipelines and prefetching.
 *
 * Module: base/io.
 */
#ifndef QRES_HOST_THREAD_POOL_H
#define QRES_HOST_THREAD_POOL_H

#include <stdbool.h>
#include <stdint.h>

#include "internal/task_graph.h"
#include "native_only.h"
#include "qres/file.h"

/* ==== Producer thread (ahead.c) =========================================== */

/*
 * A thread that makes things for another which uses them. There are a few
 * slots, used in turn: while one is in use the thread fills the next ones. The
 * order is that of one thread alone.
 */

struct qres_ahead;

/* Fills a slot; false: nothing comes behind it. */
typedef bool qres_ahead_make(void *context, uint32_t slot);

/* QRES_E_MEMORY also if the system gives no thread. */
QRES_MUST_CHECK int qres_ahead_open(struct qres_ahead **ahead,
                                    uint32_t slot_count, qres_ahead_make *make,
                                    void *context);
/*
 * The next slot, which is the caller's until the next call. Not to be called
 * again after the last one.
 */
uint32_t qres_ahead_take(struct qres_ahead *ahead);
/* Waits for the slot that is being made, and ends the thread; NULL: nothing. */
void qres_ahead_close(struct qres_ahead *ahead);

/* ==== Thread pool (threads.c) ============================================= */

/*
 * A pool of threads that lends itself to core as a crew. The thread that calls
 * is the pool's first worker, so a pool of one has no thread of its own.
 */

struct qres_threads;

/*
 * 1..QRES_WORKERS_MAX workers. Threads start when there are tasks for them; if
 * one cannot, the others do its work. Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_threads_open(struct qres_threads **threads,
                                      uint32_t worker_count);
/*
 * Valid until the pool is closed; NULL: no threads. Several threads may call
 * `run` at once, also from a task. In each call, the caller runs task 0, tasks
 * start in order, and worker numbers are below the number of tasks.
 */
struct qres_crew qres_threads_crew(struct qres_threads *threads);
/*
 * The two halves of the crew's `run`, for a caller who has something else to do
 * meanwhile: between them only the other threads do tasks.
 */
void qres_threads_begin(struct qres_threads *threads, qres_task *task,
                        void *context, uint32_t count);
void qres_threads_end(struct qres_threads *threads);
void qres_threads_close(struct qres_threads *threads);

/* Runs tasks on a crew, or one after the other if the crew is zeroed. */
static inline void qres_threads_run(const struct qres_crew *crew,
                                    qres_task *task, void *context,
                                    uint32_t count) {
    if (NATIVE_ONLY(crew->worker_count > 1)) {
        crew->run(crew->host, task, context, count);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        task(context, i, 0);
    }
}

/* A task_graph_run (graph_scheduler.c). Returns 0 or QRES_E_MEMORY. */
int qres_threads_run_graph(const struct qres_crew *crew,
                           const struct task_graph *graph);

/* ==== Pipeline (pipeline.c) =============================================== */

/* Pieces that come and go in order, and threads between. */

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

/* ==== Prefetch (prefetch.c) =============================================== */

/*
 * Computes numbered items on several threads, ahead of a consumer that takes
 * them in order. Unlike "Pipeline", the consumer keeps control between items.
 * It is worker 0, and computes items instead of waiting for them.
 */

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
