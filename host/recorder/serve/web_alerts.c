/*
 * web_alerts.c: the route that lists active and past alerts.
 *
 * Module: recorder/serve.
 */
#include <stdlib.h>
#include <string.h>

#include "databases.h"
#include "scalar_text.h"
#include "web_parts.h"

struct alert_query {
    const char *state;
    char stream[STREAM_NAME_SIZE]; /* empty: all */
    int64_t from_ms;
    int64_t to_ms;
    bool is_active_only;
    struct json json;
};

static bool parse_time(const char *text, int64_t *time_ms) {
    return scalar_parse_integer(text, INT64_MIN, INT64_MAX, time_ms);
}

static bool parse_parameter(struct alert_query *query, const char *word) {
    if (strncmp(word, "stream=", strlen("stream=")) == 0) {
        return database_resolve_stream(query->state, word + strlen("stream="),
                                       query->stream);
    }
    if (strncmp(word, "from=", strlen("from=")) == 0) {
        return parse_time(word + strlen("from="), &query->from_ms);
    }
    if (strncmp(word, "to=", strlen("to=")) == 0) {
        return parse_time(word + strlen("to="), &query->to_ms);
    }
    query->is_active_only = strcmp(word, "active=yes") == 0;
    return query->is_active_only;
}

static void write_alert(void *context, struct alert *alert) {
    struct alert_query *query = context;
    struct json *json = &query->json;
    const struct alert_key *key = &alert->key;
    const char *stream = key->stream;
    char shown[STREAM_NAME_SIZE];

    if ((query->stream[0] != '\0' && strcmp(query->stream, stream) != 0) ||
        alert->start_s * 1000 > query->to_ms ||
        (alert->end_s != ALERT_ACTIVE &&
         alert->end_s * 1000 < query->from_ms)) {
        return;
    }
    if (strlen(stream) <= STREAM_NAME_MAX && stream_name_is_stored(stream)) {
        stream_name_list(query->state, stream, shown);
        stream = shown;
    }
    json_open(json, NULL, '{');
    json_text(json, "kind", alert_kind_name(key->kind));
    json_text(json, "stream", stream);
    json_text(json, "series", key->series[0] != '\0' ? key->series : NULL);
    json_count_or_null(json, "node", key->node != 0, key->node);
    json_integer(json, "start_ms", alert->start_s * 1000);
    if (alert->end_s == ALERT_ACTIVE) {
        json_null(json, "end_ms");
    } else {
        json_integer(json, "end_ms", alert->end_s * 1000);
    }
    json_text(json, "text", alert->text);
    json_close(json, '}');
}

void web_alerts(const struct web_call *call) {
    struct alert_store *store = &call->web->config.hook->alerts;
    struct alert_query query = {.state = call->web->config.status->state,
                                .from_ms = INT64_MIN,
                                .to_ms = INT64_MAX};
    struct json *json = &query.json;
    char *text = NULL;
    size_t size = 0;

    for (unsigned i = 0; i < call->request->word_count; i++) {
        if (!parse_parameter(&query, call->request->words[i])) {
            http_refuse(call->exchange, 400, "query",
                        "invalid query parameter: expected stream=NAME, "
                        "active=yes, or from=MS or to=MS in Unix milliseconds");
            return;
        }
    }
    json->to = open_memstream(&text, &size);
    if (json->to != NULL) {
        json_open_compact(json, NULL, '{');
        json_open(json, "alerts", '[');
        alert_list_visit_active(&store->list, write_alert, &query);
        if (!query.is_active_only) {
            alert_list_visit_past(&store->list, write_alert, &query);
        }
        json_close(json, ']');
        json_count(json, "dropped", store->dropped_count);
        json_bool(json, "writes", !store->is_failing);
        json_close(json, '}');
    }
    web_answer(call->exchange, HTTP_JSON, json->to, &text, &size);
}
