/*
 * notify_file.c: keeps the queue of one recorder in STATE/alerts/queue-N.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 6.
 */
#include "notify_queue.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "hook.h"
#include "state_file.h"
#include "wall_clock.h"

#define QUEUE_PATH(file, slot)                                                 \
    STATE_PATH("%s/alerts/queue-%u", (file)->state, slot)
#define SLOT_COUNT        64
#define COMPACTION_SIZE   131072
#define REWRITE_RETRY_MS  5000
#define SLICE_ENTRY_COUNT 4000

static int lock_slot(const struct notify_file *file, unsigned slot,
                     struct fault *fault) {
    return state_file_lock(
        STATE_PATH("%s/alerts/.lock-queue-%u", file->state, slot), "locked",
        fault);
}

static int keep_slot(struct notify_file *file, unsigned slot, int lock) {
    file->path = strdup(QUEUE_PATH(file, slot));
    file->lock = lock;
    if (file->path == NULL) {
        (void)close(lock);
        return QRES_E_MEMORY;
    }
    return QRES_OK;
}

static bool is_vacant(const char *path) {
    struct stat status;

    return stat(path, &status) != 0 ||
           time(NULL) - status.st_mtime > ALERT_EXPIRY_S;
}

static int claim_slot(struct notify_file *file, struct fault *fault) {
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        const char *path = QUEUE_PATH(file, slot);
        struct fault cause = {0};
        int lock =
            is_vacant(path) ? lock_slot(file, slot, &cause) : QRES_E_STATE;

        if (lock >= 0 && is_vacant(path)) {
            return fault_code(fault, keep_slot(file, slot, lock));
        }
        if (lock >= 0) {
            (void)close(lock);
        } else if (lock != QRES_E_STATE) {
            return fault_set(fault, lock, "%s", cause.reason);
        }
    }
    return fault_set(fault, QRES_E_STATE,
                     "%u other recorders have queues in this state directory",
                     SLOT_COUNT);
}

/* Moves the queue's `records` to the end of `out`. */
static void take_records(struct notify_queue *queue, struct qres_buffer *out) {
    queue->lacks_records |= qres_buffer_put(out, queue->records.data,
                                            queue->records.size) != QRES_OK;
    queue->records.size = 0;
}

static void write_image(struct notify_file *file) {
    struct qres_buffer *text = &file->image;
    struct fault fault = {0};

    if (file->queue->lacks_records ||
        qres_buffer_put(text, file->tail.data, file->tail.size) != QRES_OK) {
        (void)fault_memory(&fault);
    }
    file->is_stale =
        fault.result != QRES_OK ||
        (file->path == NULL && claim_slot(file, &fault) != QRES_OK) ||
        state_file_write(file->path, 0, qres_buffer_view(text), &fault) !=
            QRES_OK;
    if (file->is_stale && !file->has_warned) {
        news("cannot save the notification queue, will retry; delivery "
             "continues from memory: %s",
             fault.reason);
    }
    file->has_warned = file->is_stale;
    file->retry_ms = file->is_stale ? monotonic_ms() + REWRITE_RETRY_MS : 0;
    file->size = file->compacted_size = text->size;
    qres_buffer_free(text);
    qres_buffer_free(&file->tail);
    qres_buffer_free(&file->queue->records);
}

/*
 * Entries may change between the calls. Each record sets values, so repeating
 * all changes after the entries yields the latest ones.
 */
static void continue_rewrite(struct notify_file *file) {
    if (file->image.size == 0) {
        notify_print_start(file->queue, file->owner);
    }
    notify_print_entries(file->queue, SLICE_ENTRY_COUNT);
    take_records(file->queue, &file->image);
    if (file->queue->unprinted == NULL || file->queue->lacks_records) {
        write_image(file);
    }
}

static void rewrite_queue(struct notify_file *file) {
    file->image.size = file->tail.size = 0;
    do {
        continue_rewrite(file);
    } while (file->image.size != 0);
}

/* Returns whether the file belongs to this recorder. */
static bool read_queue(struct notify_file *file, const char *path,
                       bool must_load) {
    struct string_array lines = {0};
    struct fault fault = {0};
    int result = checked_lines_read(path, &lines, &fault);
    bool is_readable = result == QRES_OK || result == QRES_E_CHECKSUM;
    bool is_own =
        is_readable && notify_records_match(file->queue, file->owner, &lines);

    if (!is_readable) {
        news("cannot read the notification queue: %s", fault.reason);
    }
    if (is_own && must_load) {
        size_t lost_count = notify_records_load(file->queue, &lines);

        if (result != QRES_OK) {
            news("warning: %s: skipped incomplete or damaged records", path);
        }
        if (lost_count != 0) {
            news("warning: notifications discarded because their target was "
                 "removed: %zu",
                 lost_count);
        }
    }
    string_array_free(&lines);
    return is_own;
}

