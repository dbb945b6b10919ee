/*
 * crew_threads.c: the pool of host/base/io as a crew of the simulator.
 *
 * Program: qres-sim.
 */
#include "crew_threads.h"

#include "thread_pool.h"

struct job {
    void (*task)(void *context, uint32_t index);
    void *context;
};

static void do_task(void *context, uint32_t index, uint32_t worker) {
    const struct job *job = context;

    (void)worker;
    job->task(job->context, index);
}

static void run(void *host, void (*task)(void *context, uint32_t index),
                void *context, uint32_t count) {
    struct qres_crew crew = qres_threads_crew(host);
    struct job job = {task, context};

    crew.run(crew.host, do_task, &job, count);
}

int crew_open(struct sim_crew *crew, uint32_t worker_count) {
    struct qres_threads *threads = NULL;

    crew->run = run;
    crew->host = NULL;
    crew->worker_count =
        worker_count < SIM_WORKERS_MAX ? worker_count : SIM_WORKERS_MAX;
    if (crew->worker_count > 1) {
        int result = qres_threads_open(&threads, crew->worker_count);

        if (result != QRES_OK) {
            return result;
        }
        crew->host = threads;
    }
    return QRES_OK;
}

void crew_close(struct sim_crew *crew) {
    qres_threads_close(crew->host);
    crew->host = NULL;
}
