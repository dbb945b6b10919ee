/*
 * http_requests.c: what is asked, by whom, and how much of it.
 *
 * Host room: api.
 */
#include "http_exchange.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "http_guard.h"

#define HEADER_SIZE 512 /* Host, Origin, Authorization */
#define BODIES_MOST ((size_t)4 * HTTP_BODY_MOST) /* of all at a time */

/* A request takes a drop; the bucket fills evenly. */
#define DROPS_A_SECOND 100

static void forget_body(struct http_exchange *exchange) {
    exchange->server->body_size -= exchange->body.size;
    qres_buffer_free(&exchange->body);
}

/* Nobody waits for the answer; or it is on its way. */
void http_end_request(struct http_exchange *exchange) {
    struct http_worker worker = exchange->worker;

    exchange->worker = (struct http_worker){0};
    if (worker.stop != NULL) {
        worker.stop(worker.context);
    }
    forget_body(exchange);
    qres_buffer_free(&exchange->out);
    qres_buffer_free(&exchange->headers);
    exchange->is_ingest = false;
    exchange->written = 0;
    exchange->is_whole = false;
    exchange->is_refused = false;
    exchange->in_chunks = false;
    exchange->is_answered = false;
}

static bool read_header(struct http_exchange *exchange,
                        enum lws_token_indexes header, char *out, int room) {
    const struct http_library *library = exchange->server->library;

    out[0] = '\0';
    return library->hdr_total_length(exchange->socket, header) == 0 ||
           library->hdr_copy(exchange->socket, out, room, header) >= 0;
}

/* The path and what stands behind it; false: too much. */
static bool read_path(struct http_exchange *exchange, const char *path,
                      int path_size) {
    const struct http_library *library = exchange->server->library;
    struct http_request *request = &exchange->request;
    char *at = exchange->text;
    char *end = at + sizeof exchange->text;

    if (path_size < 0 || path_size >= end - at - 1) {
        return false;
    }
    memcpy(at, path, (size_t)path_size);
    at[path_size] = '\0';
    request->path = at;
    at += path_size + 1;
    request->word_count = 0;
    if (library->hdr_total_length(exchange->socket, WSI_TOKEN_HTTP_URI_ARGS) !=
        0) {
        int size = 0;

        while (request->word_count <= HTTP_WORDS_MOST && size >= 0) {
            if (request->word_count == HTTP_WORDS_MOST || end - at < 2) {
                return false;
            }
            size = library->hdr_copy_fragment(
                exchange->socket, at, (int)(end - at), WSI_TOKEN_HTTP_URI_ARGS,
                (int)request->word_count);
            if (size >= 0) {
                request->words[request->word_count++] = at;
                at += size + 1;
            }
        }
    }
    request->type = at;
    return end - at > 1 && read_header(exchange, WSI_TOKEN_HTTP_CONTENT_TYPE,
                                       at, (int)(end - at));
}

/* Of a list as in "gzip, br"; one with a weight, as "gzip;q=0", is none. */
static bool has_word(const char *list, const char *word) {
    while (*list != '\0') {
        size_t size = strcspn(list, ",");

        if (size == strlen(word) && strncasecmp(list, word, size) == 0) {
            return true;
        }
        list += size;
        list += strspn(list, ", ");
    }
    return false;
}

static bool read_request(struct http_exchange *exchange) {
    const struct http_library *library = exchange->server->library;
    char version[16];
    char codings[128];
    char *path = NULL;
    int size = 0;
    int method =
        library->http_get_uri_and_method(exchange->socket, &path, &size);

    exchange->request = (struct http_request){0};
    exchange->request.method = method == LWSHUMETH_GET    ? HTTP_GET
                               : method == LWSHUMETH_HEAD ? HTTP_HEAD
                               : method == LWSHUMETH_POST ? HTTP_POST
                                                          : HTTP_OTHER;
    exchange->is_head = method == LWSHUMETH_HEAD;
    exchange->is_old =
        !read_header(exchange, WSI_TOKEN_HTTP, version, sizeof version) ||
        strcmp(version, "HTTP/1.1") != 0;
    exchange->is_last = false;
    exchange->is_cut = false;
    exchange->request.takes_gzip =
        read_header(exchange, WSI_TOKEN_HTTP_ACCEPT_ENCODING, codings,
                    sizeof codings) &&
        has_word(codings, "gzip");
    return method >= 0 && path != NULL && read_path(exchange, path, size);
}

