/*
 * http_events.c: sends events to WebSocket clients.
 *
 * Module: protocol/http. RFC 6455; wslay handles frames, pings and closing.
 */
#include "http_exchange.h"

#include <sha1.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wslay/wslay.h>

#include "base_json.h"

#define EVENT_MOST  4096 /* bytes */
#define KEY_SIZE    24   /* 16 bytes in base64 */
#define ACCEPT_SIZE 28   /* a SHA-1 digest in base64 */

struct http_listener {
    wslay_event_context_ptr frames;
    uint64_t next_event;
    const char *input; /* during http_events_receive() */
    size_t input_size;
};

static ssize_t on_receive(wslay_event_context_ptr frames, uint8_t *out,
                          size_t size, int flags, void *context) {
    struct http_listener *listener =
        ((struct http_exchange *)context)->listener;

    (void)flags;
    if (listener->input_size == 0) {
        wslay_event_set_error(frames, WSLAY_ERR_WOULDBLOCK);
        return -1;
    }
    size = size < listener->input_size ? size : listener->input_size;
    memcpy(out, listener->input, size);
    listener->input += size;
    listener->input_size -= size;
    return (ssize_t)size;
}

static ssize_t on_send(wslay_event_context_ptr frames, const uint8_t *bytes,
                       size_t size, int flags, void *context) {
    (void)frames;
    (void)flags;
    http_put(context, bytes, size);
    return (ssize_t)size;
}

/* ---- the handshake ------------------------------------------------------ */

/* Sec-WebSocket-Accept, RFC 6455 4.2.2. */
static void derive_accept(const char *key, char out[ACCEPT_SIZE + 1]) {
    static const char suffix[] = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                 "abcdefghijklmnopqrstuvwxyz0123456789+/";
    uint8_t digest[SHA1_DIGEST_LENGTH + 1] = {0};
    SHA1_CTX hash;

    SHA1Init(&hash);
    SHA1Update(&hash, (const uint8_t *)key, KEY_SIZE);
    SHA1Update(&hash, (const uint8_t *)suffix, sizeof suffix - 1);
    SHA1Final(digest, &hash);
    for (unsigned i = 0; i < ACCEPT_SIZE - 1; i++) {
        unsigned bit = 6 * i;
        unsigned pair = (unsigned)digest[bit / 8] << 8 | digest[bit / 8 + 1];

        out[i] = digits[pair >> (10 - bit % 8) & 63];
    }
    out[ACCEPT_SIZE - 1] = '=';
    out[ACCEPT_SIZE] = '\0';
}

static void put_handshake(struct http_exchange *exchange, const char *key) {
    char accept[ACCEPT_SIZE + 1];
    char head[256];
    int size;

    derive_accept(key, accept);
    size = snprintf(
        head, sizeof head,
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
        "Connection: Upgrade\r\nSec-WebSocket-Accept: %s\r\n%s\r\n",
        accept,
        http_syntax_lists(exchange->syntax, "Sec-WebSocket-Protocol", "events")
            ? "Sec-WebSocket-Protocol: events\r\n"
            : "");
    http_put(exchange, head, (size_t)size);
}

void http_listen(struct http_exchange *exchange) {
    static const struct wslay_event_callbacks callbacks = {
        .recv_callback = on_receive, .send_callback = on_send};
    const char *key = http_syntax_header(exchange->syntax, "Sec-WebSocket-Key");
    struct http_listener *listener;

    if (key == NULL || strlen(key) != KEY_SIZE ||
        !http_syntax_lists(exchange->syntax, "Sec-WebSocket-Version", "13")) {
        http_add_header(exchange, "Sec-WebSocket-Version", "13");
        http_refuse(exchange, 426, "upgrade",
                    "invalid WebSocket handshake: expected Sec-WebSocket-Key "
                    "and Sec-WebSocket-Version: 13");
        return;
    }
    listener = calloc(1, sizeof *listener);
    if (listener == NULL || wslay_event_context_server_init(
                                &listener->frames, &callbacks, exchange) != 0) {
        free(listener);
        http_refuse(exchange, 503, "memory", "out of memory");
        return;
    }
    wslay_event_config_set_no_buffering(listener->frames, 1); /* discards */
    listener->next_event = exchange->server->event_count;
    exchange->listener = listener;
    exchange->phase = PHASE_EVENTS;
    exchange->seconds_left = PING_S;
    put_handshake(exchange, key);
}

