/*
 * log_checkpoint.h: moves rows from the write-ahead log into files.
 *
 * Module: recorder/config. Spec: spec/wal.md 6. A child process does the work,
 * because the recorder would keep the memory that it needs. The functions wait
 * for that process, and any thread may call them.
 */
#ifndef QRES_HOST_LOG_CHECKPOINT_H
#define QRES_HOST_LOG_CHECKPOINT_H

#include <stdbool.h>

#include "day_files.h"
#include "state_paths.h"

#define UNSTORED_COUNT_MAX 16

struct checkpoint_report {
    struct fault fault;
    unsigned count; /* 0 unless it failed only for the following streams */
    char names[UNSTORED_COUNT_MAX][STREAM_NAME_SIZE];
    struct fault faults[UNSTORED_COUNT_MAX];
    bool is_deferred; /* see checkpoint_begin_recovery() */
};

/* Why rows of a stream may not have been stored, or NULL. */
const struct fault *checkpoint_failure(const struct checkpoint_report *report,
                                       const char *stream);

/*
 * Stores the rows of all logs, and removes the logs that no recorder has locked
 * unless their rows failed. Damage is logged and is not an error.
 */
void checkpoint_logs(const char *state, struct checkpoint_report *report);
/* The same, if a log is unlocked. Without `report`, errors are logged. */
void checkpoint_unlocked_logs(const char *state,
                              struct checkpoint_report *report);
/*
 * At the start: recovers small or damaged logs that are unlocked. Other logs
 * are only made durable, so that new rows can follow theirs. It then returns
 * true, and the caller runs checkpoint_logs() while it records.
 */
bool checkpoint_begin_recovery(const char *state);
/* Saves the remains of a lost log, records any loss, and closes the log. */
void checkpoint_deleted_log(const char *state, struct shared_log_writer *log);
archive_coder checkpoint_compress;

/* For main(): if this is the child process, does its work and returns true. */
bool checkpoint_run_child(int argc, char **argv);

#endif
