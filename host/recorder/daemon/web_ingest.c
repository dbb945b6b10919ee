/*
 * web_ingest.c: answers the requests that write rows, once those are durable.
 *
 * Module: recorder/daemon. Line protocol is parsed in slices, and each slice is
 * durable before the next one begins. This bounds both the rows in memory and
 * the time for which other requests wait. Writers drop a batch after a 4xx
 * status, so whatever a retry can fix is 503. Importers do not retry, so a
 * large body waits while the log is crowded. With `acknowledge = early`, small
 * requests do not wait for their sync.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base_json.h"
#include "protocol_http.h"
#include "query_influxql.h"
#include "log_output.h"
#include "recorder_daemon_private.h"
#include "recorder_stream.h"
#include "remote_write.h"
#include "source_type.h"
#include "unprotected.h"
#include "wall_clock.h"

#define SLICE_SIZE        ((size_t)512 << 10)
#define SLICE_LINE_COUNT  10000
#define SLICE_NEW_STREAMS 32  /* each takes several syncs */
#define SLICE_EFFORT_MAX  400 /* each unit costs as much as fifty lines */
#define BULK_SIZE         ((size_t)64 << 10)
#define WAIT_STEP_MS      100
#define WAIT_MAX_S        600
#define SYNC_TIMEOUT_MS   4000 /* Telegraf gives up after 5 s */
#define LOG_INTERVAL_S    60
#define LISTED_LINES_MAX  10000
#define LINE_EXCERPT_SIZE 20 /* as in InfluxDB 3 */

struct mark {
    struct stream *stream;
    struct stream_mark input;
};

/* A request that has not been answered. */
struct web_write {
    struct web_write *next;
    struct web *web;
    struct http_exchange *exchange;
    struct web_caller *caller;
    uv_timer_t timer; /* starts the next slice, or ends the wait for the disk */
    ARRAY(struct mark) marks; /* those not reached yet */
    bool is_post; /* to a named stream; its one slice has `line_count` rows */
    struct qres_buffer body; /* empty once it is parsed */
    size_t body_size;
    uint64_t sliced_ms;    /* when the last slice was parsed */
    struct qres_cell rest; /* of the body */
    bool is_prometheus;    /* its samples count as lines */
    bool is_import;
    struct remote_write samples;
    int64_t now_ns;
    int64_t precision_ns;
    uint32_t writer;     /* see database_routes.c */
    uint64_t line_count; /* without comments and empty lines */
    uint64_t rejected_count;
    uint64_t first_rejected;   /* or shortened; counted from 1, and 0 if none */
    struct fault rejection;    /* of that line */
    bool lists_lines;          /* in its response, as InfluxDB 3 does */
    struct qres_cell line;     /* the one that is being stored */
    struct qres_buffer listed; /* JSON objects, each after a comma */
    unsigned listed_count;
};

/* ---- databases ---------------------------------------------------------- */

/* Sets `name` if the scope has exactly one database. */
static bool find_only_database(const char *scope,
                               char name[DATABASE_NAME_SIZE]) {
    return scope_next(&scope, SCOPE_DATABASE, name) &&
           !scope_limits(scope, SCOPE_DATABASE);
}

/* False after refusing the request. A bucket is DATABASE[/POLICY]. */
static bool select_database(const struct web_call *call, uint32_t *writer) {
    const struct http_request *request = call->request;
    const char *scope = call->caller->token.scope;
    const char *database = web_influx_parameter(request, "db");
    const char *policy = web_influx_parameter(request, "rp");
    const char *bucket = web_influx_parameter(request, "bucket");
    char name[DATABASE_NAME_SIZE]; /* if truncated, it is still too long */
    struct fault fault = {0};

    if (bucket[0] != '\0' && strcmp(request->path, "/api/v2/write") == 0) {
        size_t size = strcspn(bucket, "/");

        (void)snprintf(name, sizeof name, "%.*s", (int)size, bucket);
        database = name;
        policy = bucket + size + (bucket[size] == '/');
    } else if (database[0] == '\0' && find_only_database(scope, name)) {
        database = name;
    }
    if (!scope_has_database(scope, database)) {
        http_refuse(
            call->exchange, 403, "scope",
            database[0] == '\0'
                ? "this token has several databases; add db=NAME to the URL"
                : SCOPE_REFUSAL);
    } else if (database_routes_select(call->web->config.status->set->routes,
                                      database, policy, writer,
                                      &fault) == QRES_OK) {
        return true;
    } else if (fault.result == QRES_E_LIMIT) {
        unprotected_limit(call->web->config.hook, "databases", "HTTP",
                          fault.reason);
        http_refuse(call->exchange, 400, "invalid", fault.reason);
    } else {
        http_refuse(call->exchange, 503, "unwritten", fault.reason);
    }
    return false;
}

