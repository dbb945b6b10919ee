/*
 * event_limit.c: limits how many events the devices of a stream can raise.
 *
 * Module: recorder/monitor.
 */
#include "recorder_monitor_private.h"

#include <stdio.h>
#include <string.h>

#include "recorder_alerts.h"
#include "stream_monitor.h"
#include "wall_clock.h"

#define MINUTE_S 60

/* Also false after the clock was set back. */
static bool is_within_minute(int64_t start_s, int64_t now_s) {
    return now_s >= start_s && now_s - start_s < MINUTE_S;
}

bool event_limit_take(struct hook_quota *quota, unsigned max, int64_t now_s) {
    if (!is_within_minute(quota->start_s, now_s)) {
        *quota = (struct hook_quota){now_s, 0};
    }
    if (quota->count == max) {
        return false;
    }
    quota->count++;
    return true;
}

bool event_limit_admit(struct event_limit *limit, struct hook *hook,
                       enum device_event kind, int64_t now_s) {
    struct hook_quotas *all = &hook->quotas[limit->is_late];
    bool is_admitted =
        event_limit_take(&limit->events, STREAM_EVENTS_MAX, now_s) &&
        event_limit_take(kind == EVENT_ANOMALY ? &all->anomalies
                                               : &all->device_events,
                         RECORDER_EVENTS_MAX, now_s);

    limit->omitted[kind] += !is_admitted;
    return is_admitted;
}

void event_limit_summarise(struct event_limit *limit, struct hook *hook,
                           const char *stream, int64_t now_s) {
    static const char *const kinds[DEVICE_EVENT_COUNT] = {
        "storm", "calm", "still", "moves", "silent", "back", "anomaly"};
    static const char *const texts[DEVICE_EVENT_COUNT] = {
        "devices with an anomaly",
        "devices whose anomaly ended",
        "stuck series",
        "series that are no longer stuck",
        "silent devices",
        "devices that report again",
        "anomalies"};

    if (is_within_minute(limit->summarised_s, now_s)) {
        return;
    }
    for (unsigned i = 0; i < DEVICE_EVENT_COUNT; i++) {
        if (limit->omitted[i] != 0 &&
            event_limit_take(&hook->quotas[limit->is_late].summaries,
                             RECORDER_SUMMARIES_MAX, now_s)) {
            hook_tell(limit->is_late ? NULL : hook, kinds[i], stream,
                      "further %s: %llu (too many to report individually)",
                      texts[i], (unsigned long long)limit->omitted[i]);
            limit->omitted[i] = 0;
            limit->summarised_s = now_s;
        }
    }
}

/* ---- incidents ---------------------------------------------------------- */

static bool on_incident(void *context, const char *kind,
                        const struct alert *alert, const char *text) {
    struct hook *hook = context;
    struct incident_quota *quota =
        &hook->incidents[strcmp(kind, "resolved") == 0];
    int64_t now_s = wall_clock_s();
    const char *stream = alert->key.stream;
    char present[ALERT_TEXT_SIZE];
    struct alert returned = *alert;

    /* The list keeps the problem, but people need the present value. */
    if (strcmp(kind, "resolved") == 0 && hook->entities != NULL &&
        hook->word_return(hook->entities, alert, present)) {
        returned.text = present;
        alert = &returned;
    }
    if (alert_marks_cover(&hook->alerts.marks, alert) != NULL) {
        hook_tell(NULL, kind, stream, "%s", text);
        return true;
    }
    if (incident_is_alarm(alert) ||
        event_limit_take(&quota->events, RECORDER_EVENTS_MAX, now_s)) {
        hook_send(hook,
                  &(struct hook_event){kind, text, alert->key, .alert = alert,
                                       .reach = hook_reach_of(alert)});
    } else {
        quota->omitted++;
        (void)snprintf(quota->stream, sizeof quota->stream, "%s", stream);
    }
    return true;
}

void event_limit_report_incidents(struct hook *hook, bool is_last) {
    int64_t now_s = wall_clock_s();

    incidents_tick(&hook->alerts, on_incident, hook);
    for (unsigned i = 0; i < 2; i++) {
        struct incident_quota *quota = &hook->incidents[i];

        if (quota->omitted != 0 &&
            (is_last || event_limit_take(&quota->summaries, 1, now_s))) {
            char text[HOOK_TEXT_SIZE];
            const struct hook_event event = {i == 1 ? "resolved" : "incident",
                                             text, .key.stream = quota->stream};

            (void)snprintf(text, sizeof text,
                           "further %s" INCIDENT_SUMMARY_TEXT
                           "%llu (too many to report individually)",
                           i == 1 ? "resolved " : "",
                           (unsigned long long)quota->omitted);
            hook_send(hook, &event);
            quota->omitted = 0;
        }
    }
}
