/*
 * message_text.h: words an event for the person who is notified.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md 1.
 */
#ifndef QRES_HOST_MESSAGE_TEXT_H
#define QRES_HOST_MESSAGE_TEXT_H

#include "notification.h"

struct display_names;

/* The results are valid UTF-8, and text of devices adds no line to them. */

/* The text of the log, with the display name of the series and local times. */
void message_write_line(const struct display_names *names,
                        const struct notification *event,
                        char line[NOTIFICATION_MESSAGE_SIZE]);

void message_compose(const struct display_names *names,
                     const struct notification *event,
                     char title[NOTIFICATION_TITLE_SIZE],
                     char message[NOTIFICATION_MESSAGE_SIZE]);

#endif
