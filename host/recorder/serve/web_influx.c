/*
 * web_influx.c: the InfluxDB routes that clients call before they write.
 *
 * Module: recorder/serve. The recorder has one namespace, so creating a
 * database has no effect. The writes themselves are in web_ingest.c.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "influx_statement.h"
#include "web_parts.h"

/* InfluxDB 1.8 is the version that serves both write routes. */
#define INFLUX_VERSION   "1.8.0-qres"
#define DATABASE_DEFAULT "qres"
#define QUERY_SIZE_MAX   16384

bool web_influx_begin(const struct web *web, struct http_exchange *exchange) {
    if (!web->config.settings->influx) {
        http_refuse(exchange, 404, "path",
                    "the InfluxDB routes are disabled; start qresd with "
                    "--influx yes");
        return false;
    }
    http_add_header(exchange, "X-Influxdb-Version", INFLUX_VERSION);
    http_add_header(exchange, "X-Influxdb-Build", "QRES");
    return true;
}

const char *web_influx_parameter(const struct http_request *request,
                                 const char *name) {
    size_t size = strlen(name);

    for (unsigned i = 0; i < request->word_count; i++) {
        if (strncmp(request->words[i], name, size) == 0 &&
            request->words[i][size] == '=') {
            return request->words[i] + size + 1;
        }
    }
    return "";
}

void web_influx_ping(struct web *web, const struct http_request *request,
                     const char *name, struct http_exchange *exchange) {
    static const char version[] = "{\"version\": \"" INFLUX_VERSION "\"}\n";
    const char *verbose = web_influx_parameter(request, "verbose");

    (void)name;
    if (!web_influx_begin(web, exchange)) {
        return;
    }
    if (strcmp(verbose, "true") == 0) {
        http_answer(exchange, 200, HTTP_JSON, version, sizeof version - 1);
    } else {
        http_answer(exchange, 204, NULL, NULL, 0);
    }
}

void web_influx_ready(struct web *web, const struct http_request *request,
                      const char *name, struct http_exchange *exchange) {
    static const char ready[] = "{\"status\": \"ready\"}\n";
    char reason[STATUS_REASON];

    (void)request;
    (void)name;
    if (!web_influx_begin(web, exchange)) {
        return;
    }
    if (status_writes(web->config.status, reason)) {
        http_answer(exchange, 200, HTTP_JSON, ready, sizeof ready - 1);
    } else {
        http_refuse(exchange, 503, "unwritten", reason);
    }
}

/* ---- /query ------------------------------------------------------------- */

static void write_databases(struct json *json, const char *database) {
    json_open(json, "series", '[');
    json_open(json, NULL, '{');
    json_text(json, "name", "databases");
    json_open(json, "columns", '[');
    json_text(json, NULL, "name");
    json_close(json, ']');
    json_open(json, "values", '[');
    json_open(json, NULL, '[');
    json_text(json, NULL, *database != '\0' ? database : DATABASE_DEFAULT);
    json_close(json, ']');
    json_close(json, ']');
    json_close(json, '}');
    json_close(json, ']');
}

/* False if a statement is not supported. */
static bool write_results(struct json *json, struct qres_cell query,
                          const char *database) {
    enum influx_statement statement;

    json_open_compact(json, NULL, '{');
    json_open(json, "results", '[');
    for (unsigned id = 0;
         (statement = influx_statement_next(&query)) != INFLUX_END; id++) {
        if (statement == INFLUX_UNSUPPORTED) {
            return false;
        }
        json_open(json, NULL, '{');
        json_count(json, "statement_id", id);
        if (statement == INFLUX_SHOW_DATABASES) {
            write_databases(json, database);
        }
        json_close(json, '}');
    }
    json_close(json, ']');
    json_close(json, '}');
    return true;
}

void web_influx_query(struct web *web, const struct http_request *request,
                      const char *name, struct http_exchange *exchange) {
    static const char form[] = "application/x-www-form-urlencoded";
    const char *in_url = web_influx_parameter(request, "q");
    struct qres_cell query = {(const uint8_t *)in_url, strlen(in_url)};
    uint8_t decoded[QUERY_SIZE_MAX];
    char *text = NULL;
    size_t size = 0;
    struct json json = {0};

    (void)name;
    if (!web_influx_begin(web, exchange)) {
        return;
    }
    if (query.size == 0 && request->body_size <= sizeof decoded &&
        strncasecmp(request->type, form, sizeof form - 1) == 0) {
        query = influx_form_query(
            (struct qres_cell){request->body, request->body_size}, decoded);
    }
    if (query.size == 0) {
        http_refuse(exchange, 400, "invalid",
                    "missing required parameter \"q\"; send it in the URL or "
                    "in a form of at most 16384 bytes");
        return;
    }
    json.to = open_memstream(&text, &size);
    if (json.to == NULL ||
        write_results(&json, query, web_influx_parameter(request, "db"))) {
        web_answer(exchange, HTTP_JSON, json.to, &text, &size);
        return;
    }
    (void)fclose(json.to);
    free(text);
    http_refuse(exchange, 400, "invalid",
                "unsupported statement: expected CREATE DATABASE or SHOW "
                "DATABASES; read rows from /api/v1/streams/NAME/samples");
}
