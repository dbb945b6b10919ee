/*
 * pipeline.c: pieces that come and go in order, and threads between.
 *
 * Module: base/io. The calling thread gives what is done first, fills the
 * free slots next, and else works as the others do. Pieces are numbered from
 * 0; number n is in slot n % slots.
 */
#include "thread_pool.h"

#include "base_platform.h"

struct line {
    const struct qres_pipeline *how;
    struct platform_mutex lock; /* of all below */
    struct platform_condition taken_more;
    struct platform_condition done_more;
    bool is_done[QRES_PIPELINE_SLOTS_MAX];
    uint64_t taken;
    uint64_t begun; /* pieces that somebody works at or has done */
    uint64_t given;
    bool is_over; /* nothing more will be taken */
    int result;
};

/* The next piece; the lock is held around it. */
static void work_once(struct line *line, uint32_t worker) {
    uint32_t slot = (uint32_t)(line->begun++ % line->how->slots);

    platform_mutex_unlock(&line->lock);
    line->how->work(line->how->context, slot, worker);
    platform_mutex_lock(&line->lock);
    line->is_done[slot] = true;
    platform_condition_signal(&line->done_more);
}

/* Task of all threads but the calling one. */
static void work_along(void *context, uint32_t index, uint32_t worker) {
    struct line *line = context;

    (void)index;
    platform_mutex_lock(&line->lock);
    while (line->begun < line->taken || !line->is_over) {
        if (line->begun < line->taken) {
            work_once(line, worker);
        } else {
            platform_condition_wait(&line->taken_more, &line->lock);
        }
    }
    platform_mutex_unlock(&line->lock);
}

static void take_one(struct line *line) {
    uint32_t slot = (uint32_t)(line->taken % line->how->slots);
    bool more = true;
    int result;

    platform_mutex_unlock(&line->lock);
    result = line->how->take(line->how->context, slot, &more);
    platform_mutex_lock(&line->lock);
    if (result == QRES_OK && more) {
        line->is_done[slot] = false;
        line->taken++;
        platform_condition_signal(&line->taken_more);
    } else {
        line->is_over = true;
        line->result = result;
    }
}

/* An error here is before one that `take` may have met. */
static void give_one(struct line *line) {
    uint32_t slot = (uint32_t)(line->given % line->how->slots);
    int result;

    platform_mutex_unlock(&line->lock);
    result = line->how->give(line->how->context, slot);
    platform_mutex_lock(&line->lock);
    line->given++;
    if (result != QRES_OK) {
        line->result = result;
        line->is_over = true;
        line->begun = line->taken; /* what nobody began is dropped */
        line->given = line->taken;
    }
}

static void run_line(struct line *line) {
    const struct qres_pipeline *how = line->how;

    platform_mutex_lock(&line->lock);
    while (line->given < line->taken || !line->is_over) {
        if (line->given < line->begun &&
            line->is_done[line->given % how->slots]) {
            give_one(line);
        } else if (!line->is_over && line->taken - line->given < how->slots) {
            take_one(line);
        } else if (line->begun < line->taken) {
            work_once(line, 0);
        } else {
            platform_condition_wait(&line->done_more, &line->lock);
        }
    }
    platform_condition_broadcast(&line->taken_more);
    platform_mutex_unlock(&line->lock);
}

int qres_pipeline_run(const struct qres_pipeline *pipeline,
                      struct qres_threads *threads) {
    uint32_t workers = qres_threads_crew(threads).worker_count;
    struct line line = {.how = pipeline};

    QRES_ASSERT(pipeline->slots >= 1 &&
                pipeline->slots <= QRES_PIPELINE_SLOTS_MAX);
    platform_mutex_init(&line.lock);
    platform_condition_init(&line.taken_more);
    platform_condition_init(&line.done_more);
    if (workers > 1) {
        qres_threads_begin(threads, work_along, &line, workers - 1);
    }
    run_line(&line);
    if (workers > 1) {
        qres_threads_end(threads);
    }
    platform_condition_destroy(&line.done_more);
    platform_condition_destroy(&line.taken_more);
    platform_mutex_destroy(&line.lock);
    return line.result;
}
