/*
 * target_report.c: reports a failing target through the other targets.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 3.2. A lane stores the
 * cause of its alert, because the name of a target can change with a restart.
 */
#include "notifier.h"

#include <stdio.h>
#include <string.h>

#include "grouping.h"
#include "unprotected.h"
#include "wall_clock.h"

#define REPORT_DELAY_S 360 /* just after the retry at 310 s */
#define STABLE_MS      UINT64_C(360000)
#define BLOCKED_S      60

/* The first target that an alert reports, or NULL. */
static struct notifier_target *find_reported(struct notifier *notifier,
                                             const char *cause) {
    for (size_t i = 0; i < notifier->target_count; i++) {
        if (strcmp(notifier->queue.lanes[i].report, cause) == 0) {
            return &notifier->targets[i];
        }
    }
    return NULL;
}

static struct notify_entry *find_report(struct notifier *notifier,
                                        const char *cause) {
    const struct alert_key key = unprotected_key(notifier->hook, cause);
    struct notify_entry *entry =
        notify_queue_find(&notifier->queue, alert_key_id(&key));

    return entry != NULL && !entry->notification.is_end ? entry : NULL;
}

bool target_report_owns(struct notifier *notifier, const struct alert *alert) {
    return alert->key.kind == ALERT_UNPROTECTED &&
           alert->key.node == notifier->hook->identity &&
           find_reported(notifier, alert->key.series) != NULL;
}

/* Whether the target awaits anything other than reports of failing targets. */
static bool has_backlog(const struct notifier_target *target) {
    struct notifier *notifier = target->notifier;
    size_t count = 0;

    for (size_t i = 0; i < notifier->target_count; i++) {
        const char *cause = notifier->queue.lanes[i].report;
        const struct notify_entry *entry =
            cause[0] != '\0' && find_reported(notifier, cause)->lane == i
                ? find_report(notifier, cause)
                : NULL;

        count += entry != NULL && (entry->waiting >> target->lane & 1) != 0;
    }
    return notifier_lane(target)->waiting_count > count;
}

bool target_report_is_held(const struct notifier_target *target,
                           const struct notify_entry *entry) {
    const struct notifier_target *failing;

    if (!notification_reports_target(&entry->notification) ||
        entry->notification.is_end || entry->later != NULL) {
        return false;
    }
    failing = find_reported(target->notifier, entry->notification.series);
    if (failing == NULL || notifier_lane(failing)->problem[0] == '\0') {
        return true;
    }
    /* A failing target needs something with which to show its recovery. */
    if (notifier_lane(target)->problem[0] != '\0') {
        return has_backlog(target);
    }
    /* The network may have returned for both. */
    return notifier_lane(failing)->waiting_count != 0 &&
           (failing->failed_ms == 0 || failing->failed_ms < target->cleared_ms);
}

/* ---- ends --------------------------------------------------------------- */

/* Targets that still await the start receive neither it nor the end. */
static void withdraw_report(struct notifier *notifier, const char *cause) {
    struct notify_entry *entry = find_report(notifier, cause);
    unsigned unsent = entry != NULL ? entry->waiting & ~entry->running : 0;

    for (size_t i = 0; i < notifier->target_count; i++) {
        const struct notify_lane *lane = &notifier->queue.lanes[i];
        /* Only a further attempt can end the failure of this target. */
        bool needs_end = lane->problem[0] != '\0' && lane->waiting_count == 1;

        /* An entry that stands for earlier events still has to end them. */
        if ((unsent >> i & 1) != 0 && grouping_has_absorbed(entry, i)) {
            unsent &= ~(1u << i);
        }
        if ((unsent >> i & 1) != 0 && entry->notification.repeat == 0 &&
            !needs_end) {
            entry->audience &= ~(1u << i);
        }
    }
    if (unsent != 0) {
        notifier_set_waiting(notifier, entry, entry->waiting & ~unsent);
    }
}

static void end_report(struct notifier_target *target) {
    struct notifier *notifier = target->notifier;
    char cause[NOTIFY_REPORT_SIZE];
    char title[NOTIFICATION_TITLE_SIZE];

    memcpy(cause, notifier_lane(target)->report, sizeof cause);
    (void)snprintf(title, sizeof title, "Notifications reach %s again",
                   target->name);
    withdraw_report(notifier, cause);
    unprotected_end(notifier->hook, cause, title,
                    "notifications reach %s (%s) again", target->name,
                    target->config.label);
    while ((target = find_reported(notifier, cause)) != NULL) {
        notifier_lane(target)->report[0] = '\0';
        notify_print_lane(&target->notifier->queue, target->lane);
    }
}

static void end_if_removed(void *context, struct alert *alert) {
    struct notifier *notifier = context;
    char cause[ALERT_TEXT_SIZE];

    (void)snprintf(cause, sizeof cause, "%s", alert->key.series);
    if (find_reported(notifier, cause) == NULL) {
        withdraw_report(notifier, cause);
        unprotected_end(notifier->hook, cause, "A failing target was removed",
                        "the failing target %s is no longer in the settings, "
                        "or has a new address",
                        cause + strlen(NOTIFY_REPORT_PREFIX));
    }
}

