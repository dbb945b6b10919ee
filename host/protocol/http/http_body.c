/*
 * http_body.c: collects and decompresses request bodies within their limits.
 *
 * Module: protocol/http.
 */
#define ZLIB_CONST

#include "http_exchange.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <zlib.h>

#include "protocol_http_private.h"

#define MEMORY_MIN     ((size_t)1 << 20) /* for all bodies of a class */
#define INFLATER_SIZE  40960             /* zlib's window and state */
#define SPARE_BODY_MAX ((size_t)2 << 20)
#define PIECE_SIZE     16384
#define SMALL_BODY_MAX ((size_t)64 << 10) /* never waits */
#define LIVE_BODY_MAX  ((size_t)512 << 10)
#define TAKEN_SIZE_MAX ((size_t)32 << 20)

void http_grant_body(struct http_exchange *exchange, size_t size) {
    exchange->flags.granted_size = size;
}

static size_t write_size_max(const struct http_exchange *exchange) {
    return exchange->flags.granted_size != 0
               ? exchange->flags.granted_size
               : exchange->server->config.body_max;
}

static size_t size_max(const struct http_exchange *exchange) {
    size_t limit = write_size_max(exchange);

    return exchange->flags.is_write || limit < HTTP_READ_BODY_MAX
               ? limit
               : HTTP_READ_BODY_MAX;
}

static bool refuse_size(struct http_exchange *exchange) {
    const char *remedy = "only a write may be larger, so check the path";
    char message[160];

    if (exchange->flags.granted_size != 0) {
        remedy = "check that it is meant for this recorder";
    } else if (size_max(exchange) == exchange->server->config.body_max) {
        remedy = "split it into several requests, or raise max-body";
    }
    (void)snprintf(message, sizeof message,
                   "the request body exceeds %zu bytes%s; %s",
                   size_max(exchange),
                   exchange->body.gzip != NULL || exchange->body.is_snappy
                       ? " after decompression"
                       : "",
                   remedy);
    http_refuse(exchange, 413, "too-large", message);
    return false;
}

static bool refuse_memory(struct http_exchange *exchange) {
    http_refuse(exchange, 503, "memory", "out of memory");
    return false;
}

static bool refuse_gzip(struct http_exchange *exchange, const char *problem) {
    char message[200];

    (void)snprintf(message, sizeof message,
                   "invalid gzip body: %s; send complete gzip data, or omit "
                   "Content-Encoding",
                   problem != NULL ? problem : "damaged data");
    http_refuse(exchange, 400, "gzip", message);
    return false;
}

/* Writes have their own memory. */
static size_t *memory_of(struct http_exchange *exchange) {
    return &exchange->server->body_memory[exchange->flags.granted_size != 0
                                              ? 2
                                              : exchange->flags.is_write];
}

static bool can_wait(const struct http_exchange *exchange) {
    return exchange->flags.route.is_ingest && exchange->flags.is_write;
}

/*
 * Importers do not retry. Of twice body_max, half is for the largest body,
 * which must finish, and the rest goes preferably to small ones.
 */
bool http_body_waits(struct http_exchange *exchange) {
    const struct http_server *server = exchange->server;
    struct http_body *body = &exchange->body;
    size_t announced = exchange->request.body_size;
    size_t size = announced > body->bytes.size ? announced : body->bytes.size;
    size_t limit = server->config.body_max / 4 * (size > LIVE_BODY_MAX ? 2 : 3);
    size_t used = *memory_of(exchange);
    const struct http_body *largest = body;

    /* Equal bodies must not grow in step, so the one that is running wins. */
    for (const struct http_exchange *each = server->exchanges;
         each != NULL && used > limit; each = each->next) {
        if (each->flags.is_write && each->flags.granted_size == 0 &&
            each->body.charged + !each->body.is_waiting > largest->charged &&
            each != exchange) {
            largest = &each->body;
        }
    }
    body->is_waiting =
        exchange->phase == PHASE_BODY && can_wait(exchange) &&
        size > SMALL_BODY_MAX &&
        ((size > LIVE_BODY_MAX && server->taken_size > TAKEN_SIZE_MAX) ||
         (largest != body && used - largest->charged > limit));
    return body->is_waiting;
}

