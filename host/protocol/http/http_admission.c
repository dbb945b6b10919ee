/*
 * http_admission.c: applies the guard and the limits on requests.
 *
 * Module: protocol/http.
 */
#include "http_exchange.h"

#include <stdio.h>
#include <string.h>

#include "protocol_http_private.h"

#define REJECTED_PER_S 100
#define BURST_MS       2000

static bool take_token(struct http_bucket *bucket, unsigned per_second) {
    uint64_t now_ms = uv_hrtime() / 1000000;
    uint64_t elapsed_ms = now_ms - bucket->updated_ms;
    uint64_t refill =
        (elapsed_ms < BURST_MS ? elapsed_ms : BURST_MS) * per_second;

    bucket->updated_ms = now_ms;
    bucket->used -= refill < bucket->used ? refill : bucket->used;
    if (bucket->used + 1000 > (uint64_t)BURST_MS * per_second) {
        return false;
    }
    bucket->used += 1000;
    return true;
}

static bool is_password(const char *word) {
    return strncmp(word, "p=", 2) == 0;
}

/* One connection has one user, so the system is asked once. */
static struct http_caller *find_anonymous(struct http_exchange *exchange) {
    const struct http_config *config = &exchange->server->config;

    if (exchange->anonymous == NULL) {
        exchange->anonymous = socket_peer_is_trusted(exchange->socket)
                                  ? config->owner
                                  : config->stranger;
    }
    return exchange->anonymous;
}

/* Also empties the parameter `p`, so that no handler can quote the token. */
static enum http_verdict judge(struct http_exchange *exchange) {
    const struct http_server *server = exchange->server;
    struct http_request *request = &exchange->request;
    struct http_visitor visitor = {
        .host = http_syntax_header(exchange->syntax, "Host"),
        .origin = http_syntax_header(exchange->syntax, "Origin"),
        .authorization = http_syntax_header(exchange->syntax, "Authorization"),
        .is_ingest = exchange->flags.route.is_ingest};
    enum http_verdict verdict;
    const struct http_site site = {.machine = server->machine,
                                   .name = server->config.name,
                                   .aliases = server->config.aliases,
                                   .find_caller = server->config.find_caller,
                                   .context = server->config.context,
                                   .requires_token =
                                       server->config.owner == NULL};

    /* HTTP/1.0 does not require Host, and a browser never omits it. */
    if (visitor.host == NULL && exchange->flags.is_old) {
        visitor.host = "localhost";
    }
    for (unsigned i = request->word_count; i-- > 0;) {
        if (is_password(request->words[i])) {
            visitor.password = request->words[i] + 2;
            request->words[i] = "p=";
        }
    }
    verdict = http_guard(&visitor, &site, &request->caller);
    if (verdict == HTTP_WELCOME && request->caller == NULL) {
        request->caller = find_anonymous(exchange);
    }
    return verdict;
}

static void refuse_visitor(struct http_exchange *exchange,
                           enum http_verdict verdict) {
    if (!take_token(&exchange->server->rejected, REJECTED_PER_S)) {
        http_refuse(exchange, exchange->flags.route.is_ingest ? 503 : 429,
                    "too-many",
                    "more than 100 requests per second were rejected; check "
                    "the token and the Host and Origin headers");
    } else if (verdict == HTTP_WRONG_HOST &&
               exchange->server->config.owner == NULL) {
        http_refuse_token(
            exchange, 403, "host",
            "missing or wrong token, or invalid Host header; send a valid "
            "token, or for a browser's login add the host name to http-hosts");
    } else if (verdict == HTTP_WRONG_HOST) {
        http_refuse(exchange, 403, "host",
                    "invalid Host header: expected an IP address, localhost or "
                    "the name of this machine; add other names to http-hosts");
    } else if (verdict == HTTP_WRONG_ORIGIN) {
        http_refuse(
            exchange, 403, "origin",
            "cross-origin requests are not allowed: Origin must match Host");
    } else {
        http_refuse_token(
            exchange, 401, "token",
            exchange->flags.route.is_ingest
                ? "missing, wrong or revoked token; send one from `qres token "
                  "create` or a token file as the InfluxDB token or password"
                : "missing, wrong or revoked token; send one from `qres token "
                  "create` or a token file as Authorization: Bearer TOKEN");
    }
}

size_t http_share(const struct http_exchange *exchange, size_t limit) {
    return exchange->flags.caller->only_reads ? limit - limit / 8 : limit;
}

/* Reads leave a quarter to writes, and WebSockets a quarter to other reads. */
static bool take_slot(struct http_exchange *exchange) {
    struct http_server *server = exchange->server;
    struct http_flags *flags = &exchange->flags;
    size_t limit = server->active_max;

    if (server->active >= limit ||
        (!flags->is_write &&
         server->active_reads >= http_share(exchange, limit * 3 / 4)) ||
        (flags->is_upgrade &&
         server->active_upgrades >= http_share(exchange, limit / 2))) {
        http_refuse(
            exchange, 503, "busy",
            flags->is_upgrade
                ? "too many WebSockets or requests are open; retry later"
                : "too many requests are in progress; retry later");
        return false;
    }
    flags->is_admitted = true;
    exchange->is_writer = flags->is_write;
    server->active++;
    server->active_reads += !flags->is_write;
    server->active_upgrades += flags->is_upgrade;
    return true;
}

void http_release(struct http_exchange *exchange) {
    struct http_server *server = exchange->server;
    struct http_flags *flags = &exchange->flags;

    if (flags->is_admitted) {
        flags->is_admitted = false;
        server->active--;
        server->active_reads -= !flags->is_write;
        server->active_upgrades -= flags->is_upgrade;
    }
}

static bool check_rate(struct http_exchange *exchange, enum http_class kind) {
    struct http_server *server = exchange->server;
    char message[128];

    if (kind == HTTP_HEALTH ||
        take_token(&exchange->flags.caller->admitted[kind],
                   server->config.rate_max)) {
        return true;
    }
    (void)snprintf(message, sizeof message,
                   "rate limit of %u requests per second exceeded; retry "
                   "later, or raise max-rate",
                   server->config.rate_max);
    http_refuse(exchange, exchange->flags.route.is_ingest ? 503 : 429,
                "too-many", message);
    return false;
}

bool http_admit(struct http_exchange *exchange) {
    struct http_server *server = exchange->server;
    const struct http_config *config = &server->config;
    const struct http_request *request = &exchange->request;
    struct http_flags *flags = &exchange->flags;
    enum http_verdict verdict = judge(exchange);
    enum http_class kind = HTTP_READ;

    server->counts.requests++;
    if (verdict != HTTP_WELCOME) {
        refuse_visitor(exchange, verdict);
        server->counts.refused++;
        return false;
    }
    if (config->screen != NULL &&
        !config->screen(config->context, request, exchange, &kind)) {
        return false;
    }
    /* Whatever can last needs a slot. */
    if (kind != HTTP_WRITE && (flags->has_unread_body || request->is_upgrade)) {
        kind = HTTP_READ;
    }
    flags->is_write = kind == HTTP_WRITE;
    flags->can_defer = kind == HTTP_READ || kind == HTTP_MONITOR;
    flags->is_upgrade = request->is_upgrade;
    flags->caller = request->caller;
    if (check_rate(exchange, kind) &&
        (kind == HTTP_MONITOR || kind == HTTP_HEALTH || take_slot(exchange))) {
        return true;
    }
    server->counts.refused++;
    return false;
}
