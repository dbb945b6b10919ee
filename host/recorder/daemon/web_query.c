/*
 * web_query.c: the routes that read stored rows.
 *
 * Module: recorder/daemon. The recorder only copies the parameters; a child
 * process parses and runs the query.
 */
#include <stdlib.h>
#include <string.h>

#include "protocol_http.h"
#include "query_influxql.h"
#include "recorder_daemon_private.h"

#define FORM_TYPE      "application/x-www-form-urlencoded"
#define MULTIPART_TYPE "multipart/form-data"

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

/*
 * Clients send statements that change data by GET too. A browser may not: the
 * request could come from a link or an image on any site.
 */
static const char *choose_access(const struct web_call *call) {
    const struct settings *settings = call->web->config.settings;
    const struct http_request *request = call->request;
    enum token_role role = call->caller->token.role;

    if (strcmp(web_influx_parameter(request, "names"), "streams") == 0) {
        return "streams";
    }
    if (role == ROLE_READ || role == ROLE_OPERATE) {
        return "read";
    }
    if (request->method == HTTP_POST) {
        return settings->http_read_only ? "read" : "write";
    }
    return settings->http_read_only || request->is_from_browser ||
                   request->method != HTTP_GET
               ? "skip"
               : "write";
}

static const char *choose_statements(const struct web_caller *caller) {
    if (caller->is_stranger) {
        return "create";
    }
    return caller->token.role == ROLE_WRITE ? "add" : "all";
}

/*
 * Only statements with full access are logged. Other clients could time this
 * search to guess a token.
 */
static bool quotes_token(const struct web_call *call) {
    const struct http_request *request = call->request;

    return call->caller->token.role == ROLE_FULL &&
           (web_has_token(call->web, web_influx_parameter(request, "q")) ||
            web_has_token(call->web, web_influx_parameter(request, "db")) ||
            web_has_token(call->web, web_influx_parameter(request, "params")));
}

/*
 * The Python client asks for MessagePack, and expects floats to stay floats.
 * It also reads JSON, which can be streamed, but not for a chunked data frame.
 */
static void start_query(const struct web_call *call) {
    struct web *web = call->web;
    const struct http_request *request = call->request;
    struct http_exchange *exchange = call->exchange;
    const struct settings *settings = web->config.settings;
    const char *text = web_influx_parameter(request, "q");
    const char *epoch = web_influx_parameter(request, "epoch");
    const char *database = web_influx_parameter(request, "db");
    const char *policy = web_influx_parameter(request, "rp");
    const char *parameters = web_influx_parameter(request, "params");
    bool is_packed =
        request->takes_message_pack &&
        strcmp(web_influx_parameter(request, "chunked"), "true") == 0;
    char origin[160];
    char seconds[16];
    char points[16];
    const char *const words[] = {
        is_packed ? INFLUXQL_PACKED_OPTION : INFLUXQL_OPTION,
        web->config.status->state,
        text,
        database,
        epoch,
        seconds,
        points,
        choose_access(call),
        policy,
        parameters,
        request->takes_message_pack ? "typed" : "plain",
        choose_statements(call->caller),
        origin,
        quotes_token(call) ? "secret" : "public",
        call->caller->token.scope,
        call->caller->token.name,
        NULL};

    (void)snprintf(origin, sizeof origin, "%s at %.64s (HTTP)",
                   call->caller->token.name, http_peer(exchange).host);
    (void)snprintf(seconds, sizeof seconds, "%u", settings->max_query_seconds);
    (void)snprintf(points, sizeof points, "%u", settings->max_query_points);
    if (text[0] == '\0') {
        http_refuse(exchange, 400, "invalid",
                    "missing required parameter \"q\"; send it in the URL or "
                    "in a form");
    } else if (strlen(text) > INFLUXQL_TEXT_MAX ||
               strlen(database) + strlen(policy) + strlen(parameters) >
                   INFLUXQL_TEXT_MAX) {
        web_refuse_long_query(exchange);
    } else if (epoch[0] != '\0' && strcmp(epoch, "rfc3339") != 0 &&
               influxql_unit(qres_cell_of(epoch)) == 0) {
        http_refuse(exchange, 400, "invalid",
                    "invalid epoch parameter: expected ns, u, ms, s, m or h");
    } else {
        const struct web_child child = {
            words, is_packed ? MESSAGE_PACK_TYPE : HTTP_JSON,
            settings->max_query_seconds};

        web_run_child(web, request, &child, exchange);
    }
}

void web_with_form(const struct web_call *call, web_page *page) {
    struct http_request merged = *call->request;
    bool is_multipart =
        strncmp(merged.type, MULTIPART_TYPE, strlen(MULTIPART_TYPE)) == 0;
    char *form = NULL;

    if (call->request->body_size == 0 ||
        (!is_multipart &&
         strncmp(merged.type, FORM_TYPE, strlen(FORM_TYPE)) != 0)) {
        page(call);
    } else if ((form = strndup(call->request->body,
                               call->request->body_size)) == NULL) {
        http_refuse(call->exchange, 503, "memory", "out of memory");
    } else if (strlen(form) != call->request->body_size ||
               !(is_multipart ? http_multipart_split(form, &merged)
                              : http_form_split(form, &merged))) {
        http_refuse(call->exchange, 400, "invalid",
                    "invalid form: it has a NUL byte, more than 32 parameters "
                    "or a malformed part");
    } else {
        struct web_call whole = *call;

        whole.request = &merged;
        page(&whole);
    }
    free(form);
}

void web_query(const struct web_call *call) {
    web_with_form(call, start_query);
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
    if (database_resolve_stream(call->web->config.status->state, call->name,
                                stream)) {
        web_run_child(call->web, request, &child, call->exchange);
    } else {
        http_refuse(call->exchange, 404, "stream", NO_STREAM_TEXT);
    }
}

void web_spans(const struct web_call *call) {
    const struct http_request *request = call->request;
    unsigned timeout_s = call->web->config.settings->max_query_seconds;
    char timeout[12];
    char *body = NULL;

    (void)snprintf(timeout, sizeof timeout, "%u", timeout_s);
    if (request->body_size > INFLUXQL_TEXT_MAX) {
        web_refuse_long_query(call->exchange);
    } else if (request->body_size == 0 ||
               memchr(request->body, '\0', request->body_size) != NULL) {
        http_refuse(call->exchange, 400, "query",
                    "invalid body: expected a line of text for each series");
    } else if ((body = strndup(request->body, request->body_size)) == NULL) {
        http_refuse(call->exchange, 503, "memory", "out of memory");
    } else {
        const char *state = call->web->config.status->state;
        const char *words[] = {
            STREAM_QUERY_OPTION,       state, "spans", timeout,
            call->caller->token.scope, body,  NULL};

        web_run_child(call->web, request,
                      &(struct web_child){words, HTTP_JSON, timeout_s},
                      call->exchange);
    }
    free(body);
}
