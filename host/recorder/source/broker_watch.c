/*
 * broker_watch.c: raises an alert while the MQTT broker cannot be reached.
 *
 * Module: recorder/source. Spec: spec/notification-targets.md 6.
 */
#include "recorder_source_private.h"

#include <stdlib.h>

#include "wall_clock.h"

#define OUTAGE_MIN_MS 60000 /* longer than a restart of the broker */
#define STABLE_MS     5000  /* a shorter connection does not end an outage */
#define REJOIN_S      300   /* for devices to connect again */
#define RULE_LEAD_S   180   /* so that lost readings can cover the incident */
#define GRACE_MAX_S   21600 /* or a nightly outage would excuse a slow device */

bool broker_watch_excuses(const struct broker_watch *watch,
                          const struct stream *stream, struct alert_key key) {
    const char *device = incident_find_device(key.series);
    const struct device_silence *silence = &stream->monitor.silence;
    uint32_t number = name_table_find(&silence->labels, qres_cell_of(device));
    const struct cadence *cadence = &stream->cadence;
    int64_t gap_s = silence->whole.outlook.gap_s;
    int64_t waited_s = llabs(wall_clock_s() - watch->lost_s) - REJOIN_S;

    if (key.kind == ALERT_INCIDENT) {
        waited_s -= RULE_LEAD_S;
    }
    if (number != NAME_NONE) {
        cadence = &silence->entries.items[number].cadence;
        gap_s = silence->entries.items[number].watch.outlook.gap_s;
    }
    return watch->is_down ||
           (waited_s < GRACE_MAX_S &&
            (waited_s < gap_s || waited_s < cadence_grace_s(cadence)));
}

static void restore_broker_loss(void *context, struct alert *alert) {
    struct broker_watch *watch = context;

    if (alert->key.kind == ALERT_BROKER_LOST) {
        watch->lost_s = alert->end_s;
    }
}

void broker_watch_tick(struct broker_watch *watch, struct hook *hook,
                       const char *url, const struct mqtt_client_stats *stats) {
    const struct alert_key key = {ALERT_BROKER_LOST, "mqtt", "", 0};
    bool is_active = alert_list_find(&hook->alerts.list, &key) != NULL;
    uint64_t now_ms = uv_now(hook->loop) * wall_clock_speed();
    char text[ALERT_TEXT_SIZE];

    if (watch->stable_ms == 0) {
        watch->stable_ms = now_ms;
        alert_list_visit_past(&hook->alerts.list, restore_broker_loss, watch);
    }
    if (is_active) {
        watch->lost_s = wall_clock_s();
    }
    watch->is_down =
        is_active || (stats->protocol == NULL && stats->problem[0] != '\0');
    if (stats->protocol == NULL || stats->connections != watch->connections) {
        watch->connections = stats->connections;
        watch->unstable_ms = now_ms;
    }
    watch->connected_s = (int64_t)(now_ms - watch->unstable_ms) / 1000;
    if (now_ms - watch->unstable_ms >= STABLE_MS) {
        watch->stable_ms = now_ms;
        if (is_active) {
            hook_alert(hook, "broker-back", key,
                       "the connection to %s is restored", url);
            alert_store_end(&hook->alerts, key, wall_clock_s());
        }
    } else if (!is_active && stats->problem[0] != '\0' &&
               now_ms - watch->stable_ms >= OUTAGE_MIN_MS) {
        int64_t start_s =
            wall_clock_s() - (int64_t)(now_ms - watch->stable_ms) / 1000;

        (void)snprintf(text, sizeof text, "no connection to %.60s: %s", url,
                       stats->problem);
        alert_store_raise(&hook->alerts, key, start_s, text);
        hook_alert(hook, "broker-lost", key, "no connection to %s since %s: %s",
                   url, UTC_TEXT(start_s, SECOND), stats->problem);
    }
}
