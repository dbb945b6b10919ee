/*
 * notify_delivery.c: sends the queue to one target, in order and with retries.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 3.
 */
#include "notifier.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "grouping.h"
#include "wall_clock.h"

#define OVERDUE_MS       60000
#define HANGING_MS       600000
#define REAL_WAIT_MIN_MS 5000 /* $QRES_CLOCK makes no target faster */
#define REJECTION_MAX    3
#define LATEST_REJECTION_MAX                                                   \
    288                      /* about a day, to correct the URL or a proxy */
#define SUSPECT_ATTEMPTS  16 /* about an hour */
#define LOGIN_VALIDITY_MS 60000
#define LOG_INTERVAL_S    600

struct notify_attempt {
    struct notify_delivery delivery;
    struct notifier_target *target;
    struct notify_entry *entry;
    uint64_t start_ms; /* monotonic */
    bool is_done;
    bool is_cancelled;
    enum delivery_outcome outcome;
    char reason[NOTIFY_PROBLEM_SIZE];
    struct notify_attempt *next;
};

static bool is_among(const struct notifier_target *target, unsigned targets) {
    return (targets >> target->lane & 1) != 0;
}

static bool has_lasted(uint64_t start_ms, uint64_t duration_ms) {
    uint64_t real_ms = monotonic_ms() - start_ms;

    return real_ms >= REAL_WAIT_MIN_MS &&
           real_ms * wall_clock_speed() >= duration_ms;
}

/* ---- outcomes ----------------------------------------------------------- */

static void note_problem(struct notifier_target *target, const char *problem) {
    struct notify_lane *lane = notifier_lane(target);
    bool is_new = lane->problem[0] == '\0';

    (void)snprintf(lane->problem, sizeof lane->problem, "%s", problem);
    target->failed_ms = target->notifier->now_ms;
    if (is_new) {
        lane->failing_since_s = wall_clock_s();
        target->logged_s = 0;
        notify_print_lane(&target->notifier->queue, target->lane);
    }
    if (news_is_due(&target->logged_s, LOG_INTERVAL_S)) {
        news("cannot notify %s (%s): %s; notifications waiting: %zu",
             target->name, target->config.label, problem, lane->waiting_count);
    }
}

static void end_backoff(struct notifier_target *target) {
    /* Limited attempts keep their schedule, or they would be used up early. */
    if (target->has_failed && target->config.type->attempt_max == 0) {
        for (struct notify_entry *entry = target->notifier->queue.entries.first;
             entry != NULL; entry = entry->order.next) {
            entry->progress[target->lane].due_ms = 0;
        }
        notifier_wake(target->notifier);
    }
    target->has_failed = false;
    target->is_unconfirmed = false;
    target->failed_ms = 0;
    target->backoff = (struct target_backoff){0};
}

static void clear_problem(struct notifier_target *target) {
    struct notify_lane *lane = notifier_lane(target);

    if (lane->problem[0] != '\0') {
        news("notifications reach %s (%s) again", target->name,
             target->config.label);
        lane->problem[0] = '\0';
        target->cleared_ms = target->notifier->now_ms;
        notifier_wake(target->notifier);
        notify_print_lane(&target->notifier->queue, target->lane);
    }
}

/* The server has accepted the login, which ends the wait of its recipients. */
static void share_login(struct notifier_target *target) {
    struct notifier *notifier = target->notifier;

    for (size_t i = 0; i < notifier->target_count; i++) {
        struct notifier_target *other = &notifier->targets[i];

        if (!notifier_share_login(target, other)) {
            continue;
        }
        if (other != target && other->backoff.scope >= FAILURE_OF_SERVER) {
            end_backoff(other);
        }
        /* Without a notification, it has no attempt that could show this. */
        if (other != target && notifier_lane(other)->waiting_count == 0 &&
            strcmp(notifier_lane(other)->problem,
                   notifier_lane(target)->problem) == 0) {
            clear_problem(other);
        }
        other->backoff.trusted_until_ms = notifier->now_ms + LOGIN_VALIDITY_MS;
        notifier_wake(notifier);
    }
}