/* ---- quotas ------------------------------------------------------------- */

/* Until end_charging(), new series count against the caller's quota. */
static void begin_charging(struct web *web, struct web_caller *caller) {
    web->config.status->set->budget.writer = &caller->series;
}

static void end_charging(struct web *web, struct web_caller *caller) {
    web->config.status->set->budget.writer = NULL;
    if (caller->series.has_refused) {
        char name[sizeof "quota " + TOKEN_NAME_SIZE];

        caller->series.has_refused = false;
        (void)snprintf(name, sizeof name, QUOTA_LIMIT_FORMAT,
                       caller->token.name);
        unprotected_limit(web->config.hook, name, caller->token.name,
                          "this token has reached its quota of series, so its "
                          "further series are refused or not checked; remove "
                          "tags whose values keep changing, or use a token "
                          "with a higher --max-series");
    }
}

/* ---- web forward --------------------------------------------------------- */

/*
 * Passes the requests of other recorders to the receiver. Spec:
 * spec/forwarding.md 2.2.
 */

#define REPLY_TIMEOUT_S 30

static void answer(void *context, const char *site, struct qres_cell reply) {
    (void)site;
    http_wait(context, &(struct http_worker){0});
    if (reply.size == 0) {
        http_refuse(context, 413, "too-large",
                    "the batch exceeds a log record; send fewer rows");
    } else {
        http_answer(context, 200, FORWARD_HTTP_TYPE, reply.text, reply.size);
    }
}

/*
 * Announces the receiver; true if this write is a request for it. Its rows go
 * to shared streams, unless the token is limited to databases.
 */
static bool web_forward_take(const struct web_call *call) {
    static const char problem[] =
        "the forwarded message is damaged, or from a newer release";
    const struct http_request *request = call->request;
    struct http_exchange *exchange = call->exchange;
    struct forward_receiver *receiver =
        call->web->config.status->receiving->receiver;
    struct reply_route route = {.send = answer,
                                .context = exchange,
                                .scope = call->caller->token.scope};
    const struct qres_cell body = {request->body, request->body_size};
    struct forward_request message;
    struct pending_reply *pending;

    http_add_header(exchange, FORWARD_HTTP_HEADER, "1");
    if (strcmp(request->type, FORWARD_HTTP_TYPE) != 0) {
        return false;
    }
    if (scope_limits(route.scope, SCOPE_DATABASE) &&
        !select_database(call, &route.writer)) {
        return true;
    }
    if (!forward_request_read(&message, body) ||
        !forward_request_is_authentic(body, &route.key)) {
        forward_receiver_refuse(receiver, message.site, problem);
        http_refuse(exchange, 400, "invalid", problem);
        return true;
    }
    begin_charging(call->web, call->caller);
    pending = forward_receiver_take(receiver, &message, &route);
    end_charging(call->web, call->caller);
    if (pending != NULL) {
        http_wait(exchange,
                  &(struct http_worker){.stop = forward_receiver_cancel,
                                        .context = pending});
        http_extend_timeout(exchange, REPLY_TIMEOUT_S);
    }
    return true;
}

/* ---- responses ---------------------------------------------------------- */

static void on_closed(uv_handle_t *timer) {
    free(timer->data);
}

static void discard(void *context) {
    struct web_write *write = context;
    struct web_ingest *ingest = &write->web->ingest;
    struct web_write **at = &ingest->writes;

    while (*at != write) {
        at = &(*at)->next;
    }
    *at = write->next;
    http_return_body(write->exchange, &write->body);
    ARRAY_FREE(&write->marks);
    qres_buffer_free(&write->listed);
    remote_write_free(&write->samples);
    uv_close((uv_handle_t *)&write->timer, on_closed);
}

