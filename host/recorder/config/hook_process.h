/*
 * hook_process.h: one run of the `exec` program.
 *
 * Program: qresd. Its standard error goes through a pipe into the log, so a
 * program that hangs does not hold the recorder's own standard error open.
 */
#ifndef QRESD_HOOK_PROCESS_H
#define QRESD_HOOK_PROCESS_H

#include "hook.h"

/* Starts words[0] and counts it in hook->running; logs any failure. */
void hook_process_start(struct hook *hook, char **words);

/* Lets the loop end without waiting for the programs that still run. */
void hook_process_detach_all(struct hook *hook);

#endif
