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
    uv_process_t process;
    uv_pipe_t pipe;
    unsigned handles;
    char refusal[REFUSAL_SIZE];
    size_t refusal_size; /* with its first byte */
    bool is_begun;
    bool is_read; /* to the end */
    bool is_over; /* the process */
    bool is_whole;
    unsigned timeout_s;
    struct reader *next; /* in the queue */
    size_t word_count;
    char piece[PIECE_SIZE];
    char words[]; /* each ends with a NUL byte */
};

static void start_waiting(struct web *web);

static void release(struct reader *reader) {
    reader->web->readers--;
    free(reader);
}

static void is_closed(uv_handle_t *handle) {
    struct reader *reader = handle->data;

    if (--reader->handles == 0) {
        struct web *web = reader->web;

        release(reader);
        start_waiting(web);
    }
}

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

/* All is known when both the process and its output have ended. */
static void end_answer(struct reader *reader) {
    struct http_exchange *exchange = reader->exchange;

    if (exchange == NULL || !reader->is_over || !reader->is_read) {
        return;
    }
    reader->exchange = NULL;
    if (reader->is_begun) {
        http_end(exchange, reader->is_whole);
        return;
    }
    /* It never began, or refused: "nCODE MESSAGE". */
    http_wait(exchange, &(struct http_worker){0});
    if (reader->refusal_size < 2) {
        http_refuse(exchange, 500, "damaged",
                    "the query process exited unexpectedly; retry, and report "
                    "this bug if it happens again");
    } else {
        char *code = reader->refusal + 1;
        char *message = code + strcspn(code, " ");

        if (*message != '\0') {
            *message++ = '\0';
        }
        http_refuse(exchange, status_of(code), code, message);
    }
}

static void has_ended(uv_process_t *process, int64_t code, int number) {
    struct reader *reader = process->data;

    reader->is_over = true;
    reader->is_whole = code == 0 && number == 0;
    uv_close((uv_handle_t *)process, is_closed);
    end_answer(reader);
}

static void lend(uv_handle_t *handle, size_t size, uv_buf_t *buffer) {
    struct reader *reader = handle->data;

    (void)size;
    *buffer = uv_buf_init(reader->piece, sizeof reader->piece);
}

static void take_refusal(struct reader *reader, const char *bytes,
                         size_t size) {
    size_t room = REFUSAL_SIZE - 1 - reader->refusal_size;

    size = size < room ? size : room;
    memcpy(reader->refusal + reader->refusal_size, bytes, size);
    reader->refusal_size += size;
}

static void is_read(uv_stream_t *pipe, ssize_t got, const uv_buf_t *buffer) {
    struct reader *reader = pipe->data;
    const char *bytes = buffer->base;
    size_t size = got > 0 ? (size_t)got : 0;

    if (got < 0) {
        reader->is_read = true;
        uv_close((uv_handle_t *)pipe, is_closed);
        end_answer(reader);
        return;
    }
    if (size == 0 || reader->exchange == NULL) {
        return;
    }
    if (!reader->is_begun) {
        if (reader->refusal_size != 0 || bytes[0] != 'y') {
            take_refusal(reader, bytes, size);
            return;
        }
        reader->is_begun = true;
        http_begin(reader->exchange, reader->type);
        bytes++;
        size--;
    }
    /* The next piece is read when this one is on its way. */
    (void)uv_read_stop(pipe);
    http_send(reader->exchange, bytes, size);
}

static void go_on(void *context) {
    struct reader *reader = context;

    if (!reader->is_read) {
        (void)uv_read_start((uv_stream_t *)&reader->pipe, lend, is_read);
    }
}

static void stop(void *context) {
    struct reader *reader = context;

    reader->exchange = NULL;
    if (!reader->is_over) {
        (void)uv_process_kill(&reader->process, SIGKILL);
    }
    if (!reader->is_read) {
        reader->is_read = true;
        uv_close((uv_handle_t *)&reader->pipe, is_closed);
    }
}

static int start(struct reader *reader, char **words) {
    uv_loop_t *loop = reader->web->config.loop;
    uv_stdio_container_t files[3] = {
        {.flags = UV_IGNORE},
        {.flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE,
         .data.stream = (uv_stream_t *)&reader->pipe},
        {.flags = UV_INHERIT_FD, .data.fd = 2}};
    const uv_process_options_t options = {.file = words[0],
                                          .args = words,
                                          .exit_cb = has_ended,
                                          .stdio_count = 3,
                                          .stdio = files};
    int result = uv_pipe_init(loop, &reader->pipe, 0);

    if (result != 0) {
        release(reader);
        return result;
    }
    reader->pipe.data = reader;
    reader->process.data = reader;
    reader->handles = 2;
    result = uv_spawn(loop, &reader->process, &options);
    if (result != 0) {
        reader->exchange = NULL;
        uv_close((uv_handle_t *)&reader->process, is_closed);
        uv_close((uv_handle_t *)&reader->pipe, is_closed);
    }
    return result;
}

static void launch(struct reader *reader) {
    struct http_exchange *exchange = reader->exchange;
    char program[OWN_PROGRAM_SIZE] = "";
    char *command[WORD_COUNT_MAX + 2] = {program};
    char *word = reader->words;

    for (size_t i = 1; i <= reader->word_count; i++, word += strlen(word) + 1) {
        command[i] = word;
    }
    (void)own_program(program); /* without it, start() fails */
    reader->web->readers++;
    if (start(reader, command) != 0) {
        http_wait(exchange, &(struct http_worker){0});
        http_refuse(exchange, 503, "busy",
                    "cannot start the query process; retry later");
        return;
    }
    (void)uv_os_setpriority(reader->process.pid, UV_PRIORITY_BELOW_NORMAL);
    http_wait(exchange,
              &(struct http_worker){.go_on = go_on,
                                    .stop = stop,
                                    .context = reader,
                                    .is_long_poll = reader->timeout_s != 0});
    if (reader->timeout_s != 0) {
        http_extend_timeout(exchange, reader->timeout_s + GRACE_S);
    }
    go_on(reader);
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
    for (size = 0; reader != NULL && *words != NULL; words++) {
        memcpy(reader->words + size, *words, strlen(*words) + 1);
        size += strlen(*words) + 1;
        reader->word_count++;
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
