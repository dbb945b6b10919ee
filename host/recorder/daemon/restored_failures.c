/*
 * restored_failures.c: ends the failures of earlier runs that nothing watches.
 *
 * Module: recorder/daemon. Spec: spec/notification-targets.md 6. The journal
 * also has the failures of other recorders in the same state directory.
 */
#include "recorder_daemon_private.h"

#include "wall_clock.h"

static bool has_stream(const struct source_set *set, const char *name) {
    for (size_t i = 0; i < set->count; i++) {
        if (strcmp(set->sources[i].stream.config.name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Sets the texts of the event, if the failure is over for this recorder. */
static void describe_end(const struct recorder *recorder,
                         struct hook_event *event) {
    enum alert_kind kind = event->key.kind;

    if (kind == ALERT_UNWRITTEN && recorder->hook.has_stored_rows &&
        !recorder->group.is_failing) {
        event->text = "writing resumed after a restart; rows that were only "
                      "buffered may be lost";
    } else if (kind == ALERT_BROKER_LOST &&
               recorder->settings.mqtt.url == NULL) {
        event->title = "The MQTT broker was removed";
        event->text = "the unreachable broker is no longer in the settings";
    } else if (kind == ALERT_STALLED && recorder->settings.join_count == 0) {
        event->title = "The stalled swarm was removed";
        event->text = "the stalled swarm is no longer in the settings";
    } else if ((kind == ALERT_LEFT_OUT || kind == ALERT_OVER_BUDGET) &&
               recorder->settings.join_count == 0) {
        event->title = "The swarm was removed";
        event->text = "the swarm is no longer in the settings";
    } else if (kind == ALERT_FORWARD_FAILED &&
               !forwarders_own_alert(&recorder->forwarders, &event->key)) {
        event->title = "A forwarding target was removed";
        event->text = "the failing target is no longer in the settings";
    } else if (kind == ALERT_UNPROTECTED &&
               event->key.node != recorder->hook.identity) {
        event->title = "The recorder has other settings";
        event->text = "the problem was reported with other settings, and will "
                      "be reported again if it persists";
    }
}

static void end_restored_failure(void *context, struct alert *alert) {
    struct recorder *recorder = context;
    const struct alert_key key = alert->key;
    struct hook_event event = {.key = key, .alert = alert};
    bool was_reported;

    if (!alert->is_confirmed) {
        describe_end(recorder, &event);
    }
    if (event.text == NULL) {
        return;
    }
    was_reported = notifier_has_reported(&recorder->notifier, alert);
    if (was_reported || !recorder->shares_state ||
        (key.kind == ALERT_UNWRITTEN &&
         has_stream(&recorder->set, key.stream))) {
        event.kind = event_pair_find(alert_kind_name(key.kind))->end;
        event.reach = was_reported ? EVENT_FOR_ALL : EVENT_DETAIL;
        hook_send(hook_for(&recorder->hook, key), &event);
        alert_store_end(&recorder->hook.alerts, key, wall_clock_s());
    }
}

void recorder_end_restored_failures(struct recorder *recorder) {
    if (recorder->status.set != NULL) { /* the start has succeeded */
        alert_list_visit_active(&recorder->hook.alerts.list,
                                end_restored_failure, recorder);
    }
}
