/*
 * web_access.c: applies roles and scopes, and logs refusals without tokens.
 *
 * Module: recorder/daemon. Spec: spec/tokens.md.
 */
#include <stdlib.h>
#include <string.h>

#include "input.h"
#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "unprotected.h"
#include "wall_clock.h"

#define TOKEN_PREFIX_SIZE  12 /* that identifies a truncated token */
#define REFUSAL_INTERVAL_S 60

/* ---- roles -------------------------------------------------------------- */

void web_advise_token(const char *state, const char *role,
                      char out[TOKEN_ADVICE_SIZE]) {
    char *absolute = platform_real_path(state);

    (void)snprintf(out, TOKEN_ADVICE_SIZE,
                   "send a token from `sudo qres token create NAME --role %s "
                   "--state %s`",
                   role, SHELL_WORD(absolute != NULL ? absolute : state));
    free(absolute);
}

bool web_require_right(const struct web_call *call, enum web_right right) {
    static const enum token_role least[] = {[RIGHT_FULL] = ROLE_FULL,
                                            [RIGHT_OPERATE] = ROLE_OPERATE,
                                            [RIGHT_READ] = ROLE_READ,
                                            [RIGHT_WRITE] = ROLE_WRITE};
    static const char *const abilities[] = {
        [ROLE_WRITE] = "can only add rows",
        [ROLE_READ] = "is read-only",
        [ROLE_OPERATE] = "can only read, acknowledge and silence"};
    enum token_role role = call->caller->token.role;
    char advice[TOKEN_ADVICE_SIZE];
    char message[TOKEN_ADVICE_SIZE + 64];

    if (right == RIGHT_ANY || role == ROLE_FULL || role == least[right] ||
        (role == ROLE_OPERATE && right == RIGHT_READ)) {
        return true;
    }
    /* Status 401 makes a browser ask for a token. */
    if (call->caller->is_stranger) {
        web_advise_token(call->web->config.status->state,
                         token_role_names[least[right]], advice);
        (void)snprintf(
            message, sizeof message,
            "without a token, other local users can only add rows; %s", advice);
        http_refuse_token(call->exchange, 401, "token", message);
        return false;
    }
    (void)snprintf(message, sizeof message,
                   "this token %s; check the method and the path, or use a "
                   "token with the role %s",
                   abilities[role], token_role_names[least[right]]);
    http_refuse_token(call->exchange, 403,
                      role == ROLE_WRITE ? "write-only" : "read-only", message);
    return false;
}

bool web_can_write(const struct web_call *call, char reason[STATUS_REASON]) {
    const struct token *token = &call->caller->token;
    bool can_write = status_writes(call->web->config.status, reason);

    if (token->role == ROLE_WRITE || scope_is_limited(token->scope)) {
        (void)snprintf(reason, STATUS_REASON,
                       "rows cannot be stored; `qres node status` and the log "
                       "give the reason");
    }
    return can_write;
}

/* ---- scopes ------------------------------------------------------------- */

bool web_covers(const struct web_call *call, const char *stream) {
    return scope_has_stream(call->caller->token.scope,
                            call->web->config.status->state, stream);
}

/* The query process resolves the stored name once more. */
static bool resolves_within_scope(const struct web_call *call,
                                  const char *typed) {
    const char *state = call->web->config.status->state;
    char stream[STREAM_NAME_SIZE];
    char again[STREAM_NAME_SIZE];

    return database_resolve_stream(state, typed, stream) &&
           web_covers(call, stream) &&
           database_resolve_stream(state, stream, again) &&
           web_covers(call, again);
}

bool web_require_stream(const struct web_call *call, const char *typed) {
    if (scope_is_limited(call->caller->token.scope) &&
        !resolves_within_scope(call, typed)) {
        http_refuse(call->exchange, 403, "scope", SCOPE_REFUSAL);
        return false;
    }
    return true;
}

/* The later kinds concern the whole recorder, and their stream is a label. */
bool web_covers_alert(const struct web_call *call, const struct alert *alert) {
    return alert->key.kind <= ALERT_RULE
               ? web_covers(call, alert->key.stream)
               : !scope_is_limited(call->caller->token.scope);
}

/* The event of a rule may quote its second condition, or suggest streams. */
size_t web_measure_own_text(const char *text) {
    bool is_of_rule = strncmp(text, "rule ", strlen("rule ")) == 0;
    const char *end = strstr(text, is_of_rule ? ": " : OUTAGE_OTHERS_TEXT);

    return end != NULL ? (size_t)(end - text) : strlen(text);
}

/* ---- the log ------------------------------------------------------------ */

/* The size of the token at the start of a text, or 0. */
static size_t measure_token(const struct web *web, const char *text) {
    size_t longest = strlen(TOKEN_PREFIX);

    if (strncmp(text, TOKEN_PREFIX, longest) == 0) {
        longest += strspn(text + longest, "0123456789abcdef");
    }
    for (size_t i = 0; i < TOKEN_FILE_COUNT; i++) {
        const char *secret = web->callers.files.tokens[i];
        size_t size = 0;

        while (text[size] != '\0' && text[size] == secret[size]) {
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
                       strcmp(refusal->code, "write-only") == 0 ||
                       strcmp(refusal->code, "scope") == 0;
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
