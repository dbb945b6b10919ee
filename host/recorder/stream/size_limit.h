/*
 * size_limit.h: applies keep-size on a thread, and logs what retention deletes.
 *
 * Module: recorder/stream. Rewriting segments would hold up the event loop.
 */
#ifndef QRES_HOST_SIZE_LIMIT_H
#define QRES_HOST_SIZE_LIMIT_H

#include "retention.h"

/* Zeroed is idle. */
struct size_limit {
    struct size_job *job;
    uint64_t examined_size; /* of the archive before the last job; or 0 */
    uint32_t imported_day;  /* of the last such warning */
    uint32_t spared_day;
    bool has_started;
    bool has_warned;
    bool has_warned_untrimmed;
};

/* For `on_removed`, on any thread. */
void size_limit_log(const struct retention_removal *removal);
/*
 * Starts a job if an archive of `size` bytes requires one. Until it ends, the
 * job borrows `state`, and nothing else may use the guard.
 */
void size_limit_start(struct size_limit *limit, const char *state,
                      const struct retention *limits, uint64_t size);
/* Reports a job that has ended. Returns whether none is running. */
bool size_limit_poll(struct size_limit *limit);
/* Waits for the job, and cancels its remaining trims if it takes long. */
void size_limit_stop(struct size_limit *limit);

#endif
