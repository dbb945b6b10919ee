/*
 * source.c: the life cycle of a source, and standard input.
 *
 * Program: qresd.
 */
#include "source_kinds.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "parts.h"
#include "wall_clock.h"

#define WAITING_MOST ((size_t)1 << 20)  /* bytes of a source that can wait */
#define FAILING_MOST ((size_t)32 << 20) /* the same while the disk is full */

#define TEXTS_SAID 3 /* lines; a greeting has fewer */

#define PAUSES_KNOWN   3 /* before silence is judged */
#define SILENT_LEAST_S 60
#define SILENT_TIMES   10 /* the longest pause so far */

char source_buffer[SOURCE_READ_SIZE];

bool source_is_full(const struct source *source) {
    const struct source *table = source->table;
    size_t size =
        source->waiting_size + source->writing_size + source->rows_size;
    bool is_failing =
        source->is_failing || (table != NULL && table->is_failing);

    if (table != NULL) {
        size += table->waiting_size + table->writing_size;
    }
    return size > (is_failing || source->kind == SOURCE_UDP ? FAILING_MOST
                                                            : WAITING_MOST);
}

/* The longest pause is what the stream is known to do. */
static void note_bytes(struct source *source) {
    int64_t now = wall_clock_s();
    int64_t pause = source->last_s == 0 ? 0 : now - source->last_s;

    if (source->is_silent) {
        source->is_silent = false;
        hook_tell(source->hook, "back", source->name, "speaks again");
    }
    source->pause_s = pause > source->pause_s ? pause : source->pause_s;
    source->pauses += pause > 0;
    source->last_s = now;
}

static void look_for_silence(struct source *source) {
    int64_t pause = wall_clock_s() - source->last_s;

    if (!source->is_silent && source->last_s != 0 &&
        source->pauses >= PAUSES_KNOWN && pause > SILENT_LEAST_S &&
        pause > SILENT_TIMES * source->pause_s) {
        source->is_silent = true;
        hook_tell(source->hook, "silent", source->name,
                  "says nothing since %lld s", (long long)pause);
    }
}

void source_take(struct source *source, const char *bytes, size_t size) {
    char now[40];

    if (source->is_over) {
        return;
    }
    wall_clock_text(now);
    source->lines.clock.now_s = wall_clock_s();
    note_bytes(source);
    if (lines_take(&source->lines, bytes, size, now) != QRES_OK) {
        news("%s: out of memory: lines were lost", source->name);
    }
}

void source_end_line(struct source *source) {
    if (source->lines.read == 0) {
        return;
    }
    if (source->lines.begun.size != 0) {
        source_take(source, "\n", 1);
    }
    if (lines_end_row(&source->lines) != QRES_OK) {
        news("%s: out of memory: lines were lost", source->name);
    }
    if (source->table != NULL) { /* places are those of one file */
        parts_end_rows(source->table);
    }
}

void source_report(struct source *source, const char *action, int error) {
    bool is_retried = source->kind == SOURCE_FOLLOW && !source->is_test;

    if (error != source->read_error) {
        news("%s: %s %s: %s%s", source->name, action,
             source->kind == SOURCE_STDIN ? "standard input" : source->place,
             strerror(error), is_retried ? "; retrying every second" : "");
    }
    source->read_error = error;
}

/* ---- libuv -------------------------------------------------------------- */

static void hold_back(struct source *source);

void source_lend(uv_handle_t *handle, size_t size, uv_buf_t *buffer) {
    (void)handle;
    (void)size;
    *buffer = uv_buf_init(source_buffer, SOURCE_READ_SIZE);
}

static void is_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer) {
    struct source *source = stream->data;

    if (size > 0) {
        source_take(source, buffer->base, (size_t)size);
        hold_back(source);
        if (source->is_paused) {
            source_write(source, stream->loop);
        }
    } else if (size < 0) {
        if (size != UV_EOF) {
            source_report(source, "cannot read", (int)-size);
        }
        source_end(source);
    }
}

