/*
 * notifier_status.c: the delivery of notifications in the status and metrics.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include <string.h>

#include "base_json.h"
#include "protocol_http.h"

void notifier_status_write(const struct notifier *notifier, struct json *json) {
    json_open(json, "notifications", '{');
    json_count(json, "queued", notifier->queue.waiting_count);
    json_count(json, "overflowed", notifier->overflow_count);
    json_bool(json, "is_saved", !notifier->file.is_stale);
    json_integer(json, "repeat_s", notifier->repeat_s);
    json_open(json, "targets", '[');
    for (size_t i = 0; i < notifier->target_count; i++) {
        const struct notifier_target *target = &notifier->targets[i];
        const struct notify_lane *lane = &notifier->queue.lanes[i];
        bool is_failing = lane->problem[0] != '\0';

        json_open(json, NULL, '{');
        json_text(json, "name", target->name);
        json_text(json, "type", target->config.type->name);
        json_text(json, "label", target->config.label);
        json_count(json, "queued", lane->waiting_count);
        json_count(json, "delivered", target->delivered_count);
        json_count(json, "failed_attempts", target->failed_count);
        json_count(json, "dropped", target->dropped_count);
        json_bool(json, "is_failing", is_failing);
        json_text(json, "problem", is_failing ? lane->problem : NULL);
        json_count_or_null(json, "failing_since",
                           is_failing && lane->failing_since_s != 0,
                           (uint64_t)lane->failing_since_s);
        json_count_or_null(json, "last_delivered", target->delivered_s != 0,
                           (uint64_t)target->delivered_s);
        json_close(json, '}');
    }
    json_close(json, ']');
    json_close(json, '}');
}

void notifier_status_write_heartbeat(const struct heartbeat *own,
                                     struct json *json) {
    const char *problem;

    if (own == NULL) {
        return;
    }
    problem = own->obstacle[0] != '\0' ? own->obstacle : own->problem;
    json_open(json, "heartbeat", '{');
    json_text(json, "label", own->target.label);
    json_count(json, "interval_s", own->interval_ms / 1000);
    json_text(json, "state",
              own->obstacle[0] != '\0' ? "withheld"
              : problem[0] != '\0'     ? "failing"
              : own->sent_s != 0       ? "ok"
                                       : "starting");
    json_text(json, "problem", problem[0] != '\0' ? problem : NULL);
    json_count_or_null(json, "last_delivered", own->sent_s != 0,
                       (uint64_t)own->sent_s);
    json_close(json, '}');
}

/* It needs no token, so it names no target. */
void notifier_status_write_health(const struct notifier *notifier,
                                  struct json *json) {
    size_t failing_count = 0;

    for (size_t i = 0; i < notifier->target_count; i++) {
        failing_count += notifier->queue.lanes[i].problem[0] != '\0';
    }
    if (failing_count != 0) {
        json_open(json, "notifications", '{');
        json_count(json, "failing_targets", failing_count);
        json_count(json, "queued", notifier->queue.waiting_count);
        json_close(json, '}');
    }
}

void notifier_status_write_metrics(const struct notifier *notifier, FILE *out) {
    static const struct described_metric delivery_metrics[] = {
        {"qres_notifications_queued", "gauge",
         "Notifications that wait for a target."},
        {"qres_notifications_failing", "gauge",
         "1 if the last delivery to a target failed or hangs, else 0."},
        {"qres_notifications_delivered_total", "counter",
         "Notifications that a target accepted."},
        {"qres_notifications_failed_attempts_total", "counter",
         "Attempts to deliver a notification that failed."},
        {"qres_notifications_dropped_total", "counter",
         "Notifications that were given up, or dropped from a full queue."}};

    for (size_t k = 0; k < sizeof delivery_metrics / sizeof delivery_metrics[0];
         k++) {
        metric_begin(out, delivery_metrics[k].name, delivery_metrics[k].type,
                     delivery_metrics[k].help);
        for (size_t i = 0; i < notifier->target_count; i++) {
            const struct notifier_target *target = &notifier->targets[i];
            const struct notify_lane *lane = &notifier->queue.lanes[i];
            const struct metric_label label = {"target", target->name,
                                               strlen(target->name)};
            const uint64_t values[] = {
                lane->waiting_count, lane->problem[0] != '\0',
                target->delivered_count, target->failed_count,
                target->dropped_count};

            metric_put(out, delivery_metrics[k].name, &label, 1,
                       (double)values[k]);
        }
    }
    metric_write_one(out, "qres_notifications_overflowed_total", "counter",
                     "Notifications that were dropped from a full queue.",
                     (double)notifier->overflow_count);
    metric_write_one(out, "qres_notifications_unsaved", "gauge",
                     "1 if the notification queue is only in memory, else 0.",
                     notifier->file.is_stale);
}
