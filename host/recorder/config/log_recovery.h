/*
 * log_recovery.h: stores the rows of write-ahead logs in their streams' files.
 *
 * Module: recorder/config. Spec: spec/wal.md 6.
 */
#ifndef QRESD_LOG_RECOVERY_H
#define QRESD_LOG_RECOVERY_H

#include "fault.h"
#include "stream_name.h"

#define UNSTORED_COUNT_MAX 16

/* Empty unless a checkpoint failed only for the series of these streams. */
struct unstored_streams {
    unsigned count;
    char names[UNSTORED_COUNT_MAX][STREAM_NAME_SIZE];
    struct fault faults[UNSTORED_COUNT_MAX];
};

/* NULL if the stream is not listed. */
const struct fault *unstored_streams_find(const struct unstored_streams *list,
                                          const char *stream);

/* Whether STATE/wal has a log that no process has locked. */
bool log_recovery_is_needed(const char *state);
/*
 * Stores the series rows of all logs, then recovers and removes the logs of
 * recorders that crashed. Damage is logged and is not an error. After an error
 * the logs stay readable. It needs memory: see checkpoint_apart(). `unstored`
 * may be NULL.
 */
int log_recovery_run(const char *state, struct unstored_streams *unstored,
                     struct fault *fault);

#endif
