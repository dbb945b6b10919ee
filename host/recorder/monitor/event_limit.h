/*
 * event_limit.h: limits how many events the devices of a stream can raise.
 *
 * Module: recorder/monitor. Thousands of devices can fail together. Events
 * beyond the limits are counted, and reported as one event per kind.
 */
#ifndef QRESD_EVENT_LIMIT_H
#define QRESD_EVENT_LIMIT_H

#include "hook.h"

/* Per minute. */
#define STREAM_EVENTS_MAX      10
#define RECORDER_EVENTS_MAX    60
#define RECORDER_SUMMARIES_MAX 60

enum device_event {
    EVENT_STORM,
    EVENT_CALM,
    EVENT_STILL,
    EVENT_MOVES,
    EVENT_SILENT,
    EVENT_BACK,
    EVENT_ANOMALY,
    DEVICE_EVENT_COUNT
};

/* Of one stream. Zeroed is a start. */
struct event_limit {
    struct hook_quota events;
    bool is_late; /* for the events of late rows, which are only logged */
    int64_t summarised_s;
    uint64_t omitted[DEVICE_EVENT_COUNT]; /* since the last summary */
};

/* Counts an event, unless the current minute has had `max` of them. */
bool event_limit_take(struct hook_quota *quota, unsigned max, int64_t now_s);
/* Whether to raise an event now; otherwise it is counted. */
bool event_limit_admit(struct event_limit *limit, struct hook *hook,
                       enum device_event kind, int64_t now_s);
/* Reports the counts of omitted events, at most once a minute. */
void event_limit_summarise(struct event_limit *limit, struct hook *hook,
                           const char *stream, int64_t now_s);

/* Once a second: reports incidents. `is_last` leaves none for later. */
void event_limit_report_incidents(struct hook *hook, bool is_last);

#endif
