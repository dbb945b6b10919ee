/*
 * coding.h: rows are coded by a process of their own.
 *
 * Program: qresd. That takes some megabytes for a moment, which the recorder
 * would keep for ever.
 */
#ifndef QRESD_CODING_H
#define QRESD_CODING_H

#include "archive.h"
#include "log_recovery.h"

#define CODING_OPTION "--code" /* PATH SIZE NAMES; the tail is standard input */

/* The recorder's side, of any thread. */
archive_coder code_apart;
/* The other process. Returns its exit code. */
int code_here(const char *path, const char *size, const char *names);

#define CHECKPOINT_OPTION "--checkpoint-logs" /* STATE */

/* The same two sides for log_recovery_run(). */
int checkpoint_apart(const char *state, struct unstored_streams *unstored,
                     struct fault *fault);
int checkpoint_here(const char *state);

#endif
