/*
 * web.c: which page answers which request.
 *
 * Module: recorder/daemon.
 */
#include "base_json.h"
#include "listening.h"
#include "pin_list.h"
#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "state_file.h"
#include "wall_clock.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static web_page get_pins;
static web_page post_pin;
static web_writer write_routes;

/* The rights of a route whose handler applies the scope of a limited token. */
#define SCOPED(name) RIGHT_##name, true

/* docs/openapi.json has the same. */
static const struct route {
    enum http_method method;
    const char *path;
    enum web_right right;
    bool is_scoped; /* otherwise, limited tokens are refused */
    web_page *page;
    web_writer *write; /* without a page: fills a JSON object */
    enum http_class kind;
    bool needs_swarm;
} routes[] = {
    {HTTP_GET, "/health", SCOPED(ANY), .page = web_health, .kind = HTTP_HEALTH},
    {HTTP_GET, "/metrics", SCOPED(READ), .page = web_metrics,
     .kind = HTTP_MONITOR},
    {HTTP_GET, "/api", SCOPED(READ), .write = write_routes},
    {HTTP_GET, "/api/status", SCOPED(READ), .write = web_write_status},
    {HTTP_GET, "/api/stats", RIGHT_READ, .write = web_write_stats},
    {HTTP_GET, "/api/analytics", SCOPED(READ), .write = web_write_analytics},
    {HTTP_GET, "/api/config", RIGHT_READ, .write = web_write_settings},
    {HTTP_GET, "/api/brain/wisdom", SCOPED(READ), .write = web_write_wisdom},
    {HTTP_POST, "/api/swarm/start", RIGHT_FULL, .page = web_swarm_start,
     .kind = HTTP_WRITE},
    {HTTP_POST, "/api/swarm/stop", RIGHT_FULL, .page = web_swarm_stop,
     .kind = HTTP_WRITE},
    {HTTP_GET, "/api/v1/token", SCOPED(ANY), .write = web_write_token},
    {HTTP_GET, "/api/v1/streams", SCOPED(READ), .write = web_write_streams},
    {HTTP_GET, "/api/v1/streams/{name}/samples", SCOPED(READ),
     .page = web_stream_query},
    {HTTP_POST, "/api/v1/streams/{name}/samples", SCOPED(WRITE),
     .page = web_post, .kind = HTTP_WRITE},
    {HTTP_GET, "/api/v1/streams/{name}/forecast", SCOPED(READ),
     .page = web_stream_query},
    {HTTP_GET, "/api/v1/streams/{name}/estimates", SCOPED(READ),
     .page = web_stream_query},
    {HTTP_GET, "/api/v1/streams/{name}/checks", SCOPED(READ),
     .page = web_stream_query},
    {HTTP_POST, "/api/v1/spans", SCOPED(READ), .page = web_spans},
    {HTTP_GET, "/api/v1/query", SCOPED(ANY), .page = web_query},
    {HTTP_POST, "/api/v1/query", SCOPED(ANY), .page = web_query},
    {HTTP_GET, "/api/v1/peers", RIGHT_READ, .write = web_peers,
     .needs_swarm = true},
    {HTTP_GET, "/api/v1/rounds", RIGHT_READ, .write = web_rounds,
     .needs_swarm = true},
    {HTTP_GET, "/api/v1/reputation", RIGHT_READ, .write = web_reputation,
     .needs_swarm = true},
    {HTTP_POST, "/api/v1/notifications/test", RIGHT_FULL,
     .page = web_test_notifications, .kind = HTTP_WRITE},
    {HTTP_GET, "/api/v1/alerts", SCOPED(READ), .page = web_alerts},
    {HTTP_GET, "/api/v1/alerts/history", SCOPED(READ),
     .page = web_alert_history},
    {HTTP_POST, "/api/v1/alerts/{id}/acknowledge", SCOPED(OPERATE),
     .page = web_acknowledge, .kind = HTTP_WRITE},
    {HTTP_POST, "/api/v1/alerts/{id}/unacknowledge", SCOPED(OPERATE),
     .page = web_unacknowledge, .kind = HTTP_WRITE},
    {HTTP_POST, "/api/v1/alerts/{id}/silence", SCOPED(OPERATE),
     .page = web_silence, .kind = HTTP_WRITE},
    {HTTP_POST, "/api/v1/alerts/{id}/unsilence", SCOPED(OPERATE),
     .page = web_unsilence, .kind = HTTP_WRITE},
    {HTTP_POST, "/api/v1/silences", SCOPED(OPERATE), .page = web_plan_silence,
     .kind = HTTP_WRITE},
    {HTTP_GET, "/api/v1/behaviour", SCOPED(READ), .page = web_behaviour},
    {HTTP_GET, "/api/v1/genes", RIGHT_READ, .write = web_genes,
     .needs_swarm = true},
    {HTTP_GET, "/api/v1/model", RIGHT_READ, .page = web_get_model},
    {HTTP_GET, "/api/v1/model/policy", RIGHT_READ,
     .page = web_get_model_policy},
    {HTTP_POST, "/api/v1/model", RIGHT_FULL, .page = web_post_model,
     .kind = HTTP_WRITE},
    {HTTP_GET, "/api/v1/model/history", RIGHT_READ,
     .page = web_get_model_history},
    {HTTP_POST, "/api/v1/model/trainer", RIGHT_FULL,
     .page = web_post_model_trainer, .kind = HTTP_WRITE},
    {HTTP_POST, "/api/v1/model/start", RIGHT_FULL, .page = web_post_model_start,
     .kind = HTTP_WRITE},
    {HTTP_GET, "/api/v1/events", SCOPED(READ), .page = web_listen},
    {HTTP_GET, "/api/v1/storage", RIGHT_READ, .page = web_storage},
    {HTTP_POST, "/api/v1/names", SCOPED(READ), .page = web_names},
    {HTTP_GET, "/api/v1/pins", RIGHT_READ, .page = get_pins},
    {HTTP_POST, "/api/v1/pins", RIGHT_FULL, .page = post_pin,
     .kind = HTTP_WRITE},
    {HTTP_POST, "/api/v1/pins/remove", RIGHT_FULL, .page = post_pin,
     .kind = HTTP_WRITE},
    {HTTP_GET, "/api/v1/dashboard", RIGHT_READ,
     .write = web_write_dashboard_settings},
    {HTTP_GET, "/api/v1/changes", RIGHT_READ, .write = web_write_changes},
    {HTTP_POST, "/api/v1/rules", RIGHT_FULL, .page = web_put_rule,
     .kind = HTTP_WRITE},
    {HTTP_POST, "/api/v1/rules/remove", RIGHT_FULL, .page = web_remove_rule,
     .kind = HTTP_WRITE},
    {HTTP_GET, "/api/v1/rules/preview", RIGHT_READ, .page = web_preview_rule},
    {HTTP_POST, "/api/v1/devices", RIGHT_FULL, .page = web_name_device,
     .kind = HTTP_WRITE},
    {HTTP_POST, "/write", SCOPED(WRITE), .page = web_ingest_write,
     .kind = HTTP_WRITE},
    {HTTP_POST, "/api/v2/write", SCOPED(WRITE), .page = web_ingest_write,
     .kind = HTTP_WRITE},
    {HTTP_POST, "/api/v3/write_lp", SCOPED(WRITE), .page = web_ingest_write_v3,
     .kind = HTTP_WRITE},
    {HTTP_POST, "/api/v1/prom/write", SCOPED(WRITE),
     .page = web_ingest_prometheus, .kind = HTTP_WRITE},
    {HTTP_GET, "/ping", SCOPED(ANY), .page = web_influx_ping,
     .kind = HTTP_HEALTH},
    {HTTP_GET, "/ready", SCOPED(ANY), .page = web_influx_ready,
     .kind = HTTP_HEALTH},
    {HTTP_GET, "/query", SCOPED(ANY), .page = web_influx_query},
    {HTTP_POST, "/query", SCOPED(ANY), .page = web_influx_query},
};