/* The first look takes no lock, which could hide the file from its owner. */
static void adopt_slot(struct notify_file *file, unsigned slot) {
    const char *path = QUEUE_PATH(file, slot);
    struct fault ignored = {0};
    int lock = platform_exists(path) && read_queue(file, path, false)
                   ? lock_slot(file, slot, &ignored)
                   : QRES_E_STATE;

    if (lock == QRES_E_STATE) {
        file->has_neighbours |= !is_vacant(path);
        return;
    }
    /* A read-only disk prevents the lock, but must not prevent delivery. */
    if (read_queue(file, path, true) && lock >= 0) {
        if (file->queue->lane_count != 0 && file->path == NULL) {
            (void)keep_slot(file, slot, lock);
            return;
        }
        if (file->path != NULL) {
            rewrite_queue(file);
        }
        if (!file->is_stale) {
            (void)unlink(path);
        }
    }
    if (lock >= 0) {
        (void)close(lock);
    }
}

void notify_file_open(struct notify_file *file) {
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        adopt_slot(file, slot);
    }
    if (file->queue->lane_count != 0) {
        rewrite_queue(file);
    }
}

void notify_file_repair(struct notify_file *file) {
    file->is_stale = true;
    if (monotonic_ms() >= file->retry_ms) {
        rewrite_queue(file);
    }
}

void notify_file_append(struct notify_file *file) {
    struct qres_buffer *records = &file->queue->records;
    int fd = -1;

    file->is_stale |= file->queue->lacks_records;
    if (records->size == 0) {
        return;
    }
    if (!file->is_stale) {
        fd = open(file->path, O_WRONLY | O_APPEND | O_CLOEXEC);
    }
    file->is_stale = fd < 0 || write(fd, records->data, records->size) !=
                                   (ssize_t)records->size;
    if (fd >= 0) {
        (void)close(fd);
    }
    file->size += records->size;
    if (file->image.size != 0) {
        take_records(file->queue, &file->tail);
    }
    records->size = 0;
    if (file->is_stale) {
        notify_file_repair(file);
    }
}

static void on_sync_work(uv_work_t *work) {
    struct notify_file *file = work->data;

    file->is_synced = hook_sync_file(file->path);
}

static void start_sync(struct notify_file *file, uv_loop_t *loop);

static void on_sync_done(uv_work_t *work, int status) {
    struct notify_file *file = work->data;

    file->is_syncing = false;
    if (status != 0 || !file->is_synced) {
        notify_file_repair(file);
    }
    start_sync(file, work->loop);
}

static void start_sync(struct notify_file *file, uv_loop_t *loop) {
    if (file->needs_sync && !file->is_syncing && !file->is_stale) {
        file->needs_sync = false;
        file->work.data = file;
        file->is_syncing =
            uv_queue_work(loop, &file->work, on_sync_work, on_sync_done) == 0;
    }
}

/* After a restart, a stale file would send old states after newer ones. */
static void discard_if_outdated(const struct notify_file *file) {
    if (file->is_stale && file->path != NULL &&
        file->queue->waiting_count == 0) {
        (void)unlink(file->path);
    }
}

void notify_file_maintain(struct notify_file *file, uv_loop_t *loop) {
    notify_file_append(file);
    if (file->is_stale) {
        notify_file_repair(file);
    } else if (file->size > COMPACTION_SIZE + 2 * file->compacted_size) {
        continue_rewrite(file);
    }
    discard_if_outdated(file);
    start_sync(file, loop);
}

void notify_file_close(struct notify_file *file) {
    bool is_needed;

    notify_history_expire(file->queue, 1000 * wall_clock_s());
    is_needed = file->queue->count != 0 || file->queue->histories.count != 0;
    for (size_t i = 0; i < file->queue->lane_count; i++) {
        is_needed |= file->queue->lanes[i].problem[0] != '\0';
    }
    if (is_needed) {
        rewrite_queue(file);
        discard_if_outdated(file);
    } else if (file->path != NULL) {
        (void)unlink(file->path);
    }
    if (file->path != NULL) {
        (void)close(file->lock);
    }
    free(file->path);
    qres_buffer_free(&file->image);
    qres_buffer_free(&file->tail);
}
