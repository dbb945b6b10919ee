/*
 * event_kinds.h: the classes of events, by which they are routed.
 *
 * Module: recorder/alerts. Spec: spec/notifications.md 1.
 */
#ifndef QRES_HOST_EVENT_KINDS_H
#define QRES_HOST_EVENT_KINDS_H

/* In order of importance. The values are part of the format. */
enum notification_class {
    NOTIFY_RULE,
    NOTIFY_FAILURE, /* of the recorder itself */
    NOTIFY_INCIDENT,
    NOTIFY_NOTICE, /* any other event, such as `joined` */
    NOTIFY_FINDING,
    NOTIFY_CLASS_COUNT
};

/* The classes that are meant for people, as a set. */
#define NOTIFY_ALERTS                                                          \
    (1u << NOTIFY_RULE | 1u << NOTIFY_FAILURE | 1u << NOTIFY_INCIDENT)

/* The kinds of event that begin and end one condition. */
struct event_pair {
    const char *start;
    const char *end; /* NULL: the event stands alone */
    enum notification_class class;
};

/* Never NULL: an unlisted kind is a notice that stands alone. */
const struct event_pair *event_pair_find(const char *kind);
/* The set of classes for a value of the setting `notify`. */
unsigned event_classes_select(const char *notify);

#endif
