/*
 * settings_address.c: the addresses of the keys udp, http and listen.
 *
 * Module: recorder/config.
 */
#include "settings.h"
#include "input.h"
#include "source_type.h"
#include "state_file.h"
#include "token_table.h"

#include <stdlib.h>
#include <string.h>

static const struct {
    const char *key;
    const char *example; /* port */
    unsigned spellings;
    unsigned port_min; /* 0 asks for any free port */
} socket_rules[] = {[SOCKET_OF_UDP] = {"udp", "5140", 0, 1},
                    [SOCKET_OF_HTTP] = {"http", "7380", 0, 0},
                    [SOCKET_OF_NODE] = {"listen", "7300", NET_LOOSE_HOST, 1}};

bool settings_parse_address(enum settings_socket socket, const char *text,
                            struct net_address *address,
                            char reason[REASON_SIZE]) {
    const char *port = socket_rules[socket].example;

    if (net_address_parse(address, text, socket_rules[socket].spellings) &&
        address->port >= socket_rules[socket].port_min) {
        return true;
    }
    (void)snprintf(reason, REASON_SIZE,
                   "invalid %s address \"%.200s%s\": expected PORT or "
                   "ADDRESS:PORT, as in %s, 192.0.2.7:%s, [::1]:%s or "
                   "localhost:%s",
                   socket_rules[socket].key, text,
                   strlen(text) > 200 ? "..." : "", port, port, port, port);
    return false;
}

bool settings_resolve(enum settings_socket socket, const char *text,
                      struct net_endpoint *endpoint, char reason[REASON_SIZE]) {
    struct net_address address;
    const char *error;

    if (!settings_parse_address(socket, text, &address, reason)) {
        return false;
    }
    error = net_address_resolve_one(&address, endpoint);
    if (error != NULL) {
        (void)snprintf(reason, REASON_SIZE,
                       "%s: cannot resolve \"%s\": %.200s; use a name or an "
                       "address of this machine",
                       socket_rules[socket].key, address.host, error);
    }
    return error == NULL;
}

/* The file outlives its last token, so a revocation cannot prevent a start. */
static bool has_named_tokens(const struct settings *settings) {
    char *state = state_folder(settings->state);
    bool has_file =
        state != NULL && platform_exists(STATE_PATH(TOKENS_PATH, state));

    free(state);
    return has_file;
}

bool settings_resolve_http(const struct settings *settings,
                           struct net_endpoint *endpoint,
                           char reason[REASON_SIZE]) {
    struct net_address numeric;
    bool is_loopback;

    if (!settings_resolve(SOCKET_OF_HTTP, settings->http, endpoint, reason)) {
        return false;
    }
    is_loopback = net_endpoint_is_loopback(endpoint);
    if (settings->token_file != NULL ||
        (is_loopback && !settings->token_always) ||
        has_named_tokens(settings)) {
        return true;
    }
    net_endpoint_address(endpoint, &numeric);
    (void)snprintf(
        reason, REASON_SIZE,
        "http: %.63s %s, so a token-file is required, or a token from "
        "`qres token create NAME --role full%s%.200s`",
        numeric.host,
        is_loopback ? "has token-always" : "is not a loopback address",
        settings->state != NULL ? " --state " : "",
        settings->state != NULL ? SHELL_WORD(settings->state) : "");
    return false;
}

bool settings_check_addresses(const struct settings *settings,
                              char reason[REASON_SIZE]) {
    struct net_endpoint endpoint;

    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];

        if (stream->type->resolve != NULL &&
            !stream->type->resolve(stream->place, reason)) {
            return false;
        }
    }
    /* Without a swarm, `listen` is not used. */
    if (settings->listen != NULL && settings->join_count != 0 &&
        !settings_resolve(SOCKET_OF_NODE, settings->listen, &endpoint,
                          reason)) {
        return false;
    }
    return settings->http == NULL ||
           settings_resolve_http(settings, &endpoint, reason);
}