/* Stops reading while too much waits: who writes to a pipe then waits, too. */
static void hold_back(struct source *source) {
    bool is_much = source_is_full(source);

    if (source->is_over || source->kind != SOURCE_STDIN ||
        !source->has_handle || is_much == source->is_paused) {
        return;
    }
    source->is_paused = is_much;
    if (is_much) {
        (void)uv_read_stop(&source->uv.stream);
    } else {
        (void)uv_read_start(&source->uv.stream, source_lend, is_read);
    }
}

static int open_stdin(struct source *source, uv_loop_t *loop) {
    uv_handle_type kind = uv_guess_handle(STDIN_FILENO);
    int result;

    if (kind == UV_FILE) {
        source->fd = STDIN_FILENO;
        return 0;
    }
    if (kind == UV_TTY) {
        result = uv_tty_init(loop, &source->uv.tty, STDIN_FILENO, 1);
    } else {
        result = uv_pipe_init(loop, &source->uv.pipe, 0);
        source->has_handle = result == 0;
        if (result == 0) {
            result = uv_pipe_open(&source->uv.pipe, STDIN_FILENO);
        }
    }
    source->has_handle |= result == 0;
    source->uv.handle.data = source;
    return result == 0 ? uv_read_start(&source->uv.stream, source_lend, is_read)
                       : result;
}

/* Standard input that is a regular file. */
static void read_stdin_file(struct source *source) {
    source->is_cut_short = false;
    while (!source_is_full(source)) {
        ssize_t size = read(source->fd, source_buffer, SOURCE_READ_SIZE);

        if (size > 0) {
            source_take(source, source_buffer, (size_t)size);
        } else if (size == 0 || errno != EINTR) {
            if (size < 0) {
                source_report(source, "cannot read", errno);
            }
            source->is_at_end = true;
            source_end(source);
            return;
        }
    }
    source->is_cut_short = true;
}

/* A test ends with the first row; a file that has none need not get one. */
static void look_for_row(struct source *source) {
    bool is_file = source->kind == SOURCE_FOLLOW && source->device == NULL;

    if (is_file && source->is_at_end) { /* nothing need follow it */
        source_end_line(source);
    }
    if (source->read[KEPT_ROWS] != 0 ||
        (is_file && (source->is_at_end || source->is_missing ||
                     source->read_error != 0))) {
        source_end(source);
    } else if (!source->is_over && !source->is_awaited) {
        source->is_awaited = true;
        news("%s: waits for its first row", source->name);
    }
}

/* ---- the door ----------------------------------------------------------- */

int source_open(struct source *source, uv_loop_t *loop) {
    int result = 0;

    source->fd = -1;
    source->lock = -1;
    source->lines.put = source->table != NULL ? parts_put : source_put;
    source->lines.context = source;
    source->lines.come_again =
        source->kind == SOURCE_FOLLOW && !source->is_test;
    source_know_last_day(source);
    if (source->lines.by_name || source->kind == SOURCE_PARTS) {
        source_know_names(source);
    }
    if (source->kind == SOURCE_STDIN) {
        result = open_stdin(source, loop);
    } else if (source->kind == SOURCE_UDP) {
        result = udp_open(source, loop);
    }
    if (result != 0) {
        news("%s: %s: %s", source->name,
             source->place == NULL ? "standard input" : source->place,
             uv_strerror(result));
    }
    return result;
}

