/*
 * run_result.h: what a run came to, and its exit code.
 *
 * Program: qresd.
 */
#ifndef QRESD_RUN_RESULT_H
#define QRESD_RUN_RESULT_H

#include "recorder_source.h"

/* Says what is safe; 3 if something is not. */
int run_result_say(const struct source *sources, size_t count);
/* 3 if a stream showed no row, and nobody stopped it. */
int run_result_of_test(const struct source *sources, size_t count,
                       bool is_stopped);

#endif
