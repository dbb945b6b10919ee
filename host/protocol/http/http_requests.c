/*
 * http_requests.c: takes a request from its first byte to its handler.
 *
 * Module: protocol/http.
 */
#include "http_exchange.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "protocol_http.h"

static void release_input(struct http_exchange *exchange) {
    http_body_free(exchange);
    http_syntax_free(exchange->syntax);
    exchange->syntax = NULL;
    exchange->request =
        (struct http_request){.method = exchange->request.method};
}

void http_request_end(struct http_exchange *exchange) {
    struct http_worker worker = exchange->worker;

    exchange->worker = (struct http_worker){0};
    if (worker.stop != NULL) {
        worker.stop(worker.context);
    }
    release_input(exchange);
    http_events_free(exchange);
    qres_buffer_free(&exchange->headers);
    qres_buffer_free(&exchange->out);
    exchange->written = 0;
    http_release(exchange);
    exchange->server->deferred_count -= exchange->flags.ticket != 0;
    exchange->flags = (struct http_flags){0};
}

/* ---- the head ----------------------------------------------------------- */

/* Returns false if there are too many parameters. */
static bool read_target(struct http_exchange *exchange) {
    const struct http_config *config = &exchange->server->config;
    char *target = http_syntax_target(exchange->syntax);
    bool fits;

    if (target == NULL) {
        return true;
    }
    fits = http_target_split(target, &exchange->request);
    if (config->describe != NULL) {
        exchange->flags.route =
            config->describe(config->context, &exchange->request);
    }
    return fits;
}

/* Converts the media type to lower case, but not its parameters. */
static const char *read_type(struct http_syntax *syntax) {
    char *type = http_syntax_header(syntax, "Content-Type");

    if (type == NULL) {
        return "";
    }
    for (char *at = type; *at != '\0' && *at != ';'; at++) {
        if (*at >= 'A' && *at <= 'Z') {
            *at = (char)(*at - 'A' + 'a');
        }
    }
    return type;
}

static size_t read_length(struct http_syntax *syntax) {
    const char *text = http_syntax_header(syntax, "Content-Length");
    unsigned long long length = text == NULL ? 0 : strtoull(text, NULL, 10);

    return length < SIZE_MAX ? (size_t)length : SIZE_MAX;
}

static void read_headers(struct http_exchange *exchange) {
    struct http_syntax *syntax = exchange->syntax;
    struct http_request *request = &exchange->request;
    struct http_flags *flags = &exchange->flags;
    const char *method = http_syntax_method(syntax);
    const char *agent = http_syntax_header(syntax, "User-Agent");

    request->method = strcmp(method, "GET") == 0    ? HTTP_GET
                      : strcmp(method, "HEAD") == 0 ? HTTP_HEAD
                      : strcmp(method, "POST") == 0 ? HTTP_POST
                                                    : HTTP_OTHER;
    request->type = read_type(syntax);
    request->body_size = read_length(syntax);
    request->takes_gzip = http_syntax_lists(syntax, "Accept-Encoding", "gzip");
    request->takes_message_pack =
        http_syntax_lists(syntax, "Accept", "application/x-msgpack");
    request->takes_model = http_syntax_lists(syntax, "Accept", HTTP_MODEL);
    /* Browsers send Sec-Fetch-Site only over HTTPS and to localhost. */
    request->is_from_browser =
        http_syntax_header(syntax, "Sec-Fetch-Site") != NULL ||
        http_syntax_header(syntax, "Referer") != NULL ||
        (agent != NULL && strstr(agent, "Mozilla/") != NULL);
    flags->is_head = request->method == HTTP_HEAD;
    flags->is_old = http_syntax_is_old(syntax);
    flags->is_last = flags->is_old || strcmp(method, "CONNECT") == 0 ||
                     http_syntax_lists(syntax, "Connection", "close");
    /* Other offers, such as h2c, are ignored (RFC 9110 7.8). */
    request->is_upgrade = request->method == HTTP_GET && !flags->is_old &&
                          http_syntax_lists(syntax, "Upgrade", "websocket");
}

static bool has_repeated_header(struct http_syntax *syntax) {
    static const char *const names[] = {"Host", "Origin", "Authorization",
                                        "Content-Encoding",
                                        "Transfer-Encoding"};

    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (http_syntax_is_repeated(syntax, names[i])) {
            return true;
        }
    }
    return false;
}

static void refuse_syntax(struct http_exchange *exchange,
                          enum http_progress progress) {
    exchange->flags.is_last = true;
    if (progress == HTTP_LONG_TARGET) {
        http_refuse(exchange, 414, "too-long",
                    "the URL exceeds 8192 bytes or 32 parameters; shorten it");
    } else if (progress == HTTP_LONG_HEADERS) {
        http_refuse(exchange, 431, "headers",
                    "the request headers exceed 16384 bytes; in a browser, "
                    "delete the cookies of this host");
    } else if (progress == HTTP_INVALID_LENGTH) {
        http_refuse(exchange, 411, "length",
                    "invalid body length: expected either one numeric "
                    "Content-Length or Transfer-Encoding: chunked");
    } else if (progress == HTTP_NO_MEMORY) {
        http_refuse(exchange, 503, "memory", "out of memory");
    } else {
        http_refuse(exchange, 400, "syntax",
                    "malformed request line, header or chunk: expected "
                    "HTTP/1.1 without TLS");
    }
}

