/*
 * submission_store.c: keeps the record of the last submission in a file.
 *
 * Module: recorder/node. Spec: spec/model_history.md 3.
 *
 * The record is overwritten in place, on the loop. That survives a crash of the
 * process at once and needs no free space. The worker syncs it afterwards, so
 * a slow disk does not delay a change.
 */
#include "hook.h"
#include "recorder_node.h"

#ifdef QRES_HAVE_SODIUM

#include <errno.h>
#include <string.h>

#include "directories.h"
#include "recorder_node_private.h"
#include "state_file.h"
#include "wall_clock.h"

#define DELIVERY_MS 1000 /* allowed for a response to leave the process */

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
    uint8_t bytes[SUBMISSION_RECORD_SIZE];

    submission_record_encode(&store->record, bytes);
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
    uint8_t bytes[SUBMISSION_RECORD_SIZE] = {0};

    *store = (struct submission_store){.directory = directory, .file = -1};
    if (open_record_file(store) &&
        platform_read_at(store->file, bytes, sizeof bytes, 0) != 0 &&
        !submission_record_decode(&store->record, bytes)) {
        news("%s/submission is damaged; if the last change is repeated, it may "
             "count twice",
             directory);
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
    submission_store_save(store);
    store->is_unsynced = !store->is_failing;
}

void submission_store_forget(struct submission_store *store) {
    store->record.outcome = OUTCOME_NONE;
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
        (void)folder_sync_file(store->file);
        (void)platform_close(store->file);
    }
}

#endif
