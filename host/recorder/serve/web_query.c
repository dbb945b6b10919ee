/*
 * web_query.c: the routes that read stored rows.
 *
 * Module: recorder/serve. The recorder only copies the parameters; a child
 * process parses and runs the query.
 */
#include <stdlib.h>
#include <string.h>

#include "http_target.h"
#include "influxql.h"
#include "query_child.h"
#include "stream_name.h"
#include "web_parts.h"

#define FORM_TYPE    "application/x-www-form-urlencoded"
#define DATABASE_MAX 255

/* Percent-encoding triples the size at most. */
_Static_assert(HTTP_READ_BODY_MAX >= 4 * (size_t)INFLUXQL_TEXT_MAX,
               "the longest query fits in a form");

void web_refuse_long_query(struct http_exchange *exchange) {
    char message[80];

    (void)snprintf(message, sizeof message,
                   "the query exceeds the length limit of %d bytes",
                   INFLUXQL_TEXT_MAX);
    http_refuse(exchange, 400, "invalid", message);
}

static void start_query(struct web *web, const struct http_request *request,
                        struct http_exchange *exchange) {
    const struct settings *settings = web->config.settings;
    const char *text = web_influx_parameter(request, "q");
    const char *epoch = web_influx_parameter(request, "epoch");
    bool is_read_only =
        request->is_read_only ||
        (request->method == HTTP_POST && settings->http_read_only);
    char database[DATABASE_MAX + 1];
    char seconds[16];
    char points[16];
    const char *const words[] = {INFLUXQL_OPTION,
                                 web->config.status->state,
                                 text,
                                 database,
                                 epoch,
                                 seconds,
                                 points,
                                 is_read_only ? "read" : "write",
                                 NULL};

    (void)snprintf(database, sizeof database, "%s",
                   web_influx_parameter(request, "db"));
    (void)snprintf(seconds, sizeof seconds, "%u", settings->max_query_seconds);
    (void)snprintf(points, sizeof points, "%u", settings->max_query_points);
    if (text[0] == '\0') {
        http_refuse(exchange, 400, "invalid",
                    "missing required parameter \"q\"; send it in the URL or "
                    "in a form");
    } else if (strlen(text) > INFLUXQL_TEXT_MAX) {
        web_refuse_long_query(exchange);
    } else if (epoch[0] != '\0' && strcmp(epoch, "rfc3339") != 0 &&
               influxql_unit(qres_cell_of(epoch)) == 0) {
        http_refuse(exchange, 400, "invalid",
                    "invalid epoch parameter: expected ns, u, ms, s, m or h");
    } else {
        const struct web_child child = {words, HTTP_JSON,
                                        settings->max_query_seconds};

        web_run_child(web, request, &child, exchange);
    }
}

void web_query(const struct web_call *call) {
    struct http_request merged = *call->request;
    char *form = NULL;

    if (call->request->body_size == 0 ||
        strncmp(call->request->type, FORM_TYPE, strlen(FORM_TYPE)) != 0) {
        start_query(call->web, call->request, call->exchange);
    } else if ((form = strndup(call->request->body,
                               call->request->body_size)) == NULL) {
        http_refuse(call->exchange, 503, "memory", "out of memory");
    } else if (strlen(form) != call->request->body_size ||
               !http_form_split(form, &merged)) {
        http_refuse(
            call->exchange, 400, "invalid",
            "invalid form: it has a NUL byte or more than 32 parameters");
    } else {
        start_query(call->web, &merged, call->exchange);
    }
    free(form);
}

void web_influx_query(const struct web_call *call) {
    if (web_influx_begin(call->web, call->exchange)) {
        web_query(call);
    }
}

void web_stream_query(const struct web_call *call) {
    const struct http_request *request = call->request;
    const char *route = strrchr(request->path, '/') + 1;
    char stream[STREAM_NAME_SIZE];
    const char *words[HTTP_WORDS_MOST + 5] = {
        STREAM_QUERY_OPTION, call->web->config.status->state, route, stream};
    struct web_child child = {
        .words = words,
        .type = strcmp(route, "samples") == 0 ? "text/csv" : HTTP_JSON};

    for (unsigned i = 0; i < request->word_count; i++) {
        const char *word = request->words[i];

        words[4 + i] = word;
        if (strncmp(word, "form=", strlen("form=")) == 0) {
            child.type = strcmp(word, "form=jsonl") == 0
                             ? "application/x-ndjson"
                             : "text/csv";
        }
    }
    if (stream_name_resolve(call->name, stream)) {
        web_run_child(call->web, request, &child, call->exchange);
    } else {
        http_refuse(call->exchange, 404, "stream", NO_STREAM_TEXT);
    }
}
