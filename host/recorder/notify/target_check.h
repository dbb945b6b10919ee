/*
 * target_check.h: sends a test notification to every target, past the queue.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md 5.
 */
#ifndef QRES_HOST_TARGET_CHECK_H
#define QRES_HOST_TARGET_CHECK_H

#include "notifier.h"

struct target_result {
    struct notify_delivery delivery;
    bool is_pending; /* the back end holds the delivery, even after a timeout */
    bool is_unconfirmed;
    char error[400]; /* empty: delivered */
};

/* Starts zeroed, and must outlive the targets. */
struct target_check {
    struct target_result results[NOTIFY_TARGET_MAX]; /* like the targets */
    /* Called from the loop; may be set to NULL while the check runs. */
    void (*on_done)(const struct target_check *check);
    void *context;
    bool is_running;
    struct notifier *notifier;
    uv_timer_t timer;
    uint64_t deadline_ms;
};

/* Starts a check that is not running. It ends within 30 s. */
void target_check_start(struct target_check *check, struct notifier *notifier,
                        uv_loop_t *loop);

/* Logs a warning if the command of `exec` cannot be run. Accepts NULL. */
void target_check_program(const char *exec);

#endif