void notifier_target_recover(struct notifier_target *target) {
    end_backoff(target);
    share_login(target);
    clear_problem(target);
}

void notifier_target_finish(struct notifier_target *target,
                            struct notify_entry *entry) {
    notifier_set_waiting(target->notifier, entry,
                         entry->waiting & ~(1u << target->lane));
}

static unsigned sort_of(const struct notify_entry *entry) {
    return (entry->notification.is_end ? 2u : 1u)
           << 2 * entry->notification.class;
}

/* Some programs fail after their work, or for the events that they ignore. */
static bool always_fails(const struct notifier_target *target,
                         const struct notify_entry *entry) {
    return (target->abandoned_sorts & ~target->accepted_sorts &
            sort_of(entry)) != 0;
}

static void give_up(struct notifier_target *target, struct notify_entry *entry,
                    const char *reason) {
    char problem[NOTIFY_PROBLEM_SIZE];

    (void)snprintf(problem, sizeof problem,
                   "gave up on the %.20s notification of %.60s at attempt %u: "
                   "%.180s",
                   entry->notification.kind, entry->notification.stream,
                   entry->progress[target->lane].attempts, reason);
    target->abandoned_sorts |= sort_of(entry);
    notifier_target_finish(target, entry);
    target->dropped_count++;
    target->logged_s = 0;
    note_problem(target, problem);
    notify_print_lane(&target->notifier->queue, target->lane);
}

static void settle_success(struct notifier_target *target,
                           struct notify_entry *entry) {
    struct notify_entry *earlier;

    target->accepted_sorts |= sort_of(entry);
    target->delivered_count++;
    target->delivered_s = wall_clock_s();
    target->progress_ms = monotonic_ms();
    notifier_target_recover(target);
    while ((earlier = notify_entry_earlier(entry, target->lane)) != NULL &&
           !is_among(target, earlier->running)) {
        give_up(target, earlier, "a later one of its alert has arrived");
    }
    for (struct notify_entry *each = entry->later;
         each != NULL && each->progress[target->lane].strikes != 0;
         each = each->later) {
        each->progress[target->lane].strikes = 0;
    }
    grouping_settle(target, entry, true);
}

/* Counts a failure, and returns whether the notification is beyond hope. */
static bool add_strike(const struct notify_attempt *attempt) {
    const struct notifier_target *target = attempt->target;
    struct notify_entry *entry = attempt->entry;
    struct notify_progress *progress = &entry->progress[target->lane];
    unsigned attempt_max = target->config.type->attempt_max;

    if (attempt_max != 0) {
        /* A program that always fails must not fall ever further behind. */
        for (struct notify_entry *each = entry;
             each != NULL && !progress->is_extra; each = each->later) {
            each->progress[target->lane].strikes++;
        }
        if (always_fails(target, entry) && progress->strikes < attempt_max) {
            progress->strikes = attempt_max - 1;
        }
        return progress->strikes >= attempt_max ||
               (entry->later != NULL &&
                (attempt->is_cancelled || always_fails(target, entry)));
    }
    if (attempt->delivery.pause_s != 0) {
        return false;
    }
    /* A target that accepts all but this one has in effect rejected it. */
    progress->strikes += attempt->outcome == DELIVERY_REJECTED ||
                         (progress->attempts > SUSPECT_ATTEMPTS &&
                          !target->has_failed && entry->later != NULL);
    return progress->strikes >=
           (entry->later != NULL ? REJECTION_MAX : LATEST_REJECTION_MAX);
}

/* Unlimited retries write nothing, however long the target is down. */
static void save_progress(const struct notifier_target *target,
                          const struct notify_entry *entry) {
    if (target->config.type->attempt_max != 0) {
        notify_print_attempt(&target->notifier->queue, entry, target->lane);
    }
}