static void refuse(struct web_write *write, unsigned status, const char *code,
                   const char *reason) {
    http_wait(write->exchange, &(struct http_worker){0});
    http_refuse(write->exchange, status, code, reason);
    discard(write);
}

/* Clients of InfluxDB 3 recognise the text of `error`. */
static void refuse_lines(struct web_write *write, const char *message) {
    static const char start[] =
        "{\"code\": \"invalid\", \"error\": \"partial write of line protocol "
        "occurred\", \"data\": [";
    static const char middle[] = "], \"message\": ";
    const struct qres_buffer *listed = &write->listed;
    struct qres_buffer body = {0};

    if (listed->size != 0 &&
        qres_buffer_put(&body, start, strlen(start)) == QRES_OK &&
        qres_buffer_put(&body, listed->data + 1, listed->size - 1) == QRES_OK &&
        qres_buffer_put(&body, middle, strlen(middle)) == QRES_OK &&
        json_put_quoted(&body, qres_cell_of(message)) == QRES_OK &&
        qres_buffer_put(&body, "}\n", 2) == QRES_OK) {
        http_answer(write->exchange, 400, HTTP_JSON, body.data, body.size);
    } else {
        http_refuse(write->exchange, 400, "invalid", message);
    }
    qres_buffer_free(&body);
}

static void acknowledge(struct web_write *write, bool is_safe) {
    char text[sizeof write->rejection.reason + 128];

    http_wait(write->exchange, &(struct http_worker){0});
    if (write->is_post) {
        struct json json = {.memory = text, .memory_size = sizeof text};

        json_open_compact(&json, NULL, '{');
        json_count(&json, "rows", write->line_count);
        json_bool(&json, "safe", is_safe);
        json_close(&json, '}');
        http_answer(write->exchange, is_safe ? 200 : 202, HTTP_JSON, text,
                    json.size);
    } else if (write->first_rejected == 0) {
        http_answer(write->exchange, 204, NULL, NULL, 0);
    } else {
        (void)snprintf(
            text, sizeof text, "partial write: point %llu: %s dropped=%llu",
            (unsigned long long)write->first_rejected, write->rejection.reason,
            (unsigned long long)write->rejected_count);
        refuse_lines(write, text);
    }
    discard(write);
}

/* ---- rows --------------------------------------------------------------- */

static void list_line(struct web_write *write, const struct fault *fault) {
    char text[JSON_QUOTE_BOUND(sizeof fault->reason + LINE_EXCERPT_SIZE) + 96];
    struct json json = {.memory = text + 1, .memory_size = sizeof text - 1};
    size_t size = write->line.size;

    if (!write->lists_lines || write->listed_count == LISTED_LINES_MAX) {
        return;
    }
    text[0] = ',';
    json_open_compact(&json, NULL, '{');
    json_text(&json, "error_message", fault->reason);
    json_count(&json, "line_number", write->line_count);
    json_bytes(&json, "original_line", write->line.text,
               size < LINE_EXCERPT_SIZE ? size : LINE_EXCERPT_SIZE);
    json_close(&json, '}');
    write->listed_count +=
        qres_buffer_put(&write->listed, text, 1 + json.size) == QRES_OK;
}

/* `stream` is NULL if the line has none. */
static void reject(struct web_write *write, struct stream *stream,
                   const struct fault *fault) {
    struct web_ingest *ingest = &write->web->ingest;

    list_line(write, fault);
    if (write->rejected_count++ == 0) {
        write->first_rejected = write->line_count;
        write->rejection = *fault;
    }
    if (stream != NULL) {
        stream_reject(stream, fault->reason);
        return;
    }
    ingest->rejected_count++;
    if (news_is_due(&ingest->logged_s, LOG_INTERVAL_S)) {
        news("rejected %s from HTTP (%llu so far): %s",
             write->is_prometheus ? "a Prometheus sample" : "line protocol",
             (unsigned long long)ingest->rejected_count, fault->reason);
    }
}