static void wake_bodies(struct http_server *server, size_t freed_size) {
    for (struct http_exchange *each = server->exchanges;
         each != NULL && freed_size != 0; each = each->next) {
        if (each->body.is_waiting) {
            http_schedule(each);
        }
    }
}

/* Refuses the request unless all bodies of its class may grow by `size`. */
static bool has_room(struct http_exchange *exchange, size_t size) {
    size_t limit = 2 * write_size_max(exchange);

    limit = http_share(exchange, limit > MEMORY_MIN ? limit : MEMORY_MIN);
    if (size <= limit && *memory_of(exchange) <= limit - size) {
        return true;
    }
    http_refuse(exchange, 503, "busy",
                "too many request bodies are being received; retry later");
    return false;
}

static bool charge(struct http_exchange *exchange, size_t size) {
    if (!has_room(exchange, size)) {
        return false;
    }
    *memory_of(exchange) += size;
    exchange->body.charged += size;
    return true;
}

static bool store(struct http_exchange *exchange, const void *bytes,
                  size_t size) {
    struct qres_buffer *stored = &exchange->body.bytes;

    if (size > size_max(exchange) - stored->size) {
        return refuse_size(exchange);
    }
    return charge(exchange, size) &&
           (qres_buffer_put(stored, bytes, size) == QRES_OK ||
            refuse_memory(exchange));
}

/* The limit before decompression: gzip expands random data slightly. */
static size_t received_max(const struct http_exchange *exchange) {
    size_t limit = size_max(exchange);

    return exchange->body.gzip == NULL ? limit : limit + limit / 64 + 1024;
}

/* ---- gzip --------------------------------------------------------------- */

static bool begin_gzip(struct http_exchange *exchange) {
    z_stream *stream;

    if (!charge(exchange, INFLATER_SIZE)) {
        return false;
    }
    stream = calloc(1, sizeof *stream);
    if (stream == NULL || inflateInit2(stream, MAX_WBITS + 16) != Z_OK) {
        free(stream);
        return refuse_memory(exchange);
    }
    exchange->body.gzip = stream;
    return true;
}

static bool add_gzip(struct http_exchange *exchange, const char *bytes,
                     size_t size) {
    struct http_body *body = &exchange->body;
    z_stream *stream = body->gzip;
    unsigned char piece[PIECE_SIZE];

    stream->next_in = (const unsigned char *)bytes;
    stream->avail_in = (uInt)size;
    do {
        int code;

        if (body->is_member_complete) { /* another member follows */
            (void)inflateReset(stream);
        }
        stream->next_out = piece;
        stream->avail_out = sizeof piece;
        code = inflate(stream, Z_NO_FLUSH);
        if (code == Z_MEM_ERROR) {
            return refuse_memory(exchange);
        }
        if (code != Z_OK && code != Z_STREAM_END && code != Z_BUF_ERROR) {
            return refuse_gzip(exchange, stream->msg);
        }
        body->is_member_complete = code == Z_STREAM_END;
        if (!store(exchange, piece, sizeof piece - stream->avail_out)) {
            return false;
        }
    } while (stream->avail_in != 0 ||
             (stream->avail_out == 0 && !body->is_member_complete));
    return true;
}

/* ---- Snappy ------------------------------------------------------------- */

static bool refuse_snappy(struct http_exchange *exchange) {
    http_refuse(
        exchange, 400, "snappy",
        "invalid Snappy body: expected one complete block, without framing");
    return false;
}

static bool expand_snappy(struct http_exchange *exchange) {
    struct qres_buffer *bytes = &exchange->body.bytes;
    struct qres_buffer block = *bytes;
    size_t size;
    bool is_valid;

    if (!snappy_block_size(qres_buffer_view(&block), &size)) {
        return refuse_snappy(exchange);
    }
    *bytes = (struct qres_buffer){0};
    is_valid =
        store(exchange, NULL, size) &&
        (snappy_block_decode(qres_buffer_view(&block), bytes->data, size) ||
         refuse_snappy(exchange));
    qres_buffer_free(&block);
    return is_valid;
}

