/*
 * notifier.c: queues the notifications of events, and repeats them.
 *
 * Module: recorder/notify. Spec: spec/notifications.md.
 */
#include "notifier.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base_platform.h"
#include "grouping.h"
#include "rule_report.h"
#include "settings.h"
#include "state_paths.h"
#include "wall_clock.h"

#define REVIEW_INTERVAL_MS 10000
#define ALARM_PRIORITY     5 /* no rule may outrank a leak or a fire */
#define WAIT_MIN_MS        10
#define WATCH_MS           1000 /* for running attempts and a failing disk */
#define NAMED_SIZE_MAX     (HOOK_TEXT_SIZE - 100) /* of the list of losses */
#define STOP_PATIENCE_MS   5000
#define RELOAD_PATIENCE_MS 1000 /* nothing is recorded meanwhile */

void notifier_set_waiting(struct notifier *notifier, struct notify_entry *entry,
                          unsigned waiting) {
    notify_queue_set_waiting(&notifier->queue, entry, waiting);
    notify_print_state(&notifier->queue, entry);
    notify_queue_release(&notifier->queue, entry);
}

/* ---- queueing ----------------------------------------------------------- */

static void identify_entry(struct notifier *notifier,
                           const struct hook_event *event, const char *end_kind,
                           struct notify_entry *entry) {
    struct notification *own = &entry->notification;
    const struct notify_entry *latest;

    notifier->serial = alert_hash(notifier->serial, "");
    own->id = entry->serial = notifier->serial;
    own->alert_id = event->alert != NULL ? alert_id(event->alert) : 0;
    if (end_kind == NULL) {
        entry->subject = entry->serial;
    } else if (event->alert != NULL) {
        entry->subject = incident_subject(event->alert);
        entry->key_id = alert_key_id(&event->alert->key);
    } else if (event->key.series != NULL) {
        entry->subject = alert_key_id(&event->key);
    } else {
        entry->subject = alert_hash(alert_hash(0, own->stream), end_kind);
    }
    /* The end of a silence, or a crash, can raise an event again. */
    latest = notify_queue_find(&notifier->queue, entry->subject);
    if (latest != NULL && own->alert_id != 0 &&
        latest->notification.alert_id == own->alert_id &&
        strcmp(latest->notification.kind, own->kind) == 0 &&
        (event->is_repeat || own->class == NOTIFY_RULE ||
         strcmp(latest->notification.text, own->text) == 0)) {
        own->id = latest->notification.id;
        own->repeat = latest->notification.repeat + 1;
        /* News for people must not postpone the reminders of programs. */
        if (event->reach == EVENT_TALLY) {
            entry->sent_s = latest->sent_s;
        }
    }
}

static void add_entry(struct notifier *notifier, const struct hook_event *event,
                      struct notify_entry *model) {
    const struct notify_tally tally = grouping_assess(notifier, event, model);
    struct notify_entry *entry = notify_queue_add(&notifier->queue, model);

    if (entry == NULL) {
        news("cannot queue the %s notification: out of memory", event->kind);
        return;
    }
    notify_print_entry(&notifier->queue, entry);
    grouping_admit(notifier, entry, &tally);
    for (size_t i = 0; i < notifier->target_count; i++) {
        notifier_target_expedite(&notifier->targets[i], entry);
    }
    notifier->file.needs_sync |=
        notify_entry_is_alert(entry) ||
        (event->alert != NULL && alert_is_fault(event->key.kind));
}

