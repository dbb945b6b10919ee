/*
 * web_influx.c: the InfluxDB routes that clients call before they write.
 *
 * Module: recorder/daemon. Writes are in web_ingest.c, and queries in
 * web_query.c.
 */
#include <string.h>

#include "protocol_http.h"
#include "recorder_daemon_private.h"

/* InfluxDB 1.8 is the version that serves both write routes. */
#define INFLUX_VERSION "1.8.0-qres"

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

void web_influx_ping(const struct web_call *call) {
    static const char version[] = "{\"version\": \"" INFLUX_VERSION "\"}\n";
    const char *verbose = web_influx_parameter(call->request, "verbose");

    if (!web_influx_begin(call->web, call->exchange)) {
        return;
    }
    if (strcmp(verbose, "true") == 0) {
        http_answer(call->exchange, 200, HTTP_JSON, version,
                    sizeof version - 1);
    } else {
        http_answer(call->exchange, 204, NULL, NULL, 0);
    }
}

void web_influx_ready(const struct web_call *call) {
    static const char ready[] = "{\"status\": \"ready\"}\n";
    char reason[STATUS_REASON];

    if (!web_influx_begin(call->web, call->exchange)) {
        return;
    }
    if (web_can_write(call, reason)) {
        http_answer(call->exchange, 200, HTTP_JSON, ready, sizeof ready - 1);
    } else {
        http_refuse(call->exchange, 503, "unwritten", reason);
    }
}

void web_influx_refuse_path(struct http_exchange *exchange, const char *path) {
    static const struct {
        const char *prefix;
        const char *message;
    } routes[] = {
        {"/api/v2/query", "Flux is not supported; send InfluxQL to /query"},
        {"/api/v2/buckets", "/api/v2/buckets is not supported; send SHOW "
                            "DATABASES or CREATE DATABASE to /query"},
        {"/api/v2/delete",
         "/api/v2/delete is not supported; send a DELETE statement to /query"},
        {"/api/v3/query_sql", "SQL is not supported; send InfluxQL to /query"},
        {"/api/v3/query_influxql",
         "/api/v3/query_influxql is not supported; send InfluxQL to /query"},
        {"/api/v1/prom/read",
         "Prometheus remote read is not supported; send InfluxQL to /query"},
        {"",
         "this InfluxDB route is not supported; GET /api lists the routes"}};
    size_t at = 0;

    while (strncmp(path, routes[at].prefix, strlen(routes[at].prefix)) != 0) {
        at++;
    }
    http_refuse(exchange, 404, "path", routes[at].message);
}