void http_events_free(struct http_exchange *exchange) {
    if (exchange->listener != NULL) {
        wslay_event_context_free(exchange->listener->frames);
        free(exchange->listener);
        exchange->listener = NULL;
    }
}

/* ---- frames ------------------------------------------------------------- */

/* Passes over the events that are not for this caller. */
static void skip_hidden_events(struct http_exchange *exchange) {
    const struct http_server *server = exchange->server;
    uint64_t *next = &exchange->listener->next_event;

    while (server->config.may_receive != NULL && *next != server->event_count &&
           server->event_count - *next <= EVENTS_KEPT) {
        const struct event *event = &server->events[*next % EVENTS_KEPT];

        if (server->config.may_receive(server->config.context,
                                       exchange->flags.caller,
                                       event->text + event->size)) {
            return;
        }
        ++*next;
    }
}

void http_tell(struct http_server *server, const char *topic, const char *text,
               size_t size) {
    struct event *event = &server->events[server->event_count % EVENTS_KEPT];
    char *copy = size > EVENT_MOST ? NULL : malloc(size + strlen(topic) + 1);

    if (copy == NULL) {
        return;
    }
    memcpy(copy, text, size);
    memcpy(copy + size, topic, strlen(topic) + 1);
    free(event->text);
    *event = (struct event){copy, size};
    server->event_count++;
    for (struct http_exchange *each = server->exchanges; each != NULL;
         each = each->next) {
        if (each->phase == PHASE_EVENTS) {
            skip_hidden_events(each); /* so that they do not count as missed */
            http_schedule(each);
        }
    }
}

static bool queue(struct http_listener *listener, uint8_t opcode,
                  const char *text, size_t size) {
    const struct wslay_event_msg message = {opcode, (const uint8_t *)text,
                                            size};

    return wslay_event_queue_msg(listener->frames, &message) == 0;
}

static bool queue_event(struct http_listener *listener,
                        const struct http_server *server) {
    uint64_t behind = server->event_count - listener->next_event;
    const struct event *event;

    if (behind > EVENTS_KEPT) {
        char text[64];
        struct json json = {.memory = text, .memory_size = sizeof text};

        json_open_compact(&json, NULL, '{');
        json_text(&json, "kind", "missed");
        json_count(&json, "count", behind - EVENTS_KEPT);
        json_close(&json, '}');
        listener->next_event += behind - EVENTS_KEPT;
        /* Without the line break. */
        return queue(listener, WSLAY_TEXT_FRAME, text, json.size - 1);
    }
    event = &server->events[listener->next_event++ % EVENTS_KEPT];
    return queue(listener, WSLAY_TEXT_FRAME, event->text, event->size);
}

bool http_events_send(struct http_exchange *exchange) {
    struct http_listener *listener = exchange->listener;

    if (!wslay_event_want_write(listener->frames)) {
        if (!wslay_event_want_read(listener->frames)) {
            return false; /* the close frame has been sent */
        }
        skip_hidden_events(exchange);
        if (listener->next_event != exchange->server->event_count &&
            !queue_event(listener, exchange->server)) {
            return false;
        }
    }
    return wslay_event_send(listener->frames) == 0;
}

bool http_events_receive(struct http_exchange *exchange, const char *bytes,
                         size_t size) {
    struct http_listener *listener = exchange->listener;

    listener->input = bytes;
    listener->input_size = size;
    http_schedule(exchange);
    return wslay_event_recv(listener->frames) == 0;
}

/* If the client has vanished, TCP fails to deliver the ping and reports it. */
bool http_events_ping(struct http_exchange *exchange) {
    exchange->seconds_left = PING_S;
    http_schedule(exchange);
    return exchange->is_blocked || queue(exchange->listener, WSLAY_PING, "", 0);
}