/* The status stays 400, so that no importer takes the copy for complete. */
static void report_shortened(struct web_write *write, struct stream *stream,
                             struct qres_cell key, struct qres_cell field) {
    struct fault fault = {0};

    (void)fault_set(&fault, QRES_E_LIMIT,
                    "stored a row of {%.*s} without the string %.*s, because "
                    "the row exceeded 96 KiB; stop sending that field",
                    key.size < 64 ? (int)key.size : 64,
                    key.size != 0 ? (const char *)key.text : "",
                    field.size < 36 ? (int)field.size : 36,
                    (const char *)field.text);
    list_line(write, &fault);
    if (write->first_rejected == 0) {
        write->first_rejected = write->line_count;
        write->rejection = fault;
    }
    unprotected_limit(stream->config.hook, "row-size", stream->config.name,
                      fault.reason);
    if (news_is_due(&stream->reject_logged_s, LOG_INTERVAL_S)) {
        news("%s: %s", stream->config.name, fault.reason);
    }
}

static void put_next_line(struct web_write *write,
                          struct measurement_input *input,
                          struct fault *fault) {
    struct line_protocol *parser = &write->web->ingest.parser;
    struct qres_cell line = line_protocol_next(&write->rest);
    struct qres_cell name;
    struct qres_cell omitted;
    struct series_row row;
    int result;

    if (line.size == 0) {
        return;
    }
    write->line = line;
    result = line_protocol_parse(parser, line, &name, &row, fault);
    if (result == QRES_OK) {
        (void)measurement_input_put(input, name, &row, parser->memo, fault);
    } else if (result == QRES_E_LIMIT &&
               line_protocol_parse_shortened(parser, line, &name, &row,
                                             &omitted)) {
        fault->result = QRES_OK;
        if (measurement_input_put(input, name, &row, parser->memo, fault) ==
            QRES_OK) {
            report_shortened(write, input->last, row.key, omitted);
        }
    }
}

static void put_next_sample(struct web_write *write,
                            struct measurement_input *input,
                            struct fault *fault) {
    struct qres_cell name;
    struct series_row row;

    if (remote_write_next(&write->samples, &write->rest, &name, &row, fault) ==
            QRES_OK &&
        row.field_count != 0) {
        (void)measurement_input_put(input, name, &row, &(struct row_memo){0},
                                    fault);
    }
}

/* Grows with each line of the log, and each change of an alert or a rule. */
static uint64_t measure_effort(const struct hook *hook) {
    return log_output_count() + hook->alerts.change_count +
           (hook->rules != NULL ? hook->rules->state.changed.count / 4 : 0);
}

/* Counts invalid lines. Returns an error only if a retry may succeed. */
static int put_lines(struct web_write *write, struct measurement_input *input,
                     struct fault *fault) {
    const struct source_set *set = input->set;
    struct line_protocol *parser = &write->web->ingest.parser;
    size_t start = write->rest.size;
    size_t stream_count = source_set_measurement_count(set);
    uint64_t effort_end = measure_effort(set->config.hook) + SLICE_EFFORT_MAX;
    struct fault ignored = {0};

    parser->known_max = (size_t)set->budget.count + SLICE_LINE_COUNT;
    parser->now_ns = write->now_ns;
    parser->precision_ns = write->precision_ns;
    for (unsigned i = 0;
         write->rest.size != 0 && i < SLICE_LINE_COUNT &&
         start - write->rest.size < SLICE_SIZE &&
         measure_effort(set->config.hook) < effort_end &&
         source_set_measurement_count(set) < stream_count + SLICE_NEW_STREAMS;
         i++) {
        struct fault *result = input->is_refused ? &ignored : fault;

        write->line_count++;
        input->last = NULL;
        result->result = QRES_OK;
        if (write->is_prometheus) {
            put_next_sample(write, input, result);
        } else {
            put_next_line(write, input, result);
        }
        if (fault->result == QRES_E_DATA || fault->result == QRES_E_LIMIT) {
            reject(write, input->last, fault);
            fault->result = QRES_OK;
        } else if (fault->result != QRES_OK && !input->is_refused) {
            break;
        }
    }
    return fault->result;
}

/* ---- slices ------------------------------------------------------------- */

static void on_slice(uv_timer_t *timer);

/* Large bodies need the backpressure, and their syncs add little wear. */
static bool skip_sync(const struct web_write *write, struct stream *stream) {
    return write->body_size <= BULK_SIZE && stream_acknowledge_early(stream);
}

