/*
 * group_commit.c: decides when to commit, compress and checkpoint.
 *
 * Module: recorder/stream. Everything here but the on_*_work functions runs on
 * the event loop. Each change of state ends with schedule().
 */
#include "recorder_stream_private.h"

#include "rule_set.h"
#include "space_reserve.h"
#include "wall_clock.h"

#define PENDING_SIZE_MAX ((size_t)1 << 20) /* waits for the sync interval */
#define TICK_JITTER_MS   50
#define SLOW_COMMIT_MS   4000
#define CHECKPOINT_MS    3600000
#define RETRY_MS         60000 /* of a checkpoint */
#define RETRY_MIN_MS     1000  /* if the log is full */

/* The wait for a day file must leave time to stop within systemd's 30 s. */
#define LOCK_PATIENCE_MS  20000
#define LOCK_RETRY_MIN_MS 10

/* A checkpoint costs some time for each key, and 40 bytes for each row. */
#define LOGGED_SIZE_PER_KEY 2048
#define LOGGED_ROWS_PER_KEY 64
#define LOGGED_KEYS_MIN     1024
#define LOGGED_KEYS_MAX     16384
#define LOGGED_ROWS_MIN     131072

static void schedule(struct group_commit *group);

static uint64_t now_ms(const struct group_commit *group) {
    return uv_now(group->hook->loop);
}

/* ---- results ------------------------------------------------------------ */

static struct alert_key failure_key(const struct stream *stream) {
    return (struct alert_key){ALERT_UNWRITTEN, stream->config.name, "", 0};
}

/* A full disk fails every stream, so people are notified of one at a time. */
static void mark_failing(struct stream *stream, const struct fault *fault) {
    const struct alert_key key = failure_key(stream);
    struct hook *hook = stream->config.hook;
    bool is_first = hook->disk_key_id == 0 && !hook_is_silenced(hook, key);

    if (is_first) {
        hook->disk_key_id = alert_key_id(&key);
    }
    if (!stream->is_failing) {
        alert_store_raise(&hook->alerts, key, wall_clock_s(), fault->reason);
        hook_failure(hook, "unwritten", key,
                     is_first ? EVENT_FOR_ALL : EVENT_DETAIL,
                     "writing failed, will retry: %s", fault->reason);
    } else if (is_first) {
        hook_failure(hook, "unwritten", key, EVENT_ESCALATION,
                     "writing still fails: %s", fault->reason);
    }
    stream->failure = *fault;
    stream->is_failing = true;
}

void stream_fail(struct stream *stream, const struct fault *fault) {
    mark_failing(stream, fault);
    hook_tell_written(stream->config.hook);
}

/* Takes over what a worker has left, whether it succeeded or not. */
static void collect(struct stream *stream) {
    stream->is_busy = false;
    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        row_buffer_recycle(each, each->writer.spent);
        each->writer.spent = NULL;
    }
    stream->turn.needs_compression =
        stream_collect_archives(stream, now_ms(stream->config.group));
}

static void resume(struct stream *stream) {
    if (stream->is_failing) {
        const struct alert_key key = failure_key(stream);
        struct hook *hook = stream->config.hook;
        bool is_first = hook->disk_key_id == alert_key_id(&key);

        hook->disk_key_id = is_first ? 0 : hook->disk_key_id;
        hook_failure(hook, "written", key,
                     is_first ? EVENT_FOR_ALL : EVENT_DETAIL,
                     "writing resumed; all buffered rows were saved");
        alert_store_end(&hook->alerts, key, wall_clock_s());
        stream->is_failing = stream->turn.has_failed_compression = false;
    }
}

/* ---- checkpoints -------------------------------------------------------- */

static void on_checkpoint_work(uv_work_t *work) {
    struct group_commit *group = work->data;

    checkpoint_logs(group->state, &group->checkpoint.report);
}

static void on_checkpoint_done(uv_work_t *work, int status) {
    struct group_commit *group = work->data;

    (void)status;
    group->checkpoint.is_storing = false;
    schedule(group);
}

static size_t count_logged_keys(const struct commit_batch *batch) {
    return batch->key_count < LOGGED_KEYS_MIN   ? LOGGED_KEYS_MIN
           : batch->key_count > LOGGED_KEYS_MAX ? LOGGED_KEYS_MAX
                                                : (size_t)batch->key_count;
}