static void write_routes(const struct web_call *call, struct json *json) {
    (void)call;
    json_open(json, "routes", '[');
    for (unsigned i = 0; i < sizeof routes / sizeof routes[0]; i++) {
        char text[128];

        (void)snprintf(text, sizeof text, "%s %s",
                       routes[i].method == HTTP_GET ? "GET" : "POST",
                       routes[i].path);
        json_text(json, NULL, text);
    }
    json_close(json, ']');
}

/* ---- pinned charts ------------------------------------------------------ */

static void run_pins_child(const struct web_call *call, struct pin pin) {
    const char *const words[] = {PINS_OPTION, call->web->config.status->state,
                                 pin.view, pin.title, NULL};
    const struct web_child child = {.words = words, .type = HTTP_JSON};

    web_run_child(call->web, call->request, &child, call->exchange);
}

static void change_pin(const struct web_call *call) {
    const struct http_request *request = call->request;
    bool removes = strcmp(strrchr(request->path, '/'), "/remove") == 0;
    const struct pin pin = {web_influx_parameter(request, "view"),
                            removes ? NULL
                                    : web_influx_parameter(request, "title")};
    struct fault fault = {0};

    if (pin_validate(pin, &fault) == QRES_OK) {
        run_pins_child(call, pin);
    } else {
        http_refuse(call->exchange, 400, "invalid", fault.reason);
    }
}