/* One failed login stands for all recipients. */
static void back_off(const struct notify_attempt *attempt) {
    struct notifier_target *target = attempt->target;
    struct notifier *notifier = target->notifier;
    enum failure_scope scope = attempt->delivery.scope;
    /* A restored notification is as good a test as a new one. */
    bool is_fresh = attempt->delivery.attempt == 1 ||
                    (target->delivered_count == 0 &&
                     attempt->entry->progress[target->lane].due_ms == 0);

    backoff_note_failure(target, scope,
                         is_fresh && attempt->outcome != DELIVERY_REJECTED);
    if (scope < FAILURE_OF_SERVER) {
        share_login(target);
        return;
    }
    for (size_t i = 0; i < notifier->target_count; i++) {
        struct notifier_target *other = &notifier->targets[i];

        if (other != target && notifier_share_login(target, other)) {
            other->backoff = target->backoff;
            other->probe_ms = target->probe_ms;
            other->has_failed = true;
            note_problem(other, attempt->reason);
        }
    }
}

static void settle_failure(const struct notify_attempt *attempt) {
    struct notifier_target *target = attempt->target;
    struct notify_progress *progress = &attempt->entry->progress[target->lane];
    uint64_t resume_ms =
        target->notifier->now_ms + UINT64_C(1000) * attempt->delivery.pause_s;

    if (resume_ms > target->resume_ms) {
        target->resume_ms = resume_ms;
    }
    target->failed_count++;
    progress->process = 0;
    if (target->config.type->backs_off) {
        back_off(attempt);
    }
    if (add_strike(attempt)) {
        give_up(target, attempt->entry, attempt->reason);
    } else {
        if (!progress->is_extra ||
            progress->due_ms <= target->notifier->now_ms) {
            progress->due_ms =
                target->notifier->now_ms +
                backoff_delay_ms(target->config.type->attempt_max != 0
                                     ? progress->strikes
                                     : progress->attempts);
        }
        progress->is_extra = false;
        save_progress(target, attempt->entry);
        note_problem(target, attempt->reason);
    }
    target->has_failed = true;
}

/* The server answers, so other notifications need not wait. */
static void settle_unconfirmed(const struct notify_attempt *attempt) {
    struct notifier_target *target = attempt->target;

    target->failed_count++;
    target->progress_ms = monotonic_ms();
    end_backoff(target);
    grouping_settle(target, attempt->entry, true);
    note_problem(target, attempt->reason);
    target->is_unconfirmed = true;
}

/* A program may retry by itself for as long as it holds up nothing else. */
static void watch_attempt(struct notify_attempt *attempt) {
    struct notifier_target *target = attempt->target;
    const struct target_type *type = target->config.type;
    const char *obstacle = notify_obstacle(&target->config);
    bool is_crowded = 2 * target->running >= type->running_max &&
                      notifier_lane(target)->waiting_count > target->running;

    if (obstacle != NULL) {
        note_problem(target, obstacle);
    } else if (has_lasted(attempt->start_ms, OVERDUE_MS)) {
        note_problem(target, "a delivery has been running for over a minute");
    }
    if (type->cancel != NULL && !attempt->is_cancelled &&
        (attempt->entry->later != NULL || is_crowded) &&
        has_lasted(attempt->start_ms, HANGING_MS)) {
        attempt->is_cancelled = true;
        type->cancel(target->config.context, &attempt->delivery);
    }
}

void notifier_target_settle(struct notifier_target *target) {
    for (struct notify_attempt **link = &target->attempts; *link != NULL;) {
        struct notify_attempt *attempt = *link;

        if (!attempt->is_done) {
            watch_attempt(attempt);
            link = &attempt->next;
            continue;
        }
        *link = attempt->next;
        target->running--;
        target->due_ms = 0;
        if (attempt->outcome == DELIVERY_DONE) {
            settle_success(target, attempt->entry);
        } else if (attempt->outcome == DELIVERY_UNCONFIRMED) {
            settle_unconfirmed(attempt);
        } else {
            grouping_settle(target, attempt->entry, false);
            settle_failure(attempt);
        }
        free(attempt);
    }
}

/* ---- attempts ----------------------------------------------------------- */