static void queue_notification(struct notifier *notifier,
                               const struct hook_event *event,
                               unsigned targets) {
    const struct event_pair *pair = event_pair_find(event->kind);
    char stream[STREAM_NAME_SIZE];
    struct message_texts texts;
    struct notify_entry model = {
        {.time_ms = (int64_t)(wall_clock_us() / 1000),
         .class = hook_event_class(event),
         .is_end = pair->end != NULL && strcmp(event->kind, pair->end) == 0,
         .kind = event->kind,
         .stream = hook_name_stream(event->key.stream, stream),
         .series = event->key.series != NULL ? event->key.series : "",
         .text = event->text},
        .sent_s = wall_clock_s(),
        .waiting = targets & notify_queue_route(&notifier->queue,
                                                hook_event_class(event)),
        /* The report of an overflow must outlast it. */
        .is_single = pair->end == NULL && strcmp(event->kind, "overflow") != 0};

    if (model.waiting == 0) {
        return;
    }
    message_compose(&notifier->hook->names, event, &model.notification, &texts);
    if (event->alert != NULL && incident_is_alarm(event->alert)) {
        model.notification.priority = ALARM_PRIORITY;
    }
    /* Its reminders would reach all. */
    if (event->reach == EVENT_REDUNDANT && !model.notification.is_end) {
        model.notification.class = NOTIFY_NOTICE;
    }
    identify_entry(notifier, event, pair->end, &model);
    if (event->report != NULL) {
        notify_route_describe(&notifier->queue, event->report,
                              &model.notification);
    }
    if (event->target == NULL) {
        notify_route_entry(&notifier->queue, &model);
    }
    if (model.waiting != 0) {
        add_entry(notifier, event, &model);
    }
}

static bool reaches_usual_targets(void *context, const char *to) {
    const struct notifier *notifier = context;
    const struct notification usual = {.class = NOTIFY_INCIDENT};
    const struct notification rule = {.class = NOTIFY_RULE, .to = to};

    return (notify_route_select(&notifier->queue, &usual) &
            ~notify_route_select(&notifier->queue, &rule)) == 0;
}

/* ---- overflow ----------------------------------------------------------- */

/* The counts still grow while the report waits, so each attempt words them. */
static void word_overflow(const struct notifier_target *target, bool has_counts,
                          char text[HOOK_TEXT_SIZE]) {
    const struct notify_queue *queue = &target->notifier->queue;
    const char *separator = ": ";
    int size = snprintf(text, HOOK_TEXT_SIZE,
                        "too many notifications were waiting for %s, so some "
                        "were dropped",
                        target->name);
    size_t unnamed_count = 0;

    for (size_t i = 0; i < queue->flows.count; i++) {
        const struct notify_flow *flow = queue->flows.items[i];
        const uint64_t count = flow->shares[target->lane].dropped_count;

        if (count != 0 && (size_t)size + strlen(flow->name) > NAMED_SIZE_MAX) {
            unnamed_count += count;
        } else if (count != 0) {
            size += sprintf(text + size, "%s%s%.0" PRIu64 " of %s", separator,
                            has_counts ? "" : "those", has_counts ? count : 0,
                            flow->name);
            separator = ", ";
        }
    }
    (void)sprintf(text + size, "%s%.0zu%s; the dashboard lists the alerts",
                  unnamed_count != 0 ? separator : "", unnamed_count,
                  unnamed_count != 0 ? " others" : "");
}

static void report_overflow(struct notifier_target *target) {
    char text[HOOK_TEXT_SIZE];
    const struct hook_event event = {"overflow", text,
                                     .key.stream = "notifications",
                                     .target = target->name};

    word_overflow(target, target->has_overflowed, text);
    news("%s: %s", event.key.stream, text);
    target->has_overflowed = true;
    queue_notification(target->notifier, &event, 1u << target->lane);
}

/* After the backlog, a second report has the losses that the first lacked. */
static void end_overflow(struct notifier_target *target) {
    const struct notify_queue *queue = &target->notifier->queue;

    if (!target->has_overflowed || notifier_lane(target)->waiting_count != 0) {
        return;
    }
    if (target->has_untold_losses) {
        report_overflow(target);
    }
    target->has_overflowed = target->has_untold_losses = false;
    for (size_t i = 0; i < queue->flows.count; i++) {
        queue->flows.items[i]->shares[target->lane].dropped_count = 0;
    }
}

