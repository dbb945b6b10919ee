/*
 * web_pages.c: facts as JSON.
 *
 * Program: qresd.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "json_text.h"
#include "web_parts.h"

void web_health(struct web *web, const struct http_request *request,
                const char *name, struct http_exchange *exchange) {
    static const char well[] = "{\"status\": \"ok\"}\n";
    char reason[STATUS_REASON];

    (void)request;
    (void)name;
    if (status_writes(web->config.status, reason)) {
        http_answer(exchange, 200, HTTP_JSON, well, sizeof well - 1);
    } else {
        http_refuse(exchange, 503, "unwritten", reason);
    }
}

/* ---- the recorder ------------------------------------------------------- */

/* since=STAMP may stand behind the path; others are left alone. */
static uint64_t find_stamp(const struct http_request *request) {
    static const char since[] = "since=";
    uint64_t stamp = 0;

    for (unsigned i = 0; i < request->word_count; i++) {
        if (strncmp(request->words[i], since, sizeof since - 1) == 0) {
            stamp = strtoull(request->words[i] + sizeof since - 1, NULL, 10);
        }
    }
    return stamp;
}

void web_status(struct web *web, const struct http_request *request,
                const char *name, struct http_exchange *exchange) {
    char *text = status_text(web->config.status, find_stamp(request));

    (void)name;
    if (text == NULL) {
        http_refuse(exchange, 503, "memory", "out of memory");
    } else {
        http_answer(exchange, 200, HTTP_JSON, text, strlen(text));
    }
    free(text);
}

void web_write_streams(struct web *web, FILE *out) {
    status_write_streams(web->config.status, out);
}

static bool is_member(const struct web *web, struct http_exchange *exchange) {
    if (web->config.status->membership == NULL) {
        http_refuse(exchange, 404, "alone", "this recorder is in no swarm");
        return false;
    }
    return true;
}

/* {"KEY": and what the nodes know of it. */
static void answer_list(struct web *web, const char *key,
                        enum membership_list list,
                        struct http_exchange *exchange) {
    char *text = NULL;
    size_t size = 0;
    FILE *out;

    if (!is_member(web, exchange)) {
        return;
    }
    out = open_memstream(&text, &size);
    if (out != NULL) {
        (void)fprintf(out, "{\"%s\": ", key);
        membership_write_list(web->config.status->membership, list, out);
        (void)fputs("}\n", out);
    }
    web_answer(exchange, HTTP_JSON, out, &text, &size);
}

void web_rounds(struct web *web, const struct http_request *request,
                const char *name, struct http_exchange *exchange) {
    (void)request;
    (void)name;
    answer_list(web, "rounds", MEMBERSHIP_ROUNDS, exchange);
}

void web_reputation(struct web *web, const struct http_request *request,
                    const char *name, struct http_exchange *exchange) {
    (void)request;
    (void)name;
    answer_list(web, "reputation", MEMBERSHIP_REPUTATION, exchange);
}

void web_genes(struct web *web, const struct http_request *request,
               const char *name, struct http_exchange *exchange) {
    (void)request;
    (void)name;
    answer_list(web, "genes", MEMBERSHIP_GENES, exchange);
}

/* With what the node and its neighbourhood have to say of them. */
void web_peers(struct web *web, const struct http_request *request,
               const char *name, struct http_exchange *exchange) {
    char *text = NULL;
    size_t size = 0;
    FILE *out;

    (void)name;
    if (!is_member(web, exchange)) {
        return;
    }
    out = open_memstream(&text, &size);
    if (out != NULL) {
        (void)fputc('{', out);
        membership_write(web->config.status->membership, find_stamp(request),
                         out);
        (void)fprintf(out, "\"pid\": %ld}\n", (long)getpid());
    }
    web_answer(exchange, HTTP_JSON, out, &text, &size);
}

static void steer(struct web *web, struct http_exchange *exchange,
                  bool is_member) {
    char text[32];
    int size = snprintf(text, sizeof text, "{\"member\": %s}\n",
                        is_member ? "true" : "false");

    if (web->config.settings->join_count == 0) {
        http_refuse(exchange, 409, "alone",
                    "the settings name no file to join a swarm");
    } else if (!web->config.steer(web->config.context, is_member)) {
        http_refuse(exchange, 409, "swarm",
                    is_member ? "it is a member" : "it is no member");
    } else {
        http_answer(exchange, 202, HTTP_JSON, text, (size_t)size);
    }
}