/* It only takes a note, because a back end may call it from send(). */
static void on_attempt_done(struct notify_delivery *delivery,
                            enum delivery_outcome outcome, const char *reason) {
    struct notify_attempt *attempt = delivery->context;

    attempt->is_done = true;
    attempt->outcome = outcome;
    (void)snprintf(attempt->reason, sizeof attempt->reason, "%s",
                   reason != NULL && reason[0] != '\0' ? reason : "failed");
    notifier_schedule(attempt->target->notifier);
}

static void start_attempt(struct notifier_target *target,
                          struct notify_entry *entry) {
    const struct target_type *type = target->config.type;
    struct notify_progress *progress = &entry->progress[target->lane];
    struct notify_attempt **link = &target->attempts;
    struct notify_attempt *attempt = malloc(sizeof *attempt);
    struct grouped_notification grouped;

    if (attempt == NULL) {
        note_problem(target, "out of memory");
        entry->flow->shares[target->lane].cursor = progress->link.next;
        return;
    }
    *attempt = (struct notify_attempt){{.attempt = progress->attempts + 1,
                                        .on_done = on_attempt_done,
                                        .context = attempt,
                                        .process = progress->process},
                                       target,
                                       entry,
                                       .start_ms = monotonic_ms()};
    while (*link != NULL) {
        link = &(*link)->next;
    }
    *link = attempt;
    if (target->running++ == 0 && !target->has_failed) {
        target->progress_ms = attempt->start_ms;
    }
    notify_queue_set_running(entry, target->lane, true);
    entry->flow->shares[target->lane].turn = ++target->turn;
    if (type->attempt_max != 0 && progress->process != 0 &&
        ++progress->strikes >= type->attempt_max) {
        on_attempt_done(&attempt->delivery, DELIVERY_FAILED,
                        "the recorder stopped during the last attempt");
        return;
    }
    progress->attempts++;
    grouping_prepare(target, entry, &grouped);
    attempt->delivery.notification = &grouped.outgoing.notification;
    /* After a crash, no earlier state may follow this one. */
    notify_file_append(&target->notifier->file);
    type->send(target->config.context, &attempt->delivery);
    attempt->delivery.notification = NULL;
    progress->process = attempt->delivery.process;
    save_progress(target, entry);
    notify_file_append(&target->notifier->file);
}

static bool is_next_in_order(const struct notifier_target *target,
                             const struct notify_entry *entry) {
    const struct notify_entry *earlier;

    if (!is_among(target, entry->waiting & ~entry->running) ||
        target_report_is_held(target, entry)) {
        return false;
    }
    earlier = notify_entry_earlier(entry, target->lane);
    return earlier == NULL || (target->config.type->keeps_order &&
                               is_among(target, earlier->running));
}

/*
 * The entry with which to test a failing target before `entry`: the one that
 * has been due longest in the highest priority. NULL if none is more urgent.
 */
static struct notify_entry *find_more_urgent(struct notifier_target *target,
                                             struct notify_entry *entry) {
    const struct notify_queue *queue = &target->notifier->queue;
    const size_t lane = target->lane;
    struct notify_entry *found = entry;

    for (size_t i = 0; i < queue->flows.count; i++) {
        const struct notify_flow *flow = queue->flows.items[i];

        for (struct notify_entry *each = flow->shares[lane].waiting.first;
             each != NULL && flow->priority > entry->flow->priority &&
             flow->priority >= found->flow->priority;
             each = each->progress[lane].link.next) {
            if ((flow->priority > found->flow->priority ||
                 each->progress[lane].due_ms < found->progress[lane].due_ms) &&
                each->progress[lane].strikes == 0 &&
                is_next_in_order(target, each) &&
                !grouping_holds(target, each)) {
                found = each;
            }
        }
    }
    return found != entry ? found : NULL;
}

static void expedite_once(struct notifier_target *target,
                          struct notify_entry *entry) {
    struct notify_entry *earlier;

    while ((earlier = notify_entry_earlier(entry, target->lane)) != NULL) {
        entry = earlier;
    }
    if (is_among(target, entry->waiting & ~entry->running) &&
        (entry->progress[target->lane].due_ms != 0 ||
         backoff_is_down(target)) &&
        backoff_take_extra(target)) {
        struct notify_entry *urgent = find_more_urgent(target, entry);

        if (urgent != NULL) {
            urgent->progress[target->lane].is_extra = true;
        }
        entry->progress[target->lane].is_extra = true;
        target->due_ms = 0;
    }
}