static void drop_excess(struct notifier *notifier) {
    struct notify_entry *entry;

    while ((entry = notify_queue_find_excess(&notifier->queue)) != NULL) {
        struct notify_flow *flow = entry->flow;
        unsigned losers = entry->waiting;

        if (losers == 0) {
            notify_queue_remove(&notifier->queue, entry);
            continue;
        }
        notifier->overflow_count++;
        notifier_set_waiting(notifier, entry, 0);
        for (size_t i = 0; i < notifier->target_count; i++) {
            struct notifier_target *target = &notifier->targets[i];

            if ((losers >> i & 1) == 0) {
                continue;
            }
            target->dropped_count++;
            target->has_untold_losses = true;
            flow->shares[i].dropped_count++;
            if (!target->has_overflowed) {
                report_overflow(target);
            }
        }
    }
}

/* ---- events ------------------------------------------------------------- */

static void on_hook_event(void *context, const struct hook_event *event) {
    struct notifier *notifier = context;
    unsigned targets = 0;

    for (size_t i = 0; i < notifier->target_count; i++) {
        if (event->reach == EVENT_LATE &&
            notifier->queue.lanes[i].kind == NULL) {
            continue;
        }
        if (event->target == NULL ||
            strcmp(event->target, notifier->targets[i].name) == 0) {
            targets |= 1u << i;
        }
    }
    if (event->reach == EVENT_ESCALATION) {
        targets &= ~notify_queue_route(&notifier->queue, NOTIFY_NOTICE);
    } else if (event->reach == EVENT_TALLY) {
        targets &= notifier->grouping_targets;
    } else if (event->reach == EVENT_REDUNDANT) {
        targets &= notify_queue_route(&notifier->queue, NOTIFY_NOTICE) |
                   notify_route_audience(&notifier->queue, event->alert);
    }
    queue_notification(notifier, event, targets & ~event->withheld);
    drop_excess(notifier);
    notify_file_append(&notifier->file);
    notifier_schedule(notifier);
}

static void on_queue_unsynced(void *context) {
    struct notifier *notifier = context;

    notify_file_repair(&notifier->file);
    notifier_wake(notifier);
}

/* ---- reminders ---------------------------------------------------------- */

static bool needs_attention(const struct notifier *notifier,
                            const struct alert *alert) {
    const struct alert_marks *marks = &notifier->hook->alerts.marks;

    /* This recorder would never see the alert of another one's rule end. */
    return (alert->key.kind != ALERT_RULE || alert->is_confirmed) &&
           alert_marks_find(marks, alert_id(alert)) == NULL &&
           alert_marks_cover(marks, alert) == NULL;
}

/* The entry that reminders of an active alert repeat; or NULL. */
static struct notify_entry *find_start(struct notifier *notifier,
                                       const struct alert *alert) {
    struct notify_entry *entry =
        notify_queue_find(&notifier->queue, incident_subject(alert));

    return entry != NULL && !entry->notification.is_end &&
                   notify_entry_is_alert(entry)
               ? entry
               : NULL;
}

bool notifier_has_reported(struct notifier *notifier,
                           const struct alert *alert) {
    return find_start(notifier, alert) != NULL;
}

static bool report_rule(const struct notifier *notifier,
                        const struct alert *alert, struct rule_report *report) {
    const struct hook *hook = notifier->hook;

    return alert->key.kind == ALERT_RULE && hook->rules != NULL &&
           hook->report_rule(hook->rules, &alert->key, report);
}

