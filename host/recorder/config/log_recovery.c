/*
 * log_recovery.c: stores the rows of write-ahead logs in their streams' files.
 *
 * Module: recorder/config. Spec: spec/wal.md 6.
 */
#include "log_recovery.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive_paths.h"
#include "forward_receipts.h"
#include "hook.h"
#include "name_table.h"
#include "recorded_names.h"
#include "row_tail.h"
#include "series_log.h"
#include "series_store.h"
#include "tail_link.h"

#define KEPT_PATH_SIZE 4200

struct recovery {
    const char *state;
    bool is_found;
    bool has_series; /* in the log that is being read */
    bool has_live_log;
    struct name_table tails;           /* the names of its records so far */
    struct unstored_streams *unstored; /* or NULL */
    struct fault failure;              /* the first */
};

static int note_abandoned(void *context, const char *file,
                          struct fault *fault) {
    struct recovery *recovery = context;
    char *path = shared_log_path(recovery->state, file);
    int lock = path != NULL ? shared_log_lock(path) : -1;

    (void)fault;
    if (lock >= 0) {
        recovery->is_found = true;
        (void)close(lock);
    }
    free(path);
    return QRES_OK;
}

bool log_recovery_is_needed(const char *state) {
    struct recovery recovery = {.state = state};
    struct fault ignored = {0};

    (void)shared_log_list(state, note_abandoned, &recovery, &ignored);
    return recovery.is_found;
}

/* Locking a tail copies its logged rows into it. */
static int restore_tail(const char *state, const char *name, uint64_t link,
                        struct fault *fault) {
    char *path = archive_path(state, name, NULL);
    struct row_tail tail;
    int result;

    if (path == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    *strrchr(path, ' ') = '\0';
    path[recorded_name_size(path)] = '\0';
    result = row_tail_peek(&tail, path, fault);
    if (result == QRES_OK && row_tail_link(&tail) == link) {
        row_tail_close(&tail);
        result = row_tail_claim(&tail, path, true, fault);
    }
    row_tail_close(&tail);
    free(path);
    return result;
}

static int recover_record(void *context, const struct shared_log_record *record,
                          struct fault *fault) {
    struct recovery *recovery = context;
    const struct qres_cell name = {(const uint8_t *)record->name,
                                   strlen(record->name)};
    uint64_t link = tail_link_of(record);
    struct fault of_tail = {0};

    recovery->has_series |= record->kind != SHARED_LOG_TABLE;
    if (link == 0 || name_table_find(&recovery->tails, name) != NAME_NONE) {
        return QRES_OK;
    }
    if (name_table_add(&recovery->tails, name) == NAME_NONE) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    /* One stream that fails does not hold up the others. */
    if (restore_tail(recovery->state, record->name, link, &of_tail) !=
        QRES_OK) {
        (void)fault_set(&recovery->failure, of_tail.result, "%.*s: %s",
                        (int)strcspn(record->name, " "), record->name,
                        of_tail.reason);
    }
    return QRES_OK;
}

/* A damaged log is kept for inspection, under a name that readers ignore. */
static int remove_log(const char *path, const struct fault *damage,
                      struct fault *fault) {
    char kept[KEPT_PATH_SIZE];

    if (damage->result == QRES_OK) {
        return unlink(path) == 0
                   ? QRES_OK
                   : fault_system(fault, "cannot remove a recovered log");
    }
    (void)snprintf(kept, sizeof kept, "%s.damaged", path);
    if (rename(path, kept) != 0) {
        return fault_system(fault, "cannot rename a damaged log");
    }
    news("the intact rows were recovered, and the damaged log is now %s; check "
         "the disk, then delete that file",
         kept);
    return QRES_OK;
}

const struct fault *unstored_streams_find(const struct unstored_streams *list,
                                          const char *stream) {
    for (unsigned i = 0; i < list->count; i++) {
        if (strcmp(list->names[i], stream) == 0) {
            return &list->faults[i];
        }
    }
    return NULL;
}

static void list_unstored(const struct series_log *log,
                          struct unstored_streams *list) {
    for (uint32_t i = 0; i < log->names.count; i++) {
        if (log->streams.items[i].failure.result == QRES_OK) {
            continue;
        }
        if (list->count == UNSTORED_COUNT_MAX) {
            list->count = 0;
            return;
        }
        (void)snprintf(list->names[list->count], STREAM_NAME_SIZE, "%s",
                       (const char *)name_table_at(&log->names, i).text);
        list->faults[list->count++] = log->streams.items[i].failure;
    }
}

static int save_receipts(const struct series_log *log, const char *state,
                         struct fault *fault) {
    struct forward_receipts receipts = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < log->streams.count && result == QRES_OK; i++) {
        const struct logged_stream *stream = &log->streams.items[i];

        if (stream->failure.result == QRES_OK) {
            result = forward_receipts_add(&receipts,
                                          qres_buffer_view(&stream->notes));
        }
    }
    if (result == QRES_OK) {
        result = forward_receipts_save(&receipts, state, fault);
    }
    forward_receipts_free(&receipts);
    return fault_code(fault, result);
}

/* Covers all logs. Its error replaces an earlier one, with its streams. */
static void store_logged_series(struct recovery *recovery) {
    struct series_log log;
    struct fault fault = {0};
    struct fault of_streams = {0};

    if (series_log_read(&log, recovery->state, NULL, &fault) == QRES_OK) {
        (void)series_store_checkpoint_log(&log, recovery->state, &of_streams);
        (void)save_receipts(&log, recovery->state, &fault);
    }
    if (recovery->has_live_log && log.damage.result != QRES_OK) {
        news("%s", log.damage.reason);
    }
    if (fault.result != QRES_OK || of_streams.result != QRES_OK) {
        recovery->failure = fault.result != QRES_OK ? fault : of_streams;
        if (recovery->unstored != NULL) {
            recovery->unstored->count = 0;
        }
        if (recovery->unstored != NULL && fault.result == QRES_OK) {
            list_unstored(&log, recovery->unstored);
        }
    }
    series_log_free(&log);
}

static int recover_log(void *context, const char *file, struct fault *fault) {
    struct recovery *all = context;
    struct recovery log = {.state = all->state, .unstored = all->unstored};
    struct shared_log_selection selection = {.file = file};
    char *path = shared_log_path(all->state, file);
    int lock;

    if (path == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    lock = shared_log_lock(path);
    if (lock < 0) {
        all->has_live_log = true;
        free(path);
        return QRES_OK;
    }
    (void)shared_log_select(log.state, &selection, recover_record, &log,
                            &log.failure);
    if (selection.damage.result != QRES_OK) {
        news("%s", selection.damage.reason);
    }
    if (log.has_series) {
        store_logged_series(&log);
    }
    if (log.failure.result == QRES_OK) {
        (void)remove_log(path, &selection.damage, &log.failure);
    }
    (void)close(lock);
    if (all->failure.result == QRES_OK) {
        all->failure = log.failure;
    }
    name_table_free(&log.tails);
    free(path);
    return QRES_OK;
}

int log_recovery_run(const char *state, struct unstored_streams *unstored,
                     struct fault *fault) {
    struct recovery all = {.state = state, .unstored = unstored};

    RETURN_IF_ERROR(shared_log_list(state, recover_log, &all, fault));
    if (all.has_live_log) {
        store_logged_series(&all);
    }
    *fault = all.failure;
    return fault->result;
}
