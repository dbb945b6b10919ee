/*
 * notification.h: a notification, and the interface of a target's back end.
 *
 * Module: recorder/payload. Spec: spec/notifications.md.
 */
#ifndef QRES_HOST_NOTIFICATION_H
#define QRES_HOST_NOTIFICATION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "event_kinds.h"

/* Only these beginnings of a title mark an end that is no recovery. */
#define TITLE_RULE_ENDED   "Rule ended: "
#define TITLE_ALERT_ENDED  "Alert ended: "
#define TITLE_STILL_FIRING "Still firing: "
#define TITLE_CORRECTION   "Correction: "

/* A repetition with this title is news, and is not marked as a reminder. */
#define TITLE_MUCH_WORSE "Much worse: "
/* A daily message without this beginning is a warning. */
#define TITLE_ALL_WELL "Still watching "

#define NOTIFICATION_TITLE_SIZE   256
#define NOTIFICATION_MESSAGE_SIZE 1024
#define NOTIFICATION_SITE_SIZE    64
#define NOTIFICATION_SITE_LABEL   "Recorder: "
#define DASHBOARD_URL_MAX         200
#define NOTIFICATION_LINK_SIZE    (DASHBOARD_URL_MAX + 40)

#define NOTIFICATION_WORST_SIZE 40
#define NOTIFICATION_PARTS_SIZE 20000 /* of `parts` as JSON */
#define NOTIFICATION_PART_MAX   64

/* One of the alerts in a message. Spec: spec/notification-grouping.md 5. */
struct notification_part {
    const struct notification *latest; /* its event */
    uint64_t id;
    int64_t first_ms;
    int64_t ended_ms; /* unless it is active */
    unsigned excursion_count;
    bool is_active;
    bool is_flapping;
    bool is_missed; /* it has ended before the target learned of its start */
    char worst[NOTIFICATION_WORST_SIZE]; /* empty: unknown */
};

/* Identifiers are shown as 16 hexadecimal digits. */
struct notification {
    uint64_t id;       /* the same in each retry and repeat */
    uint64_t alert_id; /* as in /api/v1/alerts; 0: none */
    int64_t time_ms;   /* of the event */
    enum notification_class class;
    bool is_end;     /* the alert is over */
    unsigned repeat; /* 0, or the number of this reminder */
    const char *kind;
    const char *stream;
    const char *series;
    const char *text;    /* as in the log */
    const char *title;   /* for people */
    const char *message; /* likewise; may have several lines */
    const char *line;    /* likewise, as one sentence */
    /* Only the following strings can be NULL. */
    const char *rule;  /* the name of its rule */
    const char *to;    /* a list of targets; NULL: those of `notify-to` */
    unsigned priority; /* of its rule, from 1 to 5; or 0 */
    const char *site;  /* not queued, but added for each attempt */
    const char *link;  /* likewise; it opens the alert in the dashboard */
    const struct notification_part *parts; /* only for a grouping target */
    size_t part_count;
    bool has_missed;    /* one of the parts is */
    bool leaves_active; /* it ends only some of the alerts of a rule or group */
};

/* Whether it is an end that brings no bad news. */
static inline bool notification_is_relief(const struct notification *own) {
    return own->is_end && !own->has_missed;
}

/* Returns the message with a line that names the site, which may be `out`. */
const char *notification_name_site(const struct notification *notification,
                                   char out[NOTIFICATION_MESSAGE_SIZE]);

struct json;

/* Writes null for 0. */
void notification_write_id(struct json *json, const char *key, uint64_t id);
void notification_write_time(struct json *json, const char *key,
                             int64_t time_ms);
/* Writes those of the keys rule, rule_priority and link that have a value. */
void notification_write_extras(const struct notification *notification,
                               struct json *json);

enum delivery_outcome {
    DELIVERY_DONE,
    DELIVERY_FAILED,   /* a retry or a corrected setting can succeed */
    DELIVERY_REJECTED, /* the target refuses the content of this notification */
    DELIVERY_UNCONFIRMED /* it may have arrived, and a retry would not tell */
};

/* What the back end knows of a failure. Each includes those before it. */
enum failure_scope {
    FAILURE_OF_UNKNOWN, /* another notification may succeed */
    FAILURE_OF_TARGET,  /* any notification would fail */
    FAILURE_OF_SERVER,  /* so would those of all targets with its login */
    FAILURE_OF_LOGIN    /* repeating it can lock the account */
};

/* One attempt to send one notification to one target. */
struct notify_delivery {
    const struct notification *notification; /* valid only during send() */
    unsigned attempt;                        /* from 1 */
    /* `reason` explains a failure in the log and the API, so has no secret. */
    void (*on_done)(struct notify_delivery *delivery,
                    enum delivery_outcome outcome, const char *reason);
    void *context; /* of on_done() */
    /*
     * send() may store a process that can outlive the recorder. If a stop
     * interrupts the attempt, the next one receives that here; otherwise 0.
     */
    int process;
    /* Set before on_done(): the receiver wants no request for so long. */
    unsigned pause_s;
    enum failure_scope scope; /* likewise, for a failure */
};

/* A back end. Its functions run on the loop, and must not block. */
struct target_type {
    const char *name;
    unsigned running_max; /* deliveries at once */
    unsigned attempt_max; /* for one notification; 0: unlimited */
    /* Leads to one call of on_done(), at once or within a time limit. */
    void (*send)(void *context, struct notify_delivery *delivery);
    /*
     * Abandons the running deliveries, whose on_done() may be called only until
     * it returns, and releases `context` and its handles.
     */
    void (*close)(void *context);
    /* Optional, in place of a time limit: makes a running delivery fail. */
    void (*cancel)(void *context, struct notify_delivery *delivery);
    /* Optional: why the running deliveries cannot finish now, or NULL. */
    const char *(*find_obstacle)(const void *context);
    bool keeps_order;  /* running deliveries cannot overtake each other */
    bool backs_off;    /* all notifications share the delay after a failure */
    bool is_grouping;  /* people read it, so notifications share messages */
    bool lists_parts;  /* a message must have room for all of its parts */
    const void *login; /* equal for the recipients of one account; or NULL */
    /* A stored problem that mentions this setting is over; or NULL. */
    const char *remedy;
};

/* The strings are valid until close(). */
struct notify_target {
    const struct target_type *type;
    void *context;
    const char *address; /* identifies it across restarts; never shown */
    const char *label;   /* for people, without secrets: "ntfy.sh" */
    unsigned classes;    /* a bit for each class that it receives */
};

#endif