/* Gives the notification of an active alert its present value. */
static void update_reminder(struct notifier *notifier,
                            const struct alert *alert,
                            struct outgoing_notification *out) {
    struct hook *hook = notifier->hook;
    struct rule_report report;

    if (alert->key.kind == ALERT_INCIDENT &&
        alert->incident.excursion_count != 0) {
        char text[ALERT_TEXT_SIZE];
        const struct alert present =
            incident_bring_up_to_date(&hook->alerts.list, alert, text);
        const struct hook_event event = {.alert = &present, .is_repeat = true};

        incident_format(&present, INCIDENT_REMINDER, out->text);
        out->notification.text = out->text;
        message_compose(&hook->names, &event, &out->notification, &out->texts);
    } else if (report_rule(notifier, alert, &report)) {
        out->notification.text = rule_report_text(&report, out->text);
        message_compose(&hook->names, &(struct hook_event){.report = &report},
                        &out->notification, &out->texts);
        notify_route_describe(&notifier->queue, &report, &out->notification);
        out->worst = grouping_find_worst(&report);
    }
}

void notifier_describe(struct notifier_target *target,
                       const struct notify_entry *entry, bool must_refresh,
                       struct outgoing_notification *out) {
    struct hook *hook = target->notifier->hook;
    const struct alert *alert = alert_list_find_id(
        &hook->alerts.list, entry->key_id, entry->notification.alert_id);

    out->notification = entry->notification;
    out->worst = (struct notify_worst){0};
    if (target->has_overflowed &&
        strcmp(entry->notification.kind, "overflow") == 0) {
        word_overflow(target, true, out->text);
        target->has_untold_losses = false;
        out->notification.text = out->text;
        message_compose(&hook->names, &(struct hook_event){0},
                        &out->notification, &out->texts);
    } else if (must_refresh && !entry->notification.is_end && alert != NULL) {
        update_reminder(target->notifier, alert, out);
    }
}

/* The targets of an active alert now, because its rule may have been edited. */
static unsigned route_alert(struct notifier *notifier,
                            const struct alert *alert,
                            struct notify_entry *entry) {
    struct notification present = entry->notification;
    struct rule_report report;

    if (report_rule(notifier, alert, &report)) {
        notify_route_describe(&notifier->queue, &report, &present);
        entry->notification.priority = present.priority;
    }
    /* recorder/silence decides which further targets learn of an outage. */
    if (incident_is_withheld(alert) ||
        (alert->key.kind == ALERT_RULE && alert->key.node == 0)) {
        return notify_route_select(&notifier->queue, &present) &
               entry->audience;
    }
    return notify_route_select(&notifier->queue, &present);
}

/* A held reminder must not outlast its reason. */
static void withdraw_reminders(struct notifier *notifier,
                               struct notify_entry *entry) {
    notifier_set_waiting(notifier, entry,
                         entry->waiting &
                             ~grouping_find_reminded(notifier, entry));
}

static void review_alert(void *context, struct alert *alert) {
    struct notifier *notifier = context;
    struct notify_entry *entry = find_start(notifier, alert);
    int64_t now_s = wall_clock_s();
    unsigned targets;

    if (entry == NULL) {
        return;
    }
    entry->is_active = true;
    if (entry->sent_s > now_s) { /* the clock was set back */
        entry->sent_s = now_s;
    }
    if (grouping_find_reminded(notifier, entry) != 0 &&
        !needs_attention(notifier, alert)) {
        withdraw_reminders(notifier, entry);
    }
    if (notifier->repeat_s == 0 || now_s - entry->sent_s < notifier->repeat_s ||
        !needs_attention(notifier, alert)) {
        return;
    }
    targets = route_alert(notifier, alert, entry) & ~entry->waiting;
    if (targets != 0) {
        entry->sent_s = now_s;
        entry->notification.repeat++;
        notifier_set_waiting(notifier, entry, entry->waiting | targets);
        grouping_mark_reminder(notifier, entry, targets);
    }
}

