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
