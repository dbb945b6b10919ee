/*
 * remote_target.h: sends notifications by webhook, ntfy and e-mail.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md. Each attempt is
 * a child process, so the recorder neither loads libcurl nor waits for it.
 */
#ifndef QRES_HOST_REMOTE_TARGET_H
#define QRES_HOST_REMOTE_TARGET_H

#include <stdio.h>

#include "notification.h"
#include "remote_settings.h"

/* ==== Back end (remote_target.c) ========================================== */

struct notifier;

/* Adds a target for each URL and recipient. False after logging an error. */
bool remote_targets_add(struct notifier *notifier,
                        const struct settings *settings,
                        struct uv_loop_s *loop);

/* ==== Payloads (remote_payload.c) ========================================= */

/* All that an attempt needs. The child reads it from its standard input. */
struct remote_request {
    enum remote_kind kind;
    struct remote_server server;
    char sender[EMAIL_ADDRESS_MAX + 1];
    char recipient[EMAIL_ADDRESS_MAX + 1];
};

/* Writes the body of the HTTP request, or the e-mail with its headers. */
void remote_payload_write(const struct remote_request *request,
                          const struct notification *notification, FILE *out);

/* ==== Child process (remote_sender.c) ===================================== */

#define REMOTE_SENDER_OPTION         "--notification-child"
#define REMOTE_SENDER_ARGUMENT_COUNT 2
#define REMOTE_TIMEOUT_S             25
#define REMOTE_PAYLOAD_MAX           32768

struct remote_reply {
    enum delivery_outcome outcome;
    unsigned pause_s; /* as in struct notify_delivery */
    char reason[400];
};

/*
 * Reads a request and its payload from the socket on standard input, sends it,
 * and writes a reply. The arguments are the credentials file and the CA file,
 * or empty. Returns the exit status.
 */
int remote_sender_run(char **arguments);

#endif