/* Repeats the due alerts, and forgets those that ended without an event. */
static void review_alerts(struct notifier *notifier) {
    alert_list_visit_active(&notifier->hook->alerts.list, review_alert,
                            notifier);
    for (struct notify_entry *entry = notifier->queue.entries.first, *next;
         entry != NULL; entry = next) {
        next = entry->order.next;
        if (entry->waiting == 0 && !entry->is_active) {
            notify_queue_remove(&notifier->queue, entry);
        } else if (!entry->is_active &&
                   grouping_find_reminded(notifier, entry) != 0) {
            withdraw_reminders(notifier, entry);
        } else {
            entry->is_active = false;
        }
    }
    notify_history_expire(&notifier->queue, (int64_t)notifier->wall_ms);
}

/* One that receives notices may be a program that release 0.5 has notified. */
static unsigned find_new_targets(const struct notifier *notifier) {
    const struct notify_queue *queue = &notifier->queue;
    bool is_upgrade = notifier->has_old_defaults;
    unsigned targets = 0;
    unsigned old_types = 0;

    for (size_t i = 0; i < queue->lane_count; i++) {
        const char *name = notifier->targets[i].name;

        targets |= (unsigned)!queue->lanes[i].is_restored << i;
        is_upgrade &= !queue->lanes[i].is_restored;
        if (strcmp(name, "exec") == 0 || strcmp(name, "mqtt") == 0) {
            old_types |= 1u << i;
        }
    }
    return targets & ~(is_upgrade ? old_types : 0) &
           ~notify_queue_route(queue, NOTIFY_NOTICE);
}

/* Queues an event that release 0.5 has delivered, only for `targets`. */
static bool adopt_old_event(struct notifier *notifier,
                            const struct alert *alert, unsigned targets) {
    char text[HOOK_TEXT_SIZE];
    struct rule_report report;
    const struct hook_event event = {"firing", text, alert->key, alert,
                                     .report = &report};
    struct notify_entry *entry;

    if (!notifier->has_old_defaults || !report_rule(notifier, alert, &report) ||
        !report.is_reported) {
        return false;
    }
    (void)rule_report_text(&report, text);
    queue_notification(notifier, &event, ~0u);
    entry = find_start(notifier, alert);
    if (entry != NULL) {
        notifier_set_waiting(notifier, entry, entry->waiting & targets);
    }
    return true;
}

/* Adds `targets`, and those that an edit of `to` or `notify-to` has added. */
static void inform_targets(struct notifier *notifier, const struct alert *alert,
                           struct notify_entry *entry, unsigned targets) {
    for (size_t i = 0; i < notifier->target_count; i++) {
        targets |= (unsigned)(notifier->queue.lanes[i].kind != NULL) << i &
                   ~entry->audience;
    }
    targets &= targets != 0 ? route_alert(notifier, alert, entry) : 0;
    if (targets != 0) {
        notifier_set_waiting(notifier, entry, entry->waiting | targets);
        notifier_wake(notifier);
    }
}

void notifier_announce(struct notifier *notifier, const struct alert *alert) {
    struct notify_entry *entry = find_start(notifier, alert);

    if (notify_queue_route(&notifier->queue, NOTIFY_FAILURE) == 0 ||
        !needs_attention(notifier, alert)) {
        return;
    }
    if (entry != NULL) {
        inform_targets(notifier, alert, entry, find_new_targets(notifier));
    } else {
        hook_send(notifier->hook,
                  &(struct hook_event){"unprotected", alert->text, alert->key,
                                       .alert = alert});
    }
}

static void reroute_alert(void *context, struct alert *alert) {
    struct notifier *notifier = context;
    struct notify_entry *entry = find_start(notifier, alert);

    if (alert->key.kind == ALERT_RULE && entry != NULL &&
        needs_attention(notifier, alert)) {
        inform_targets(notifier, alert, entry, 0);
    }
}

void notifier_reroute(struct notifier *notifier) {
    if (notifier->phase == NOTIFIER_RUNNING) {
        alert_list_visit_active(&notifier->hook->alerts.list, reroute_alert,
                                notifier);
    }
}

/*
 * New targets learn of the rules that are firing, and of failing targets. An
 * alert from before there was a queue has no entry yet, which reminders need.
 */
