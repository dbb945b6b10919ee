/*
 * source.c: the life cycle of a source, and the parsing of text input.
 *
 * Module: recorder/source.
 */
#include "source.h"

#include <stdlib.h>
#include <string.h>

#include "measurement_input.h"
#include "parts.h"
#include "wall_clock.h"

#define RECALLED_FILES 8 /* in which a column may have been numeric */

char source_buffer[SOURCE_READ_SIZE];

void source_lend(uv_handle_t *handle, size_t size, uv_buf_t *buffer) {
    (void)handle;
    (void)size;
    *buffer = uv_buf_init(source_buffer, SOURCE_READ_SIZE);
}

void source_report(struct source *source, const char *action, int error) {
    bool is_retried = source->is_replayable && !source->stream.config.is_test;

    if (error != source->read_error) {
        news("%s: %s %s: %s%s", source->stream.config.name, action,
             source->place, strerror(error),
             is_retried ? "; retrying every second" : "");
    }
    source->read_error = error;
}

/* ---- text input --------------------------------------------------------- */

static int on_parsed(void *context, bool is_text, struct qres_cell header,
                     struct qres_cell cells) {
    struct source *source = context;
    enum stream_content content = is_text ? STREAM_TEXT : STREAM_ROWS;
    struct stream_row row = {header, cells, wall_clock_s(), false,
                             !is_text && lines_quotes_strings(&source->lines)};

    source->stream.stats.columns = source->lines.columns;
    if (source->part != NULL && is_text) {
        parts_count_text(source->part);
    }
    if (source->skip[content] != 0) {
        source->skip[content]--;
        return QRES_OK;
    }
    if (source->part != NULL && !is_text) {
        return parts_put(source->part, header, cells);
    }
    row.has_own_time =
        !is_text && lines_time(&source->lines, cells, &row.time_s);
    return stream_put_row(&source->stream, content, &row);
}

void source_put_text(struct source *source, const char *bytes, size_t size) {
    char now[40];

    if (source->is_over) {
        return;
    }
    wall_clock_text(now);
    source->lines.clock.now_s = wall_clock_s();
    stream_note_input(&source->stream);
    if (lines_take(&source->lines, bytes, size, now) != QRES_OK) {
        news("%s: out of memory: lines were lost", source->stream.config.name);
    }
    source->stream.stats.columns = source->lines.columns;
}

void source_end_input(struct source *source) {
    char now[40];

    wall_clock_text(now);
    if (!source->is_over && lines_end_input(&source->lines, now) != QRES_OK) {
        news("%s: out of memory: lines were lost", source->stream.config.name);
    }
}

bool source_put_message(struct source *source, const char *bytes, size_t size) {
    QRES_ASSERT(size != 0);
    if (stream_is_full(&source->stream)) {
        return false;
    }
    source_put_text(source, bytes, size);
    source_end_input(source);
    return true;
}

void source_end_line(struct source *source) {
    if (source->lines.read == 0) {
        return;
    }
    source_end_input(source);
    if (lines_end_row(&source->lines) != QRES_OK) {
        news("%s: out of memory: lines were lost", source->stream.config.name);
    }
    if (source->part != NULL) { /* the offsets of its rows are of one file */
        parts_join_all(source->part);
    }
}

static void settle_lines(struct source *source, bool is_end) {
    char now[40];

    wall_clock_text(now);
    if (lines_settle(&source->lines, is_end, now) != QRES_OK) {
        news("%s: out of memory%s", source->stream.config.name,
             source->is_over ? ": the last line was lost" : "");
    }
}

/* Otherwise each column would start another file when it first appears. */
void source_recall_columns(struct source *source) {
    struct archive_columns last = {0};

    if (stream_last_columns(&source->stream, 1, &last) &&
        tick_know(&source->lines.tick,
                  (struct qres_cell){last.head.data, last.head.size}) !=
            QRES_OK) {
        news("%s: cannot restore all recorded column names; new rows may start "
             "another file; no rows are lost, and no action is needed",
             source->stream.config.name);
    }
    source->lines.has_quoted_strings = last.quotes_strings;
    archive_columns_free(&last);
}

static void on_names_notice(void *context, const char *message) {
    const struct source *source = context;

    news("%s: %s", source->stream.config.name, message);
}

/* Lets the parser keep the stream's column names and numeric columns. */
static void recall_header(struct source *source) {
    const char *part = source->part != NULL ? parts_name(source->part) : NULL;
    struct archive_columns last = {0};

    source->lines.notify = on_names_notice;
    if (stream_last_columns(&source->stream, RECALLED_FILES, &last) &&
        lines_know_stored(
            &source->lines, (struct qres_cell){last.head.data, last.head.size},
            (struct qres_cell){last.numeric.data, last.numeric.size},
            part) != QRES_OK) {
        news("%s: out of memory: column names may change",
             source->stream.config.name);
    }
    source->lines.has_quoted_strings = last.quotes_strings;
    archive_columns_free(&last);
}