static void on_wait(uv_timer_t *timer) {
    struct web_write *write = timer->data;
    const struct group_commit *group =
        write->web->config.status->set->config.group;
    uint64_t waited_ms = uv_now(timer->loop) - write->sliced_ms;
    bool is_disk_slow =
        group->is_committing &&
        uv_now(timer->loop) - group->started_ms >= SYNC_TIMEOUT_MS;

    if (waited_ms >= (is_disk_slow && write->body_size <= BULK_SIZE
                          ? SYNC_TIMEOUT_MS
                          : WAIT_MAX_S * 1000)) {
        refuse(write, 503, "busy",
               is_disk_slow
                   ? "the disk did not sync the rows within 4 s; retry later"
                   : "a checkpoint of the write-ahead log did not finish "
                     "within 10 minutes; retry later");
    } else if (write->marks.count == 0) {
        on_slice(timer);
    }
}

/* Answers the request, or schedules its next slice, if the last is durable. */
static void advance(struct web_write *write) {
    struct mark *marks = write->marks.items;
    size_t count = 0;

    for (size_t i = 0; i < write->marks.count; i++) {
        struct stream *stream = marks[i].stream;

        if (stream_has_synced(stream, marks[i].input)) {
            continue;
        }
        /* A retry would duplicate posted rows, but not uplink frames. */
        if (stream->is_failing && write->is_post &&
            stream->config.journal == NULL) {
            acknowledge(write, false);
            return;
        }
        if (stream->is_failing) {
            refuse(write, 503, "unwritten", stream->failure.reason);
            return;
        }
        stream_flush(stream); /* it may have been busy the last time */
        marks[count++] = marks[i];
    }
    write->marks.count = count;
    if (count != 0) {
        return;
    }
    if (write->rest.size == 0) {
        acknowledge(write, true);
    } else {
        /* With 0 ms, libuv would not poll between slices without rows. */
        (void)uv_timer_start(&write->timer, on_slice, 1, 0);
    }
}

static void on_slice(uv_timer_t *timer) {
    struct web_write *write = timer->data;
    struct source_set *set = write->web->config.status->set;
    const char *scope = write->caller->token.scope;
    struct measurement_input input = {
        .set = set,
        .now_s = wall_clock_s(),
        .protocol = write->is_prometheus ? "prometheus" : "influx",
        .writer = write->writer,
        .scope = scope_limits(scope, SCOPE_STREAM) ? scope : NULL,
        .is_import = write->is_import};
    struct fault fault = {0};

    http_extend_timeout(write->exchange, WAIT_MAX_S);
    (void)uv_timer_start(timer, on_wait, WAIT_STEP_MS, WAIT_STEP_MS);
    if (write->body_size > BULK_SIZE && set->config.group->is_crowded &&
        !set->is_closed) {
        return;
    }
    begin_charging(write->web, write->caller);
    if (put_lines(write, &input, &fault) == QRES_OK && write->rest.size == 0) {
        http_return_body(write->exchange, &write->body);
    }
    end_charging(write->web, write->caller);
    for (size_t i = 0; i < input.targets.count; i++) {
        struct stream *stream = &set->sources[input.targets.items[i]].stream;
        const struct mark mark = {stream, stream_mark_input(stream)};

        if (!skip_sync(write, stream)) {
            (void)fault_code(&fault, ARRAY_PUSH(&write->marks, mark));
        }
    }
    measurement_input_free(&input);
    if (fault.result != QRES_OK) {
        refuse(write, 503, fault.result == QRES_E_IO ? "unwritten" : "busy",
               fault.reason);
        return;
    }
    uv_update_time(timer->loop);
    write->sliced_ms = uv_now(timer->loop);
    advance(write);
}

void web_ingest_advance(struct web *web) {
    struct web_write *next;

    for (struct web_write *write = web->ingest.writes; write != NULL;
         write = next) {
        next = write->next;
        if (write->marks.count != 0) {
            advance(write);
        } else if (uv_timer_get_repeat(&write->timer) != 0) {
            (void)uv_timer_start(&write->timer, on_wait, 0, WAIT_STEP_MS);
        }
    }
}

/* ---- requests ----------------------------------------------------------- */

/* NULL after refusing the request. It has room for one mark. */
static struct web_write *begin_write(const struct web_call *call) {
    struct web_write *write = calloc(1, sizeof *write);