void web_swarm_start(struct web *web, const struct http_request *request,
                     const char *name, struct http_exchange *exchange) {
    (void)request;
    (void)name;
    steer(web, exchange, true);
}

void web_swarm_stop(struct web *web, const struct http_request *request,
                    const char *name, struct http_exchange *exchange) {
    (void)request;
    (void)name;
    steer(web, exchange, false);
}

void web_write_stats(struct web *web, FILE *out) {
    const struct status *status = web->config.status;
    struct http_counts counts;
    unsigned long long read = 0;
    unsigned long long safe = 0;
    struct archive_gain gain = {0};

    for (size_t i = 0; i < status->count; i++) {
        const struct source *source = &status->sources[i];

        if (source->table == NULL) { /* what parts have is in their table */
            read += source->read[KEPT_ROWS];
            safe += source->safe[KEPT_ROWS];
            gain.before += source->gain.before;
            gain.after += source->gain.after;
        }
    }
    http_count(web->server, &counts);
    (void)fprintf(out,
                  "{\"rows_read\": %llu, \"rows_safe\": %llu, \"text_bytes\": "
                  "%llu, \"coded_bytes\": %llu, \"requests\": %llu, "
                  "\"requests_refused\": %llu, \"connections\": %u}",
                  read, safe, (unsigned long long)gain.before,
                  (unsigned long long)gain.after,
                  (unsigned long long)counts.requests,
                  (unsigned long long)counts.refused, counts.connected);
}

/* ---- columns ------------------------------------------------------------ */

struct unique_names web_column_names(const struct gauges *gauges) {
    struct qres_cell head = {gauges->names.data, gauges->names.size};
    struct unique_names list = {0};
    struct qres_cell name;
    bool is_right = true;

    while (is_right && list.count < gauges->count &&
           lines_next_cell(&head, ',', &name)) {
        is_right = unique_names_add(&list, name.text, name.size);
    }
    if (!is_right || !unique_names_finish(&list)) {
        unique_names_free(&list);
    }
    return list;
}

/* Columns whose model has begun: the others are no numbers, or too few. */
static void write_columns(const struct source *source,
                          void (*write)(const struct gauge *gauge, FILE *out),
                          FILE *out) {
    const struct gauges *gauges = &source->gauges;
    struct unique_names columns = web_column_names(gauges);
    const char *before = "";

    for (size_t i = 0; i < columns.count; i++) {
        if (gauges->columns[i].seen == GAUGE_FIRST) {
            (void)fprintf(out, "%s{\"name\": ", before);
            json_write_text(out, columns.names[i].data, columns.names[i].size);
            write(&gauges->columns[i], out);
            (void)fputc('}', out);
            before = ", ";
        }
    }
    unique_names_free(&columns);
}

static void write_models(struct web *web,
                         void (*write)(const struct gauge *gauge, FILE *out),
                         FILE *out) {
    const struct status *status = web->config.status;

    (void)fputc('[', out);
    for (size_t i = 0; i < status->count; i++) {
        (void)fprintf(out, "%s{\"name\": \"%s\", \"columns\": [",
                      i == 0 ? "" : ", ", status->sources[i].name);
        write_columns(&status->sources[i], write, out);
        (void)fputs("]}", out);
    }
    (void)fputc(']', out);
}

static void write_regime(const struct gauge *gauge, FILE *out) {
    double unit = pow(10, gauge->decimals);

    (void)fprintf(
        out,
        ", \"regime\": \"%s\", \"alarm\": %.3f, \"is_still\": %s, "
        "\"value\": %.*f, \"expected\": %.*f",
        qres_regime_policy((enum qres_regime)gauge->detector.regime)->name,
        qres_detector_alarm(&gauge->detector) / 256.0,
        gauge->was_still ? "true" : "false", (int)gauge->decimals,
        (double)gauge->model.last / unit, (int)gauge->decimals,
        (double)qres_model_predict(&gauge->model) / unit);
}

void web_write_analytics(struct web *web, FILE *out) {
    write_models(web, write_regime, out);
}

