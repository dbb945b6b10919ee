/*
 * threads.c: a pool of threads.
 *
 * Module: base/io. Tasks are pages, a millisecond and more: one lock that
 * all take for the next one costs nothing beside them.
 */
#include "c_locale.h"
#include "thread_pool.h"

#include <stdlib.h>

/* The tasks of one call. */
struct pool_job {
    qres_task *task;
    void *context;
    uint32_t count;
    uint32_t next;    /* the first task that has not started */
    uint32_t busy;    /* tasks in progress */
    uint32_t helpers; /* threads that have joined the caller */
    struct pool_job *later;
};

struct qres_threads {
    uint32_t worker_count;
    struct platform_mutex lock; /* of all below, and of the jobs */
    struct platform_condition begun;
    struct platform_condition done;
    struct pool_job *jobs;      /* oldest first */
    struct pool_job background; /* of qres_threads_begin */
    uint32_t started;
    int stop;
    struct platform_thread workers[QRES_WORKERS_MAX - 1];
};

/* Runs tasks until all have started. The caller holds the lock. */
static void do_tasks(struct qres_threads *threads, struct pool_job *job,
                     uint32_t worker) {
    while (job->next < job->count) {
        uint32_t index = job->next++;

        job->busy++;
        platform_mutex_unlock(&threads->lock);
        job->task(job->context, index, worker);
        platform_mutex_lock(&threads->lock);
        job->busy--;
    }
    if (job->busy == 0 && worker != 0) {
        platform_condition_broadcast(&threads->done);
    }
}

static void *work(void *context) {
    struct qres_threads *threads = context;
    struct c_locale locale;

    c_locale_enter(&locale);
    platform_mutex_lock(&threads->lock);
    while (!threads->stop) {
        struct pool_job *job = threads->jobs;

        while (job != NULL && job->next == job->count) {
            job = job->later;
        }
        if (job != NULL) {
            do_tasks(threads, job, ++job->helpers);
        } else {
            platform_condition_wait(&threads->begun, &threads->lock);
        }
    }
    platform_mutex_unlock(&threads->lock);
    c_locale_leave(&locale);
    return NULL;
}

/* Wakes or starts a thread for each task after the caller's `own` ones. */
static void post_job(struct qres_threads *threads, struct pool_job *job,
                     uint32_t own) {
    struct pool_job **end = &threads->jobs;
    uint32_t occupied = 0;

    for (; *end != NULL; end = &(*end)->later) {
        occupied += (*end)->count - 1;
    }
    *end = job;
    for (uint32_t i = 0; own + i < job->count && i + 1 < threads->worker_count;
         i++) {
        platform_condition_signal(&threads->begun);
        if (threads->started <= occupied + i &&
            threads->started + 1 < threads->worker_count) {
            threads->started += platform_thread_start(
                &threads->workers[threads->started], work, threads);
        }
    }
}

static void finish_job(struct qres_threads *threads, struct pool_job *job) {
    struct pool_job **link = &threads->jobs;

    do_tasks(threads, job, 0);
    while (job->busy != 0) {
        platform_condition_wait(&threads->done, &threads->lock);
    }
    while (*link != job) {
        link = &(*link)->later;
    }
    *link = job->later;
    job->count = 0;
}

void qres_threads_begin(struct qres_threads *threads, qres_task *task,
                        void *context, uint32_t count) {
    platform_mutex_lock(&threads->lock);
    QRES_ASSERT(threads->background.count == 0);
    threads->background =
        (struct pool_job){.task = task, .context = context, .count = count};
    post_job(threads, &threads->background, 0);
    platform_mutex_unlock(&threads->lock);
}

void qres_threads_end(struct qres_threads *threads) {
    platform_mutex_lock(&threads->lock);
    finish_job(threads, &threads->background);
    platform_mutex_unlock(&threads->lock);
}

static void run(void *host, qres_task *task, void *context, uint32_t count) {
    struct qres_threads *threads = host;
    struct pool_job job = {.task = task, .context = context, .count = count};

    platform_mutex_lock(&threads->lock);
    post_job(threads, &job, 1);
    finish_job(threads, &job);
    platform_mutex_unlock(&threads->lock);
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
    threads->worker_count = worker_count;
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
    for (uint32_t i = 0; i < threads->started; i++) {
        platform_thread_join(&threads->workers[i]);
    }
    platform_condition_destroy(&threads->done);
    platform_condition_destroy(&threads->begun);
    platform_mutex_destroy(&threads->lock);
    free(threads);
}
