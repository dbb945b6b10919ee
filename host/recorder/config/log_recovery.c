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
#include "series_store.h"
#include "tail_link.h"

#define KEPT_PATH_SIZE 4200

struct recovery {
    const char *state;
    bool is_found;
    bool is_abandoned;                /* the log that is being read */
    bool has_series;                  /* the same */
    struct name_table tails;          /* the names of its records so far */
    struct forward_receipts receipts; /* in those records */
    struct fault failure;             /* the first */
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

    if (record->kind == SHARED_LOG_SERIES) {
        recovery->has_series = true;
        return fault_code(
            fault, forward_receipts_add(&recovery->receipts,
                                        series_record_note(record->payload)));
    }
    if (!recovery->is_abandoned || link == 0 ||
        name_table_find(&recovery->tails, name) != NAME_NONE) {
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

static int recover_log(void *context, const char *file, struct fault *fault) {
    struct recovery *all = context;
    struct recovery log = {.state = all->state};
    struct shared_log_selection selection = {.file = file};
    char *path = shared_log_path(all->state, file);
    int lock;

    if (path == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    lock = shared_log_lock(path);
    log.is_abandoned = lock >= 0;
    (void)shared_log_select(log.state, &selection, recover_record, &log,
                            &log.failure);
    if (selection.damage.result != QRES_OK) {
        news("%s", selection.damage.reason);
    }
    if (log.has_series) {
        struct fault of_series = {0};

        if (series_store_checkpoint(log.state, &of_series) != QRES_OK ||
            forward_receipts_save(&log.receipts, log.state, &of_series) !=
                QRES_OK) {
            log.failure = of_series;
        }
    }
    if (lock >= 0 && log.failure.result == QRES_OK) {
        (void)remove_log(path, &selection.damage, &log.failure);
    }
    if (lock >= 0) {
        (void)close(lock);
    }
    if (all->failure.result == QRES_OK) {
        all->failure = log.failure;
    }
    name_table_free(&log.tails);
    forward_receipts_free(&log.receipts);
    free(path);
    return QRES_OK;
}

int log_recovery_run(const char *state, struct fault *fault) {
    struct recovery all = {.state = state};
    int result = shared_log_list(state, recover_log, &all, fault);

    if (result != QRES_OK) {
        return result;
    }
    *fault = all.failure;
    return fault->result;
}
