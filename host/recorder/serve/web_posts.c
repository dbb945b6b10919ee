/*
 * web_posts.c: rows of a stream, into the archive.
 *
 * Program: qresd. A request is answered when its rows are safe.
 */
#include <stdlib.h>
#include <string.h>

#include "web_parts.h"

/* Rows of a request that are not safe yet. */
struct post {
    struct post *next;
    struct web *web;
    struct http_exchange *exchange; /* NULL: nobody waits any more */
    const struct stream *stream;
    uint64_t rows;
    uint64_t safe; /* rows of the stream, when these are */
};

static void answer_post(struct post *post, bool is_safe) {
    char text[64];
    struct json json = {.memory = text, .memory_size = sizeof text};

    json_open_compact(&json, NULL, '{');
    json_count(&json, "rows", post->rows);
    json_bool(&json, "safe", is_safe);
    json_close(&json, '}');
    if (post->exchange != NULL) {
        http_wait(post->exchange, &(struct http_worker){0});
        http_answer(post->exchange, is_safe ? 200 : 202, HTTP_JSON, text,
                    json.size);
    }
}

void web_look_at_posts(struct web *web) {
    struct post **at = &web->posts;

    while (*at != NULL) {
        struct post *post = *at;
        bool is_safe = post->stream->stats.durable[STREAM_ROWS] >= post->safe;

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

static void is_hurried(void *context) {
    struct post *post = context;

    answer_post(post, false);
    post->exchange = NULL;
}

/* NULL: the request is refused, and has its answer. */
static struct source *find_source(struct web *web, const char *name,
                                  struct http_exchange *exchange) {
    const struct status *status = web->config.status;

    for (size_t i = 0; i < status->set->count; i++) {
        struct source *source = &status->set->sources[i];

        if (strcmp(source->stream.config.name, name) != 0) {
            continue;
        }
        /* Another table in a stream has the lines of its program as text. */
        if (source->type->post == NULL || source->part != NULL ||
            source->lines.by_name) {
            http_refuse(exchange, 409, "source",
                        "this stream does not accept posted rows; start qresd "
                        "with --post NAME, using a plain name (not NAME/PART) "
                        "and no by-name");
            return NULL;
        }
        if (source->stream.is_failing) {
            http_refuse(exchange, 503, "unwritten",
                        source->stream.failure.reason);
            return NULL;
        }
        return source;
    }
    http_refuse(exchange, 404, "stream",
                "no such stream; GET /api/v1/streams lists them");
    return NULL;
}

void web_post(struct web *web, const struct http_request *request,
              const char *name, struct http_exchange *exchange) {
    struct source *source = find_source(web, name, exchange);
    struct post *post;
    struct fault fault = {0};
    uint64_t rows;

    if (source == NULL) {
        return;
    }
    if (strncmp(request->type, "text/csv", 8) != 0 &&
        strncmp(request->type, "application/x-ndjson", 20) != 0) {
        http_refuse(exchange, 415, "type",
                    "unsupported Content-Type: expected text/csv or "
                    "application/x-ndjson");
        return;
    }
    post = calloc(1, sizeof *post);
    if (post == NULL) {
        http_refuse(exchange, 503, "busy", "out of memory");
        return;
    }
    if (source->type->post(source, request->body, request->body_size, &rows,
                           &fault) != QRES_OK) {
        bool is_invalid = fault.result == QRES_E_DATA;

        free(post);
        http_refuse(exchange, is_invalid ? 400 : 503,
                    is_invalid ? "rows" : "busy", fault.reason);
        return;
    }
    *post = (struct post){.next = web->posts,
                          .web = web,
                          .exchange = exchange,
                          .stream = &source->stream,
                          .rows = rows,
                          .safe = source->stream.stats.read[STREAM_ROWS]};
    web->posts = post;
    http_wait(exchange, &(struct http_worker){.stop = is_left,
                                              .hurry = is_hurried,
                                              .context = post});
    stream_flush(&source->stream);
}

void web_forget_posts(struct web *web) {
    while (web->posts != NULL) {
        struct post *post = web->posts;

        web->posts = post->next;
        free(post);
    }
}