/* Returns false after refusing the request. */
static bool check_head(struct http_exchange *exchange) {
    const char *transfer =
        http_syntax_header(exchange->syntax, "Transfer-Encoding");

    if (!read_target(exchange)) {
        refuse_syntax(exchange, HTTP_LONG_TARGET);
    } else if (has_repeated_header(exchange->syntax)) {
        refuse_syntax(exchange, HTTP_MALFORMED);
    } else if (transfer != NULL && strcasecmp(transfer, "chunked") != 0) {
        refuse_syntax(exchange, HTTP_INVALID_LENGTH);
    } else {
        return http_admit(exchange);
    }
    return false;
}

static bool on_head(void *context) {
    static const char proceed[] = "HTTP/1.1 100 Continue\r\n\r\n";
    struct http_exchange *exchange = context;

    read_headers(exchange);
    exchange->phase = PHASE_BODY;
    if (exchange->request.body_size == 0 &&
        http_syntax_header(exchange->syntax, "Transfer-Encoding") == NULL) {
        (void)check_head(exchange);
        return true;
    }
    exchange->flags.has_unread_body = true;
    if (!check_head(exchange) || !http_body_begin(exchange)) {
        return false;
    }
    if (!exchange->flags.is_old &&
        http_syntax_lists(exchange->syntax, "Expect", "100-continue")) {
        http_put(exchange, proceed, sizeof proceed - 1);
    }
    return true;
}

/* ---- the whole request -------------------------------------------------- */

static bool on_body(void *context, const char *bytes, size_t size) {
    return http_body_add(context, bytes, size);
}

static void run_handler(struct http_exchange *exchange) {
    struct http_server *server = exchange->server;
    uint64_t start_ns = uv_hrtime();

    exchange->request.body = exchange->body.bytes.data;
    exchange->request.body_size = exchange->body.bytes.size;
    if (!http_is_revoked(exchange)) {
        server->config.ask(server->config.context, &exchange->request,
                           exchange);
    }
    release_input(exchange);
    if (exchange->flags.can_defer) {
        server->read_ns += uv_hrtime() - start_ns;
        http_schedule(exchange);
    }
}

/*
 * A status page of many streams takes milliseconds. Hundreds of them in one
 * turn of the event loop would leave writes and sources waiting for seconds.
 */
static void run_or_defer(struct http_exchange *exchange) {
    struct http_server *server = exchange->server;

    if (exchange->flags.can_defer &&
        (server->read_ns >= READ_SLICE_NS || server->deferred_count != 0)) {
        exchange->flags.ticket = ++server->sequence;
        server->deferred_count++;
        http_schedule(exchange);
    } else {
        run_handler(exchange);
    }
}

void http_request_run_deferred(struct http_server *server) {
    server->read_ns = 0;
    while (server->read_ns < READ_SLICE_NS) {
        struct http_exchange *first = NULL;

        for (struct http_exchange *each = server->exchanges;
             each != NULL && server->deferred_count != 0; each = each->next) {
            if (each->flags.ticket != 0 &&
                (first == NULL || each->flags.ticket < first->flags.ticket)) {
                first = each;
            }
        }
        if (first == NULL) {
            return;
        }
        first->flags.ticket = 0;
        server->deferred_count--;
        run_handler(first); /* which schedules the next pass */
    }
}

static void dispatch(struct http_exchange *exchange,
                     enum http_progress progress) {
    if (exchange->phase == PHASE_HEAD && exchange->syntax != NULL) {
        (void)read_target(exchange); /* for the form of the error */
    }
    exchange->phase = PHASE_ANSWER;
    exchange->seconds_left = PATIENCE_S;
    exchange->flags.has_unread_body = progress != HTTP_COMPLETE;
    if (exchange->flags.is_answered) {
        exchange->flags.is_last |= progress != HTTP_COMPLETE;
    } else if (progress != HTTP_COMPLETE) {
        refuse_syntax(exchange, progress);
    } else if (http_body_end(exchange)) {
        run_or_defer(exchange);
        return;
    }
    release_input(exchange);
}

size_t http_request_feed(struct http_exchange *exchange, const char *bytes,
                         size_t size) {
    static const char preface[] = "PRI * HTTP/2.0";
    enum http_progress progress = HTTP_NO_MEMORY;
    size_t skipped = 0;
    size_t used;

    if (exchange->phase == PHASE_IDLE) {
        /* Small devices print a line break after the body. */
        while (bytes[skipped] == '\r' || bytes[skipped] == '\n') {
            if (++skipped == size) {
                return size;
            }
        }
        exchange->phase = PHASE_HEAD;
        exchange->seconds_left = RECEIVE_S;
        exchange->syntax = http_syntax_new(
            &(struct http_handlers){on_head, on_body, exchange});
    }
    used = size - skipped;
    if (exchange->syntax != NULL) {
        progress =
            http_syntax_feed(exchange->syntax, bytes + skipped, used, &used);
    }
    if (progress == HTTP_MALFORMED && !exchange->flags.is_answered &&
        size >= sizeof preface - 1 &&
        memcmp(bytes, preface, sizeof preface - 1) == 0) {
        exchange->flags.is_last = true;
        http_refuse(exchange, 400, "http2",
                    "HTTP/2 is not supported, nor is SQL over Arrow Flight; "
                    "use HTTP/1.1, and send InfluxQL to /query");
    }
    if (progress != HTTP_INCOMPLETE) {
        dispatch(exchange, progress);
    } else if (exchange->phase == PHASE_BODY) {
        exchange->seconds_left = RECEIVE_S;
    }
    return skipped + used;
}