/* ---- any body ----------------------------------------------------------- */

static bool begin_encoding(struct http_exchange *exchange) {
    const char *name = http_syntax_header(exchange->syntax, "Content-Encoding");
    bool expects_snappy = exchange->flags.route.expects_snappy;
    char message[128];

    if (name == NULL || name[0] == '\0' || strcasecmp(name, "identity") == 0) {
        return true;
    }
    if (strcasecmp(name, "gzip") == 0 || strcasecmp(name, "x-gzip") == 0) {
        return begin_gzip(exchange);
    }
    if (strcasecmp(name, "snappy") == 0 && exchange->flags.route.is_ingest) {
        exchange->body.is_snappy = true;
        return true;
    }
    (void)snprintf(message, sizeof message,
                   "unsupported Content-Encoding '%.40s': expected %s", name,
                   expects_snappy ? "snappy" : "gzip or identity");
    http_add_header(exchange, "Accept-Encoding",
                    expects_snappy ? "snappy" : "gzip");
    http_refuse(exchange, 415, "encoding", message);
    return false;
}

bool http_body_begin(struct http_exchange *exchange) {
    size_t length = exchange->request.body_size;
    struct qres_buffer *spare = &exchange->server->spare_body;

    /* Fresh memory would cost a page fault for every few lines. */
    if (exchange->flags.is_write && length > spare->capacity / 32) {
        exchange->body.bytes = *spare;
        *spare = (struct qres_buffer){0};
    }
    if (!begin_encoding(exchange)) {
        return false;
    }
    return length > received_max(exchange)
               ? refuse_size(exchange)
               : can_wait(exchange) || has_room(exchange, length);
}

bool http_body_add(struct http_exchange *exchange, const char *bytes,
                   size_t size) {
    exchange->body.lag -= size < exchange->body.lag ? size : exchange->body.lag;
    exchange->body.received += size;
    if (exchange->body.received > received_max(exchange)) {
        return refuse_size(exchange);
    }
    return exchange->body.gzip != NULL ? add_gzip(exchange, bytes, size)
                                       : store(exchange, bytes, size);
}

bool http_body_end(struct http_exchange *exchange) {
    const struct http_body *body = &exchange->body;

    if (body->is_snappy && body->received != 0) {
        return expand_snappy(exchange);
    }
    return body->gzip == NULL || body->received == 0 ||
           body->is_member_complete || refuse_gzip(exchange, "truncated data");
}

/* A fast start earns no credit: it is what makes a stalled body costly. */
bool http_body_tick(struct http_exchange *exchange) {
    struct http_body *body = &exchange->body;

    body->age_s++;
    body->lag += BODY_RATE;
    return body->lag > (size_t)BODY_LAG_S * BODY_RATE ||
           body->age_s >
               (exchange->flags.is_write ? WRITE_BODY_S : READ_BODY_S);
}

struct qres_buffer http_take_body(struct http_exchange *exchange) {
    const struct qres_buffer body = exchange->body.bytes;

    exchange->body.bytes = (struct qres_buffer){0};
    exchange->server->taken_size += body.size;
    return body;
}

void http_return_body(struct http_exchange *exchange,
                      struct qres_buffer *body) {
    struct qres_buffer *spare = &exchange->server->spare_body;

    exchange->server->taken_size -= body->size;
    wake_bodies(exchange->server, body->size);
    if (body->capacity > spare->capacity && body->capacity <= SPARE_BODY_MAX) {
        free(spare->data);
        *spare = (struct qres_buffer){body->data, 0, body->capacity};
        body->data = NULL;
    }
    qres_buffer_free(body);
}

void http_body_free(struct http_exchange *exchange) {
    struct http_body *body = &exchange->body;

    if (body->gzip != NULL) {
        (void)inflateEnd(body->gzip);
        free(body->gzip);
    }
    qres_buffer_free(&body->bytes);
    *memory_of(exchange) -= body->charged;
    wake_bodies(exchange->server, body->charged);
    *body = (struct http_body){0};
}