static void adopt_alert(void *context, struct alert *alert) {
    struct notifier *notifier = context;
    const struct alert_store *store = &notifier->hook->alerts;
    unsigned targets = find_new_targets(notifier);
    struct notify_entry *entry =
        notify_queue_find(&notifier->queue, incident_subject(alert));

    if (entry != NULL) {
        entry->key_id = alert_key_id(&alert->key);
    }
    if ((alert->key.kind != ALERT_RULE &&
         !target_report_owns(notifier, alert)) ||
        !needs_attention(notifier, alert)) {
        return;
    }
    if (entry != NULL && !entry->notification.is_end) {
        inform_targets(notifier, alert, entry, targets);
    } else if (entry == NULL && store->on_unsilenced != NULL &&
               (notifier->repeat_s != 0 || targets != 0) &&
               !adopt_old_event(notifier, alert, targets)) {
        store->on_unsilenced(store->context, &alert, 1);
    }
}

/* ---- the timer ---------------------------------------------------------- */

static void on_notifier_timer(uv_timer_t *timer);

void notifier_schedule(struct notifier *notifier) {
    if (notifier->phase == NOTIFIER_RUNNING ||
        notifier->phase == NOTIFIER_STOPPING) {
        uv_ref((uv_handle_t *)&notifier->timer);
        (void)uv_timer_start(&notifier->timer, on_notifier_timer, 0, 0);
    }
}

static void reconsider_entries(struct notifier *notifier) {
    for (size_t i = 0; i < notifier->target_count; i++) {
        notifier->targets[i].due_ms = 0;
    }
}

void notifier_wake(struct notifier *notifier) {
    reconsider_entries(notifier);
    notifier_schedule(notifier);
}

/* A step forward only brings the next retry forward. */
static void advance_clock(struct notifier *notifier) {
    uint64_t wall_ms = wall_clock_us() / 1000;

    if (wall_ms > notifier->wall_ms) {
        notifier->now_ms += wall_ms - notifier->wall_ms;
    } else if (wall_ms < notifier->wall_ms) {
        reconsider_entries(notifier);
    }
    notifier->wall_ms = wall_ms;
}

void notifier_tick(struct notifier *notifier) {
    tzset(); /* too slow for each message */
    advance_clock(notifier);
    if (notifier->now_ms >= notifier->due_ms) {
        notifier_schedule(notifier);
    }
}

/* A wait does not keep the loop alive, so a lost broker delays no exit. */
static void sleep_until(struct notifier *notifier, uint64_t due_ms,
                        bool must_watch) {
    uint64_t now_ms = notifier->now_ms;
    uint64_t wait_ms =
        due_ms > now_ms ? (due_ms - now_ms) / wall_clock_speed() : 0;

    notifier->due_ms = due_ms;
    if (must_watch && wait_ms > WATCH_MS) {
        wait_ms = WATCH_MS;
    } else if (due_ms == UINT64_MAX) {
        return;
    }
    uv_unref((uv_handle_t *)&notifier->timer);
    (void)uv_timer_start(&notifier->timer, on_notifier_timer,
                         wait_ms + WAIT_MIN_MS, 0);
}

static void end_deliveries(struct notifier *notifier) {
    notifier->phase = NOTIFIER_STOPPED;
    for (size_t i = 0; i < notifier->target_count; i++) {
        notifier_target_close(&notifier->targets[i]);
    }
}

static void close_targets(struct notifier *notifier) {
    if (notifier->timer.data != NULL) {
        uv_close((uv_handle_t *)&notifier->timer, NULL);
    }
    notifier->timer.data = NULL;
    end_deliveries(notifier);
}