    if (write == NULL || ARRAY_RESERVE(&write->marks, 1) != QRES_OK) {
        http_refuse(call->exchange, 503, "busy", "out of memory");
        free(write);
        return NULL;
    }
    write->web = call->web;
    write->exchange = call->exchange;
    write->caller = call->caller;
    write->next = call->web->ingest.writes;
    call->web->ingest.writes = write;
    (void)uv_timer_init(call->web->config.loop, &write->timer);
    write->timer.data = write;
    http_wait(call->exchange,
              &(struct http_worker){.stop = discard, .context = write});
    return write;
}

static void begin_slices(const struct web_call *call, int64_t precision_ns,
                         bool is_prometheus) {
    const struct source_set *set = call->web->config.status->set;
    bool is_import =
        strcmp(web_influx_parameter(call->request, "history"), "yes") == 0;
    struct web_write *write;
    uint32_t writer = 0;

    /* Imported series do not become active, so no quota would count them. */
    if (is_import && call->caller->token.max_series != 0) {
        http_refuse(call->exchange, 403, "scope",
                    "history=yes requires a token without --max-series");
        return;
    }
    if (set->is_closed || source_set_is_full(set)) {
        http_refuse(
            call->exchange, 503, "busy",
            set->is_closed
                ? "the recorder is stopping or reloading; retry later"
                : "too many rows are waiting for the disk; retry later");
        return;
    }
    write = select_database(call, &writer) ? begin_write(call) : NULL;
    if (write != NULL) {
        write->writer = writer;
        write->body = http_take_body(call->exchange);
        write->body_size = write->body.size;
        write->rest = qres_buffer_view(&write->body);
        write->sliced_ms = uv_now(call->web->config.loop);
        write->now_ns = wall_clock_ns();
        write->precision_ns = precision_ns;
        write->is_prometheus = is_prometheus;
        write->lists_lines =
            strcmp(call->request->path, "/api/v3/write_lp") == 0;
        write->is_import = is_import;
        on_slice(&write->timer);
    }
}

/* `unit` is a symbol such as ms. */
static void write_in_unit(const struct web_call *call, const char *unit,
                          const char *expected) {
    int64_t precision_ns = influxql_unit(qres_cell_of(unit));

    if (unit[0] == '\0') {
        precision_ns = LINE_PRECISION_UNSTATED;
    } else if (precision_ns == 0 || precision_ns > HOUR_NS) {
        char text[128];

        (void)snprintf(text, sizeof text,
                       "invalid precision '%.20s': expected %s", unit,
                       expected);
        http_refuse(call->exchange, 400, "invalid", text);
        return;
    }
    begin_slices(call, precision_ns, false);
}

void web_ingest_write(const struct web_call *call) {
    if (web_influx_begin(call->web, call->exchange) &&
        !web_forward_take(call)) {
        write_in_unit(call, web_influx_parameter(call->request, "precision"),
                      "ns, us, ms, s, m or h");
    }
}

/* `no_sync` permits an early answer, and does not require one. */
void web_ingest_write_v3(const struct web_call *call) {
    static const struct {
        const char *name;
        int64_t ns; /* 0: chosen by the magnitude of each timestamp */
    } units[] = {{"", 0},
                 {"auto", 0},
                 {"nanosecond", 1},
                 {"microsecond", 1000},
                 {"millisecond", 1000000},
                 {"second", SERIES_SECOND_NS}};
    const char *precision = web_influx_parameter(call->request, "precision");
    const char *partial = web_influx_parameter(call->request, "accept_partial");

    if (!web_influx_begin(call->web, call->exchange) ||
        web_forward_take(call)) {
        return;
    }
    if (partial[0] != '\0' && strcmp(partial, "true") != 0) {
        http_refuse(call->exchange, 400, "invalid",
                    "only accept_partial=true is supported, because valid "
                    "lines are always stored; remove the parameter");
        return;
    }
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(precision, units[i].name) == 0) {
            begin_slices(call, units[i].ns, false);
            return;
        }
    }
    write_in_unit(call, precision,
                  "auto, nanosecond, microsecond, millisecond or second");
}

