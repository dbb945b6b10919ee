/*
 * group_commit.h: syncs the rows of all streams of a recorder together.
 *
 * Module: recorder/stream. Three kinds of work run on worker threads, each at
 * most once at a time: a commit of the write-ahead log, its checkpoint, and the
 * compression of one stream's day files.
 */
#ifndef QRESD_GROUP_COMMIT_H
#define QRESD_GROUP_COMMIT_H

#include "log_checkpoint.h"
#include "shared_log_writer.h"
#include "stream.h"

/* The worker of the commit owns this while it runs. */
struct commit_batch {
    struct stream *streams; /* linked by turn.next_in_batch */
    struct shared_log_writer log;
    struct claim_pool claims;
    uint64_t number;
    uint64_t loss_number; /* of the last batch that found its log lost */
    uint64_t now_ms;
    struct fault failure; /* of the log; it is not retried in this batch */
    uint64_t row_count;   /* of series, since the last checkpoint began */
    uint64_t key_count;
    uint64_t epoch; /* changes when keys must be defined again */
    struct checkpoint_report report; /* of the last checkpoint */
    bool needs_room;
    bool must_release; /* the records before `release` */
    struct shared_log_mark release;
};

struct log_checkpoint {
    uv_work_t work;
    bool is_running;
    bool is_storing;
    bool is_pinned; /* only a few failing streams keep the log from reuse */
    bool seals;     /* commits wait for it, so that the log can be set aside */
    struct checkpoint_report report; /* the worker's */
    struct shared_log_mark mark;
    uint32_t salt;        /* of the log that the mark belongs to */
    uint64_t loss_number; /* of the batch, when it started */
    uint64_t ended_ms;
};

/* The caller zeroes it and fills in the first three. */
struct group_commit {
    const char *state;
    struct hook *hook;
    uint64_t interval_ms;

    struct stream *streams; /* linked by turn.next */
    uv_timer_t timer;
    uint64_t due_ms;     /* of the oldest row that waits; 0: none does */
    uint64_t started_ms; /* of the last commit */
    size_t pending_size; /* bytes since then */
    bool is_stopped;

    uv_work_t commit_work;
    struct commit_batch batch;
    bool is_committing;
    bool syncs_rules; /* the running commit does */

    uv_work_t compression; /* its data is the stream, or NULL */

    struct log_checkpoint checkpoint;
    bool has_checkpoint_ended; /* since the last commit started */
    bool is_crowded; /* bulk input must wait for the running checkpoint */
};

/* Recovers the logs of recorders that crashed. The log is created on demand. */
void group_commit_open(struct group_commit *group);
/* Once a second: starts a checkpoint if one is due. */
void group_commit_tick(struct group_commit *group);
/* Starts no more work, so that the event loop can end. */
void group_commit_stop(struct group_commit *group);
/* After all streams are closed: checkpoints and removes the log. */
void group_commit_close(struct group_commit *group);

/* For the module: so many bytes were added to stream->pending. */
void group_commit_note(struct stream *stream, size_t size);

#endif
