/*
 * log_checkpoint.c: stores logged rows in their streams' files.
 *
 * Module: recorder/config. Spec: spec/wal.md 6.
 */
#include "log_checkpoint.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base_collections.h"
#include "damage_report.h"
#include "expected_files.h"
#include "file_wal.h"
#include "hook.h"
#include "own_program.h"
#include "replica_forward.h"
#include "series_log.h"
#include "series_store.h"
#include "space_reserve.h"
#include "stream_catalog.h"
#include "sync_batch.h"
#include "wall_clock.h"

#define LOGS_OPTION  "--checkpoint-logs" /* STATE */
#define CODE_OPTION  "--code" /* PATH SIZE NAMES; the tail is standard input */
#define START_OPTION "--recover-logs" /* STATE */

/* With less, deferring a recovery would save little time. */
#define DEFERRED_STREAMS_MIN 8
#define DEFERRED_SIZE_MIN    ((size_t)1 << 20)

/* ---- the report --------------------------------------------------------- */

/* "oven" for "oven", "oven.text" and "oven.hours/FILE". */
static void name_owner(const char *name, char out[STREAM_NAME_SIZE]) {
    char *suffix;

    (void)snprintf(out, STREAM_NAME_SIZE, "%.*s", (int)strcspn(name, "/"),
                   name);
    while ((suffix = strrchr(out, '.')) != NULL &&
           (strcmp(suffix, ".text") == 0 || strcmp(suffix, ".hours") == 0)) {
        *suffix = '\0';
    }
}

const struct fault *checkpoint_failure(const struct checkpoint_report *report,
                                       const char *stream) {
    char owner[STREAM_NAME_SIZE];

    if (report->count == 0) {
        return report->fault.result != QRES_OK ? &report->fault : NULL;
    }
    name_owner(stream, owner);
    for (unsigned i = 0; i < report->count; i++) {
        if (strcmp(report->names[i], owner) == 0) {
            return &report->faults[i];
        }
    }
    return NULL;
}

/* `name` is that of a record, or NULL if the result concerns all streams. */
static void note_result(struct checkpoint_report *report, const char *name,
                        const struct fault *fault) {
    if (fault->result == QRES_OK ||
        (name != NULL && checkpoint_failure(report, name) != NULL)) {
        return;
    }
    if (name == NULL || report->count == UNSTORED_COUNT_MAX) {
        report->fault = *fault;
        report->count = 0;
        return;
    }
    (void)fault_set(&report->fault, fault->result, "%.*s: %s",
                    (int)strcspn(name, " "), name, fault->reason);
    name_owner(name, report->names[report->count]);
    report->faults[report->count++] = *fault;
}

/* ---- the two outputs ---------------------------------------------------- */

struct logged_tails {
    struct name_table names;
    ARRAY(struct qres_buffer) records; /* by the number of the name */
};

static int add_table_record(void *context,
                            const struct shared_log_record *record,
                            struct fault *fault) {
    struct logged_tails *tails = context;
    const struct qres_cell name = {(const uint8_t *)record->name,
                                   strlen(record->name)};
    uint32_t number = name_table_add(&tails->names, name);

    return number != NAME_NONE &&
                   ARRAY_PAD(&tails->records, number + 1) == QRES_OK
               ? tail_link_keep(&tails->records.items[number], record, fault)
               : fault_memory(fault);
}

static void store_tail(const char *state, const char *name,
                       const struct qres_buffer *records,
                       const struct sync_batch *sync,
                       struct checkpoint_report *report) {
    char *path =
        STATE_PATH("%s/archive/%.*s", state, (int)strcspn(name, " "), name);
    uint64_t link = tail_link_of(name);
    struct fault fault = {0};

    if (link != 0) {
        bool is_covered = sync_batch_covers(sync, path);

        path[recorded_name_size(path)] = '\0';
        (void)row_tail_checkpoint(path, link, records, is_covered, &fault);
    }
    note_result(report, name, &fault);
}

static void confirm_stored_tails(const char *state,
                                 const struct name_table *names,
                                 const struct checkpoint_report *report) {
    for (uint32_t i = 0; i < names->count; i++) {
        const char *name = (const char *)name_table_at(names, i).text;
        char *path =
            STATE_PATH("%s/archive/%.*s", state, (int)strcspn(name, " "), name);

        if (tail_link_of(name) != 0 &&
            checkpoint_failure(report, name) == NULL) {
            path[recorded_name_size(path)] = '\0';
            expected_confirm_tail(path, tail_link_of(name));
        }
    }
}

