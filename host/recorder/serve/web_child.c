/*
 * web_child.c: streams the output of a query process to an HTTP client.
 *
 * Module: recorder/serve.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "own_program.h"
#include "web_parts.h"

#define WAITING_MAX    128 /* a dashboard queries all of its panels at once */
#define WORD_COUNT_MAX (HTTP_WORDS_MOST + 4)
#define GRACE_S        60 /* that a connection stays open beyond a time limit */
#define READERS_MOST   4  /* processes at a time */
#define PIECE_SIZE     16384
#define REFUSAL_SIZE   400

/* A process that reads, and who waits for what it prints. */
struct reader {
    struct web *web;
    struct http_exchange *exchange; /* NULL: nobody any more */
    const char *type;
    struct child *child;
    bool is_begun;
    unsigned timeout_s;
    struct reader *next;                       /* in the queue */
    const char *arguments[WORD_COUNT_MAX + 1]; /* point into `words` */
    char words[];                              /* each ends with a NUL byte */
};

static void start_waiting(struct web *web);

static unsigned status_of(const char *code) {
    if (strcmp(code, "time") == 0 || strcmp(code, "query") == 0 ||
        strcmp(code, "column") == 0 || strcmp(code, "invalid") == 0) {
        return 400;
    }
    return strcmp(code, "stream") == 0      ? 404
           : strcmp(code, "read-only") == 0 ? 403
           : strcmp(code, "history") == 0   ? 409
                                            : 500;
}

/* The process printed nothing, or a refusal: "nCODE MESSAGE". */
static void refuse(struct http_exchange *exchange, char *output, size_t size) {
    http_wait(exchange, &(struct http_worker){0});
    if (size < 2) {
        http_refuse(exchange, 500, "damaged",
                    "the query process exited unexpectedly; retry, and report "
                    "this bug if it happens again");
    } else {
        char *code = output + 1;
        char *message;

        output[size < REFUSAL_SIZE ? size : REFUSAL_SIZE - 1] = '\0';
        message = code + strcspn(code, " ");
        if (*message != '\0') {
            *message++ = '\0';
        }
        http_refuse(exchange, status_of(code), code, message);
    }
}

static void on_end(void *context, const struct child_result *result) {
    struct reader *reader = context;
    struct web *web = reader->web;

    if (reader->exchange != NULL && reader->is_begun) {
        http_end(reader->exchange, !result->has_failed);
    } else if (reader->exchange != NULL) {
        refuse(reader->exchange, result->output, result->size);
    }
    free(reader);
    web->readers--;
    start_waiting(web);
}

static size_t on_output(void *context, void *output, size_t size) {
    struct reader *reader = context;
    const char *bytes = output;
    size_t start = reader->is_begun ? 0 : 1;

    if (reader->exchange == NULL) {
        return size;
    }
    if (!reader->is_begun) {
        if (bytes[0] != 'y') { /* a refusal stays in the buffer */
            return 0;
        }
        reader->is_begun = true;
        http_begin(reader->exchange, reader->type);
    }
    /* The next piece is read when this one is on its way. */
    child_pause(reader->child);
    http_send(reader->exchange, bytes + start, size - start);
    return size;
}

static void go_on(void *context) {
    const struct reader *reader = context;

    child_resume(reader->child);
}

static void stop(void *context) {
    struct reader *reader = context;

    reader->exchange = NULL;
    child_kill(reader->child, SIGKILL);
    child_resume(reader->child);
}

static void launch(struct reader *reader) {
    struct http_exchange *exchange = reader->exchange;
    const struct child_config config = {.loop = reader->web->config.loop,
                                        .arguments = reader->arguments,
                                        .priority = UV_PRIORITY_BELOW_NORMAL,
                                        .ends_with_parent = true,
                                        .output_max = PIECE_SIZE,
                                        .on_output = on_output,
                                        .on_end = on_end,
                                        .context = reader};

    if (own_program_start(&reader->child, config) != 0) {
        free(reader);
        http_wait(exchange, &(struct http_worker){0});
        http_refuse(exchange, 503, "busy",
                    "cannot start the query process; retry later");
        return;
    }
    reader->web->readers++;
    http_wait(exchange,
              &(struct http_worker){.go_on = go_on,
                                    .stop = stop,
                                    .context = reader,
                                    .is_long_poll = reader->timeout_s != 0});
    if (reader->timeout_s != 0) {
        http_extend_timeout(exchange, reader->timeout_s + GRACE_S);
    }
}

/* ---- the queue ---------------------------------------------------------- */

static void start_waiting(struct web *web) {
    while (web->waiting != NULL && web->readers < READERS_MOST) {
        struct reader *reader = web->waiting;

        web->waiting = reader->next;
        launch(reader);
    }
}

static void leave_queue(void *context) {
    struct reader *reader = context;
    struct reader **link = &reader->web->waiting;

    while (*link != reader) {
        link = &(*link)->next;
    }
    *link = reader->next;
    free(reader);
}

static struct reader *make_reader(const char *const *words) {
    struct reader *reader;
    size_t count = 0;
    size_t size = 0;

    for (; words[count] != NULL; count++) {
        size += strlen(words[count]) + 1;
    }
    QRES_ASSERT(count <= WORD_COUNT_MAX);
    reader = calloc(1, sizeof *reader + size);
    for (size_t i = 0, at = 0; reader != NULL && i < count; i++) {
        size = strlen(words[i]) + 1;
        reader->arguments[i] = memcpy(reader->words + at, words[i], size);
        at += size;
    }
    return reader;
}

void web_run_child(struct web *web, const char *const *words, const char *type,
                   unsigned timeout_s, struct http_exchange *exchange) {
    struct reader **link = &web->waiting;
    unsigned count = 0;

    for (; *link != NULL; link = &(*link)->next) {
        count++;
    }
    if (web->readers == READERS_MOST &&
        (timeout_s == 0 || count == WAITING_MAX)) {
        http_refuse(
            exchange, 503, "busy",
            "the limit of 4 concurrent queries is reached; retry later");
        return;
    }
    *link = make_reader(words);
    if (*link == NULL) {
        http_refuse(exchange, 503, "memory", "out of memory");
        return;
    }
    (*link)->web = web;
    (*link)->exchange = exchange;
    (*link)->type = type;
    (*link)->timeout_s = timeout_s;
    http_wait(exchange, &(struct http_worker){.stop = leave_queue,
                                              .context = *link,
                                              .is_long_poll = timeout_s != 0});
    start_waiting(web);
}