static void get_pins(const struct web_call *call) {
    run_pins_child(call, (struct pin){NULL, NULL});
}

static void post_pin(const struct web_call *call) {
    web_with_form(call, change_pin);
}

/* ---- routes ------------------------------------------------------------- */

/* {name} or {id} stands for one name; it goes to `name`. */
static bool is_path(const char *wanted, const char *path,
                    char name[STREAM_NAME_SIZE]) {
    const char *at = strchr(wanted, '{');
    size_t before = at == NULL ? 0 : (size_t)(at - wanted);
    size_t size;

    if (at == NULL) {
        return strcmp(wanted, path) == 0;
    }
    if (strncmp(wanted, path, before) != 0) {
        return false;
    }
    size = strcspn(path + before, "/");
    if (size == 0 || size >= STREAM_NAME_SIZE ||
        strcmp(path + before + size, strchr(at, '}') + 1) != 0) {
        return false;
    }
    memcpy(name, path + before, size);
    name[size] = '\0';
    return true;
}

static void answer_value(const struct web_call *call, web_writer *writer) {
    char *text = NULL;
    size_t size = 0;
    struct json json = {.to = open_memstream(&text, &size)};

    if (json.to != NULL) {
        json_open_compact(&json, NULL, '{');
        writer(call, &json);
        json_close(&json, '}');
    }
    web_answer(call->exchange, HTTP_JSON, json.to, &text, &size);
}

static bool is_influx_path(void *context, const char *path) {
    const struct web *web = context;

    return web->config.settings->influx &&
           (strcmp(path, "/write") == 0 || strncmp(path, "/api/v2/", 8) == 0 ||
            strncmp(path, "/api/v3/", 8) == 0 ||
            strncmp(path, "/api/v1/prom/", 13) == 0 ||
            strcmp(path, "/ping") == 0 || strcmp(path, "/query") == 0 ||
            strcmp(path, "/ready") == 0 || strcmp(path, "/health") == 0);
}

/* If it returns NULL, `methods` has a bit for each method of the path. */
static const struct route *find_route(const struct http_request *request,
                                      char name[STREAM_NAME_SIZE],
                                      unsigned *methods) {
    enum http_method method =
        request->method == HTTP_HEAD ? HTTP_GET : request->method;

    *methods = 0;
    for (unsigned i = 0; i < sizeof routes / sizeof routes[0]; i++) {
        if (is_path(routes[i].path, request->path, name)) {
            if (routes[i].method == method) {
                return &routes[i];
            }
            *methods |= 1U << routes[i].method;
        }
    }
    return NULL;
}

static bool adds_rows(const struct route *route) {
    return route != NULL && route->right == RIGHT_WRITE;
}

static struct http_route describe_route(void *context,
                                        const struct http_request *request) {
    char name[STREAM_NAME_SIZE];
    unsigned methods;
    const struct route *route = find_route(request, name, &methods);

    return (struct http_route){
        .is_ingest = is_influx_path(context, request->path),
        .is_influx_1 = strcmp(request->path, "/write") == 0 ||
                       strcmp(request->path, "/query") == 0,
        .adds_rows = adds_rows(route),
        .expects_snappy =
            route != NULL && route->page == web_ingest_prometheus};
}

static void refuse_route(struct http_exchange *exchange, unsigned methods) {
    if (methods == 0) {
        http_refuse(exchange, 404, "path",
                    "no such path; GET /api lists the routes");
        return;
    }
    http_add_header(exchange, "Allow",
                    methods == 1U << HTTP_GET    ? "GET, HEAD"
                    : methods == 1U << HTTP_POST ? "POST"
                                                 : "GET, HEAD, POST");
    http_refuse(exchange, 405, "method",
                "method not allowed for this path; GET /api lists the routes");
}