/* Whether enough was logged since the last checkpoint began. */
static bool is_log_large(const struct group_commit *group) {
    const struct commit_batch *batch = &group->batch;
    const struct log_checkpoint *last = &group->checkpoint;
    size_t keys = count_logged_keys(batch);
    uint64_t size = batch->log.end.used -
                    (batch->log.salt == last->salt ? last->mark.used : 0);

    return batch->needs_room || size >= (uint64_t)keys * LOGGED_SIZE_PER_KEY ||
           size > shared_log_capacity(&batch->log) / 2 ||
           (batch->row_count >= LOGGED_ROWS_MIN &&
            batch->row_count >= (uint64_t)keys * LOGGED_ROWS_PER_KEY);
}

static bool is_checkpoint_due(const struct group_commit *group) {
    const struct commit_batch *batch = &group->batch;
    uint64_t passed_ms = now_ms(group) - group->checkpoint.ended_ms;

    /* A failed commit must be repeated and the ring freed first. */
    if (batch->log.staged_count != 0 || batch->must_release) {
        return false;
    }
    if (batch->loss_number != group->checkpoint.loss_number) {
        return true;
    }
    if (batch->report.fault.result != QRES_OK) {
        return (batch->report.count != 0 && batch->failure.result == QRES_OK &&
                is_log_large(group)) ||
               (passed_ms >= RETRY_MIN_MS &&
                (batch->needs_room ||
                 passed_ms >= RETRY_MS / wall_clock_speed()));
    }
    return is_log_large(group) ||
           (batch->log.end.number != batch->log.begin.number &&
            passed_ms >= CHECKPOINT_MS / wall_clock_speed());
}

/* No commit may be running. */
static void start_checkpoint(struct group_commit *group) {
    struct log_checkpoint *checkpoint = &group->checkpoint;
    struct commit_batch *batch = &group->batch;

    checkpoint->is_running = true;
    checkpoint->seals = checkpoint->is_pinned && is_log_large(group);
    checkpoint->mark = batch->log.end;
    checkpoint->salt = batch->log.salt;
    batch->needs_room = false;
    batch->row_count = batch->key_count = 0;
    batch->epoch++;
    for (const struct stream *stream = group->streams; stream != NULL;
         stream = stream->turn.next) {
        for (struct stream_archive *slot = stream->writer.archives;
             slot != NULL && !stream->is_busy; slot = slot->next) {
            archive_leave_if_moved(&slot->archive);
            /* Closing the gap of a lost record requires the tail's lock. */
            if (slot->commit_number < batch->loss_number &&
                slot->archive.logged_size != 0) {
                archive_leave(&slot->archive);
            }
        }
    }
    checkpoint->work.data = group;
    checkpoint->is_storing =
        (group->is_recovering ||
         batch->log.end.number != batch->log.begin.number ||
         batch->loss_number != checkpoint->loss_number ||
         batch->report.fault.result != QRES_OK) &&
        uv_queue_work(group->hook->loop, &checkpoint->work, on_checkpoint_work,
                      on_checkpoint_done) == 0;
    checkpoint->loss_number = batch->loss_number;
}

/*
 * A failing stream may not use the log that follows a sealed one. Returns
 * whether any failing stream may have rows in the current log.
 */
static bool exclude_unstored(struct group_commit *group, bool is_sealed) {
    const struct checkpoint_report *report = &group->batch.report;
    bool is_pinned = false;

    for (struct stream *stream = group->streams; stream != NULL;
         stream = stream->turn.next) {
        for (struct stream *each = stream; each != NULL;
             each = each->next_part) {
            const struct fault *fault =
                checkpoint_failure(report, each->config.name);

            if (is_sealed || each->writer.unstored != NULL) {
                each->writer.unstored = fault;
            } else {
                is_pinned |= fault != NULL;
            }
        }
    }
    return is_pinned;
}

