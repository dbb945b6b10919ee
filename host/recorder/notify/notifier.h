/*
 * notifier.h: turns events into notifications, and delivers them to targets.
 *
 * Module: recorder/notify. Spec: spec/notifications.md.
 */
#ifndef QRES_HOST_NOTIFIER_H
#define QRES_HOST_NOTIFIER_H

#include "hook.h"
#include "message_text.h"
#include "notify_queue.h"

struct settings;

#define NOTIFY_RETRY_MIN_MS UINT64_C(10000)

/* Since the last success of a target whose type backs off. */
struct target_backoff {
    unsigned round_count;      /* failures that have doubled the delay */
    unsigned fresh_count;      /* notifications whose first attempt failed */
    enum failure_scope scope;  /* of the last failure */
    bool has_spent_extra;      /* in this round */
    uint64_t trusted_until_ms; /* the server has accepted the login */
};

/* A target, with its running attempts and the counts of this run. */
struct notifier_target {
    struct notify_target config;
    char name[24]; /* "ntfy", "ntfy-2" */
    struct notifier *notifier;
    size_t lane;
    struct notify_attempt *attempts; /* oldest first */
    unsigned running;
    bool has_failed;     /* its last attempt has */
    bool is_unconfirmed; /* a delivery since its last success was */
    bool has_overflowed; /* since it last had nothing waiting */
    bool has_untold_losses;
    /* Each has a bit for the starts, and one for the ends, of each class. */
    unsigned accepted_sorts;
    unsigned abandoned_sorts;
    uint64_t resume_ms;   /* of all attempts, after it has asked for a pause */
    uint64_t probe_ms;    /* the earliest next retry while it fails */
    uint64_t due_ms;      /* when its waiting entries are examined again */
    uint64_t turn;        /* counts its attempts */
    uint64_t progress_ms; /* monotonic: when it was last idle or successful */
    uint64_t
        failed_ms; /* its last failure since a success or the start; or 0 */
    uint64_t cleared_ms; /* when its last problem ended; or 0 */
    struct target_backoff backoff;
    int64_t logged_s;
    int64_t delivered_s; /* 0: never */
    uint64_t delivered_count;
    uint64_t failed_count;  /* attempts */
    uint64_t dropped_count; /* given up, or pushed out of a full queue */
};

enum notifier_phase {
    NOTIFIER_CLOSED,
    NOTIFIER_OPEN, /* it only queues */
    NOTIFIER_RUNNING,
    NOTIFIER_STOPPING,
    NOTIFIER_STOPPED /* it only queues */
};

/* Zeroed, it has no targets and ignores all calls. */
struct notifier {
    struct notifier_target targets[NOTIFY_TARGET_MAX];
    size_t target_count;
    unsigned grouping_targets; /* a bit for each */

    struct hook *hook;
    enum notifier_phase phase;
    struct notify_queue queue;
    struct notify_file file;
    uv_timer_t timer; /* its `data` is set while it is open */
    int64_t repeat_s; /* 0: no reminders */
    uint64_t serial;  /* of the last entry */
    /* Other times are on this clock, which is never set back, unless noted. */
    uint64_t now_ms;
    uint64_t wall_ms; /* the time of day at `now_ms` */
    uint64_t due_ms;
    uint64_t review_ms;
    uint64_t stop_ms; /* monotonic */
    bool is_reloading;
    bool has_old_defaults; /* as in struct settings */
    uint64_t overflow_count;
};

static inline struct notify_lane *
notifier_lane(const struct notifier_target *target) {
    return &target->notifier->queue.lanes[target->lane];
}

/* Why its running deliveries cannot finish now, or NULL. */
static inline const char *notify_obstacle(const struct notify_target *target) {
    return target->type->find_obstacle != NULL
               ? target->type->find_obstacle(target->context)
               : NULL;
}

/* ==== Notifier (notifier.c) =============================================== */

/* Before notifier_open(). The notifier closes the target. */
void notifier_add_target(struct notifier *notifier,
                         const struct notify_target *target);
/*
 * Subjects the last added target to `to` and `notify-to`, which select it by
 * its type, its name or its e-mail address. The last two may be NULL.
 */
void notifier_name_target(struct notifier *notifier, const char *name,
                          const char *recipient);
/* Restores the queue, and adds the hook's events to it from now on. */
void notifier_open(struct notifier *notifier, const struct settings *settings,
                   struct hook *hook);