void source_look(struct source *source, uv_loop_t *loop) {
    const struct source *writer =
        source->table != NULL ? source->table : source;
    char now[40];

    source->is_level |= source->is_at_end && !writer->is_busy &&
                        writer->waiting == NULL && writer->writing == NULL &&
                        source->rows == NULL;
    if (!source->is_over && source->kind == SOURCE_FOLLOW) {
        follow_look(source, loop);
    } else if (!source->is_over && source->kind == SOURCE_UDP) {
        udp_count_drops(source);
    } else if (!source->is_over && source->fd >= 0) {
        read_stdin_file(source);
    }
    wall_clock_text(now);
    if (lines_settle(&source->lines, false, now) != QRES_OK) {
        news("%s: out of memory", source->name);
    }
    if (source->is_at_end) { /* all that was there is read: the rest is new */
        if (source->skip[KEPT_ROWS] != 0) {
            news("%s: %s lacks the last %llu recorded rows; if they return to "
                 "it, they will be recorded twice",
                 source->name, source->place,
                 (unsigned long long)source->skip[KEPT_ROWS]);
        }
        memset(source->skip, 0, sizeof source->skip);
    }
    if (!source->was_said && source->lines.columns != 0) {
        source->was_said = true;
        news("stream %s: %zu column%s", source->name, source->lines.columns,
             source->lines.columns == 1 ? "" : "s");
    }
    if (!source->was_text_said && source->lines.columns == 0 &&
        source->read[KEPT_TEXT] >= TEXTS_SAID) {
        source->was_text_said = true;
        news("%s: its lines fit no table, and are kept as %s.text",
             source->name, source->name);
    }
    if (source->is_test) {
        look_for_row(source);
    }
    if (!source->is_over) {
        look_for_silence(source);
    }
    hold_back(source);
    if (!writer->is_busy) {
        source_release_files(source);
    }
    source_write(source, loop);
}

void source_tick(struct source *source, uv_loop_t *loop) {
    if (source->kind == SOURCE_PARTS && !source->is_over) {
        parts_tick(source, loop);
    }
    source_look(source, loop);
}

bool source_give(struct source *source, const char *bytes, size_t size) {
    if (source_is_full(source)) {
        return false;
    }
    source_take(source, bytes, size);
    if (bytes[size - 1] != '\n') {
        source_take(source, "\n", 1);
    }
    return true;
}

bool source_read_on(struct source *source) {
    if (source->is_over || source->fd < 0 || !source->is_cut_short ||
        source_is_full(source)) {
        return false;
    }
    if (source->kind == SOURCE_FOLLOW) {
        follow_read(source);
    } else {
        read_stdin_file(source);
    }
    return true;
}

void source_go_on(struct source *source, uv_loop_t *loop) {
    if (source->is_over) {
        return;
    }
    if (source->kind == SOURCE_PARTS) {
        parts_read(source);
        source_write(source, loop);
    } else if (source_read_on(source)) {
        source_write(source, loop);
    }
    for (struct source *each = source; each != NULL; each = each->next_part) {
        hold_back(each);
        device_resume(each);
    }
}

bool source_is_behind(const struct source *source) {
    return source->kind == SOURCE_FOLLOW && source->fd >= 0 &&
           !source->is_level && !source->hold.is_on;
}

static void end_one(struct source *source) {
    char now[40];

    device_close(source);
    if (source->kind == SOURCE_UDP) {
        udp_drain(source);
    }
    source->is_over = true;
    wall_clock_text(now);
    /* A file that grows may end its last line later: the next run reads it. */
    if (lines_settle(&source->lines, source->kind != SOURCE_FOLLOW, now) !=
        QRES_OK) {
        news("%s: out of memory: the last line was lost", source->name);
    }
    if (source->kind == SOURCE_PARTS) {
        parts_end_rows(source);
    }
    source_end_hour(source);
    if (source->has_handle && !uv_is_closing(&source->uv.handle)) {
        uv_close(&source->uv.handle, NULL);
    }
}

void source_end(struct source *source) {
    if (source->is_over) {
        return;
    }
    for (struct source *each = source->next_part;
         source->kind == SOURCE_PARTS && each != NULL; each = each->next_part) {
        if (!each->is_over) {
            end_one(each);
        }
    }
    end_one(source);
}

bool source_is_done(const struct source *source) {
    return source->is_over && !source->is_busy && source->waiting == NULL &&
           source->writing == NULL && !source->is_failing;
}