/* No commit may be running. The next one frees the ring. */
static void end_checkpoint(struct group_commit *group) {
    struct log_checkpoint *checkpoint = &group->checkpoint;
    const struct checkpoint_report *report = &checkpoint->report;
    struct commit_batch *batch = &group->batch;
    bool has_failed = report->fault.result != QRES_OK;
    bool is_sealed = checkpoint->seals && report->count != 0;
    bool can_release;

    if (has_failed && batch->report.fault.result == QRES_OK) {
        news("cannot checkpoint the write-ahead log: %s; its rows are kept, "
             "and the checkpoint will be retried",
             report->fault.reason);
    } else if (!has_failed && batch->report.fault.result != QRES_OK) {
        news("checkpoints of the write-ahead log resumed");
    }
    if (is_sealed) {
        shared_log_close(&batch->log, false);
    }
    batch->report = *report;
    checkpoint->is_pinned =
        exclude_unstored(group, is_sealed) && report->count != 0;
    checkpoint->is_running = checkpoint->seals = false;
    group->is_recovering = false;
    checkpoint->ended_ms = now_ms(group);
    can_release = !has_failed || (report->count != 0 && !checkpoint->is_pinned);
    batch->release = checkpoint->mark;
    batch->must_release = can_release && batch->log.path != NULL &&
                          batch->log.salt == checkpoint->salt;
    batch->needs_room &= !can_release;
    group->has_checkpoint_ended = true;
}

/* ---- compression -------------------------------------------------------- */

static void on_compression_work(uv_work_t *work) {
    stream_compress(work->data);
}

static void on_compression_done(uv_work_t *work, int status) {
    struct stream *stream = work->data;

    (void)status;
    work->data = NULL;
    collect(stream);
    stream->turn.needs_compression = false; /* a retry follows a commit */
    if (stream->writer.fault.result != QRES_OK) {
        stream->turn.has_failed_compression = true;
        stream_fail(stream, &stream->writer.fault);
    } else if (stream->turn.has_failed_compression) {
        resume(stream);
    }
    schedule(stream->config.group);
}

/* One stream at a time, to bound the memory. */
static void start_compression(struct group_commit *group) {
    for (struct stream *stream = group->streams;
         stream != NULL && group->compression.data == NULL;
         stream = stream->turn.next) {
        if (stream->turn.needs_compression && !stream->is_busy &&
            !stream_writer_has_staged(stream)) {
            stream->is_busy = true;
            group->compression.data = stream;
            (void)uv_queue_work(group->hook->loop, &group->compression,
                                on_compression_work, on_compression_done);
        }
    }
}

/* ---- commits ------------------------------------------------------------ */

static void on_commit_work(uv_work_t *work) {
    struct group_commit *group = work->data;

    if (group->syncs_rules) {
        /* A failure must not keep rows from being stored. */
        group->is_queue_unsynced =
            group->queue_path[0] != '\0' && !hook_sync_file(group->queue_path);
        (void)hook_sync_file(STATE_PATH(RULE_STATE_PATH, group->state));
    }
    stream_writer_commit(&group->batch, group->state);
}

/*
 * Compaction locks a day file briefly. The stream then retries in later
 * commits, because a blocked worker would delay all streams. A lock that lasts,
 * such as that of a second recorder, remains a failure.
 */
static void stall_if_locked_out(struct stream *stream) {
    struct stream_turn *turn = &stream->turn;
    uint64_t time_ms = now_ms(stream->config.group);
    uint64_t waited_ms;

    if (turn->lock_retry_ms == 0 || stream->writer.spent != NULL) {
        turn->lock_since_ms = time_ms;
    }
    waited_ms = time_ms - turn->lock_since_ms;
    turn->lock_retry_ms = 0;
    if (stream->writer.is_locked_out && !stream->is_failing &&
        waited_ms < LOCK_PATIENCE_MS / wall_clock_speed()) {
        turn->lock_retry_ms = time_ms + LOCK_RETRY_MIN_MS + waited_ms / 8;
        stream->writer.fault = (struct fault){0};
        stream->writer.is_stalled = true;
    }
}

static void finish_stream(struct stream *stream) {
    stall_if_locked_out(stream);
    collect(stream);
    if (stream->writer.fault.result != QRES_OK) {
        mark_failing(stream, &stream->writer.fault);
        return;
    }
    if (stream->writer.is_stalled) {
        return;
    }
    stream->turn.is_paused =
        stream->turn.must_pause && stream->writer.must_close;
    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        for (unsigned i = 0; i < STREAM_INPUT_COUNT; i++) {
            each->stats.durable[i] += each->writer.appended[i];
            stream->config.hook->has_stored_rows |=
                each->writer.appended[i] != 0;
            each->writer.appended[i] = 0;
        }
        each->stats.durable_journal_size = each->writer.appended_journal_size;
        each->writing_size = 0;
    }
    if (!stream->turn.has_failed_compression ||
        !stream->turn.needs_compression) {
        resume(stream);
    }
}

