/*
 * web_events.c: sends events to the WebSocket clients that may receive them.
 *
 * Module: recorder/daemon. Spec: spec/tokens.md 3. The topic of an event is its
 * stream, after a letter for its audience.
 */
#include <string.h>

#include "event_kinds.h"
#include "recorder_daemon_private.h"
#include "wall_clock.h"

enum audience { FOR_ALL = 'a', FOR_UNLIMITED = 'u', FOR_LIMITED = 'l' };

void web_listen(const struct web_call *call) {
    if (call->request->is_upgrade) {
        http_listen(call->exchange);
    } else {
        http_refuse(call->exchange, 426, "upgrade",
                    "this route requires a WebSocket connection; connect with "
                    "a WebSocket client");
    }
}

bool web_may_receive(void *web, const struct http_caller *caller,
                     const char *topic) {
    const char *scope = ((const struct web_caller *)caller)->token.scope;

    if (!scope_is_limited(scope)) {
        return topic[0] != FOR_LIMITED;
    }
    return topic[0] != FOR_UNLIMITED &&
           scope_has_stream(scope, ((struct web *)web)->config.status->state,
                            topic + 1);
}

static void tell_audience(struct web *web, enum audience audience,
                          const char *kind, const char *stream,
                          const char *text) {
    char event[JSON_QUOTE_BOUND(30 + STREAM_NAME_SIZE + HOOK_TEXT_SIZE) + 128];
    struct json json = {.memory = event, .memory_size = sizeof event};
    size_t size =
        audience == FOR_LIMITED ? web_measure_own_text(text) : strlen(text);
    char topic[1 + STREAM_NAME_SIZE];
    char now[40];

    wall_clock_text(now);
    json_open_compact(&json, NULL, '{');
    json_text(&json, "time", now);
    json_bytes(&json, "kind", kind, strnlen(kind, 30));
    json_bytes(&json, "stream", stream, strnlen(stream, STREAM_NAME_SIZE));
    json_bytes(&json, "text", text,
               size < HOOK_TEXT_SIZE ? size : HOOK_TEXT_SIZE);
    json_close(&json, '}');
    (void)snprintf(topic, sizeof topic, "%c%s", audience, stream);
    /* Without the line break. */
    http_tell(web->server, topic, event, json.size - 1);
}

/* Such an event may name or count any stream, whatever its own one is. */
static bool concerns_recorder(const char *kind, const char *text) {
    const struct event_pair *pair = event_pair_find(kind);

    return (pair->class == NOTIFY_FAILURE &&
            strcmp(pair->start, "unwritten") != 0) ||
           strstr(text, INCIDENT_SUMMARY_TEXT) != NULL;
}

void web_tell_event(void *context, const char *kind, const char *stream,
                    const char *text) {
    if (concerns_recorder(kind, text)) {
        tell_audience(context, FOR_UNLIMITED, kind, stream, text);
    } else if (text[web_measure_own_text(text)] != '\0') {
        tell_audience(context, FOR_UNLIMITED, kind, stream, text);
        tell_audience(context, FOR_LIMITED, kind, stream, text);
    } else {
        tell_audience(context, FOR_ALL, kind, stream, text);
    }
}
