/*
 * web_access.c: loads the tokens, and logs refused writes without them.
 *
 * Module: recorder/daemon.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "swarm_crypto.h"
#include "unprotected.h"
#include "wall_clock.h"

#define TOKEN_LEAST        16
#define TOKEN_PREFIX_SIZE  12 /* that identifies a truncated token */
#define REFUSAL_INTERVAL_S 60

/* A line of printable characters. */
static bool read_token(const char *path, char token[TOKEN_MOST + 1]) {
    size_t size = 0;
    int result = secret_file_read(path, (uint8_t *)token, TOKEN_MOST, &size);

    if (result != QRES_OK) {
        news(
            "%s: %s", path,
            result == QRES_E_STATE
                ? "other users can access this secret file; run chmod 600 on it"
            : result == QRES_E_DATA ? "the token file is longer than 256 "
                                      "bytes; it must contain only the token"
                                    : strerror(errno));
        return false;
    }
    size = strcspn(token, "\r\n");
    for (size_t i = 0; i < size; i++) {
        if (token[i] <= ' ' || token[i] > '~') {
            size = 0;
        }
    }
    token[size] = '\0';
    if (size < TOKEN_LEAST) {
        news("%s: invalid token: expected at least 16 printable ASCII "
             "characters without spaces",
             path);
    }
    return size >= TOKEN_LEAST;
}

bool web_read_tokens(struct web *web, struct http_config *config) {
    static const char *const keys[HTTP_TOKEN_COUNT] = {
        "token-file", "read-token-file", "write-token-file"};
    const struct settings *settings = web->config.settings;
    const char *const paths[HTTP_TOKEN_COUNT] = {settings->token_file,
                                                 settings->read_token_file,
                                                 settings->write_token_file};

    for (size_t i = 0; i < HTTP_TOKEN_COUNT; i++) {
        if (paths[i] == NULL) {
            continue;
        }
        if (!read_token(paths[i], web->tokens[i])) {
            return false;
        }
        for (size_t k = 0; k < i; k++) {
            if (strcmp(web->tokens[k], web->tokens[i]) == 0) {
                news("%s: the token of %s is the same as that of %s; use a "
                     "different one",
                     paths[i], keys[i], keys[k]);
                return false;
            }
        }
        config->tokens[i] = web->tokens[i];
    }
    return true;
}

/* The size of the token at the start of a text, or 0. */
static size_t measure_token(const struct web *web, const char *text) {
    size_t longest = 0;

    for (size_t i = 0; i < HTTP_TOKEN_COUNT; i++) {
        size_t size = 0;

        while (text[size] != '\0' && text[size] == web->tokens[i][size]) {
            size++;
        }
        longest = size > longest ? size : longest;
    }
    return longest >= TOKEN_PREFIX_SIZE ? longest : 0;
}

bool web_has_token(const struct web *web, const char *text) {
    while (*text != '\0' && measure_token(web, text) == 0) {
        text++;
    }
    return *text != '\0';
}

void web_hide_tokens(const struct web *web, char *text) {
    for (; *text != '\0'; text++) {
        memset(text, '*', measure_token(web, text));
    }
}

/* One device that keeps retrying must not hide the others. */
static bool is_refusal_due(struct web_refusals *refusals, const char *code,
                           const char *client) {
    struct logged_refusal new = {.logged_s = wall_clock_s()};
    struct logged_refusal *place = NULL;

    (void)snprintf(new.key, sizeof new.key, "%.24s %.64s", code, client);
    for (size_t i = 0; i < REFUSAL_LOG_COUNT; i++) {
        struct logged_refusal *each = &refusals->recent[i];

        if (each->key[0] == '\0' ||
            llabs(new.logged_s - each->logged_s) >= REFUSAL_INTERVAL_S) {
            place = each;
        } else if (strcmp(each->key, new.key) == 0) {
            return false;
        }
    }
    if (place != NULL) {
        *place = new;
    }
    return place != NULL;
}

void web_log_refusal(void *context, const struct http_exchange *exchange,
                     const struct http_refusal *refusal) {
    static const char partial[] = "partial write";
    struct web *web = context;
    bool is_write = refusal->route.adds_rows;
    bool lacks_right = strcmp(refusal->code, "read-only") == 0 ||
                       strcmp(refusal->code, "write-only") == 0;
    /* Such a client cannot read the response. */
    bool is_http2 = strcmp(refusal->code, "http2") == 0;
    struct net_address client;
    char message[512];

    /* Streams report their rejected rows and their failures themselves. */
    if (!(is_write || lacks_right || is_http2) ||
        strcmp(refusal->code, "unwritten") == 0 ||
        strncmp(refusal->message, partial, strlen(partial)) == 0) {
        return;
    }
    web->refusals.write_count += is_write && refusal->status < 500;
    if (is_write && refusal->status == 413) {
        unprotected_limit(
            web->config.hook, "max-body", "HTTP",
            "a write was refused as too large, and the log names its client; "
            "send smaller requests, or raise max-body");
    }
    client = http_peer(exchange);
    if (is_refusal_due(&web->refusals, refusal->code, client.host)) {
        (void)snprintf(message, sizeof message, "%s", refusal->message);
        web_hide_tokens(web, message);
        news("refused a %s from %s with HTTP status %u: %s",
             is_write ? "write" : "request", client.host, refusal->status,
             message);
    }
}
