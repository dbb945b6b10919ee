/*
 * group_commit.c: decides when to commit, compress and checkpoint.
 *
 * Module: recorder/stream. Everything here but the on_*_work functions runs on
 * the event loop. Each change of state ends with schedule().
 */
#include "group_commit.h"

#include <string.h>

#include "coding.h"
#include "log_recovery.h"
#include "row_buffer.h"
#include "stream_writer.h"
#include "wall_clock.h"

#define PENDING_SIZE_MAX ((size_t)1 << 20) /* waits for the sync interval */
#define TICK_JITTER_MS   50
#define CHECKPOINT_MS    3600000
#define RETRY_MS         60000 /* of a checkpoint */
#define RETRY_MIN_MS     1000  /* if the log is full */

static void schedule(struct group_commit *group);

static uint64_t now_ms(const struct group_commit *group) {
    return uv_now(group->hook->loop);
}

/* ---- results ------------------------------------------------------------ */

static void mark_failing(struct stream *stream, const struct fault *fault) {
    if (!stream->is_failing) {
        hook_tell(stream->config.hook, "unwritten", stream->config.name,
                  "writing failed, will retry: %s", fault->reason);
        alert_store_raise(
            &stream->config.hook->alerts,
            (struct alert_key){ALERT_UNWRITTEN, stream->config.name, "", 0},
            wall_clock_s(), fault->reason);
    }
    stream->failure = *fault;
    stream->is_failing = true;
}

void stream_fail(struct stream *stream, const struct fault *fault) {
    mark_failing(stream, fault);
    hook_tell_written(stream->config.hook);
}

static void collect_archive(struct stream *stream, struct archive *archive,
                            bool has_rows) {
    if (archive->passed.result != QRES_OK) {
        /* A remedy after the semicolon is for users of `qres append`. */
        hook_tell(stream->config.hook, "new-file", stream->config.name,
                  "closed this day's file, and recording continues in a new "
                  "one: %.*s",
                  (int)strcspn(archive->passed.reason, ";"),
                  archive->passed.reason);
        archive->passed = (struct fault){0};
    }
    if (has_rows) {
        stream->stats.gain.before += archive->gain.before;
        stream->stats.gain.after += archive->gain.after;
        stream->stats.gain_rows += archive->gain_rows;
        archive->gain = (struct archive_gain){0, 0};
        archive->gain_rows = 0;
    }
}

/* Takes over what a worker has left, whether it succeeded or not. */
static void collect(struct stream *stream) {
    struct stream_archive *slot;

    stream->is_busy = false;
    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        row_buffer_recycle(each, each->writer.spent);
        each->writer.spent = NULL;
        for (size_t i = 0; (slot = stream_archive_at(each, i)) != NULL; i++) {
            collect_archive(each, &slot->archive,
                            i != STREAM_TEXT && i != STREAM_HOURS);
        }
    }
}

static void resume(struct stream *stream) {
    if (stream->is_failing) {
        hook_tell(stream->config.hook, "written", stream->config.name,
                  "writing resumed; all buffered rows were saved");
        alert_store_end(
            &stream->config.hook->alerts,
            (struct alert_key){ALERT_UNWRITTEN, stream->config.name, "", 0},
            wall_clock_s());
        stream->is_failing = false;
    }
    stream->turn.has_failed_upkeep = false;
}

/* ---- checkpoints -------------------------------------------------------- */

static void on_series_work(uv_work_t *work) {
    struct group_commit *group = work->data;

    group->checkpoint.of_series = (struct fault){0};
    (void)checkpoint_apart(group->state, &group->checkpoint.of_series);
}

static void on_series_done(uv_work_t *work, int status) {
    struct group_commit *group = work->data;

    (void)status;
    group->checkpoint.is_storing_series = false;
    if (group->checkpoint.of_series.result != QRES_OK) {
        group->checkpoint.failure = group->checkpoint.of_series;
    }
    schedule(group);
}

static bool is_checkpoint_due(const struct group_commit *group) {
    const struct commit_batch *batch = &group->batch;
    uint64_t passed_ms = now_ms(group) - group->checkpoint.ended_ms;

    if (group->checkpoint.reported.result != QRES_OK) {
        return passed_ms >= RETRY_MIN_MS &&
               (batch->needs_room ||
                passed_ms >= RETRY_MS / wall_clock_speed());
    }
    return batch->needs_room || shared_log_is_half_full(&batch->log) ||
           (batch->log.end.number != batch->log.begin.number &&
            passed_ms >= CHECKPOINT_MS / wall_clock_speed());
}

