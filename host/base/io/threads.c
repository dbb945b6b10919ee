/*
 * threads.c: a pool of threads.
 *
 * Module: base/io. Tasks are pages, a millisecond and more: one lock that
 * all take for the next one costs nothing beside them.
 */
#include "c_locale.h"
#include "thread_pool.h"

#include <stdlib.h>

struct worker {
    struct qres_threads *threads;
    struct platform_thread thread;
    uint32_t number; /* from 1; 0 is the caller */
};

struct qres_threads {
    struct platform_mutex lock; /* of all below */
    struct platform_condition begun;
    struct platform_condition done;
    qres_task *task;
    void *context;
    uint32_t count;
    uint32_t next; /* the first task that nobody took */
    uint32_t busy; /* tasks that were taken and are not done */
    uint32_t worker_count;
    int stop;
    struct worker workers[QRES_WORKERS_MAX - 1];
};

uint32_t qres_threads_available(void) {
    uint32_t count = platform_processor_count();

    return count > QRES_WORKERS_MAX ? QRES_WORKERS_MAX : count;
}

/* Does tasks while there are any; the lock is held around each. */
static void do_tasks(struct qres_threads *threads, uint32_t worker) {
    while (threads->next < threads->count) {
        uint32_t index = threads->next++;

        threads->busy++;
        platform_mutex_unlock(&threads->lock);
        threads->task(threads->context, index, worker);
        platform_mutex_lock(&threads->lock);
        threads->busy--;
    }
    if (threads->busy == 0) {
        platform_condition_signal(&threads->done);
    }
}

static void *work(void *context) {
    struct worker *worker = context;
    struct qres_threads *threads = worker->threads;
    struct c_locale locale;

    c_locale_enter(&locale);
    platform_mutex_lock(&threads->lock);
    while (!threads->stop) {
        do_tasks(threads, worker->number);
        if (!threads->stop) {
            platform_condition_wait(&threads->begun, &threads->lock);
        }
    }
    platform_mutex_unlock(&threads->lock);
    c_locale_leave(&locale);
    return NULL;
}

void qres_threads_begin(struct qres_threads *threads, qres_task *task,
                        void *context, uint32_t count) {
    platform_mutex_lock(&threads->lock);
    QRES_ASSERT(threads->count == 0);
    threads->task = task;
    threads->context = context;
    threads->count = count;
    threads->next = 0;
    platform_condition_broadcast(&threads->begun);
    platform_mutex_unlock(&threads->lock);
}

void qres_threads_end(struct qres_threads *threads) {
    platform_mutex_lock(&threads->lock);
    do_tasks(threads, 0);
    while (threads->busy != 0) {
        platform_condition_wait(&threads->done, &threads->lock);
    }
    threads->count = 0;
    threads->next = 0;
    platform_mutex_unlock(&threads->lock);
}

static void run(void *host, qres_task *task, void *context, uint32_t count) {
    qres_threads_begin(host, task, context, count);
    qres_threads_end(host);
}

int qres_threads_open(struct qres_threads **threads_out,
                      uint32_t worker_count) {
    struct qres_threads *threads = calloc(1, sizeof *threads);

    QRES_ASSERT(worker_count >= 1 && worker_count <= QRES_WORKERS_MAX);
    if (threads == NULL) {
        return QRES_E_MEMORY;
    }
    platform_mutex_init(&threads->lock);
    platform_condition_init(&threads->begun);
    platform_condition_init(&threads->done);
    threads->worker_count = 1;
    while (threads->worker_count < worker_count) {
        uint32_t number = threads->worker_count;
        struct worker *worker = &threads->workers[number - 1];

        worker->threads = threads;
        worker->number = number;
        if (!platform_thread_start(&worker->thread, work, worker)) {
            break;
        }
        threads->worker_count++;
    }
    *threads_out = threads;
    return QRES_OK;
}

struct qres_crew qres_threads_crew(struct qres_threads *threads) {
    struct qres_crew crew = {NULL, NULL, 0};

    if (threads != NULL) {
        crew.run = run;
        crew.host = threads;
        crew.worker_count = threads->worker_count;
    }
    return crew;
}

void qres_threads_close(struct qres_threads *threads) {
    if (threads == NULL) {
        return;
    }
    platform_mutex_lock(&threads->lock);
    threads->stop = 1;
    platform_condition_broadcast(&threads->begun);
    platform_mutex_unlock(&threads->lock);
    for (uint32_t i = 1; i < threads->worker_count; i++) {
        platform_thread_join(&threads->workers[i - 1].thread);
    }
    platform_condition_destroy(&threads->done);
    platform_condition_destroy(&threads->begun);
    platform_mutex_destroy(&threads->lock);
    free(threads);
}