uint64_t http_now_ms(void) {
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static bool take_drop(struct http_server *server) {
    uint64_t now = http_now_ms();
    uint64_t more = (now - server->drops_ms) * DROPS_A_SECOND / 1000;

    if (more != 0) {
        server->drops_ms = now;
        server->drops = more + server->drops > DROPS_MOST
                            ? DROPS_MOST
                            : server->drops + (unsigned)more;
    }
    if (server->drops == 0) {
        return false;
    }
    server->drops--;
    return true;
}

static const char *find_password(const struct http_request *request) {
    for (unsigned i = 0; i < request->word_count; i++) {
        if (strncmp(request->words[i], "p=", 2) == 0) {
            return request->words[i] + 2;
        }
    }
    return NULL;
}

static bool is_get(const struct http_request *request) {
    return request->method == HTTP_GET || request->method == HTTP_HEAD;
}

/* False: the request is refused, and has its answer. */
static bool is_welcome(struct http_exchange *exchange) {
    struct http_server *server = exchange->server;
    char host[HEADER_SIZE];
    char origin[HEADER_SIZE];
    char token[HEADER_SIZE];
    struct http_visitor visitor = {
        host, origin, token, find_password(&exchange->request),
        server->config.is_ingest != NULL &&
            server->config.is_ingest(server->config.context,
                                     exchange->request.path)};
    bool is_whole =
        read_header(exchange, WSI_TOKEN_HOST, host, sizeof host) &&
        read_header(exchange, WSI_TOKEN_ORIGIN, origin, sizeof origin) &&
        read_header(exchange, WSI_TOKEN_HTTP_AUTHORIZATION, token,
                    sizeof token);
    enum http_verdict verdict =
        is_whole ? http_guard(&visitor, server->config.token, server->machine)
                 : HTTP_WRONG_HOST;

    if (is_whole && verdict == HTTP_WRONG_HOST && server->config.name != NULL) {
        verdict =
            http_guard(&visitor, server->config.token, server->config.name);
    }
    exchange->is_ingest = visitor.is_ingest;
    server->counts.requests++;
    if (!take_drop(server)) {
        http_refuse(
            exchange, visitor.is_ingest ? 503 : 429, "too-many",
            "rate limit of 100 requests per second exceeded; retry later");
    } else if (verdict == HTTP_WRONG_HOST) {
        http_refuse(exchange, 403, "host",
                    "invalid Host header: expected an IP address, localhost or "
                    "the name of this machine");
    } else if (verdict == HTTP_WRONG_ORIGIN) {
        http_refuse(
            exchange, 403, "origin",
            "cross-origin requests are not allowed: Origin must match Host");
    } else if (verdict == HTTP_WRONG_TOKEN) {
        http_refuse(exchange, 401, "token",
                    "missing or wrong token; send Authorization: Bearer TOKEN "
                    "with the token in token-file");
    } else {
        return true;
    }
    server->counts.refused++;
    return false;
}

static void ask(struct http_exchange *exchange) {
    struct http_server *server = exchange->server;

    exchange->request.body = exchange->body.data;
    exchange->request.body_size = exchange->body.size;
    server->library->set_timeout(exchange->socket, PENDING_TIMEOUT_HTTP_CONTENT,
                                 PATIENCE_S);
    server->config.ask(server->config.context, &exchange->request, exchange);
    forget_body(exchange);
}

static void refuse_crowd(struct http_exchange *exchange) {
    exchange->is_last = true;
    http_refuse(exchange, 503, "busy",
                "too many request bodies are being received; retry later");
}

/* Whether a body comes whose size is known and right; else it is refused. */
static bool expects_body(struct http_exchange *exchange) {
    char text[24];
    bool is_read =
        read_header(exchange, WSI_TOKEN_HTTP_CONTENT_LENGTH, text, sizeof text);
    size_t digits = strspn(text, "0123456789");
    unsigned long long size = digits < 16 ? strtoull(text, NULL, 10) : 0;

    if (!is_read || digits >= 16 || text[digits] != '\0' ||
        exchange->server->library->hdr_total_length(
            exchange->socket, WSI_TOKEN_HTTP_TRANSFER_ENCODING) != 0) {
        exchange->is_last = true;
        http_refuse(exchange, 411, "length",
                    "a valid Content-Length header is required; "
                    "Transfer-Encoding is not supported");
    } else if (size > HTTP_BODY_MOST) {
        exchange->is_last = true;
        http_refuse(exchange, 413, "too-large",
                    "the request body exceeds 262144 bytes; split it into "
                    "several requests");
    } else if (exchange->server->body_size + size > BODIES_MOST) {
        refuse_crowd(exchange);
    } else {
        return digits != 0;
    }
    return false;
}

/* What a GET brings is nobody's, and must not be read as the next request. */
static bool has_body(const struct http_exchange *exchange) {
    const struct http_library *library = exchange->server->library;

    return library->hdr_total_length(exchange->socket,
                                     WSI_TOKEN_HTTP_CONTENT_LENGTH) != 0 ||
           library->hdr_total_length(exchange->socket,
                                     WSI_TOKEN_HTTP_TRANSFER_ENCODING) != 0;
}

/* Headers are there. The body of a refused request is read and forgotten. */
int http_begin_request(struct http_exchange *exchange) {
    http_end_request(exchange);
    if (!read_request(exchange)) {
        exchange->is_last = true;
        http_refuse(exchange, 414, "too-long",
                    "the path or query string is too long; shorten the URL");
    } else if (!is_welcome(exchange)) {
        exchange->is_last = !is_get(&exchange->request) || has_body(exchange);
    } else if (is_get(&exchange->request)) {
        exchange->is_last = has_body(exchange);
        ask(exchange);
    } else if (!expects_body(exchange)) {
        if (!exchange->is_answered) { /* as of `curl -X POST` */
            exchange->is_last = true;
            ask(exchange);
        }
    } else {
        return 0;
    }
    exchange->is_refused = true;
    return 0;
}

int http_take_body(struct http_exchange *exchange, const void *bytes,
                   size_t size) {
    if (exchange->is_refused || size == 0) {
        return 0;
    }
    if (exchange->server->body_size + size > BODIES_MOST) {
        forget_body(exchange);
        exchange->is_refused = true;
        refuse_crowd(exchange);
        return 0;
    }
    if (exchange->body.size + size > HTTP_BODY_MOST ||
        qres_buffer_put(&exchange->body, bytes, size) != QRES_OK) {
        return -1;
    }
    exchange->server->body_size += size;
    return 0;
}

/* The connection ends with what there is of an answer, as it is short. */
int http_end_at_once(struct http_exchange *exchange) {
    if (exchange->out.size != exchange->written) {
        (void)exchange->server->library->write(
            exchange->socket, exchange->out.data + exchange->written,
            exchange->out.size - exchange->written, LWS_WRITE_HTTP);
    }
    return -1;
}

/*
 * Where more follows a body, if only an end of line, the library says again and
 * again that the body is whole, and does nothing else. So the answer is wanted
 * now.
 */
int http_end_body(struct http_exchange *exchange) {
    if (exchange->is_whole) {
        exchange->is_last = true;
        if (exchange->worker.hurry != NULL) {
            exchange->worker.hurry(exchange->worker.context);
        }
        return http_end_at_once(exchange);
    }
    exchange->is_whole = true;
    if (!exchange->is_refused) {
        ask(exchange);
    }
    return 0;
}

/*
 * 0: the connection is one of events from now on. Else its answer is written
 * at once, as it is short, and it ends.
 */
int http_begin_upgrade(struct http_exchange *exchange, const char *what) {
    http_end_request(exchange);
    if (read_request(exchange) && strcasecmp(what, "websocket") == 0) {
        exchange->is_last = true;
        exchange->request.is_upgrade = true;
        if (is_welcome(exchange)) {
            ask(exchange);
        }
        if (exchange->is_listening) {
            return 0;
        }
    }
    return http_end_at_once(exchange);
}
