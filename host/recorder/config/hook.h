/*
 * hook.h: passes events to the operator's program and to listeners.
 *
 * Module: recorder/config.
 */
#ifndef QRES_HOST_HOOK_H
#define QRES_HOST_HOOK_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "display_names.h"
#include "recorder_alerts.h"

struct child;

#define HOOK_TEXT_SIZE 400 /* of an event; more is cut */

#define HOOK_LISTENER_MAX 4
#define HOOK_RUNNING_MAX  16 /* hanging programs must not fill the machine */

typedef void hook_event_callback(void *context, const char *kind,
                                 const char *stream, const char *text);

struct hook_listener {
    hook_event_callback *on_event; /* NULL: unused */
    void *context;
};

/* The listener for `mqtt-events`, whose deliveries are confirmed. */
struct hook_broker {
    hook_event_callback *publish;
    bool (*is_connected)(const void *context);
    bool (*is_idle)(const void *context); /* no event awaits confirmation */
    void *context;                        /* NULL: there is none */
};

/* Events of the current minute; see "Event limit" in stream_monitor.h. */
struct hook_quota {
    int64_t start_s;
    unsigned count;
};

/* One run of the `exec` program. */
struct hook_run {
    struct child *child; /* NULL: unused */
    struct hook *hook;
    const char **words;
};

struct hook {
    uv_loop_t *loop;
    const char *exec;     /* a program and its first words; NULL: none */
    bool omits_findings;  /* `notify = incidents` */
    bool omits_incidents; /* `notify = findings` */
    unsigned running;
    struct hook_run runs[HOOK_RUNNING_MAX];
    uv_timer_t timer; /* of hook_end() */
    struct hook_listener listeners[HOOK_LISTENER_MAX];
    /* Called by hook_tell_written(); or NULL. */
    void (*has_written)(void *context);
    void *context;
    struct hook_quotas {
        struct hook_quota device_events;
        struct hook_quota anomalies;
        struct hook_quota summaries;
    } quotas[2]; /* of current rows, and of late ones */
    struct incident_quota {
        struct hook_quota events;
        struct hook_quota summaries;
        uint64_t omitted;
        char stream[ALERT_TEXT_SIZE]; /* of the last omitted one */
    } incidents[2];                   /* that begin, and that are resolved */
    unsigned crowded_ticks; /* since an incident last had room in `runs` */
    struct display_names names;
    struct alert_store alerts;
    struct hook_broker broker;
    struct behaviour_set *behaviours; /* or NULL */
    struct rule_set *rules;           /* NULL without rules */
};

/* Passes every event to `on_event`, until its context is removed. */
void hook_add_listener(struct hook *hook, hook_event_callback *on_event,
                       void *context);
void hook_remove_listener(struct hook *hook, const void *context);

/* "qresd: ..." on standard error. */
void news(const char *format, ...) PRINTF_LIKE(1, 2);
/* Limits a repeated message. If it is due, sets `logged_s` to the time. */
bool news_is_due(int64_t *logged_s, int64_t interval_s);

/*
 * The same for an event of a stream, and for the program of `exec`, which gets
 * the words KIND STREAM TEXT behind its own. No shell is in between; see
 * "Quoted words" in base_cli.h. If `hook` is NULL, the event is only logged.
 */
void hook_tell(struct hook *hook, const char *kind, const char *stream,
               const char *format, ...) PRINTF_LIKE(4, 5);

/* The same without a line on standard error, which says it in other words. */
void hook_pass(struct hook *hook, const char *kind, const char *stream,
               const char *text);

bool hook_is_silenced(const struct hook *hook, struct alert_key key);
/* For hook_tell(): NULL while the events of the key are silenced. */
struct hook *hook_for(struct hook *hook, struct alert_key key);

/*
 * The loop is about to end, and waits so long for programs that still run: one
 * of them may hang. They are left alone then.
 */
void hook_end(struct hook *hook, unsigned patience_ms);

/* Rows are safe that were not, or the disk does not take them. */
void hook_tell_written(const struct hook *hook);

#endif