/* Starts delivering. */
void notifier_start(struct notifier *notifier);
/* Once a second: notices a step of the clock, or a new time zone. */
void notifier_tick(struct notifier *notifier);
/* Whether the start of an active alert was queued, also in an earlier run. */
bool notifier_has_reported(struct notifier *notifier,
                           const struct alert *alert);
/* After an edit of `to`: sends active alerts to the targets that it adds. */
void notifier_reroute(struct notifier *notifier);
/* After a start: sends an `unprotected` alert to the targets that lack it. */
void notifier_announce(struct notifier *notifier, const struct alert *alert);
/* For a reload: starts no more attempts, and gives running ones a second. */
void notifier_pause(struct notifier *notifier);
/* After that: whether notifier_reset() may follow. */
bool notifier_is_paused(const struct notifier *notifier);
/* Saves the queue and closes the targets. It can then be opened again. */
void notifier_reset(struct notifier *notifier);
/* Gives deliveries a few seconds. The rest wait for the next start. */
void notifier_stop(struct notifier *notifier, bool is_reloading);
/* After the loop has ended. */
void notifier_close(struct notifier *notifier);

/* A copy of a notification, with room for other texts. */
struct outgoing_notification {
    struct notification notification;
    struct message_texts texts;
    struct message_address address;
    char text[HOOK_TEXT_SIZE];
    struct notify_worst worst; /* so far, if it has the present value */
};

/* Copies the notification. An active rule can get its present value. */
void notifier_describe(struct notifier_target *target,
                       const struct notify_entry *entry, bool must_refresh,
                       struct outgoing_notification *out);
/* Serves new entries and finished attempts in the next turn of the loop. */
void notifier_schedule(struct notifier *notifier);
/* The same for all entries, after any other change. */
void notifier_wake(struct notifier *notifier);
/* Changes and saves the targets that await an entry, which may free it. */
void notifier_set_waiting(struct notifier *notifier, struct notify_entry *entry,
                          unsigned waiting);

/* ==== Delivery (notify_delivery.c) ======================================== */

/* Applies the outcomes of finished attempts, and ends those that hang. */
void notifier_target_settle(struct notifier_target *target);
/* The target no longer awaits the entry, which may free it. */
void notifier_target_finish(struct notifier_target *target,
                            struct notify_entry *entry);
/* Starts the due attempts. Returns when to call it again, or UINT64_MAX. */
uint64_t notifier_target_send(struct notifier_target *target);
/* The target may be back: tries the entry that holds up a new one at once. */
void notifier_target_expedite(struct notifier_target *target,
                              struct notify_entry *entry);
/* Ends a failure and retries at once; also for a delivered test message. */
void notifier_target_recover(struct notifier_target *target);
/* Whether a recorder whose input has ended should wait for deliveries. */
bool notifier_is_busy(const struct notifier *notifier);
void notifier_target_close(struct notifier_target *target);

/* ==== Failing targets (target_report.c) =================================== */

/* Starts or ends its alert. Returns the next time to call it, or UINT64_MAX. */
uint64_t target_report_review(struct notifier_target *target);
/* At the start: ends the alerts of targets that are no longer configured. */
void target_report_end_removed(struct notifier *notifier);
/* Whether the alert reports a target of this recorder. */
bool target_report_owns(struct notifier *notifier, const struct alert *alert);
/* Whether the entry reports another target, and may be outdated. */
bool target_report_is_held(const struct notifier_target *target,
                           const struct notify_entry *entry);
/*
 * False if a target has been failing for a minute, and no working target
 * receives the recorder's failures. The program and MQTT count only if there
 * are no other targets. True without targets.
 */
bool notifier_can_notify(const struct notifier *notifier);

/* ==== Back-off (notify_backoff.c) ========================================= */

static inline bool notifier_share_login(const struct notifier_target *a,
                                        const struct notifier_target *b) {
    return a->config.type->login != NULL &&
           a->config.type->login == b->config.type->login;
}

uint64_t backoff_delay_ms(unsigned failure_count);
/* Sets `probe_ms`. `is_fresh`: it was the first attempt of a notification. */
void backoff_note_failure(struct notifier_target *target,
                          enum failure_scope scope, bool is_fresh);
/* Whether even a new notification has to wait for `probe_ms`. */
bool backoff_is_down(const struct notifier_target *target);
/* Whether an attempt may start out of turn, which one in each round may. */
bool backoff_take_extra(struct notifier_target *target);
/* Whether a running attempt has yet to show that the login is valid. */
bool backoff_awaits_login(const struct notifier_target *target);

#endif
