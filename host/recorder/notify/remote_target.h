/*
 * remote_target.h: sends notifications by webhook, ntfy and e-mail.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md. Each attempt is
 * a child process, so the recorder neither loads libcurl nor waits for it.
 */
#ifndef QRES_HOST_REMOTE_TARGET_H
#define QRES_HOST_REMOTE_TARGET_H

#include "remote_settings.h"

/* ==== Back end (remote_target.c) ========================================== */

struct notifier;

/*
 * Prepares a target outside any notifier. `recipient` is an index, for e-mail.
 * False after logging an error.
 */
bool remote_target_open(struct notify_target *opened,
                        const struct settings *settings,
                        const struct remote_setting *setting, size_t recipient,
                        struct uv_loop_s *loop);
/* Adds a target for each URL and recipient. False after logging an error. */
bool remote_targets_add(struct notifier *notifier,
                        const struct settings *settings,
                        struct uv_loop_s *loop);

/* ==== Child process (remote_sender.c) ===================================== */

#define REMOTE_SENDER_OPTION         "--notification-child"
#define REMOTE_SENDER_ARGUMENT_COUNT 2
#define REMOTE_TIMEOUT_S             25
#define REMOTE_PAYLOAD_MAX           32768

struct remote_reply {
    enum delivery_outcome outcome;
    unsigned pause_s;         /* as in struct notify_delivery */
    enum failure_scope scope; /* likewise */
    char reason[400];
};

/*
 * Reads a request and its payload from the socket on standard input, sends it,
 * and writes a reply. The arguments are the credentials file and the CA file,
 * or empty. Returns the exit status.
 */
int remote_sender_run(char **arguments);

#endif
