/*
 * submission_store.c: keeps the record of the last submission in a file.
 *
 * Module: recorder/node. Spec: spec/model_history.md 3.
 *
 * The record is overwritten in place, on the loop. That survives a crash of the
 * process at once and needs no free space. The worker syncs it afterwards, so
 * a slow disk does not delay a change. Until a clean stop, the file also names
 * the machine's boot, which reveals a power failure before that sync.
 */
#include <errno.h>
#include <string.h>

#include "base_platform.h"
#include "directories.h"
#include "hook.h"
#include "qres/bits.h"
#include "recorder_node.h"
#include "recorder_node_private.h"
#include "state_file.h"
#include "wall_clock.h"

bool boot_id_read(uint8_t id[BOOT_ID_SIZE]) {
    int file = platform_open("/proc/sys/kernel/random/boot_id", PLATFORM_READ);
    bool is_known;

    if (file < 0) {
        return false;
    }
    is_known = platform_read_at(file, id, BOOT_ID_SIZE, 0) == BOOT_ID_SIZE;
    (void)platform_close(file);
    return is_known;
}

#define DELIVERY_MS 1000 /* allowed for a response to leave the process */

enum { MARKED_SIZE = SUBMISSION_RECORD_SIZE + BOOT_ID_SIZE + 4 };

static void report_unstored(struct submission_store *store) {
    if (!store->is_failing) {
        news("%s/submission: cannot write: %s; a change that is repeated after "
             "a restart may count twice",
             store->directory, strerror(errno));
    }
    store->is_failing = true;
}

static bool open_record_file(struct submission_store *store) {
    if (store->file < 0) {
        store->file =
            platform_open(STATE_PATH("%s/submission", store->directory),
                          PLATFORM_READ_WRITE | PLATFORM_CREATE |
                              PLATFORM_PRIVATE | PLATFORM_NO_FOLLOW);
    }
    return store->file >= 0;
}

void submission_store_save(struct submission_store *store) {
    uint8_t bytes[MARKED_SIZE] = {0};

    submission_record_encode(&store->record, bytes);
    if (!store->is_doubtful) {
        memcpy(bytes + SUBMISSION_RECORD_SIZE, store->boot, BOOT_ID_SIZE);
    }
    qres_store32(bytes + MARKED_SIZE - 4,
                 qres_crc32c(0, bytes, MARKED_SIZE - 4));
    store->delivered_ms = 0;
    if (open_record_file(store) &&
        file_write_at(store->file, bytes, sizeof bytes, 0)) {
        store->is_failing = false;
    } else {
        report_unstored(store);
    }
}

void submission_store_open(struct submission_store *store,
                           const char *directory) {
    uint8_t bytes[MARKED_SIZE] = {0};
    int64_t size;
    bool is_same_boot;

    *store = (struct submission_store){.directory = directory, .file = -1};
    size = open_record_file(store)
               ? platform_read_at(store->file, bytes, sizeof bytes, 0)
               : 0;
    is_same_boot =
        boot_id_read(store->boot) &&
        memcmp(bytes + SUBMISSION_RECORD_SIZE, store->boot, BOOT_ID_SIZE) == 0;
    if (size != 0 && !submission_record_decode(&store->record, bytes)) {
        news("%s/submission is damaged; if the last change is repeated, it may "
             "count twice",
             directory);
    } else {
        store->is_doubtful = size > SUBMISSION_RECORD_SIZE && !is_same_boot;
    }
    submission_store_save(store);
    if (!store->is_failing &&
        (platform_truncate(store->file, sizeof bytes) != 0 ||
         folder_sync_file(store->file) != 0 ||
         platform_sync_directory(directory) != 0)) {
        report_unstored(store);
    }
}

void submission_store_begin(struct submission_store *store,
                            const struct submission_record *record) {
    store->record = *record;
    store->is_doubtful = false;
    submission_store_save(store);
    store->is_unsynced = !store->is_failing;
}

void submission_store_forget(struct submission_store *store) {
    store->record.outcome = OUTCOME_NONE;
    store->delivered_ms = monotonic_ms();
}

void submission_store_forget_values(struct submission_store *store,
                                    size_t size) {
    memset(store->record.fingerprint, 0, size);
    store->delivered_ms = monotonic_ms();
}

void submission_store_tick(struct submission_store *store) {
    if (store->delivered_ms != 0 &&
        monotonic_ms() - store->delivered_ms >= DELIVERY_MS) {
        submission_store_save(store);
    }
}

void submission_store_close(struct submission_store *store) {
    submission_store_tick(store);
    if (store->file >= 0) {
        if (folder_sync_file(store->file) == 0 && !store->is_doubtful &&
            !store->is_failing) {
            (void)platform_truncate(store->file, SUBMISSION_RECORD_SIZE);
        }
        (void)platform_close(store->file);
    }
}
