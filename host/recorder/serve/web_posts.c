/*
 * web_posts.c: rows of a stream, into the archive.
 *
 * Program: qresd. A request is answered when its rows are safe.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "web_parts.h"

/* Rows of a request that are not safe yet. */
struct post {
    struct post *next;
    struct http_exchange *exchange; /* NULL: nobody waits any more */
    const struct stream *stream;
    uint64_t rows;
    uint64_t safe;         /* rows of the stream, when these are */
    uint64_t journal_size; /* the same for the records of uplinks */
};

static void answer_post(struct post *post, bool is_safe) {
    char text[64];
    struct json json = {.memory = text, .memory_size = sizeof text};

    json_open_compact(&json, NULL, '{');
    json_count(&json, "rows", post->rows);
    json_bool(&json, "safe", is_safe);
    json_close(&json, '}');
    if (post->exchange == NULL) {
        return;
    }
    http_wait(post->exchange, &(struct http_worker){0});
    /* A repeated frame is harmless, so its sender should retry. */
    if (!is_safe && post->stream->config.journal != NULL) {
        http_refuse(post->exchange, 503, "unwritten",
                    post->stream->failure.reason);
    } else {
        http_answer(post->exchange, is_safe ? 200 : 202, HTTP_JSON, text,
                    json.size);
    }
}

void web_look_at_posts(struct web *web) {
    struct post **at = &web->posts;

    while (*at != NULL) {
        struct post *post = *at;
        bool is_safe =
            post->stream->stats.durable[STREAM_ROWS] >= post->safe &&
            post->stream->stats.durable_journal_size >= post->journal_size;

        if (!is_safe && !post->stream->is_failing && post->exchange != NULL) {
            at = &post->next;
            continue;
        }
        *at = post->next;
        answer_post(post, is_safe);
        free(post);
    }
}

static void is_left(void *context) {
    struct post *post = context;

    post->exchange = NULL; /* the rows are kept all the same */
}

/* NULL: the request is refused, and has its answer. */
static struct source *find_source(struct web *web, const char *name,
                                  struct http_exchange *exchange) {
    struct source *source = source_set_find(web->config.status->set, name);

    if (source == NULL) {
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

static void refuse_rows(struct http_exchange *exchange,
                        const struct fault *fault) {
    if (fault->result == QRES_E_DATA) {
        http_refuse(exchange, 400, "rows", fault->reason);
    } else if (fault->result == QRES_E_LIMIT) {
        http_refuse(exchange, 400, "limit", fault->reason);
    } else {
        http_refuse(exchange, 503, "busy", fault->reason);
    }
}

void web_post(const struct web_call *call) {
    struct source *source = find_source(call->web, call->name, call->exchange);
    struct post *post;
    const struct qres_cell body = {(const uint8_t *)call->request->body,
                                   call->request->body_size};
    struct fault fault = {0};
    enum post_format format;
    uint64_t rows;

    if (source == NULL) {
        return;
    }
    if (!find_format(call->request->type, &format)) {
        http_refuse(call->exchange, 415, "type",
                    "unsupported Content-Type: expected application/json, "
                    "application/x-ndjson, text/csv, or text/plain for line "
                    "protocol");
        return;
    }
    post = calloc(1, sizeof *post);
    if (post == NULL) {
        http_refuse(call->exchange, 503, "busy", "out of memory");
        return;
    }
    if (source->type->post(source, format, body, &rows, &fault) != QRES_OK) {
        free(post);
        refuse_rows(call->exchange, &fault);
        return;
    }
    *post = (struct post){.next = call->web->posts,
                          .exchange = call->exchange,
                          .stream = &source->stream,
                          .rows = rows,
                          .safe = source->stream.stats.read[STREAM_ROWS],
                          .journal_size = source->stream.stats.journal_size};
    call->web->posts = post;
    http_wait(call->exchange,
              &(struct http_worker){.stop = is_left, .context = post});
    stream_flush(&source->stream);
    if (rows == 0) { /* an event without a frame may cause no commit */
        web_look_at_posts(call->web);
    }
}

void web_forget_posts(struct web *web) {
    while (web->posts != NULL) {
        struct post *post = web->posts;

        web->posts = post->next;
        free(post);
    }
}
