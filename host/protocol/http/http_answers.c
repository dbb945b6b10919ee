/*
 * http_answers.c: answers, as fast as they are taken.
 *
 * Module: protocol/http.
 */
#include "http_exchange.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"

static const char *name_status(unsigned status) {
    static const struct {
        unsigned status;
        const char *name;
    } known[] = {{200, "OK"},
                 {202, "Accepted"},
                 {204, "No Content"},
                 {400, "Bad Request"},
                 {401, "Unauthorized"},
                 {403, "Forbidden"},
                 {404, "Not Found"},
                 {405, "Method Not Allowed"},
                 {409, "Conflict"},
                 {411, "Length Required"},
                 {413, "Content Too Large"},
                 {414, "URI Too Long"},
                 {415, "Unsupported Media Type"},
                 {426, "Upgrade Required"},
                 {429, "Too Many Requests"},
                 {431, "Request Header Fields Too Large"},
                 {500, "Internal Server Error"},
                 {503, "Service Unavailable"},
                 {504, "Gateway Timeout"}};

    for (unsigned i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (known[i].status == status) {
            return known[i].name;
        }
    }
    return "";
}

void http_put(struct http_exchange *exchange, const void *bytes, size_t size) {
    if (size != 0 && !exchange->flags.is_cut &&
        qres_buffer_put(&exchange->out, bytes, size) != QRES_OK) {
        exchange->flags.is_answered = true;
        exchange->flags.is_cut = true;
    }
    http_schedule(exchange);
}

static const char not_kept[] = "Cache-Control: no-store\r\n";

/* `length`: a header, with its end of line, and `more` any number of them. */
static void put_head(struct http_exchange *exchange, unsigned status,
                     const char *type, const char *length, const char *more) {
    char head[1024];
    int size;

    exchange->flags.is_last |=
        exchange->flags.has_unread_body || exchange->server->is_leaving;
    exchange->flags.has_begun = true;
    exchange->flags.has_piece = true;
    size = snprintf(
        head, sizeof head,
        "HTTP/1.1 %u %s\r\n%s%s%s%s%s"
        "X-Content-Type-Options: nosniff\r\n%s%s%s%s",
        status, name_status(status), type != NULL ? "Content-Type: " : "",
        type != NULL ? type : "", type != NULL ? "\r\n" : "", length, more,
        status == 429 || status == 503 ? "Retry-After: 1\r\n" : "",
        status == 401 ? "WWW-Authenticate: Bearer\r\n"
                        "WWW-Authenticate: Basic realm=\"qresd: any "
                        "user name, the token as password\"\r\n"
                      : "",
        status == 426 ? "Upgrade: websocket\r\n" : "",
        exchange->flags.is_last ? "Connection: close\r\n" : "");

    assert(size > 0 && (size_t)size < sizeof head);
    http_put(exchange, head, (size_t)size);
    http_put(exchange, exchange->headers.data, exchange->headers.size);
    http_put(exchange, "\r\n", 2);
}

struct net_address http_peer(const struct http_exchange *exchange) {
    struct net_address address = {.host = "an unknown address"};

    if (exchange->peer.any.sa_family == AF_INET ||
        exchange->peer.any.sa_family == AF_INET6) {
        net_endpoint_address(&exchange->peer, &address);
    }
    return address;
}

void http_add_header(struct http_exchange *exchange, const char *name,
                     const char *value) {
    const char *const parts[] = {name, ": ", value, "\r\n"};
    size_t before = exchange->headers.size;

    for (unsigned i = 0; i < 4; i++) {
        if (qres_buffer_put(&exchange->headers, parts[i], strlen(parts[i])) !=
            QRES_OK) {
            exchange->headers.size = before;
            return;
        }
    }
}

void http_answer(struct http_exchange *exchange, unsigned status,
                 const char *type, const void *bytes, size_t size) {
    char length[48];

    (void)snprintf(length, sizeof length, "Content-Length: %zu\r\n", size);
    put_head(exchange, status, type, status == 204 ? "" : length, not_kept);
    if (!exchange->flags.is_head) {
        http_put(exchange, bytes, size);
    }
    exchange->flags.is_answered = true;
}

void http_refuse(struct http_exchange *exchange, unsigned status,
                 const char *code, const char *message) {
    char text[JSON_QUOTE_BOUND(40 + 2 * 512) + 48];
    struct json json = {.memory = text, .memory_size = sizeof text};
    const struct http_config *config = &exchange->server->config;

    if (config->on_refusal != NULL) {
        config->on_refusal(config->context, exchange,
                           &(struct http_refusal){exchange->flags.route, status,
                                                  code, message});
    }
    json_open_compact(&json, NULL, '{');
    json_bytes(&json, "code", code, strnlen(code, 40));
    json_bytes(&json, "message", message, strnlen(message, 512));
    if (exchange->flags.route.is_ingest) {
        json_bytes(&json, "error", message, strnlen(message, 512));
    }
    json_close(&json, '}');
    http_answer(exchange, status, HTTP_JSON, text, json.size);
}

void http_refuse_token(struct http_exchange *exchange, unsigned status,
                       const char *code, const char *message) {
    char text[512];

    (void)snprintf(text, sizeof text, "%s%s",
                   exchange->flags.route.is_influx_1 ? "authorization failed: "
                                                     : "",
                   message);
    http_refuse(exchange, status, code, text);
}

void http_wait(struct http_exchange *exchange,
               const struct http_worker *worker) {
    exchange->worker = *worker;
}

void http_extend_timeout(struct http_exchange *exchange, unsigned seconds) {
    exchange->seconds_left = seconds + PATIENCE_S;
}

void http_begin(struct http_exchange *exchange, const char *type) {
    exchange->flags.in_chunks = !exchange->flags.is_old;
    put_head(exchange, 200, type,
             exchange->flags.is_old ? "" : "Transfer-Encoding: chunked\r\n",
             not_kept);
}

void http_begin_sized(struct http_exchange *exchange, const char *type,
                      size_t size, const char *headers) {
    char length[48];

    (void)snprintf(length, sizeof length, "Content-Length: %zu\r\n", size);
    put_head(exchange, 200, type, length, headers);
}

void http_send(struct http_exchange *exchange, const void *bytes, size_t size) {
    char head[24];

    exchange->flags.has_piece = true;
    if (size != 0 && !exchange->flags.is_head) {
        if (exchange->flags.in_chunks) {
            http_put(exchange, head,
                     (size_t)snprintf(head, sizeof head, "%zx\r\n", size));
        }
        http_put(exchange, bytes, size);
        if (exchange->flags.in_chunks) {
            http_put(exchange, "\r\n", 2);
        }
    }
    http_schedule(exchange);
}

void http_end(struct http_exchange *exchange, bool is_whole) {
    if (exchange->flags.in_chunks && is_whole && !exchange->flags.is_head) {
        http_put(exchange, "0\r\n\r\n", 5);
    }
    exchange->worker = (struct http_worker){0};
    exchange->flags.is_cut |= !is_whole;
    exchange->flags.is_answered = true;
    http_schedule(exchange);
}
