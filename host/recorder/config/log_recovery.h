/*
 * log_recovery.h: stores the rows of write-ahead logs in their streams' files.
 *
 * Module: recorder/config. Spec: spec/wal.md 6.
 */
#ifndef QRESD_LOG_RECOVERY_H
#define QRESD_LOG_RECOVERY_H

#include "fault.h"

/* Whether STATE/wal has a log that no process has locked. */
bool log_recovery_is_needed(const char *state);
/*
 * Stores the series rows of all logs, then recovers and removes the logs of
 * recorders that crashed. Damage is logged and is not an error. After an error
 * the logs stay readable. It needs memory: see checkpoint_apart().
 */
int log_recovery_run(const char *state, struct fault *fault);

#endif