static void store_logged_tables(const char *state,
                                struct shared_log_selection *selection,
                                struct checkpoint_report *report) {
    struct logged_tails tails = {0};
    struct sync_batch sync;
    struct fault fault = {0};

    selection->kind = SHARED_LOG_TABLE;
    (void)shared_log_select(state, selection, add_table_record, &tails, &fault);
    sync =
        sync_batch_open(STATE_PATH("%s/archive", state), tails.records.count);
    for (uint32_t i = 0; i < tails.records.count; i++) {
        if (fault.result == QRES_OK) {
            store_tail(state, (const char *)name_table_at(&tails.names, i).text,
                       &tails.records.items[i], &sync, report);
        }
        qres_buffer_free(&tails.records.items[i]);
    }
    (void)sync_batch_commit(&sync, &fault);
    note_result(report, NULL, &fault);
    sync_batch_close(&sync);
    confirm_stored_tails(state, &tails.names, report);
    ARRAY_FREE(&tails.records);
    name_table_free(&tails.names);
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

static void store_logged_series(const char *state, struct fault *damage,
                                struct checkpoint_report *report) {
    struct series_log log;
    struct fault fault = {0};

    if (series_store_checkpoint(&log, state, &fault) == QRES_OK &&
        log.streams.count != 0) {
        (void)save_receipts(&log, state, &fault);
    }
    note_result(report, NULL, &fault);
    for (uint32_t i = 0; i < log.streams.count; i++) {
        note_result(report, (const char *)name_table_at(&log.names, i).text,
                    &log.streams.items[i].failure);
    }
    *damage = log.damage.result != QRES_OK ? log.damage : *damage;
    series_log_free(&log);
}

/* ---- logs without a recorder -------------------------------------------- */

struct claimed_log {
    char file[16];
    int lock;
};

struct claimed_logs {
    const char *state;
    ARRAY(struct claimed_log) list;
};

static int claim_log(void *context, const char *file, struct fault *fault) {
    struct claimed_logs *logs = context;
    struct claimed_log log;

    RETURN_IF_ERROR(fault_code(fault, ARRAY_RESERVE(&logs->list, 1)));
    (void)snprintf(log.file, sizeof log.file, "%s", file);
    log.lock = shared_log_lock(SHARED_LOG_PATH(logs->state, file));
    return log.lock >= 0 ? ARRAY_PUSH(&logs->list, log) : QRES_OK;
}

/* Returns whether there were any. */
static bool release_logs(struct claimed_logs *logs) {
    bool has_logs = logs->list.count != 0;

    for (size_t i = 0; i < logs->list.count; i++) {
        (void)close(logs->list.items[i].lock);
    }
    ARRAY_FREE(&logs->list);
    return has_logs;
}

static int require_stored(void *context, const struct shared_log_record *record,
                          struct fault *fault) {
    (void)fault;
    return checkpoint_failure(context, record->name) == NULL ? QRES_OK
                                                             : QRES_E_STATE;
}

/* A damaged log is kept for inspection, under a name that readers ignore. */
static int remove_log(const char *path, const struct fault *damage,
                      struct fault *fault) {
    const char *kept = STATE_PATH("%s.damaged", path);

    expected_settle(EXPECTED_LOG, path);
    if (!expected_remove(EXPECTED_LOG, path)) {
        return fault_system(fault, "cannot remove a recovered log");
    }
    if (damage->result == QRES_OK) {
        return unlink(path) == 0
                   ? QRES_OK
                   : fault_system(fault, "cannot remove a recovered log");
    }
    if (rename(path, kept) != 0) {
        return fault_system(fault, "cannot rename a damaged log");
    }
    news("the intact rows were recovered, and the damaged log is now %s; check "
         "the disk, then delete that file",
         kept);
    return QRES_OK;
}

struct log_survey {
    struct name_table names;
    size_t size;
};

static int survey_record(void *context, const struct shared_log_record *record,
                         struct fault *fault) {
    struct log_survey *survey = context;

    survey->size += record->payload.size;
    return name_table_add(&survey->names, qres_cell_of(record->name)) !=
                   NAME_NONE
               ? QRES_OK
               : fault_memory(fault);
}

/*
 * The last commit of a log may be readable without being durable. Sequences,
 * read positions and forwarding receipts of the new run will rely on it.
 */
static bool defer_recovery(const struct claimed_logs *logs) {
    struct shared_log_selection all = {0};
    struct log_survey survey = {0};
    bool can_defer =
        shared_log_select(logs->state, &all, survey_record, &survey,
                          &(struct fault){0}) == QRES_OK &&
        all.damage.result == QRES_OK &&
        (survey.names.count >= DEFERRED_STREAMS_MIN ||
         survey.size >= DEFERRED_SIZE_MIN);

    name_table_free(&survey.names);
    for (size_t i = 0; i < logs->list.count && can_defer; i++) {
        can_defer = shared_log_secure(logs->list.items[i].lock);
    }
    return can_defer;
}

static void store_logs(const char *state, bool may_defer,
                       struct checkpoint_report *report) {
    struct claimed_logs logs = {.state = state};
    struct shared_log_selection all = {0};

    (void)shared_log_list(state, claim_log, &logs, &report->fault);
    if (logs.list.count != 0) {
        struct damage_list gaps = {0};

        (void)log_gaps_find(state, true, &gaps, &(struct fault){0});
        ARRAY_FREE(&gaps);
    }
    if (may_defer && report->fault.result == QRES_OK && defer_recovery(&logs)) {
        report->is_deferred = release_logs(&logs);
        return;
    }
    store_logged_tables(state, &all, report);
    store_logged_series(state, &all.damage, report);
    if (all.damage.result != QRES_OK) {
        news("%s", all.damage.reason);
        damage_record_error(state, &all.damage);
    }
    for (size_t i = 0; i < logs.list.count; i++) {
        struct shared_log_selection one = {.file = logs.list.items[i].file};
        struct fault fault = {0};

        if ((report->fault.result == QRES_OK && all.damage.result == QRES_OK) ||
            shared_log_select(state, &one, require_stored, report, &fault) ==
                QRES_OK) {
            (void)remove_log(SHARED_LOG_PATH(state, one.file), &one.damage,
                             &fault);
        }
        note_result(report, NULL, &fault);
    }
    (void)release_logs(&logs);
}

/* ---- the child process -------------------------------------------------- */

static void run_checkpoint_job(const char *const *arguments, int tail,
                               struct checkpoint_report *report) {
    if (tail < 0) {
        store_logs(arguments[1], strcmp(arguments[0], START_OPTION) == 0,
                   report);
        /* An import can fill the disk before the next maintenance. */
        if (space_reserve_is_needed(arguments[1])) {
            space_reserve_grow(arguments[1], false);
        }
    } else {
        (void)archive_code(arguments[1], tail, strtoull(arguments[2], NULL, 10),
                           arguments[3], &report->fault);
    }
}

bool checkpoint_run_child(int argc, char **argv) {
    bool has_tail = argc == 5 && strcmp(argv[1], CODE_OPTION) == 0;
    struct checkpoint_report report = {0};

    if (!has_tail && (argc != 3 || (strcmp(argv[1], LOGS_OPTION) != 0 &&
                                    strcmp(argv[1], START_OPTION) != 0))) {
        return false;
    }
    (void)wall_clock_set(getenv(WALL_CLOCK_NAME));
    run_checkpoint_job((const char *const *)argv + 1,
                       has_tail ? STDIN_FILENO : -1, &report);
    (void)fwrite(&report, sizeof report, 1, stdout);
    return true;
}

/*
 * The child finishes even if the recorder is killed: its work is short, and it
 * holds the locks it needs. If it cannot start, this process does the work.
 */
static void run_apart(const char *const *arguments, int tail,
                      struct checkpoint_report *report) {
    char program[OWN_PROGRAM_SIZE];
    ssize_t got = own_program(program);

    if (got == 0) {
        got = child_run(program, OWN_PROGRAM_NAME, arguments, tail, report,
                        sizeof *report);
    }
    if (got == (ssize_t)sizeof *report) {
        return;
    }
    memset(report, 0, sizeof *report);
    if (got < 0) {
        run_checkpoint_job(arguments, tail, report);
    } else {
        (void)fault_set(&report->fault, QRES_E_STATE,
                        "the %s process exited unexpectedly; check the system "
                        "log for an out-of-memory kill, or else report this "
                        "bug",
                        tail < 0 ? "checkpoint" : "compression");
    }
}

void checkpoint_logs(const char *state, struct checkpoint_report *report) {
    run_apart((const char *[]){LOGS_OPTION, state, NULL}, -1, report);
}

/* Returns whether the checkpoint was deferred. */
static bool recover_logs(const char *option, const char *state,
                         struct checkpoint_report *report) {
    struct claimed_logs logs = {.state = state};
    struct checkpoint_report own = {0};

    (void)shared_log_list(state, claim_log, &logs, &(struct fault){0});
    if (release_logs(&logs)) {
        run_apart((const char *[]){option, state, NULL}, -1, &own);
    }
    if (report != NULL) {
        *report = own;
    } else if (own.fault.result != QRES_OK) {
        news("cannot checkpoint the write-ahead log: %s; its rows stay "
             "readable, and recovery will be retried",
             own.fault.reason);
    }
    return own.is_deferred;
}

void checkpoint_unlocked_logs(const char *state,
                              struct checkpoint_report *report) {
    (void)recover_logs(LOGS_OPTION, state, report);
}

bool checkpoint_begin_recovery(const char *state) {
    return recover_logs(START_OPTION, state, NULL);
}

void checkpoint_deleted_log(const char *state, struct shared_log_writer *log) {
    struct shared_log_selection one = {.file = log->file, .fd = &log->fd};
    bool is_intact = shared_log_salvage(log, state);

    store_logged_tables(state, &one, &(struct checkpoint_report){0});
    news("the write-ahead log %s was deleted, moved or damaged, %s", log->path,
         is_intact ? "but its rows were saved" : "so its rows may be lost");
    if (!is_intact && access(state, F_OK) == 0) {
        (void)damage_record(
            state,
            damage_report_make(DAMAGE_LOST, STATE_PATH("wal/%s", log->file),
                               "the write-ahead log was damaged while in use, "
                               "so acknowledged rows may be lost"),
            &(struct fault){0});
    }
    shared_log_close(log, false);
}

int checkpoint_compress(const char *path, int tail, uint64_t size,
                        const char *names, struct fault *fault) {
    struct checkpoint_report report;
    char number[24];

    (void)snprintf(number, sizeof number, "%" PRIu64, size);
    run_apart((const char *[]){CODE_OPTION, path, number, names, NULL}, tail,
              &report);
    *fault = report.fault;
    return fault->result;
}
