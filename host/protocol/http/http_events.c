/*
 * http_events.c: events to all who listen.
 *
 * Host room: api.
 */
#include "http_exchange.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "json_writer.h"

#define EVENT_MOST 4096 /* bytes */

void http_listen(struct http_exchange *exchange) {
    exchange->is_listening = true;
    exchange->next_event = exchange->server->event_count;
}

void http_tell(struct http_server *server, const char *text, size_t size) {
    struct event *event = &server->events[server->event_count % EVENTS_KEPT];
    char *copy = size > EVENT_MOST ? NULL : malloc(size);

    if (copy == NULL) {
        return;
    }
    memcpy(copy, text, size);
    free(event->text);
    *event = (struct event){copy, size};
    server->event_count++;
    for (struct http_exchange *each = server->exchanges; each != NULL;
         each = each->next) {
        if (each->is_listening) {
            http_want_to_write(each);
        }
    }
}

int http_write_event(struct http_exchange *exchange) {
    struct http_server *server = exchange->server;
    uint64_t behind = server->event_count - exchange->next_event;
    unsigned char piece[LWS_PRE + EVENT_MOST];
    size_t size;

    if (behind == 0) {
        return 0;
    }
    if (behind > EVENTS_KEPT) {
        struct json json = {.memory = (char *)piece + LWS_PRE,
                            .memory_size = EVENT_MOST};

        behind -= EVENTS_KEPT;
        json_open_compact(&json, NULL, '{');
        json_text(&json, "kind", "missed");
        json_count(&json, "count", behind);
        json_close(&json, '}');
        size = json.size - 1; /* without the line break */
        exchange->next_event += behind;
    } else {
        const struct event *event =
            &server->events[exchange->next_event++ % EVENTS_KEPT];

        size = event->size;
        memcpy(piece + LWS_PRE, event->text, size);
    }
    if (exchange->next_event != server->event_count) {
        http_want_to_write(exchange);
    }
    return server->library->write(exchange->socket, piece + LWS_PRE, size,
                                  LWS_WRITE_TEXT) < 0
               ? -1
               : 0;
}
