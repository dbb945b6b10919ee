/*
 * broker_watch.c: raises an alert while the MQTT broker cannot be reached.
 *
 * Module: recorder/source. Spec: spec/notification-targets.md 6.
 */
#include "recorder_source_private.h"

#include "wall_clock.h"

#define OUTAGE_MIN_MS 60000 /* longer than a restart of the broker */
#define STABLE_MS     5000  /* a shorter connection does not end an outage */

void broker_watch_tick(struct broker_watch *watch, struct hook *hook,
                       const char *url, const struct mqtt_client_stats *stats) {
    const struct alert_key key = {ALERT_BROKER_LOST, "mqtt", "", 0};
    bool is_active = alert_list_find(&hook->alerts.list, &key) != NULL;
    uint64_t now_ms = uv_now(hook->loop) * wall_clock_speed();
    char text[ALERT_TEXT_SIZE];

    if (watch->stable_ms == 0) {
        watch->stable_ms = now_ms;
    }
    if (stats->protocol == NULL || stats->connections != watch->connections) {
        watch->connections = stats->connections;
        watch->unstable_ms = now_ms;
    }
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
