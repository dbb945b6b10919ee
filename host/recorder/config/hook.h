/*
 * hook.h: passes events to the notification queue and to a listener.
 *
 * Module: recorder/config.
 */
#ifndef QRES_HOST_HOOK_H
#define QRES_HOST_HOOK_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "display_names.h"
#include "event_kinds.h"
#include "recorder_alerts.h"

#define HOOK_TEXT_SIZE 400 /* of an event; more is cut */

typedef void hook_event_callback(void *context, const char *kind,
                                 const char *stream, const char *text);

/* Programs receive every failure at once; people need only some of them. */
enum event_reach {
    EVENT_FOR_ALL,
    EVENT_DETAIL,     /* it is routed as a notice */
    EVENT_REDUNDANT,  /* only for those who also receive notices */
    EVENT_ESCALATION, /* follows a detail, for those who receive no notices */
    EVENT_LATE, /* only for ntfy, e-mail and webhooks, which control nothing */
    EVENT_TALLY /* only for people's targets, which count `unsent_count` */
};

struct hook_event {
    const char *kind;
    const char *text;
    struct alert_key key;      /* only `stream` is set if it has no alert */
    const struct alert *alert; /* if NULL, the hook looks for it by its key */
    const char *target;        /* the only one to receive it; or NULL */
    bool is_repeat;            /* of the alert's last event, in other words */
    enum event_reach reach;
    unsigned withheld; /* a bit for each target that knows of its device */
    const struct rule_report *report; /* the parts of `text`; or NULL */
    const char *title; /* in place of that of its kind; or NULL */
};

/* What MQTT statestream says of an entity. */
enum entity_state {
    ENTITY_AVAILABLE, /* or nothing */
    ENTITY_UNAVAILABLE,
    ENTITY_LOST /* for long enough to report it */
};

struct entity_status {
    enum entity_state state;
    int64_t since_s;  /* unless it is available */
    const char *text; /* likewise: one of the next two */
};

#define UNAVAILABLE_TEXT "unavailable in Home Assistant"
#define NO_VALUE_TEXT    "without a value in Home Assistant"
#define AVAILABLE_TEXT   "available again"
#define UNAVAILABLE_ADVICE                                                     \
    "check the device, or set hold=forever for it if it is often off"

/* Events of the current minute; see "Event limit" in stream_monitor.h. */
struct hook_quota {
    int64_t start_s;
    unsigned count;
};

/* For report_rule(): any firing rule that reaches the usual targets. */
#define HOOK_ANY_RULE UINT64_MAX

struct hook {
    uv_loop_t *loop;
    /* The notification queue; NULL without targets. */
    void (*queue)(void *context, const struct hook_event *event);
    void (*on_queue_unsynced)(void *context); /* a sync of its file failed */
    /* Whether a rule's `to`, or NULL, selects all that receive incidents. */
    bool (*reaches_usual_targets)(void *context, const char *to);
    void *queue_context;
    const char *queue_path;        /* of its file; or NULL */
    unsigned omitted_classes;      /* that the listener does not receive */
    hook_event_callback *on_event; /* the listener; or NULL */
    /* Called by hook_tell_written(); or NULL. */
    void (*has_written)(void *context);
    /* Called when a command has changed the state directory; or NULL. */
    void (*on_notice)(void *context);
    void *context; /* of those three */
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
    uint64_t disk_key_id; /* the `unwritten` alert that stands for all; or 0 */
    uint64_t identity;    /* of the recorder, in its `unprotected` alerts */
    bool has_stored_rows; /* in this run */
    int64_t imported_s;   /* when history last arrived, in any run; or 0 */
    struct display_names names;
    struct alert_store alerts;
    struct behaviour_set *behaviours; /* or NULL */
    struct rule_set *rules;           /* NULL without rules */
    struct availability *entities;    /* NULL without MQTT */
    /* Set with `entities`; see availability.h. */
    struct entity_status (*find_entity)(const struct availability *entities,
                                        struct alert_key key);
    bool (*are_twins)(const struct availability *entities, struct alert_key a,
                      struct alert_key b);
    bool (*word_return)(const struct availability *entities,
                        const struct alert *incident,
                        char out[ALERT_TEXT_SIZE]);
    const struct source_set *sources; /* or NULL */
    /* Whether a stored row's device has never been live; set with `sources`. */
    bool (*is_imported)(const struct source_set *sources, const char *stream,
                        const char *label, int64_t time_s);
    /* The present state of a rule's alert, unless false; set with `rules`. */
    bool (*report_rule)(struct rule_set *rules, const struct alert_key *key,
                        struct rule_report *report);
};

/* "qresd: ..." on standard error. */
void news(const char *format, ...) PRINTF_LIKE(1, 2);
/* Keeps this thread's latest line in HOOK_TEXT_SIZE bytes, until it is NULL. */
void news_copy_to(char *out);
/* Limits a repeated message. If it is due, sets `logged_s` to the time. */
bool news_is_due(int64_t *logged_s, int64_t interval_s);

/* Logs an event and, unless `hook` is NULL, passes it on. Ignores silences. */
void hook_send(struct hook *hook, const struct hook_event *event);
/* The same for an alert, after raising it. A silence leaves only the log. */
void hook_alert(struct hook *hook, const char *kind, struct alert_key key,
                const char *format, ...) PRINTF_LIKE(4, 5);
/* The same for a failure of the recorder. */
void hook_failure(struct hook *hook, const char *kind, struct alert_key key,
                  enum event_reach reach, const char *format, ...)
    PRINTF_LIKE(5, 6);
/* The same for an event without an alert. */
void hook_tell(struct hook *hook, const char *kind, const char *stream,
               const char *format, ...) PRINTF_LIKE(4, 5);

/* The same without a line on standard error, which says it in other words. */
void hook_pass(struct hook *hook, const char *kind, const char *stream,
               const char *text);
void hook_pass_event(struct hook *hook, struct hook_event event);

static inline struct entity_status hook_find_entity(const struct hook *hook,
                                                    struct alert_key key) {
    return hook->entities != NULL
               ? hook->find_entity(hook->entities, key)
               : (struct entity_status){.state = ENTITY_AVAILABLE};
}

static inline enum event_reach hook_reach_of(const struct alert *alert) {
    return incident_is_withheld(alert) ? EVENT_REDUNDANT : EVENT_FOR_ALL;
}

bool hook_is_silenced(const struct hook *hook, struct alert_key key);
/* For hook_tell(): NULL while the events of the key are silenced. */
struct hook *hook_for(struct hook *hook, struct alert_key key);

enum notification_class hook_event_class(const struct hook_event *event);
/* The name of a stream in events. `usual` has STREAM_NAME_SIZE bytes. */
const char *hook_name_stream(const char *stream, char *usual);
/* Syncs the file of the queue or the rules, on any thread. Accepts NULL. */
bool hook_sync_file(const char *path);

/* Rows are safe that were not, or the disk does not take them. */
void hook_tell_written(const struct hook *hook);

#endif