void target_report_end_removed(struct notifier *notifier) {
    unprotected_visit(notifier->hook, NOTIFY_REPORT_PREFIX, end_if_removed,
                      notifier);
}

/* ---- starts ------------------------------------------------------------- */

/* The recipients of one refused login share an alert. */
static void assign_cause(struct notifier_target *target) {
    struct notifier *notifier = target->notifier;
    char cause[NOTIFY_REPORT_SIZE];

    (void)snprintf(cause, sizeof cause, NOTIFY_REPORT_PREFIX "%s",
                   target->name);
    /* A target that had this name before a restart may still fail. */
    for (unsigned i = 2; find_reported(notifier, cause) != NULL; i++) {
        (void)snprintf(cause, sizeof cause, NOTIFY_REPORT_PREFIX "%s:%u",
                       target->name, i);
    }
    for (size_t i = target->lane; i < notifier->target_count; i++) {
        struct notifier_target *other = &notifier->targets[i];

        if (other == target || (notifier_share_login(target, other) &&
                                other->backoff.scope >= FAILURE_OF_SERVER &&
                                notifier_lane(other)->report[0] == '\0')) {
            memcpy(notifier_lane(other)->report, cause, sizeof cause);
            notify_print_lane(&other->notifier->queue, other->lane);
        }
    }
}

static void raise_report(struct notifier_target *target) {
    const struct notifier *notifier = target->notifier;
    const struct notify_lane *lane = notifier_lane(target);
    char title[NOTIFICATION_TITLE_SIZE];
    size_t count = 0;

    for (size_t i = 0; i < notifier->target_count; i++) {
        count += strcmp(notifier->queue.lanes[i].report, lane->report) == 0;
    }
    (void)snprintf(title, sizeof title, "Notifications %s reach %s",
                   lane->waiting_count != 0 && !target->is_unconfirmed
                       ? "do not"
                       : "may not",
                   target->name);
    unprotected_raise(notifier->hook, lane->report, title,
                      "target %s (%.80s%s): %s", target->name,
                      target->config.label,
                      count > 1 ? " and other recipients" : "", lane->problem);
}

/* Returns the time of its next review, or UINT64_MAX. */
static uint64_t review_failure(struct notifier_target *target) {
    struct notify_lane *lane = notifier_lane(target);
    int64_t now_s = wall_clock_s();

    if (lane->failing_since_s > now_s) { /* the clock was set back */
        lane->failing_since_s = now_s;
    }
    if (notify_obstacle(&target->config) != NULL) {
        target->failed_ms = 0; /* `broker-lost` reports this */
        return UINT64_MAX;
    }
    /* The failure of an earlier run needs the result of a new attempt. */
    if (target->failed_ms == 0 && lane->waiting_count != 0) {
        return UINT64_MAX;
    }
    if (lane->report[0] == '\0') {
        int64_t wait_s = lane->failing_since_s + REPORT_DELAY_S - now_s;

        /* No retry will repair an unconfirmed delivery. */
        if (wait_s > 0 && !target->is_unconfirmed) {
            return target->notifier->now_ms + 1000 * (uint64_t)wait_s;
        }
        assign_cause(target);
    }
    raise_report(target);
    return UINT64_MAX;
}

uint64_t target_report_review(struct notifier_target *target) {
    struct notifier *notifier = target->notifier;
    const struct notify_lane *lane = notifier_lane(target);
    bool is_reported = lane->report[0] != '\0';

    /* A hook has alerts of this kind only after unprotected_open(). */
    if (notifier->hook->identity == 0 ||
        (is_reported && find_reported(notifier, lane->report) != target)) {
        return UINT64_MAX;
    }
    if (lane->problem[0] != '\0') {
        return notifier->phase == NOTIFIER_RUNNING ? review_failure(target)
                                                   : UINT64_MAX;
    }
    if (!is_reported) {
        return UINT64_MAX;
    }
    /* A server at its quota accepts one message and refuses the next. */
    if (has_backlog(target) &&
        notifier->now_ms < target->cleared_ms + STABLE_MS) {
        return target->cleared_ms + STABLE_MS;
    }
    end_report(target);
    return UINT64_MAX;
}

bool notifier_can_notify(const struct notifier *notifier) {
    bool has_lasting_failure = false;
    bool has_remote = false;

    for (size_t i = 0; i < notifier->target_count; i++) {
        has_remote |= notifier->queue.lanes[i].kind != NULL;
    }
    for (size_t i = 0; i < notifier->target_count; i++) {
        const struct notify_lane *lane = &notifier->queue.lanes[i];

        /* A program or MQTT may only switch a relay, and tell nobody. */
        if (has_remote && lane->kind == NULL) {
            continue;
        }
        if (lane->problem[0] != '\0') {
            has_lasting_failure |=
                wall_clock_s() - lane->failing_since_s >= BLOCKED_S;
        } else if ((lane->classes >> NOTIFY_FAILURE & 1) != 0) {
            return true;
        }
    }
    return !has_lasting_failure;
}
