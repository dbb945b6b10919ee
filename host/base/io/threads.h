/*
 * threads.h: a pool of threads that lends itself to core as a crew.
 *
 * Module: base/io. The thread that calls is the pool's first worker, so a
 * pool of one has no thread of its own.
 */
#ifndef QRES_HOST_THREADS_H
#define QRES_HOST_THREADS_H

#include "qres/file.h"

struct qres_threads;

/* Processors that are there for this process, 1..QRES_WORKERS_MAX. */
uint32_t qres_threads_available(void);

/*
 * 1..QRES_WORKERS_MAX workers; fewer if the system gives no more. Returns 0
 * or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_threads_open(struct qres_threads **threads,
                                      uint32_t worker_count);
/* Good until close, for one call of core at a time; NULL: no threads. */
struct qres_crew qres_threads_crew(struct qres_threads *threads);
/*
 * The two halves of the crew's `run`, for a caller who has something else to do
 * meanwhile: between them only the other threads do tasks.
 */
void qres_threads_begin(struct qres_threads *threads, qres_task *task,
                        void *context, uint32_t count);
void qres_threads_end(struct qres_threads *threads);
void qres_threads_close(struct qres_threads *threads);

#endif
