/*
 * event_limit.c: limits how many events the devices of a stream can raise.
 *
 * Module: recorder/monitor.
 */
#include "event_limit.h"

#define MINUTE_S 60

/* Also false after the clock was set back. */
static bool is_within_minute(int64_t start_s, int64_t now_s) {
    return now_s >= start_s && now_s - start_s < MINUTE_S;
}

static bool take_quota(struct hook_quota *quota, unsigned max, int64_t now_s) {
    if (!is_within_minute(quota->start_s, now_s)) {
        *quota = (struct hook_quota){now_s, 0};
    }
    if (quota->count == max) {
        return false;
    }
    quota->count++;
    return true;
}

/* Anomalies leave half of the `exec` instances to the other kinds. */
static bool has_room(const struct hook *hook, enum device_event kind) {
    return kind != EVENT_ANOMALY || hook->running < HOOK_RUNNING_MAX / 2;
}

bool event_limit_admit(struct event_limit *limit, struct hook *hook,
                       enum device_event kind, int64_t now_s) {
    bool is_admitted = has_room(hook, kind) &&
                       take_quota(&limit->events, STREAM_EVENTS_MAX, now_s) &&
                       take_quota(kind == EVENT_ANOMALY ? &hook->anomalies
                                                        : &hook->device_events,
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
            take_quota(&hook->summaries, RECORDER_SUMMARIES_MAX, now_s)) {
            hook_tell(hook, kinds[i], stream,
                      "further %s: %llu (too many to report individually)",
                      texts[i], (unsigned long long)limit->omitted[i]);
            limit->omitted[i] = 0;
            limit->summarised_s = now_s;
        }
    }
}
