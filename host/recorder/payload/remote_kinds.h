/*
 * remote_kinds.h: the kinds of notification targets that libcurl reaches.
 *
 * Module: recorder/payload. Spec: spec/notification-targets.md.
 */
#ifndef QRES_HOST_REMOTE_KINDS_H
#define QRES_HOST_REMOTE_KINDS_H

#include <stdio.h>

#include "notification.h"
#include "server_url.h"

#define REMOTE_URL_MAX    2000
#define REMOTE_LABEL_SIZE (NET_TEXT_SIZE + 32)
#define EMAIL_ADDRESS_MAX 254
#define HELLO_NAME_MAX    253
#define SMTP_RELAY_PORT   25
#define REMOTE_WORD_BYTES                                                      \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

enum remote_kind {
    REMOTE_NTFY,
    REMOTE_WEBHOOK,
    REMOTE_SMTP,
    REMOTE_HEARTBEAT,
    REMOTE_KIND_COUNT
};

/* Whether a connection that starts in clear text is upgraded. */
enum starttls { STARTTLS_NEVER, STARTTLS_IF_OFFERED, STARTTLS_REQUIRED };

/* How to reach a server. */
struct remote_server {
    char url[REMOTE_URL_MAX + 16]; /* for libcurl */
    char label[REMOTE_LABEL_SIZE]; /* as configured, without the path */
    char topic[65];                /* of ntfy, whose `url` lacks it */
    struct net_address address;
    enum starttls starttls;
    bool is_local;
    bool has_clear_login; /* see struct clear_login */
};

/* All that an attempt needs. The child reads it from its standard input. */
struct remote_request {
    enum remote_kind kind;
    struct remote_server server;
    char sender[EMAIL_ADDRESS_MAX + 1];
    char recipient[EMAIL_ADDRESS_MAX + 1];
    char
        hello_name[HELLO_NAME_MAX + 1]; /* for EHLO; empty: the child chooses */
    bool accepts_redirect;              /* 302 and 303 confirm a delivery */
};

/* All that distinguishes one kind of target from the others. */
struct remote_type {
    const char *name; /* of its targets, in the log, the API and the queue */
    bool is_mail;     /* SMTP, with a target for each recipient; else HTTP */
    const struct url_scheme *schemes;
    const char *expected_url; /* the remedy for an invalid URL */
    /* Optional: checks `path`, the end of server->url, and may rewrite it. */
    bool (*check_path)(char *path, struct remote_server *server);
    /* NULL: a GET request, which only a 2xx response confirms. */
    void (*write_payload)(const struct remote_request *request,
                          const struct notification *notification, FILE *out);
};

extern const struct remote_type remote_types[REMOTE_KIND_COUNT];

/*
 * What replaces the byte at `at` to break the mentions and disguised links of
 * chats, such as <!here>, @all and [a](b); or NULL.
 */
const char *chat_replace_markup(const char *at);

/* Writes the body of the HTTP request, or the e-mail with its headers. */
void remote_payload_write(const struct remote_request *request,
                          const struct notification *notification, FILE *out);

#endif