void web_ingest_prometheus(const struct web_call *call) {
    const struct qres_cell body = {call->request->body,
                                   call->request->body_size};
    struct fault fault = {0};

    if (!web_influx_begin(call->web, call->exchange)) {
        return;
    }
    if (remote_write_check(body, &fault) == QRES_OK) {
        begin_slices(call, 0, true);
    } else if (fault.result == QRES_E_VERSION) {
        http_refuse(call->exchange, 415, "type", fault.reason);
    } else {
        http_refuse(call->exchange, 400, "invalid", fault.reason);
    }
}

void web_ingest_close(struct web *web) {
    struct web_write *next;

    for (struct web_write *write = web->ingest.writes; write != NULL;
         write = next) {
        next = write->next;
        if (!write->is_post) {
            refuse(write, 503, "busy",
                   "the rows are not durable yet; retry later");
        }
    }
}

/* ---- posts to a named stream -------------------------------------------- */

/* NULL: the request is refused, and has its answer. */
static struct source *find_source(const struct web_call *call) {
    struct source *source =
        source_set_find(call->web->config.status->set, call->name);
    struct http_exchange *exchange = call->exchange;

    if (source != NULL && source->type->post != NULL &&
        !scope_has_database(call->caller->token.scope, "")) {
        /* Its first row makes it shared, even if a database has the name. */
        http_refuse(exchange, 403, "scope", SCOPE_REFUSAL);
    } else if (source == NULL) {
        http_refuse(exchange, 404, "stream",
                    "no such stream; GET /api/v1/streams lists them");
    } else if (source->type->post == NULL || source->part != NULL ||
               source->lines.by_name) {
        /* Another table in a stream has the lines of its program as text. */
        http_refuse(exchange, 409, "source",
                    "this stream does not accept posted rows; start qresd "
                    "with --post NAME, using a plain name (not NAME/PART) "
                    "and no by-name");
    } else if (source->stream.is_failing) {
        http_refuse(exchange, 503, "unwritten", source->stream.failure.reason);
    } else {
        return source;
    }
    return NULL;
}

static bool is_media_type(const char *type, size_t size, const char *name) {
    return size == strlen(name) && strncasecmp(type, name, size) == 0;
}

/*
 * A page of another site can send text/plain without a preflight request, but
 * not without the Origin header for which http_guard() refuses it.
 */
static bool find_format(const char *type, enum post_format *format) {
    static const struct {
        const char *name;
        enum post_format format;
    } types[] = {{"text/csv", POST_TABLE},
                 {"application/x-ndjson", POST_TABLE},
                 {"application/json", POST_JSON},
                 {"text/plain", POST_LINE_PROTOCOL}};
    size_t size = strcspn(type, "; \t,");

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (is_media_type(type, size, types[i].name)) {
            *format = types[i].format;
            return true;
        }
    }
    *format = POST_JSON;
    return size > 5 && is_media_type(type + size - 5, 5, "+json");
}

static int post_rows(struct web_write *write, struct source *source,
                     enum post_format format, struct qres_cell body,
                     struct fault *fault) {
    int result;

    begin_charging(write->web, write->caller);
    result =
        source->type->post(source, format, body, &write->line_count, fault);
    end_charging(write->web, write->caller);
    return result;
}

void web_post(const struct web_call *call) {
    struct source *source = find_source(call);
    const struct qres_cell body = {call->request->body,
                                   call->request->body_size};
    struct fault fault = {0};
    enum post_format format = POST_JSON;
    struct web_write *write = source != NULL ? begin_write(call) : NULL;

    if (write == NULL) {
        return;
    }
    if (!find_format(call->request->type, &format)) {
        refuse(write, 415, "type",
               "unsupported Content-Type: expected application/json, "
               "application/x-ndjson, text/csv, or text/plain for line "
               "protocol");
    } else if (post_rows(write, source, format, body, &fault) == QRES_OK) {
        write->is_post = true;
        write->body_size = body.size;
        if (skip_sync(write, &source->stream)) {
            acknowledge(write, false);
            return;
        }
        write->marks.items[write->marks.count++] =
            (struct mark){&source->stream, stream_mark_input(&source->stream)};
        advance(write);
    } else if (fault.result == QRES_E_DATA || fault.result == QRES_E_LIMIT) {
        refuse(write, 400, fault.result == QRES_E_DATA ? "rows" : "limit",
               fault.reason);
    } else {
        refuse(write, 503, "busy", fault.reason);
    }
}