/* No commit may be running. */
static void start_checkpoint(struct group_commit *group) {
    struct log_checkpoint *checkpoint = &group->checkpoint;
    struct commit_batch *batch = &group->batch;

    checkpoint->is_running = true;
    checkpoint->failure = (struct fault){0};
    checkpoint->mark = batch->log.end;
    checkpoint->salt = batch->log.salt;
    checkpoint->has_series = batch->has_series;
    /* Records of a failed commit come after the mark. */
    batch->has_series &= batch->log.staged_count != 0;
    batch->needs_room = false;
    for (struct stream *stream = group->streams; stream != NULL;
         stream = stream->turn.next) {
        stream->turn.needs_checkpoint =
            stream->is_busy || stream_has_logged_rows(stream);
        checkpoint->stream_count += stream->turn.needs_checkpoint;
    }
    checkpoint->work.data = group;
    checkpoint->is_storing_series =
        checkpoint->has_series &&
        uv_queue_work(group->hook->loop, &checkpoint->work, on_series_work,
                      on_series_done) == 0;
}

/* No commit may be running. The next one frees the ring. */
static void end_checkpoint(struct group_commit *group) {
    struct log_checkpoint *checkpoint = &group->checkpoint;
    struct commit_batch *batch = &group->batch;
    bool has_failed = checkpoint->failure.result != QRES_OK;

    if (has_failed && checkpoint->reported.result == QRES_OK) {
        news("cannot checkpoint the write-ahead log: %s; its rows are kept, "
             "and the checkpoint will be retried",
             checkpoint->failure.reason);
    } else if (!has_failed && checkpoint->reported.result != QRES_OK) {
        news("checkpoints of the write-ahead log resumed");
    }
    checkpoint->is_running = false;
    checkpoint->reported = checkpoint->failure;
    checkpoint->ended_ms = now_ms(group);
    batch->has_series |= has_failed && checkpoint->has_series;
    batch->release = checkpoint->mark;
    batch->must_release = !has_failed && batch->log.path != NULL &&
                          batch->log.salt == checkpoint->salt;
    batch->needs_room &= has_failed;
    group->has_checkpoint_ended = true;
}

/* ---- upkeep ------------------------------------------------------------- */

static void on_upkeep_work(uv_work_t *work) {
    struct group_commit *group = work->data;

    group->upkeep_fault = (struct fault){0};
    (void)stream_upkeep(group->upkeep_stream, group->upkeep_ms,
                        group->upkeep_checkpoints, &group->upkeep_fault);
}

static void on_upkeep_done(uv_work_t *work, int status) {
    struct group_commit *group = work->data;
    struct stream *stream = group->upkeep_stream;

    (void)status;
    group->upkeep_stream = NULL;
    collect(stream);
    if (group->upkeep_checkpoints) {
        group->checkpoint.stream_count--;
        if (stream_has_logged_rows(stream)) {
            group->checkpoint.failure = group->upkeep_fault;
        }
    }
    if (group->upkeep_fault.result != QRES_OK) {
        stream->turn.has_failed_upkeep = true;
        stream->writer.fault = group->upkeep_fault;
        stream_fail(stream, &group->upkeep_fault);
    } else if (stream->writer.fault.result == QRES_OK &&
               stream->turn.has_failed_upkeep) {
        resume(stream);
    }
    schedule(group);
}

/* One stream at a time, to bound the memory of compression. */
static void start_upkeep(struct group_commit *group) {
    struct stream *stream = group->streams;

    while (stream != NULL &&
           (stream->is_busy ||
            !(stream->turn.needs_upkeep || stream->turn.needs_checkpoint) ||
            stream_writer_has_staged(stream))) {
        stream = stream->turn.next;
    }
    if (stream == NULL) {
        return;
    }
    group->upkeep_stream = stream;
    group->upkeep_ms = now_ms(group);
    group->upkeep_checkpoints = stream->turn.needs_checkpoint;
    stream->turn.needs_upkeep = stream->turn.needs_checkpoint = false;
    stream->is_busy = true;
    group->upkeep_work.data = group;
    (void)uv_queue_work(group->hook->loop, &group->upkeep_work, on_upkeep_work,
                        on_upkeep_done);
}

/* ---- commits ------------------------------------------------------------ */

static void on_commit_work(uv_work_t *work) {
    struct group_commit *group = work->data;

    stream_writer_commit(&group->batch);
}