void notifier_target_expedite(struct notifier_target *target,
                              struct notify_entry *entry) {
    if (target->config.type->backs_off) {
        if (target->has_failed && is_among(target, entry->waiting)) {
            expedite_once(target, entry);
        }
        return;
    }
    while (target->failed_count != 0 &&
           (entry = notify_entry_earlier(entry, target->lane)) != NULL) {
        struct notify_progress *progress = &entry->progress[target->lane];

        if (progress->due_ms != 0 && !is_among(target, entry->running)) {
            progress->is_extra = true;
            target->due_ms = 0;
        }
    }
}

/* A rejected entry keeps its own schedule while it holds up a later state. */
static bool is_doomed(const struct notifier_target *target,
                      const struct notify_entry *entry) {
    return target->config.type->backs_off && !backoff_is_down(target) &&
           entry->progress[target->lane].strikes != 0 && entry->later != NULL;
}

/* Whether an entry may start without being the target's next retry. */
static bool is_due(const struct notifier_target *target,
                   const struct notify_entry *entry) {
    const struct notify_progress *progress = &entry->progress[target->lane];
    const struct target_type *type = target->config.type;

    /* A more urgent attempt first shows whether the server is back. */
    if (type->backs_off && (target->has_failed || progress->is_extra) &&
        target->attempts != NULL &&
        target->attempts->entry->flow->priority > entry->flow->priority) {
        return false;
    }
    if (progress->is_extra || backoff_is_down(target)) {
        return progress->is_extra;
    }
    return progress->due_ms == 0 ||
           (progress->due_ms <= target->notifier->now_ms &&
            (!target->has_failed || type->attempt_max != 0 ||
             is_doomed(target, entry)));
}

/* Among equal priorities, the flow whose last attempt is longest ago. */
static bool has_precedence(const struct notify_flow *a,
                           const struct notify_flow *b, size_t lane) {
    if (a->priority != b->priority) {
        return a->priority > b->priority;
    }
    return a->shares[lane].turn != b->shares[lane].turn
               ? a->shares[lane].turn < b->shares[lane].turn
               : a->class < b->class;
}

/*
 * Advances the cursor of a flow to its first due entry. Sets `retry` to the one
 * that is due soonest among those that wait for a retry.
 */
static struct notify_entry *advance_flow(struct notifier_target *target,
                                         struct notify_flow *flow,
                                         struct notify_entry **retry) {
    const size_t lane = target->lane;
    struct notify_entry **cursor = &flow->shares[lane].cursor;

    for (; *cursor != NULL; *cursor = (*cursor)->progress[lane].link.next) {
        const uint64_t due_ms = (*cursor)->progress[lane].due_ms;

        if (!is_next_in_order(target, *cursor) ||
            grouping_holds(target, *cursor)) {
            continue;
        }
        if (is_due(target, *cursor)) {
            break;
        }
        if (*retry == NULL || due_ms < (*retry)->progress[lane].due_ms ||
            (due_ms == (*retry)->progress[lane].due_ms &&
             has_precedence(flow, (*retry)->flow, lane))) {
            *retry = *cursor;
        }
    }
    return *cursor;
}

/* Notices and findings leave half of the attempts to alerts. */
static struct notify_entry *find_next(struct notifier_target *target,
                                      struct notify_entry **retry) {
    const struct notify_queue *queue = &target->notifier->queue;
    const bool is_crowded =
        2 * target->running >= target->config.type->running_max;
    struct notify_entry *next = NULL;

    for (size_t i = 0; i < queue->flows.count; i++) {
        struct notify_flow *flow = queue->flows.items[i];

        if ((flow->priority != 0 || !is_crowded) &&
            (next == NULL || has_precedence(flow, next->flow, target->lane)) &&
            advance_flow(target, flow, retry) != NULL) {
            next = flow->shares[target->lane].cursor;
        }
    }
    return next;
}

