/*
 * span_child.c: answers POST /api/v1/spans in a query process.
 *
 * Module: recorder/daemon. Spec: spec/recorder.md 6.1. One request serves a
 * whole page of charts, so that they share a process and one read of the log.
 */
#include "recorder_daemon_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "protocol_http.h"
#include "value_spans.h"
#include "wall_clock.h"

struct span_query {
    const char *stream;
    struct span_request request;
};

ARRAY_STRUCT(span_queries, struct span_query);

struct span_answer {
    const char *state;
    const char *scope;
    struct json json;
    struct query_control control;
    struct series_log log;
    struct stream_snapshot snapshot;
    const char *open_stream; /* that of the snapshot; or NULL */
};

static bool parse_span_parameter(struct span_query *query, const char *word) {
    struct span_request *request = &query->request;
    const struct {
        const char *prefix;
        const char **text;
        int64_t *number;
        int64_t min;
    } parameters[] = {{"stream=", &query->stream, NULL, 0},
                      {"field=", &request->field, NULL, 0},
                      {"key=", &request->key, NULL, 0},
                      {"from=", NULL, &request->from_ms, -SPAN_TIME_MAX_MS},
                      {"to=", NULL, &request->to_ms, -SPAN_TIME_MAX_MS},
                      {"step=", NULL, &request->step_ms, 1},
                      {"hold=", NULL, &request->hold_ms, 0}};

    for (size_t i = 0; i < sizeof parameters / sizeof parameters[0]; i++) {
        size_t size = strlen(parameters[i].prefix);

        if (strncmp(word, parameters[i].prefix, size) != 0) {
            continue;
        }
        if (parameters[i].text == NULL) {
            return scalar_parse_integer(word + size, parameters[i].min,
                                        SPAN_TIME_MAX_MS, parameters[i].number);
        }
        *parameters[i].text = word + size;
        return true;
    }
    return false;
}

static bool parse_span_query(char *line, struct span_query *query) {
    struct http_request form = {0};
    bool is_valid = http_form_split(line, &form);

    *query = (struct span_query){
        .request = {.key = "", .from_ms = INT64_MAX, .to_ms = INT64_MIN}};
    for (unsigned i = 0; i < form.word_count && is_valid; i++) {
        is_valid = parse_span_parameter(query, form.words[i]);
    }
    return is_valid && query->stream != NULL && query->request.field != NULL &&
           query->request.from_ms < query->request.to_ms &&
           query->request.step_ms != 0;
}

/* Prints the refusal if it fails. */
static bool parse_span_queries(char *body, struct span_queries *queries,
                               FILE *out) {
    char *rest = NULL;

    for (char *line = strtok_r(body, "\r\n", &rest); line != NULL;
         line = strtok_r(NULL, "\r\n", &rest)) {
        struct span_query query;

        if (!parse_span_query(line, &query)) {
            (void)fprintf(out,
                          "n400 query invalid line %zu: expected stream=NAME&"
                          "field=NAME&from=MS&to=MS&step=MS with from before "
                          "to, and optionally key=TAGS and hold=MS",
                          queries->count + 1);
            return false;
        }
        if (ARRAY_PUSH(queries, query) != QRES_OK) {
            (void)fprintf(out, "n503 memory out of memory");
            return false;
        }
    }
    return true;
}

static void write_span(void *context, const struct value_span *span) {
    struct json *json = context;

    json_open_compact(json, NULL, '[');
    json_integer(json, NULL, span->start_ms);
    json_integer(json, NULL, span->end_ms);
    json_integer(json, NULL, span->held_ms);
    json_count(json, NULL, span->count);
    if (span->value.type == SERIES_FLOAT) {
        json_exact(json, NULL, span->value.real);
        json_exact(json, NULL, span->min);
        json_exact(json, NULL, span->max);
    } else if (span->value.type == SERIES_STRING) {
        json_bytes(json, NULL, span->value.text.text, span->value.text.size);
    } else if (span->value.type == SERIES_BOOLEAN) {
        json_bool(json, NULL, span->value.integer != 0);
    } else {
        json_null(json, NULL);
    }
    json_close(json, ']');
}

static int open_span_stream(struct span_answer *answer, const char *name) {
    char stream[STREAM_NAME_SIZE];

    RETURN_IF_ERROR(query_control_check(&answer->control));
    if (answer->open_stream != NULL && strcmp(answer->open_stream, name) == 0) {
        return QRES_OK;
    }
    if (!database_resolve_stream(answer->state, name, stream)) {
        return fault_set(&answer->control.fault, QRES_E_FOUND, NO_STREAM_TEXT);
    }
    if (!scope_has_stream(answer->scope, answer->state, stream)) {
        return fault_set(&answer->control.fault, QRES_E_STATE, SCOPE_REFUSAL);
    }
    stream_snapshot_close(&answer->snapshot);
    answer->open_stream = name;
    return stream_snapshot_open_as(
        &answer->snapshot,
        (struct snapshot_request){.state = answer->state,
                                  .stream = stream,
                                  .range = ALL_TIME,
                                  .log = &answer->log,
                                  .pins_files = true},
        &answer->control);
}

static void write_span_series(struct span_answer *answer,
                              struct span_query query) {
    struct json *json = &answer->json;

    if (open_span_stream(answer, query.stream) != QRES_OK) {
        return;
    }
    query.request.now_ms = wall_clock_ns() / 1000000;
    query.request.put = write_span;
    query.request.context = json;
    json_open_compact(json, NULL, '{');
    json_open_compact(json, "spans", '[');
    (void)value_spans_read(&answer->snapshot, &query.request, &answer->control);
    json_close(json, ']');
    json_bool(json, "omits_expired", answer->snapshot.omits_expired);
    json_close(json, '}');
}

static void write_span_answer(const char *state, unsigned timeout_s,
                              const char *scope,
                              const struct span_queries *queries, FILE *out) {
    struct span_answer answer = {
        .state = state, .scope = scope, .json.to = out};
    struct fault *fault = &answer.control.fault;

    query_control_start(&answer.control, timeout_s);
    answer.control.records_damage = true;
    (void)fault_code(fault, series_log_read(&answer.log, state, NULL, fault));
    json_open(&answer.json, NULL, '{');
    json_open(&answer.json, "series", '[');
    for (size_t i = 0; i < queries->count && fault->result == QRES_OK; i++) {
        write_span_series(&answer, queries->items[i]);
    }
    json_close(&answer.json, ']');
    if (fault->result != QRES_OK) {
        json_text(&answer.json, "error", fault->reason);
    }
    json_close(&answer.json, '}');
    stream_snapshot_close(&answer.snapshot);
    series_log_free(&answer.log);
}

int span_query_print(const char *state, const char *timeout_s,
                     const char *scope, char *body, FILE *out) {
    struct span_queries queries = {0};
    bool is_valid = body != NULL && parse_span_queries(body, &queries, out);

    if (is_valid) {
        (void)fputc('y', out);
        write_span_answer(state, (unsigned)strtoul(timeout_s, NULL, 10), scope,
                          &queries, out);
    }
    ARRAY_FREE(&queries);
    return fflush(out) != 0 || !is_valid;
}
