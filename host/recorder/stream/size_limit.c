/*
 * size_limit.c: applies keep-size on a thread, and logs what retention deletes.
 *
 * Module: recorder/stream. Spec: spec/recorder.md 8.1.
 */
#include "size_limit.h"

#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

#include "databases.h"
#include "day_files.h"
#include "hook.h"
#include "segment_list.h"
#include "wall_clock.h"

#define START_WAIT_MS 500 /* the first rows may need the space */
#define STOP_WAIT_MS  20000

struct size_job {
    const char *state;
    struct retention limits;
    struct retention_clock clock;
    struct retention_result result;
    struct fault fault;
    uv_thread_t thread;
    bool has_thread;
    atomic_bool is_cancelled;
    atomic_bool is_done;
};

void size_limit_log(const struct retention_removal *removal) {
    char first[ARCHIVE_DAY_SIZE];
    char last[ARCHIVE_DAY_SIZE];

    archive_day_of(segment_day_start(removal->first_day), first);
    archive_day_of(segment_day_start(removal->last_day), last);
    news("%s: retention deleted %s dated %s to %s (%s)", removal->stream,
         removal->is_rollup ? "hourly rollups" : "rows", first, last,
         removal->limit);
}

static void run_size_job(void *context) {
    struct size_job *job = context;
    struct retention limits = job->limits;
    struct database_catalog databases;

    (void)database_catalog_read(&databases, job->state, &(struct fault){0});
    limits.databases = &databases;
    limits.clock = &job->clock;
    limits.is_cancelled = &job->is_cancelled;
    limits.guard.on_end = NULL; /* it uses the loop */
    (void)retention_fit(job->state, &limits, &job->result, &job->fault);
    database_catalog_free(&databases);
    job->is_done = true;
}

/* At most once a day. */
static void warn_of_late_rows(const struct late_streams *streams,
                              uint32_t *warned_day, const char *consequence) {
    uint32_t today = segment_day(wall_clock_s());
    char date[ARCHIVE_DAY_SIZE];

    if (streams->count != 0 && *warned_day != today) {
        *warned_day = today;
        archive_day_of(segment_day_start(streams->day), date);
        news("warning: %s%s received rows dated %s and later, which %s",
             streams->first, streams->count > 1 ? " and other streams" : "",
             date, consequence);
    }
}

static void end_size_job(struct size_limit *limit) {
    struct size_job *job = limit->job;
    const struct retention_guard *guard = &job->limits.guard;

    if (job->has_thread) {
        (void)uv_thread_join(&job->thread);
    }
    if (guard->on_end != NULL) {
        guard->on_end(guard->context);
    }
    if (job->fault.result != QRES_OK) {
        news("cannot delete old data (keep-size): %s; will retry in 10 minutes",
             job->fault.reason);
        limit->examined_size = 0;
    }
    if (job->result.has_recent_excess && !limit->has_warned) {
        news("the archive has %llu bytes, more than keep-size, because rows "
             "that arrived today are never deleted; raise keep-size or record "
             "less data",
             (unsigned long long)job->result.bytes);
    }
    warn_of_late_rows(
        &job->result.imported, &limit->imported_day,
        "keep-size will delete first, from tomorrow; raise keep-size to keep "
        "them, and check the sender's clock unless they are history");
    warn_of_late_rows(&job->result.spared, &limit->spared_day,
                      "may come from a wrong clock, so keep-size deletes rows "
                      "with newer dates first; correct the clock, or raise "
                      "keep-size if they are history");
    if (job->result.untrimmed[0] != '\0' && !limit->has_warned_untrimmed) {
        news(
            "warning: %s: keep-size cannot trim a file without losing its "
            "hourly rollups, because its first rows may be from a wrong clock; "
            "remove old rows with DELETE, or allow for a larger archive",
            job->result.untrimmed);
        limit->has_warned_untrimmed = true;
    }
    limit->has_warned = job->result.has_recent_excess;
    limit->job = NULL;
    free(job);
}

bool size_limit_poll(struct size_limit *limit) {
    if (limit->job != NULL && limit->job->is_done) {
        end_size_job(limit);
    }
    return limit->job == NULL;
}

static void await_size_job(struct size_limit *limit, uint64_t wait_ms) {
    uint64_t end_ms = monotonic_ms() + wait_ms;

    while (!size_limit_poll(limit) && monotonic_ms() < end_ms) {
        uv_sleep(2);
    }
}

void size_limit_start(struct size_limit *limit, const char *state,
                      const struct retention *limits, uint64_t size) {
    uint64_t wait_ms = limit->has_started ? 0 : START_WAIT_MS;
    struct size_job *job;

    limit->has_started = true;
    if (limits->bytes == 0 || size <= limits->bytes) {
        limit->has_warned = false;
        return;
    }
    job = size != limit->examined_size ? calloc(1, sizeof *job) : NULL;
    if (job == NULL) {
        return;
    }
    limit->job = job;
    limit->examined_size = size;
    job->state = state;
    job->limits = *limits;
    job->clock = *limits->clock;
    job->has_thread = uv_thread_create(&job->thread, run_size_job, job) == 0;
    if (!job->has_thread) {
        run_size_job(job);
    }
    await_size_job(limit, wait_ms);
}

void size_limit_stop(struct size_limit *limit) {
    await_size_job(limit, STOP_WAIT_MS);
    if (limit->job != NULL) {
        limit->job->is_cancelled = true;
        end_size_job(limit);
    }
}
