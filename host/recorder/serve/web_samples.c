/*
 * web_samples.c: rows and forecasts of a stream, from a child process.
 *
 * Program: qresd.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "own_program.h"
#include "query_child.h"
#include "stream_name.h"
#include "web_parts.h"

#define READERS_MOST 4 /* processes at a time */
#define PIECE_SIZE   16384
#define REFUSAL_SIZE 400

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
    char piece[PIECE_SIZE];
};

static void is_closed(uv_handle_t *handle) {
    struct reader *reader = handle->data;

    if (--reader->handles == 0) {
        reader->web->readers--;
        free(reader);
    }
}

static unsigned status_of(const char *code) {
    if (strcmp(code, "time") == 0 || strcmp(code, "query") == 0 ||
        strcmp(code, "column") == 0) {
        return 400;
    }
    return strcmp(code, "stream") == 0    ? 404
           : strcmp(code, "history") == 0 ? 409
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
        reader->web->readers--;
        free(reader);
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

/* Runs `option` STATE STREAM and the `arguments`, which NULL ends. */
static void run_query(struct web *web, const char *option, const char *name,
                      const char *const *arguments, const char *type,
                      struct http_exchange *exchange) {
    char program[OWN_PROGRAM_SIZE];
    char stream[STREAM_NAME_SIZE];
    const char *words[HTTP_WORDS_MOST + 5] = {
        program, option, web->config.status->state, stream};
    /* libuv does not change the words, although its type allows it. */
    char *command[sizeof words / sizeof words[0]];
    struct reader *reader;

    if (!stream_name_resolve(name, stream)) {
        http_refuse(exchange, 404, "stream",
                    "no such stream; GET /api/v1/streams lists them");
        return;
    }
    reader = web->readers == READERS_MOST || own_program(program) != 0
                 ? NULL
                 : calloc(1, sizeof *reader);
    if (reader == NULL) {
        http_refuse(
            exchange, 503, "busy",
            "the limit of 4 concurrent queries is reached; retry later");
        return;
    }
    reader->web = web;
    reader->exchange = exchange;
    reader->type = type;
    web->readers++;
    for (size_t i = 0; arguments[i] != NULL; i++) {
        words[4 + i] = arguments[i];
    }
    memcpy((void *)command, (const void *)words, sizeof command);
    if (start(reader, command) != 0) {
        http_refuse(exchange, 503, "busy",
                    "cannot start the query process; retry later");
        return;
    }
    http_wait(exchange, &(struct http_worker){
                            .go_on = go_on, .stop = stop, .context = reader});
    go_on(reader);
}

void web_rows(struct web *web, const struct http_request *request,
              const char *name, struct http_exchange *exchange) {
    const char *arguments[HTTP_WORDS_MOST + 1] = {NULL};
    const char *where[QUERY_WHERE_MAX];
    struct query_request query = {.form = QRES_CSV};

    for (unsigned i = 0; i < request->word_count; i++) {
        arguments[i] = request->words[i];
        if (!rows_parameter(&query, arguments[i], where)) {
            http_refuse(exchange, 400, "word",
                        "invalid query parameter: expected from=TIME, to=TIME, "
                        "columns=A,B, form=csv, form=jsonl, or at most 16 "
                        "times where=TAG=VALUE");
            return;
        }
    }
    run_query(web, ROWS_OPTION, name, arguments,
              query.form == QRES_CSV ? "text/csv" : "application/x-ndjson",
              exchange);
}

void web_forecast(struct web *web, const struct http_request *request,
                  const char *name, struct http_exchange *exchange) {
    const char *arguments[] = {"", "24", NULL};

    for (unsigned i = 0; i < request->word_count; i++) {
        const char *word = request->words[i];

        if (strncmp(word, "column=", strlen("column=")) == 0) {
            arguments[0] = word + strlen("column=");
        } else if (strncmp(word, "hours=", strlen("hours=")) == 0) {
            arguments[1] = word + strlen("hours=");
        } else {
            http_refuse(exchange, 400, "query",
                        "invalid query parameter: expected column=NAME or "
                        "hours=N");
            return;
        }
    }
    run_query(web, FORECAST_OPTION, name, arguments, "application/json",
              exchange);
}