/* As integers: pages in a browser compute with the same bits. */
static void write_model(const struct gauge *gauge, FILE *out) {
    const struct qres_neuron *neuron = &gauge->model.neuron;

    (void)fprintf(out,
                  ", \"decimals\": %u, \"last\": %lld, \"expected\": %lld, "
                  "\"shift\": %u, \"weights\": [",
                  gauge->decimals, (long long)gauge->model.last,
                  (long long)qres_model_predict(&gauge->model), neuron->shift);
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        (void)fprintf(out, "%s%d", i == 0 ? "" : ", ", neuron->weights[i]);
    }
    (void)fputs("], \"inputs\": [", out);
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        (void)fprintf(out, "%s%d", i == 0 ? "" : ", ", neuron->inputs[i]);
    }
    (void)fputc(']', out);
}

void web_write_wisdom(struct web *web, FILE *out) {
    write_models(web, write_model, out);
}

/* ---- settings ----------------------------------------------------------- */

static void write_or_null(FILE *out, const char *key, const char *text) {
    (void)fprintf(out, "\"%s\": ", key);
    if (text == NULL) {
        (void)fputs("null", out);
    } else {
        json_write_text(out, text, strlen(text));
    }
    (void)fputs(", ", out);
}

static void write_membership(const struct settings *settings, FILE *out) {
    (void)fputs("\"join\": [", out);
    for (size_t i = 0; i < settings->join_count; i++) {
        (void)fputs(i == 0 ? "" : ", ", out);
        json_write_text(out, settings->joins[i], strlen(settings->joins[i]));
    }
    (void)fputs("], ", out);
    write_or_null(out, "listen",
                  settings->listen != NULL    ? settings->listen
                  : settings->join_count != 0 ? LISTEN_PORT
                                              : NULL);
    write_or_null(out, "speaks", settings->speaks);
    write_or_null(out, "record-events", settings->record_events);
    (void)fprintf(out, "\"events-size\": %llu, ",
                  (unsigned long long)(settings->events_size != 0
                                           ? settings->events_size
                                           : EVENTS_SIZE));
}

static void write_privacy(const struct settings *settings, FILE *out) {
    struct privacy_terms terms = settings->privacy;

    terms_complete(&terms);
    if (!(terms.epsilon > 0)) {
        (void)fputs("\"privacy\": null, ", out);
        return;
    }
    (void)fprintf(out,
                  "\"privacy\": {\"epsilon\": %g, \"delta\": %g, "
                  "\"releases\": %u, \"bound\": %g, \"days\": %g}, ",
                  terms.epsilon, terms.delta, terms.releases, terms.bound,
                  (double)terms.standing_s / 86400);
}

/* As they hold, defaults too. Files of secrets are named, not read. */
void web_write_settings(struct web *web, FILE *out) {
    static const char *const kinds[] = {"none", "stdin", "follow",
                                        "udp",  "post",  "parts"};
    const struct settings *settings = web->config.settings;

    (void)fputc('{', out);
    write_or_null(out, "state", web->config.status->state);
    write_or_null(out, "exec", settings->exec);
    write_or_null(out, "http", settings->http);
    write_or_null(out, "token-file", settings->token_file);
    write_or_null(out, "dashboard", settings->dashboard);
    write_membership(settings, out);
    write_privacy(settings, out);
    write_or_null(out, "preset", settings->preset);
    (void)fprintf(
        out,
        "\"masked\": %s, \"proofs-always\": %s, \"token-always\": %s, "
        "\"http-read-only\": %s, ",
        settings->masked ? "true" : "false",
        settings->proofs_always ? "true" : "false",
        settings->token_always ? "true" : "false",
        settings->http_read_only ? "true" : "false");
    (void)fprintf(out,
                  "\"keep-days\": %u, \"keep-size\": %llu, \"watch-days\": %u, "
                  "\"streams\": [",
                  settings->keep_days, (unsigned long long)settings->keep_size,
                  settings_watch_days(settings));
    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];

        (void)fputs(i == 0 ? "{" : ", {", out);
        write_or_null(out, "name", stream->name);
        write_or_null(out, "place", stream->place);
        (void)fprintf(out, "\"source\": \"%s\", \"by-name\": %s}",
                      kinds[stream->kind], stream->by_name ? "true" : "false");
    }
    (void)fputs("]}", out);
}