static void on_notifier_timer(uv_timer_t *timer) {
    struct notifier *notifier = timer->data;
    struct notify_file *file = &notifier->file;
    bool is_stopping = notifier->phase == NOTIFIER_STOPPING;
    uint64_t due_ms = UINT64_MAX;
    unsigned running = 0;

    advance_clock(notifier);
    if (!is_stopping && notifier->now_ms >= notifier->review_ms) {
        notifier->review_ms = notifier->now_ms + REVIEW_INTERVAL_MS;
        review_alerts(notifier);
        reconsider_entries(notifier);
    }
    if (!is_stopping && notifier->repeat_s != 0 && notifier->queue.count != 0) {
        due_ms = notifier->review_ms;
    }
    for (size_t i = 0; i < notifier->target_count; i++) {
        notifier_target_settle(&notifier->targets[i]);
        end_overflow(&notifier->targets[i]);
    }
    for (size_t i = 0; i < notifier->target_count; i++) {
        uint64_t next_ms = target_report_review(&notifier->targets[i]);

        due_ms = next_ms < due_ms ? next_ms : due_ms;
    }
    for (size_t i = 0; i < notifier->target_count; i++) {
        if (!notifier->is_reloading || file->is_stale) {
            uint64_t next_ms = notifier_target_send(&notifier->targets[i]);

            due_ms = next_ms < due_ms ? next_ms : due_ms;
        }
        running += notifier->targets[i].running;
    }
    notify_file_maintain(file, timer->loop);
    notifier->hook->queue_path = file->path;
    if (is_stopping && (running == 0 || monotonic_ms() >= notifier->stop_ms)) {
        close_targets(notifier);
    } else if (!uv_is_active((uv_handle_t *)timer)) {
        sleep_until(notifier, file->image.size != 0 ? 0 : due_ms,
                    running != 0 || file->is_stale || file->is_syncing);
    }
}

/* ---- life cycle --------------------------------------------------------- */

void notifier_add_target(struct notifier *notifier,
                         const struct notify_target *target) {
    size_t lane = notifier->target_count;
    struct notifier_target *added = &notifier->targets[lane];
    const char *type = target->type->name;
    unsigned number = 1;

    QRES_ASSERT(lane < NOTIFY_TARGET_MAX && notifier->phase == NOTIFIER_CLOSED);
    for (size_t i = 0; i < lane; i++) {
        number += strcmp(notifier->targets[i].config.type->name, type) == 0;
    }
    *added =
        (struct notifier_target){*target, .notifier = notifier, .lane = lane};
    (void)snprintf(added->name, sizeof added->name,
                   number == 1 ? "%s" : "%s-%u", type, number);
    notifier->queue.lanes[lane] = (struct notify_lane){
        .digest = alert_hash(alert_hash(0, type), target->address),
        .classes = target->classes};
    notifier->grouping_targets |= (unsigned)target->type->is_grouping << lane;
    notifier->queue.lane_count = ++notifier->target_count;
}

void notifier_name_target(struct notifier *notifier, const char *name,
                          const char *recipient) {
    struct notifier_target *target =
        &notifier->targets[notifier->target_count - 1];
    struct notify_lane *lane = &notifier->queue.lanes[target->lane];

    lane->kind = target->config.type->name;
    lane->name = name != NULL ? name : recipient;
    if (name != NULL) {
        (void)snprintf(target->name, sizeof target->name, "%s", name);
    }
}

void notifier_open(struct notifier *notifier, const struct settings *settings,
                   struct hook *hook) {
    notifier->hook = hook;
    notifier->queue.settings = settings;
    notifier->has_old_defaults = settings->has_old_defaults;
    notifier->repeat_s = settings_notify_repeat_s(settings);
    notifier->file = (struct notify_file){&notifier->queue, hook->alerts.state,
                                          .owner = settings_identify(settings)};
    notify_file_open(&notifier->file);
    if (notifier->target_count == 0) {
        notify_queue_clear(&notifier->queue);
        return;
    }
    if (platform_random(&notifier->serial, sizeof notifier->serial) != 0) {
        notifier->serial = wall_clock_us();
    }
    notifier->phase = NOTIFIER_OPEN;
    hook->queue = on_hook_event;
    hook->on_queue_unsynced = on_queue_unsynced;
    hook->reaches_usual_targets = reaches_usual_targets;
    hook->queue_context = notifier;
    hook->queue_path = notifier->file.path;
}

