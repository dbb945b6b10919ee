/*
 * message_text.h: words an event for the person who is notified.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md 1.
 */
#ifndef QRES_HOST_MESSAGE_TEXT_H
#define QRES_HOST_MESSAGE_TEXT_H

#include "hook.h"
#include "notification.h"

/* They are valid UTF-8, and text of devices adds no line to them. */
struct message_texts {
    char title[NOTIFICATION_TITLE_SIZE];
    char message[NOTIFICATION_MESSAGE_SIZE];
    char line[NOTIFICATION_MESSAGE_SIZE];
};

/*
 * Writes the texts, and points the notification to them. Of `source`, it reads
 * only the optional report, alert and title.
 */
void message_compose(const struct display_names *names,
                     const struct hook_event *source,
                     struct notification *event, struct message_texts *texts);

/* Writes a title of `start` and the name of the event's series. */
void message_compose_heading(const struct display_names *names,
                             const struct notification *event,
                             const char *start,
                             char out[NOTIFICATION_TITLE_SIZE]);

struct rule_setting;

/* Writes the title of a recovery whose start the reader has not received. */
void message_compose_missed(const struct display_names *names,
                            const struct rule_setting *rule,
                            const struct notification_part *part,
                            char out[NOTIFICATION_TITLE_SIZE]);

#define MESSAGE_TIME_SIZE 64
#define UNSET_CLOCK_END_S 978307200 /* 2001 */

/* Such as "Sun 20 Dec 12:59 CET". Returns `out`. */
const char *message_format_time(int64_t time_s, char out[MESSAGE_TIME_SIZE]);
/* When an alert ended: by the rows of `report`, which may be NULL. */
int64_t message_find_end_s(const struct notification *event,
                           const struct rule_report *report);

struct message_address {
    char site[NOTIFICATION_SITE_SIZE];
    char link[NOTIFICATION_LINK_SIZE];
    char message[NOTIFICATION_MESSAGE_SIZE];
};

/*
 * Points a notification that is about to be sent to its site and its link. If
 * `site` is set, the message then ends with it. May be called again after the
 * message or the alert identifier has changed.
 */
void message_address(const struct settings *settings,
                     struct notification *event, struct message_address *room);

#endif
