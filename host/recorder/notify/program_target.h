/*
 * program_target.h: delivers notifications to the `exec` program.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 7.
 */
#ifndef QRES_HOST_PROGRAM_TARGET_H
#define QRES_HOST_PROGRAM_TARGET_H

#include "notification.h"

struct hook;

/*
 * Sets all of `target` but its classes; false without memory. `exec` must
 * outlive it. No shell is involved; see "Quoted words" in base_cli.h.
 */
bool program_target_open(struct notify_target *target, const struct hook *hook,
                         const char *exec, bool retries);

#endif