/* Nothing waits after an unconfirmed delivery, so no attempt would show it. */
static void apply_remedy(struct notifier_target *target) {
    const char *remedy = target->config.type->remedy;

    if (remedy != NULL &&
        strstr(notifier_lane(target)->problem, remedy) != NULL) {
        notifier_target_recover(target);
    }
}

void notifier_start(struct notifier *notifier) {
    struct hook *hook = notifier->hook;

    if (hook == NULL) {
        return;
    }
    target_report_end_removed(notifier);
    if (notifier->phase == NOTIFIER_OPEN) {
        if (notifier->timer.data == NULL) {
            (void)uv_timer_init(hook->loop, &notifier->timer);
        }
        notifier->timer.data = notifier;
        notifier->phase = NOTIFIER_RUNNING;
        advance_clock(notifier);
        for (size_t i = 0; i < notifier->target_count; i++) {
            apply_remedy(&notifier->targets[i]);
        }
        /* Input that waited for this start may end the restored alerts. */
        notifier->review_ms = notifier->now_ms + REVIEW_INTERVAL_MS;
        alert_list_visit_active(&hook->alerts.list, adopt_alert, notifier);
        notifier_wake(notifier);
    }
}

void notifier_pause(struct notifier *notifier) {
    notifier->is_reloading = true;
    notifier->stop_ms = monotonic_ms() + RELOAD_PATIENCE_MS;
}

bool notifier_is_paused(const struct notifier *notifier) {
    unsigned running = 0;

    for (size_t i = 0; i < notifier->target_count; i++) {
        running += notifier->targets[i].running;
    }
    return !notifier->file.is_syncing &&
           (running == 0 || monotonic_ms() >= notifier->stop_ms);
}

static void close_queue(struct notifier *notifier) {
    notifier->hook->queue = NULL;
    notifier->hook->queue_path = NULL;
    notify_file_close(&notifier->file);
    if (notifier->queue.waiting_count != 0 && notifier->file.is_stale) {
        news("undelivered notifications that could not be saved: %zu",
             notifier->queue.waiting_count);
    }
}

void notifier_reset(struct notifier *notifier) {
    end_deliveries(notifier);
    close_queue(notifier);
    notify_queue_clear(&notifier->queue);
    if (notifier->timer.data != NULL) {
        (void)uv_timer_stop(&notifier->timer);
    }
    /* The loop still knows the timer, which keeps its address. */
    *notifier = (struct notifier){.timer = notifier->timer};
}

void notifier_stop(struct notifier *notifier, bool is_reloading) {
    if (notifier->phase != NOTIFIER_RUNNING) {
        close_targets(notifier);
        return;
    }
    notifier->phase = NOTIFIER_STOPPING;
    notifier->is_reloading = is_reloading;
    notifier->stop_ms =
        monotonic_ms() + (is_reloading ? RELOAD_PATIENCE_MS : STOP_PATIENCE_MS);
    /* At once, because the connection to the broker is about to close. */
    (void)uv_timer_stop(&notifier->timer);
    reconsider_entries(notifier);
    on_notifier_timer(&notifier->timer);
}

void notifier_close(struct notifier *notifier) {
    if (notifier->hook == NULL || notifier->target_count == 0) {
        return;
    }
    if (notifier->phase != NOTIFIER_STOPPED) {
        close_targets(notifier);
        (void)uv_run(notifier->hook->loop, UV_RUN_NOWAIT);
    }
    close_queue(notifier);
    if (notifier->queue.waiting_count != 0 && !notifier->file.is_stale) {
        news("undelivered notifications kept for the next start: %zu",
             notifier->queue.waiting_count);
    }
    notify_queue_clear(&notifier->queue);
}