static void finish_stream(struct group_commit *group, struct stream *stream) {
    collect(stream);
    /* Also after a failure: compression makes room on a full disk. */
    stream->turn.needs_upkeep = stream_needs_upkeep(stream, now_ms(group));
    if (stream->writer.fault.result != QRES_OK) {
        mark_failing(stream, &stream->writer.fault);
        return;
    }
    if (stream->writer.is_stalled) {
        return;
    }
    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        for (unsigned i = 0; i < STREAM_INPUT_COUNT; i++) {
            each->stats.durable[i] += each->writer.appended[i];
            each->writer.appended[i] = 0;
        }
        each->stats.durable_journal_size = each->writer.appended_journal_size;
        each->writing_size = 0;
    }
    if (!stream->turn.has_failed_upkeep || !stream->turn.needs_upkeep) {
        resume(stream);
    }
}

static void on_commit_done(uv_work_t *work, int status) {
    struct group_commit *group = work->data;
    struct stream *first = group->batch.streams;

    (void)status;
    for (struct stream *stream = first; stream != NULL;
         stream = stream->turn.next_in_batch) {
        finish_stream(group, stream);
    }
    hook_tell_written(group->hook);
    for (struct stream *stream = first; stream != NULL;
         stream = stream->turn.next_in_batch) {
        if (stream->writer.fault.result == QRES_OK &&
            stream->config.on_flushed != NULL) {
            stream->config.on_flushed(stream->config.context);
        }
    }
    group->is_committing = false;
    schedule(group);
}

static bool has_pending(const struct stream *stream) {
    for (const struct stream *each = stream; each != NULL;
         each = each->next_part) {
        if (each->pending != NULL) {
            return true;
        }
    }
    return false;
}

static bool has_work(const struct stream *stream) {
    return has_pending(stream) || stream->writer.is_stalled ||
           (stream->is_failing && !stream->is_recovering);
}

static void enqueue_pending(struct stream *stream) {
    struct row_buffer **last = &stream->writer.queue;

    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = stream->pending;
    stream->pending = NULL;
    stream->writing_size += stream->pending_size;
    stream->pending_size = 0;
    stream->writer.is_behind = stream->has_backlog;
    if (stream->config.checkpoint != NULL) {
        stream->config.checkpoint->prepare(stream->config.checkpoint_context);
    }
}

/* A stalled stream finishes its queue first, so that its rows are reported. */
static bool is_ready(const struct group_commit *group,
                     const struct stream *stream) {
    if (stream->is_busy) {
        return false;
    }
    return stream->writer.is_stalled
               ? !group->checkpoint.is_running
               : has_work(stream) &&
                     (stream->turn.is_urgent || !stream->is_failing);
}

static bool is_commit_due(struct group_commit *group) {
    bool is_due = group->has_checkpoint_ended;

    for (struct stream *stream = group->streams; stream != NULL;
         stream = stream->turn.next) {
        stream->turn.is_urgent &= stream->is_busy || has_work(stream);
        is_due |= is_ready(group, stream) &&
                  (stream->turn.is_urgent || stream->writer.is_stalled);
    }
    return is_due;
}

/* Streams that could wait come along, as the sync costs the same. */
static void start_commit(struct group_commit *group) {
    struct commit_batch *batch = &group->batch;

    batch->streams = NULL;
    for (struct stream *stream = group->streams; stream != NULL;
         stream = stream->turn.next) {
        if (stream->is_busy ||
            !(is_ready(group, stream) || stream_writer_has_staged(stream))) {
            stream->turn.is_urgent |= stream->is_busy && has_pending(stream);
            continue;
        }
        for (struct stream *each = stream;
             each != NULL && !stream->writer.is_stalled;
             each = each->next_part) {
            enqueue_pending(each);
        }
        stream->turn.is_urgent = has_pending(stream);
        stream->is_busy = true;
        stream->turn.next_in_batch = batch->streams;
        batch->streams = stream;
    }
    batch->now_ms = group->started_ms = now_ms(group);
    batch->blocked = group->checkpoint.reported;
    group->due_ms = 0;
    group->pending_size = 0;
    group->has_checkpoint_ended = false;
    group->is_committing = true;
    group->commit_work.data = group;
    (void)uv_queue_work(group->hook->loop, &group->commit_work, on_commit_work,
                        on_commit_done);
}

/* ---- scheduling --------------------------------------------------------- */

static void make_all_urgent(struct group_commit *group) {
    for (struct stream *stream = group->streams; stream != NULL;
         stream = stream->turn.next) {
        stream->turn.is_urgent |= has_pending(stream);
    }
    group->due_ms = 0;
}

static void on_timer(uv_timer_t *timer) {
    schedule(timer->data);
}

static void start_timer(struct group_commit *group, uint64_t delay_ms) {
    if (!group->is_stopped) {
        (void)uv_timer_start(&group->timer, on_timer, delay_ms, 0);
    }
}