/* Without a route, the request is for a file of the dashboard. */
static bool authorise(const struct web_call *call, const struct route *route) {
    bool is_limited = scope_is_limited(call->caller->token.scope);

    if (route == NULL) {
        return web_require_right(call, RIGHT_READ);
    }
    if (!web_require_right(call, route->right)) {
        return false;
    }
    if (is_limited && !route->is_scoped) {
        http_refuse(call->exchange, 403, "scope",
                    "this route concerns the whole recorder; use a token that "
                    "is not limited to databases or streams");
        return false;
    }
    if (adds_rows(route)) {
        call->caller->contact_s = wall_clock_s();
        call->caller->client = http_peer(call->exchange);
    }
    return strstr(route->path, "{name}") == NULL ||
           web_require_stream(call, call->name);
}

static bool screen_request(void *context, const struct http_request *request,
                           struct http_exchange *exchange,
                           enum http_class *kind) {
    const struct settings *settings = ((struct web *)context)->config.settings;
    char name[STREAM_NAME_SIZE];
    unsigned methods;
    const struct route *route = find_route(request, name, &methods);
    const struct web_call call = {context, request, name, exchange,
                                  (struct web_caller *)request->caller};

    *kind = route != NULL ? route->kind : HTTP_READ;
    if (route == NULL && methods == 0 &&
        is_influx_path(context, request->path)) {
        web_influx_refuse_path(exchange, request->path);
        return false;
    }
    if (!authorise(&call, route)) {
        return false;
    }
    if (*kind == HTTP_WRITE && settings->http_read_only) {
        http_refuse(exchange, 403, "read-only",
                    "POST requests are disabled by the http-read-only setting");
        return false;
    }
    if (route != NULL && route->page == web_post_model) {
        web_grant_submission(context, exchange);
    }
    /* Where the size is not the real mistake, 413 would mislead. */
    if (*kind == HTTP_WRITE || request->body_size <= HTTP_READ_BODY_MAX ||
        request->body_size > settings->max_body ||
        request->method == HTTP_GET || request->method == HTTP_HEAD) {
        return true;
    }
    if (route == NULL) {
        refuse_route(exchange, methods);
    } else {
        web_refuse_long_query(exchange);
    }
    return false;
}

static void is_asked(void *context, const struct http_request *request,
                     struct http_exchange *exchange) {
    struct web *web = context;
    char name[STREAM_NAME_SIZE] = "";
    const struct web_call call = {web, request, name, exchange,
                                  (struct web_caller *)request->caller};
    unsigned methods;
    const struct route *route = find_route(request, name, &methods);

    if (request->is_upgrade && strcmp(request->path, "/api/v1/events") != 0) {
        http_refuse(exchange, 404, "path",
                    "only /api/v1/events accepts WebSocket connections");
    } else if (route != NULL && route->needs_swarm &&
               web->config.status->membership == NULL) {
        http_refuse(
            exchange, 404, "alone",
            "this recorder is not in a swarm; start qresd with --join FILE");
    } else if (route != NULL && route->page != NULL) {
        route->page(&call);
    } else if (route != NULL) {
        answer_value(&call, route->write);
    } else if (methods != 0 || !web_give_dashboard(web, request, exchange)) {
        refuse_route(exchange, methods);
    }
}

void web_answer(struct http_exchange *exchange, const char *type, FILE *out,
                char **text, const size_t *size) {
    if (out == NULL || fclose(out) != 0) {
        http_refuse(exchange, 503, "memory", "out of memory");
    } else {
        http_answer(exchange, 200, type, *text, *size);
    }
    free(*text);
}

/* ---- open and close ----------------------------------------------------- */

static bool open_tls(const struct settings *settings, bool is_trial,
                     struct tls_server **tls) {
    const struct tls_config config = {settings->tls_cert_file,
                                      settings->tls_key_file,
                                      is_trial ? NULL : news};
    struct fault fault = {0};

    if (settings->http == NULL || config.cert_file == NULL) {
        return true;
    }
    *tls = tls_server_open(&config, &fault);
    if (*tls == NULL) {
        news("cannot serve HTTPS: %s", fault.reason);
    }
    return *tls != NULL;
}

bool web_check_tls(const struct settings *settings) {
    struct tls_server *tls = NULL;
    bool is_valid = open_tls(settings, true, &tls);

    tls_server_free(tls);
    return is_valid;
}

