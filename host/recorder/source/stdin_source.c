/*
 * stdin_source.c: reads standard input until it ends.
 *
 * Module: recorder/source.
 */
#include <errno.h>
#include <unistd.h>

#include "recorder_source_private.h"

struct stdin_reader {
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_pipe_t pipe;
        uv_tty_t tty;
    } uv;
    bool has_handle;
    bool is_file; /* a regular file, which libuv cannot watch */
    bool is_paused;
};

static void on_read(uv_stream_t *handle, ssize_t size, const uv_buf_t *buffer) {
    struct source *source = handle->data;

    if (size > 0) {
        source_put_text(source, buffer->base, (size_t)size);
        source_throttle(source);
        if (stream_is_full(&source->stream)) {
            stream_flush(&source->stream);
        }
    } else if (size < 0) {
        if (size != UV_EOF) {
            source_report(source, "cannot read", (int)-size);
        }
        source_close(source);
    }
}

static int open_stdin(struct source *source) {
    struct stdin_reader *reader = source->state;
    uv_handle_type kind = uv_guess_handle(STDIN_FILENO);
    int result;

    source->place = "standard input";
    reader->is_file = kind == UV_FILE;
    if (reader->is_file) {
        return 0;
    }
    result = kind == UV_TTY
                 ? uv_tty_init(source->loop, &reader->uv.tty, STDIN_FILENO, 1)
                 : uv_pipe_init(source->loop, &reader->uv.pipe, 0);
    reader->has_handle = result == 0;
    reader->uv.handle.data = source;
    if (result == 0 && kind != UV_TTY) {
        result = uv_pipe_open(&reader->uv.pipe, STDIN_FILENO);
    }
    return result == 0 ? uv_read_start(&reader->uv.stream, source_lend, on_read)
                       : result;
}

static void read_file(struct source *source) {
    source->stream.has_backlog = false;
    while (!source_is_full(source)) {
        ssize_t size = read(STDIN_FILENO, source_buffer, SOURCE_READ_SIZE);

        if (size > 0) {
            source_put_text(source, source_buffer, (size_t)size);
        } else if (size == 0 || errno != EINTR) {
            if (size < 0) {
                source_report(source, "cannot read", errno);
            }
            source_close(source);
            return;
        }
    }
    source->stream.has_backlog = true;
}

static void poll_stdin(struct source *source) {
    const struct stdin_reader *reader = source->state;

    if (reader->is_file) {
        read_file(source);
    }
}

static bool read_backlog(struct source *source) {
    if (!source->stream.has_backlog || source_is_full(source)) {
        return false;
    }
    read_file(source);
    return true;
}

/* The writer of a pipe blocks while it is not read. */
static void pause_stdin(struct source *source, bool is_paused) {
    struct stdin_reader *reader = source->state;

    if (!reader->has_handle || is_paused == reader->is_paused) {
        return;
    }
    reader->is_paused = is_paused;
    if (is_paused) {
        (void)uv_read_stop(&reader->uv.stream);
    } else {
        (void)uv_read_start(&reader->uv.stream, source_lend, on_read);
    }
}

static void close_stdin(struct source *source) {
    struct stdin_reader *reader = source->state;

    if (reader->has_handle) {
        uv_close(&reader->uv.handle, NULL);
    }
}

/* A restart would lose the line that is being read. */
static bool can_restart(const struct source *source) {
    (void)source;
    news("cannot reload the configuration while reading standard input; "
         "restart qresd to apply it");
    return false;
}

/* The error or the refusal has been logged. */
static bool report_loss(const struct source *source) {
    return source->read_error != 0 || source->time.dialect.refusal_count != 0;
}

const struct source_type stdin_source = {
    .key = "stdin",
    .is_unique = true,
    .state_size = sizeof(struct stdin_reader),
    .open = open_stdin,
    .poll = poll_stdin,
    .pause = pause_stdin,
    .close = close_stdin,
    .read_backlog = read_backlog,
    .can_restart = can_restart,
    .report_loss = report_loss,
};