static void schedule(struct group_commit *group) {
    struct log_checkpoint *checkpoint = &group->checkpoint;

    if (group->is_stopped) {
        return;
    }
    if (group->due_ms != 0 && now_ms(group) >= group->due_ms) {
        make_all_urgent(group);
    }
    if (!group->is_committing && !checkpoint->is_running &&
        !group->batch.must_release && is_checkpoint_due(group)) {
        start_checkpoint(group);
    }
    if (!group->is_committing && checkpoint->is_running &&
        checkpoint->stream_count == 0 && !checkpoint->is_storing_series) {
        end_checkpoint(group);
    }
    if (group->upkeep_stream == NULL) {
        start_upkeep(group);
    }
    if (!group->is_committing && is_commit_due(group)) {
        start_commit(group);
    }
    if (group->due_ms != 0) {
        start_timer(group, group->due_ms - now_ms(group));
    } else {
        (void)uv_timer_stop(&group->timer);
    }
}

static struct stream *enlist(struct stream *stream) {
    struct group_commit *group = stream->config.group;
    struct stream *owner = stream->table != NULL ? stream->table : stream;

    if (!owner->turn.is_listed) {
        owner->turn.is_listed = true;
        owner->turn.next = group->streams;
        group->streams = owner;
    }
    return owner;
}

void group_commit_note(struct stream *stream, size_t size) {
    struct group_commit *group = stream->config.group;

    (void)enlist(stream);
    group->pending_size += size;
    if (group->due_ms == 0) {
        group->due_ms = now_ms(group) + group->interval_ms;
        if (!uv_is_active((uv_handle_t *)&group->timer)) {
            start_timer(group, group->interval_ms);
        }
    }
    if (group->pending_size > PENDING_SIZE_MAX && !stream->is_failing) {
        group->pending_size = 0;
        stream_flush(stream);
    }
}

void stream_flush(struct stream *stream) {
    struct stream *owner = stream->table != NULL ? stream->table : stream;

    if (!stream->config.is_test &&
        (has_pending(owner) || (owner->is_failing && !owner->is_recovering))) {
        enlist(owner)->turn.is_urgent = true;
        start_timer(stream->config.group, 0);
    }
}

void stream_flush_if_due(struct stream *stream) {
    const struct group_commit *group = stream->config.group;

    if (!stream->config.is_test && stream->table == NULL &&
        (stream->is_failing || stream->has_backlog || group->started_ms == 0 ||
         now_ms(group) + TICK_JITTER_MS >=
             group->started_ms + group->interval_ms)) {
        stream_flush(stream);
    }
}

bool stream_is_flushed(const struct stream *stream) {
    return !stream_owner(stream)->is_busy && stream->pending == NULL &&
           stream->writer.queue == NULL && stream->writer.staged == NULL;
}

bool stream_is_durable(const struct stream *stream) {
    return stream_is_flushed(stream) && !stream->is_failing;
}

/* ---- life cycle --------------------------------------------------------- */

void group_commit_open(struct group_commit *group) {
    struct fault fault = {0};

    (void)uv_timer_init(group->hook->loop, &group->timer);
    group->timer.data = group;
    group->checkpoint.ended_ms = now_ms(group);
    if (log_recovery_is_needed(group->state) &&
        checkpoint_apart(group->state, &fault) != QRES_OK) {
        news("cannot recover the write-ahead log of an earlier run: %s; its "
             "rows stay readable, and recovery will be retried",
             fault.reason);
    }
}

void group_commit_tick(struct group_commit *group) {
    /* Until a commit has freed the ring, no further checkpoint starts. */
    if (!group->is_committing && group->batch.must_release) {
        group->has_checkpoint_ended = true;
    }
    if (group->timer.data != NULL) {
        start_timer(group, 0);
    }
}

void group_commit_stop(struct group_commit *group) {
    group->is_stopped = true;
    if (group->timer.data != NULL) {
        uv_close((uv_handle_t *)&group->timer, NULL);
    }
}

void group_commit_close(struct group_commit *group) {
    struct commit_batch *batch = &group->batch;
    const struct log_checkpoint *checkpoint = &group->checkpoint;
    struct fault fault = {0};

    if ((batch->has_series ||
         (checkpoint->is_running && checkpoint->has_series)) &&
        checkpoint_apart(group->state, &fault) != QRES_OK) {
        news("cannot checkpoint the write-ahead log: %s; its rows stay "
             "readable, and the next start will recover them",
             fault.reason);
    }
    shared_log_close(&batch->log,
                     fault.result == QRES_OK && !group->has_unsaved_rows);
}
