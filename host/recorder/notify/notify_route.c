/*
 * notify_route.c: chooses the targets of a notification.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 1.1.
 */
#include "notify_queue.h"

#include <string.h>

#include "rule_report.h"
#include "settings.h"
#include "target_names.h"

const struct rule_setting *
notify_route_find_rule(const struct notify_queue *queue, const char *name) {
    const struct rule_setting *rule =
        queue->settings != NULL && name != NULL ? queue->settings->rules : NULL;

    while (rule != NULL && strcmp(rule->name, name) != 0) {
        rule = rule->next;
    }
    return rule;
}

void notify_route_describe(const struct notify_queue *queue,
                           const struct rule_report *report,
                           struct notification *notification) {
    const struct rule_setting *rule =
        notify_route_find_rule(queue, report->rule);

    notification->rule = report->rule;
    if (report->targets != NULL) {
        notification->to = report->targets;
        notification->priority = report->priority;
    } else if (rule != NULL) {
        notification->to = rule->targets;
        notification->priority = rule->priority;
    }
}

bool notification_reports_target(const struct notification *notification) {
    return notification->class == NOTIFY_FAILURE &&
           strstr(notification->kind, "protected") != NULL &&
           skip_start(notification->series, NOTIFY_REPORT_PREFIX) != NULL;
}

unsigned notify_route_select(const struct notify_queue *queue,
                             const struct notification *notification) {
    const char *usual =
        queue->settings != NULL ? queue->settings->notify_to : NULL;
    unsigned targets = notify_queue_route(queue, notification->class);
    bool is_report = notification_reports_target(notification);
    unsigned omitted = 0;
    bool reaches_someone = false;

    for (size_t i = 0; i < queue->lane_count; i++) {
        const struct notify_lane *lane = &queue->lanes[i];

        if (is_report && strcmp(lane->report, notification->series) == 0) {
            targets &= ~(1u << i);
            continue;
        }
        if (lane->kind == NULL) {
            continue;
        }
        if (target_names_select(notification->to, usual, lane->kind,
                                lane->name)) {
            reaches_someone |= lane->problem[0] == '\0';
        } else {
            omitted |= 1u << i;
        }
    }
    return reaches_someone || !is_report ? targets & ~omitted : targets;
}

void notify_route_entry(struct notify_queue *queue,
                        struct notify_entry *model) {
    const struct notify_entry *start = notify_queue_find(queue, model->subject);
    struct notification *own = &model->notification;

    start = start != NULL && !start->notification.is_end ? start : NULL;
    if (start != NULL) {
        model->audience = start->audience;
        if (own->rule != NULL &&
            notify_route_find_rule(queue, own->rule) == NULL) {
            own->to = start->notification.to;
            own->priority = start->notification.priority;
        }
    }
    if (notification_reports_target(own)
            ? own->is_end
            : start != NULL && own->class == NOTIFY_RULE &&
                  strcmp(own->kind, "healthy") == 0) {
        model->waiting &= model->audience;
    }
    /* Whoever was told of the start must not be left with it. */
    model->waiting &=
        notify_route_select(queue, own) | (own->is_end ? model->audience : 0);
}

unsigned notify_route_audience(struct notify_queue *queue,
                               const struct alert *alert) {
    const struct notify_entry *entry =
        alert != NULL ? notify_queue_find(queue, incident_subject(alert))
                      : NULL;

    return entry != NULL && !entry->notification.is_end &&
                   entry->notification.alert_id == alert_id(alert)
               ? entry->audience
               : 0;
}

unsigned notify_route_heirs(const struct notify_queue *queue,
                            const struct notify_entry *entry) {
    const struct rule_setting *rule =
        notify_route_find_rule(queue, entry->notification.rule);
    struct notification present = entry->notification;

    present.to = rule != NULL ? rule->targets : present.to;
    return (notify_route_select(queue, &entry->notification) |
            notify_route_select(queue, &present)) &
           ~entry->audience;
}