static bool has_room(const struct notifier_target *target) {
    return target->running < target->config.type->running_max &&
           !backoff_awaits_login(target);
}

/* The server may refuse only the urgent one, so `retry` follows out of turn. */
static void start_probe(struct notifier_target *target,
                        struct notify_entry *retry) {
    struct notify_entry *urgent = find_more_urgent(target, retry);
    const bool was_paused = target->resume_ms > target->failed_ms;

    retry->progress[target->lane].is_extra =
        urgent != NULL && !was_paused &&
        target->backoff.scope == FAILURE_OF_UNKNOWN;
    start_attempt(target, urgent != NULL ? urgent : retry);
}

/* Returns the time of the next retry among the entries that it has examined. */
static uint64_t start_attempts(struct notifier_target *target) {
    bool backs_off = target->config.type->backs_off;
    struct notify_entry *retry = NULL;
    struct notify_entry *next;
    uint64_t now_ms = target->notifier->now_ms;
    bool is_probe = backs_off && target->has_failed && target->running == 0 &&
                    target->probe_ms <= now_ms;
    uint64_t due_ms;

    if (notifier_lane(target)->waiting_count == target->running) {
        return UINT64_MAX;
    }
    if (now_ms < target->resume_ms) {
        return target->resume_ms;
    }
    while (has_room(target) && (next = find_next(target, &retry)) != NULL) {
        struct notify_entry *urgent =
            is_probe ? find_more_urgent(target, next) : NULL;

        is_probe = false;
        start_attempt(target, urgent != NULL ? urgent : next);
    }
    if (retry == NULL || !has_room(target) ||
        (backs_off && target->running != 0)) {
        return UINT64_MAX;
    }
    /* A target that is down gets one retry at a time, however many wait. */
    due_ms = retry->progress[target->lane].due_ms;
    if (due_ms <= now_ms && target->probe_ms <= now_ms) {
        if (backs_off) {
            start_probe(target, retry);
            return UINT64_MAX; /* its failure sets the delay */
        }
        start_attempt(target, retry);
        target->probe_ms = now_ms + NOTIFY_RETRY_MIN_MS;
    }
    if (backs_off && !backoff_is_down(target)) {
        return due_ms > now_ms ? due_ms : now_ms + NOTIFY_RETRY_MIN_MS;
    }
    return due_ms > target->probe_ms ? due_ms : target->probe_ms;
}

/* Before `due_ms`, a storm of events costs one look at each new entry. */
uint64_t notifier_target_send(struct notifier_target *target) {
    const struct notify_queue *queue = &target->notifier->queue;
    const bool is_outdated = target->notifier->now_ms >= target->due_ms;
    uint64_t retry_ms;

    if (is_outdated) {
        target->due_ms = UINT64_MAX;
        grouping_fold(target);
    }
    for (size_t i = 0; i < queue->flows.count; i++) {
        struct notify_share *share =
            &queue->flows.items[i]->shares[target->lane];

        /* The report of a failing target also depends on the other targets. */
        if (is_outdated || queue->flows.items[i]->class == NOTIFY_FAILURE) {
            share->cursor = share->waiting.first;
        }
    }
    retry_ms = start_attempts(target);
    target->due_ms = retry_ms < target->due_ms ? retry_ms : target->due_ms;
    return target->due_ms;
}

bool notifier_is_busy(const struct notifier *notifier) {
    bool is_busy = false;

    for (size_t i = 0; i < notifier->target_count; i++) {
        const struct notifier_target *target = &notifier->targets[i];

        is_busy |= target->running != 0 &&
                   notify_obstacle(&target->config) == NULL &&
                   !has_lasted(target->progress_ms, OVERDUE_MS);
    }
    return is_busy;
}

void notifier_target_close(struct notifier_target *target) {
    notifier_target_settle(target);
    target->config.type->close(target->config.context);
    while (target->attempts != NULL) {
        struct notify_attempt *attempt = target->attempts;

        target->attempts = attempt->next;
        free(attempt);
    }
    target->running = 0;
}