/* ---- backpressure ------------------------------------------------------- */

static bool is_reading(const struct source *source) {
    return source->is_open && !source->is_over;
}

void source_throttle(struct source *source) {
    if (is_reading(source) && source->type->pause != NULL) {
        source->type->pause(source, stream_is_full(&source->stream));
    }
}

bool source_read_backlog(struct source *source) {
    return is_reading(source) && source->type->read_backlog != NULL &&
           source->type->read_backlog(source);
}

static void on_flushed(void *context) {
    struct source *source = context;

    if (source->own_name != NULL) {
        measurement_input_resume(source);
    }
    if (source_read_backlog(source)) {
        stream_flush(&source->stream);
    }
    source_throttle(source);
}

/* ---- life cycle --------------------------------------------------------- */

int source_init(struct source *source, const struct stream_setting *setting,
                const struct stream_config *config) {
    size_t state_size = setting->type->state_size;

    source->type = setting->type;
    source->place = setting->place;
    source->loop = config->hook->loop;
    source->stream.config = *config;
    source->stream.config.on_flushed = on_flushed;
    source->stream.config.context = source;
    source->lines.put = on_parsed;
    source->lines.context = source;
    source->lines.by_name = setting->by_name;
    source->options.key = setting->key;
    source->options.time = setting->time;
    source->state = state_size == 0 ? NULL : calloc(1, state_size);
    return source->state == NULL && state_size != 0
               ? QRES_E_MEMORY
               : source_time_init(source, setting->time_zone);
}

int source_open(struct source *source) {
    int result;

    (void)stream_last_day(&source->stream, &source->lines.clock.recorded_s);
    if (source->lines.by_name) {
        source_recall_columns(source);
    } else {
        recall_header(source);
    }
    source->is_open = true;
    source_time_update(source);
    result = source->type->open == NULL ? 0 : source->type->open(source);
    if (result != 0) {
        news("%s: cannot open the source %s: %s", source->stream.config.name,
             source->place != NULL ? source->place : source->type->key,
             uv_strerror(result));
    }
    return result;
}

/* Once the old input has been read, every further row is new. */
static void end_replay(struct source *source) {
    if (source->skip[STREAM_ROWS] != 0) {
        news("%s: %s lacks the last %llu recorded rows; if they return to "
             "it, they will be recorded twice",
             source->stream.config.name, source->place,
             (unsigned long long)source->skip[STREAM_ROWS]);
    }
    memset(source->skip, 0, sizeof source->skip);
}

/* A test ends with the first row, or when no row can be expected. */
static void continue_test(struct source *source) {
    bool is_exhausted = source->is_open && source->type->is_exhausted != NULL &&
                        source->type->is_exhausted(source);

    if (is_exhausted || source->stream.stats.read[STREAM_ROWS] != 0) {
        source_close(source);
    } else if (!source->is_over && !source->has_logged_wait) {
        source->has_logged_wait = true;
        news("%s: waiting for the first row", source->stream.config.name);
    }
}

void source_tick(struct source *source) {
    struct stream *stream = &source->stream;

    if (is_reading(source) && source->type->poll != NULL) {
        source->type->poll(source);
    }
    settle_lines(source, false);
    if (!stream->is_history) {
        end_replay(source);
    }
    stream_log_format(stream);
    source_time_update(source);
    if (stream->config.is_test) {
        continue_test(source);
    }
    if (!source->is_over) {
        stream_check_silence(stream);
    }
    source_throttle(source);
    measurement_input_tick(source);
    stream_release_files(stream);
    if (source->is_over) {
        stream_flush(stream);
    } else {
        stream_flush_if_due(stream);
    }
}

bool source_is_behind(const struct source *source) {
    return is_reading(source) && source->type->is_behind != NULL &&
           source->type->is_behind(source);
}

void source_close(struct source *source) {
    if (source->is_over) {
        return;
    }
    if (source->is_open && source->type->close != NULL) {
        source->type->close(source);
    }
    source->is_over = true;
    /* A file that grows may end its last line later: the next run reads it. */
    settle_lines(source, !source->is_replayable);
    source_time_update(source);
    stream_end(&source->stream);
}

bool source_is_done(const struct source *source) {
    return source->is_over && stream_is_durable(&source->stream);
}

void source_free(struct source *source, bool has_time) {
    stream_close(&source->stream, has_time);
    if (source->is_open && source->type->release != NULL) {
        source->type->release(source);
    }
    measurement_input_free(source);
    parts_free(source->part);
    lines_free(&source->lines);
    source_time_free(source);
    free(source->state);
    free(source->own_name);
}
