/*
 * web_posts.c: rows of a stream, into the archive.
 *
 * Program: qresd. A request is answered when its rows are safe.
 */
#include <stdlib.h>
#include <string.h>

#include "wall_clock.h"
#include "web_parts.h"

/* Rows of a request that are not safe yet. */
struct post {
    struct post *next;
    struct web *web;
    struct http_exchange *exchange; /* NULL: nobody waits any more */
    const struct source *source;
    uint64_t rows;
    uint64_t safe; /* rows of the source, when these are */
};

/* A body is tried first, so that it is taken whole or not at all. */
struct trial {
    struct qres_buffer head;
    uint64_t rows;
    const char *fault;
};

static int try_row(void *context, bool is_text, struct qres_cell head,
                   struct qres_cell row) {
    struct trial *trial = context;

    (void)row;
    if (is_text) {
        trial->fault = "a line fits no table";
    } else if (trial->rows == 0) {
        trial->head.size = 0;
        if (qres_buffer_put(&trial->head, head.text, head.size) != QRES_OK) {
            trial->fault = "out of memory";
        }
    } else if (trial->head.size != head.size ||
               memcmp(trial->head.data, head.text, head.size) != 0) {
        trial->fault = "all rows are to have the same columns";
    }
    trial->rows++;
    return trial->fault != NULL;
}

/* NULL, or what is wrong. */
static const char *try_rows(const struct http_request *request,
                            uint64_t *rows) {
    static const char now[] = "2000-01-01T00:00:00.000Z"; /* not kept */
    struct trial trial = {0};
    struct lines lines = {
        .put = try_row, .context = &trial, .clock = {.now_s = wall_clock_s()}};
    int result = lines_take(&lines, request->body, request->body_size, now);

    if (result == QRES_OK) {
        result = lines_settle(&lines, true, now);
    }
    if (trial.fault == NULL && result != QRES_OK) {
        trial.fault = "out of memory";
    } else if (trial.fault == NULL && trial.rows == 0) {
        trial.fault = "there is no row";
    } else if (trial.fault == NULL && lines.named.size == 0 &&
               !lines.has_pairs) {
        trial.fault = "the first line is to name the columns";
    } else if (trial.fault == NULL && lines.separator != ',' &&
               !lines.has_pairs &&
               memchr(lines.named.data, ',', lines.named.size) != NULL) {
        trial.fault = "rows are to have as many cells as the first line";
    }
    *rows = trial.rows;
    lines_free(&lines);
    qres_buffer_free(&trial.head);
    return trial.fault;
}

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
        bool is_safe = post->source->safe[KEPT_ROWS] >= post->safe;

        if (!is_safe && !post->source->is_failing && post->exchange != NULL) {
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

    for (size_t i = 0; i < status->count; i++) {
        struct source *source = &status->sources[i];

        if (strcmp(source->name, name) != 0) {
            continue;
        }
        /* Another table in a stream has the lines of its program as text. */
        if (source->kind != SOURCE_POST || source->table != NULL ||
            source->lines.by_name) {
            http_refuse(exchange, 409, "source",
                        "rows come by HTTP for streams of --post only");
            return NULL;
        }
        if (source->is_failing) {
            http_refuse(exchange, 503, "unwritten", source->failed.reason);
            return NULL;
        }
        return source;
    }
    http_refuse(exchange, 404, "stream", "no stream of that name");
    return NULL;
}

void web_post(struct web *web, const struct http_request *request,
              const char *name, struct http_exchange *exchange) {
    struct source *source = find_source(web, name, exchange);
    struct post *post;
    const char *fault;
    uint64_t rows;

    if (source == NULL) {
        return;
    }
    if (strncmp(request->type, "text/csv", 8) != 0 &&
        strncmp(request->type, "application/x-ndjson", 20) != 0) {
        http_refuse(exchange, 415, "type",
                    "Content-Type is to be text/csv or application/x-ndjson");
        return;
    }
    fault = try_rows(request, &rows);
    if (fault != NULL) {
        http_refuse(exchange, 400, "rows", fault);
        return;
    }
    post = calloc(1, sizeof *post);
    if (post == NULL ||
        !source_give(source, request->body, request->body_size)) {
        free(post);
        http_refuse(exchange, 503, "busy", "too many rows wait for the disk");
        return;
    }
    *post = (struct post){web->posts, web,  exchange,
                          source,     rows, source->read[KEPT_ROWS]};
    web->posts = post;
    http_wait(exchange, &(struct http_worker){.stop = is_left,
                                              .hurry = is_hurried,
                                              .context = post});
    source_write(source, web->config.loop);
}

void web_forget_posts(struct web *web) {
    while (web->posts != NULL) {
        struct post *post = web->posts;

        web->posts = post->next;
        free(post);
    }
}