static void on_commit_done(uv_work_t *work, int status) {
    struct group_commit *group = work->data;
    struct stream *first = group->batch.streams;

    if (group->is_queue_unsynced && group->hook->queue != NULL) {
        group->hook->on_queue_unsynced(group->hook->queue_context);
    }
    group->is_queue_unsynced = false;
    (void)status;
    for (struct stream *stream = first; stream != NULL;
         stream = stream->turn.next_in_batch) {
        finish_stream(stream);
    }
    group->is_failing = false;
    for (const struct stream *stream = group->streams; stream != NULL;
         stream = stream->turn.next) {
        group->is_failing |= stream->is_failing;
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
           (stream->turn.must_pause && !stream->turn.is_paused) ||
           (stream->is_failing && !stream->is_recovering);
}

static void enqueue_pending(struct stream *stream) {
    struct row_buffer **last = &stream->writer.queue;

    /* A deletion can correct only the hourly summaries that are stored. */
    if (stream_owner(stream)->turn.must_pause) {
        stream_end(stream);
    }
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
    if (stream->is_busy || stream->turn.is_paused ||
        (group->is_crowded && stream->pending_size > PENDING_SIZE_MAX / 2)) {
        return false;
    }
    if (stream->turn.lock_retry_ms != 0) {
        return now_ms(group) >= stream->turn.lock_retry_ms;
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
    return is_due && !group->checkpoint.seals;
}

/* Streams that could wait come along, as the sync costs the same. */
static void start_commit(struct group_commit *group) {
    struct commit_batch *batch = &group->batch;

    if (group->hook->rules != NULL) {
        struct rule_state *rules = &group->hook->rules->state;
        const char *path;

        rule_set_flush(group->hook->rules);
        path = group->hook->queue_path;
        group->syncs_rules = rules->needs_sync;
        (void)state_path(group->queue_path, "%s", path != NULL ? path : "");
        rules->needs_sync = false;
    }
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
        /* A pause that began during a stall requires one more commit. */
        stream->writer.must_close =
            stream->turn.must_pause &&
            (stream->writer.must_close || !stream->writer.is_stalled);
        stream->turn.is_urgent =
            has_pending(stream) ||
            (stream->turn.must_pause && !stream->writer.must_close);
        stream->is_busy = true;
        stream->turn.next_in_batch = batch->streams;
        batch->streams = stream;
    }
    batch->now_ms = group->started_ms = now_ms(group);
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

/* No commit may be running. A quarter of the ring is kept for live writers. */
static void advance_checkpoint(struct group_commit *group) {
    struct log_checkpoint *checkpoint = &group->checkpoint;
    struct shared_log_writer *log = &group->batch.log;
    size_t size = 2 * count_logged_keys(&group->batch) * LOGGED_SIZE_PER_KEY;

    log->size_max = size > log->size_max ? size : log->size_max;
    if (!checkpoint->is_running && is_checkpoint_due(group)) {
        start_checkpoint(group);
    }
    if (checkpoint->is_running && !checkpoint->is_storing) {
        end_checkpoint(group);
    }
    group->is_crowded =
        checkpoint->is_running &&
        (is_log_large(group) ||
         log->end.used - log->begin.used > shared_log_capacity(log) / 4 * 3);
}

/* Returns 0 for none. An overdue retry follows the work that delays it. */
static uint64_t find_wake_ms(const struct group_commit *group) {
    uint64_t wake_ms = group->due_ms;

    for (const struct stream *stream = group->streams; stream != NULL;
         stream = stream->turn.next) {
        uint64_t retry_ms = stream->turn.lock_retry_ms;

        if (retry_ms > now_ms(group) && (wake_ms == 0 || retry_ms < wake_ms)) {
            wake_ms = retry_ms;
        }
    }
    return wake_ms;
}

static void schedule(struct group_commit *group) {
    uint64_t wake_ms;

    if (group->is_stopped) {
        return;
    }
    if (group->due_ms != 0 && now_ms(group) >= group->due_ms) {
        make_all_urgent(group);
    }
    if (!group->is_committing) {
        advance_checkpoint(group);
    }
    start_compression(group);
    if (!group->is_committing && is_commit_due(group)) {
        start_commit(group);
    }
    wake_ms = find_wake_ms(group);
    if (wake_ms != 0) {
        start_timer(group, wake_ms - now_ms(group));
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
        if (!uv_is_active((uv_handle_t *)&group->timer) ||
            uv_timer_get_due_in(&group->timer) > group->interval_ms) {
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

    /* Waiting rows would take the space that a deletion has just released. */
    if (owner->is_failing && !owner->turn.must_pause &&
        space_reserve_is_borrowed(owner->config.state)) {
        return;
    }
    if (!stream->config.is_test &&
        (has_pending(owner) || (owner->is_failing && !owner->is_recovering))) {
        enlist(owner)->turn.is_urgent = true;
        start_timer(stream->config.group, 0);
    }
}

/* A read position can only be saved once all rows before it are stored. */
static bool can_pause_without_commit(const struct stream *stream) {
    for (const struct stream *each = stream; each != NULL;
         each = each->next_part) {
        if (each->config.checkpoint != NULL) {
            return false;
        }
    }
    return !stream->is_busy && !stream_writer_has_staged(stream);
}

void stream_pause(struct stream *stream, bool must_pause) {
    stream->turn.must_pause = must_pause;
    /* On a full disk, its rows can be committed only after the deletion. */
    if (must_pause && stream->is_failing && can_pause_without_commit(stream)) {
        for (struct stream_archive *slot = stream->writer.archives;
             slot != NULL; slot = slot->next) {
            archive_leave(&slot->archive);
        }
        stream->turn.is_paused = true;
    }
    if (must_pause != stream->turn.is_paused) {
        stream->turn.is_paused = false;
        enlist(stream)->turn.is_urgent = true;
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

/* ---- early acknowledgements --------------------------------------------- */

/* Whether the next periodic commit can be expected to take a stream's rows. */
static bool is_commit_timely(const struct group_commit *group,
                             const struct stream *stream) {
    if (group->is_failing || group->is_crowded || group->checkpoint.seals ||
        stream->is_failing || stream->turn.must_pause ||
        stream->turn.lock_retry_ms != 0 || stream->writer.unstored != NULL ||
        group->compression.data == stream) {
        return false;
    }
    return (stream->is_busy || !stream->writer.is_stalled) &&
           (!group->is_committing ||
            now_ms(group) - group->started_ms < SLOW_COMMIT_MS);
}

/* Only its first commit shows whether a stream can be written at all. */
bool stream_acknowledge_early(struct stream *stream) {
    const struct group_commit *group = stream->config.group;

    if (!group->acknowledges_early || stream->stats.durable[STREAM_ROWS] == 0 ||
        stream->table != NULL || stream->config.journal != NULL ||
        stream_is_full(stream) || group->waiting_count != 0 ||
        !is_commit_timely(group, stream)) {
        return false;
    }
    stream->turn.acknowledged = stream_mark_input(stream);
    return true;
}

int group_commit_check_acknowledged(struct group_commit *group, bool flushes,
                                    struct fault *fault) {
    const struct stream *failing = NULL;
    bool is_waiting = false;

    for (struct stream *stream = group->streams; stream != NULL;
         stream = stream->turn.next) {
        if (stream_has_synced(stream, stream->turn.acknowledged)) {
            continue;
        }
        if (stream->is_failing) {
            failing = stream;
        } else if (flushes) {
            stream_flush(stream);
        }
        is_waiting |= !stream->is_failing;
    }
    if (is_waiting) {
        return QRES_E_STATE;
    }
    return failing == NULL
               ? QRES_OK
               : fault_set(fault, QRES_E_IO, "%.60s: %s", failing->config.name,
                           failing->failure.reason);
}

/* ---- life cycle --------------------------------------------------------- */

void group_commit_open(struct group_commit *group) {
    (void)uv_timer_init(group->hook->loop, &group->timer);
    group->timer.data = group;
    group->checkpoint.ended_ms = now_ms(group);
    group->is_recovering = checkpoint_begin_recovery(group->state);
    if (group->is_recovering) {
        start_checkpoint(group);
    }
}

void group_commit_tick(struct group_commit *group) {
    /* Only a commit frees the ring, and finds out whether the log is lost. */
    if (!group->is_committing && (group->batch.must_release ||
                                  shared_log_is_touched(&group->batch.log))) {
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
    struct shared_log_writer *log = &group->batch.log;

    if (shared_log_is_lost(log)) {
        checkpoint_deleted_log(group->state, log);
    }
    claim_pool_close(&group->batch.claims);
    name_table_free(&group->batch.claimed);
    shared_log_close(log, log->begin.number == log->end.number);
    if (group->streams != NULL) {
        checkpoint_unlocked_logs(group->state, NULL);
    }
}