/* The links in notifications must work without a second setting. */
static const char *list_aliases(struct web *web) {
    const struct settings *settings = web->config.settings;
    const char *hosts = settings->http_hosts;
    const char *url = settings->dashboard_url;
    const char *host = url != NULL ? strstr(url, "://") + strlen("://") : NULL;

    if (host == NULL ||
        state_file_print(&web->aliases, "%.*s,%s%c", (int)strcspn(host, ":/"),
                         host, hosts != NULL ? hosts : "", 0) != QRES_OK) {
        return hosts;
    }
    return (const char *)web->aliases.data;
}

static void has_written(void *context) {
    web_ingest_advance(context);
}

static bool begin(struct web *web) {
    const struct settings *settings = web->config.settings;
    char reason[REASON_SIZE] = "out of memory";
    struct http_config config = {.loop = web->config.loop,
                                 .aliases = list_aliases(web),
                                 .body_max = (size_t)settings->max_body,
                                 .rate_max = settings->max_rate,
                                 .screen = screen_request,
                                 .ask = is_asked,
                                 .describe = describe_route,
                                 .may_receive = web_may_receive,
                                 .on_refusal = web_log_refusal,
                                 .context = web};
    struct net_endpoint endpoint;
    struct net_address bound;
    char text[NET_TEXT_SIZE];

    if (settings->http == NULL) {
        return true;
    }
    if (!settings_parse_address(SOCKET_OF_HTTP, settings->http, &web->address,
                                reason) ||
        !settings_resolve_http(settings, &endpoint, reason)) {
        news("%s", reason);
        return false;
    }
    config.name = web->address.kind == NET_HOST_NAME ? web->address.host : NULL;
    if (!web_callers_open(web, net_endpoint_is_loopback(&endpoint), &config) ||
        !open_tls(settings, false, &web->tls)) {
        return false;
    }
    config.tls = web->tls;
    web->dashboard = web_find_dashboard(settings->dashboard);
    if (web->dashboard < 0 && settings->dashboard != NULL) {
        news("dashboard: cannot read %s/index.html; set dashboard to the "
             "directory that contains the dashboard's files, or remove the "
             "setting",
             settings->dashboard);
        return false;
    }
    config.socket = listening_tcp(&endpoint);
    if (config.socket < 0) {
        (void)snprintf(reason, sizeof reason, "%s", strerror(errno));
    } else {
        web->server = http_open(&config, reason, sizeof reason);
    }
    if (web->server == NULL) {
        news("cannot serve HTTP on %s: %s", settings->http, reason);
        return false;
    }
    web->socket = config.socket;
    web_readers_open(web);
    web_survey_open(web);
    web->config.hook->on_event = web_tell_event;
    web->config.hook->has_written = has_written;
    web->config.hook->on_notice = web_callers_refresh;
    web->config.hook->context = web;
    net_endpoint_address(&endpoint, &bound);
    bound.port = (uint16_t)listening_port(config.socket);
    net_address_format(&bound, text);
    news("listening on %s://%s", web->tls != NULL ? "https" : "http", text);
    return true;
}

bool web_open(struct web **web, const struct web_config *config) {
    *web = calloc(1, sizeof **web);
    if (*web == NULL) {
        news("out of memory");
        return false;
    }
    (*web)->config = *config;
    (*web)->dashboard = -1;
    return begin(*web);
}

void web_hand_on(struct web *web) {
    if (web != NULL && web->server != NULL) {
        listening_keep_socket(web->socket);
        http_leave(web->server);
    }
}

void web_close(struct web *web) {
    if (web != NULL && web->server != NULL) {
        web->config.hook->on_event = NULL;
        web->config.hook->has_written = NULL;
        web->config.hook->on_notice = NULL;
        web_ingest_close(web);
        web_readers_close(web);
        web_survey_close(web);
        http_close(web->server);
    }
}

void web_free(struct web *web) {
    if (web != NULL) {
        http_free(web->server);
        web_callers_free(web);
        tls_server_free(web->tls);
        line_protocol_free(&web->ingest.parser);
        web_free_submission(web);
        free(web->survey.metrics);
        if (web->dashboard >= 0) {
            (void)close(web->dashboard);
        }
        free(web->target_check);
        qres_buffer_free(&web->aliases);
        free(web);
    }
}

void web_log_line(void *context, char *line) {
    if (context != NULL) {
        web_hide_tokens(context, line);
    }
    news("%s", line);
}
