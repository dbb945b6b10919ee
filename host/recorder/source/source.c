/*
 * source.c: the life cycle of a source.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <stdlib.h>
#include <string.h>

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

/* ---- backpressure ------------------------------------------------------- */

static bool is_reading(const struct source *source) {
    return source->is_open && !source->is_over;
}

void source_throttle(struct source *source) {
    if (is_reading(source) && source->type->pause != NULL) {
        source->type->pause(source, source_is_full(source));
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
    if (source->uplinks != NULL) {
        uplink_input_advance(source->uplinks);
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
    stream_init(&source->stream, config);
    source->stream.config.on_flushed = on_flushed;
    source->stream.config.context = source;
    source->uplink_settings =
        setting->uplinks.is_enabled ? &setting->uplinks : NULL;
    text_input_init(source, setting->by_name, setting->part != NULL);
    source->options.key = setting->key;
    source->options.time = setting->time;
    source->options.uses_arrival = setting->arrival_time;
    if (setting->link != NULL) {
        source->predictive = predictive_input_new(setting, &source->stream);
        if (source->predictive == NULL) {
            return QRES_E_MEMORY;
        }
    }
    source->state = state_size == 0 ? NULL : calloc(1, state_size);
    return source->state == NULL && state_size != 0
               ? QRES_E_MEMORY
               : source_time_init(source, setting);
}

int source_open(struct source *source) {
    int result;

    if (source->uplink_settings != NULL) {
        source->uplinks =
            uplink_input_open(&source->stream, source->uplink_settings);
        if (source->uplinks == NULL) {
            return UV_EIO;
        }
    }
    text_input_open(source);
    if (source_dialect_open(source) != QRES_OK) {
        return UV_EIO;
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

static void log_format(struct source *source) {
    struct stream *stream = &source->stream;

    if (!stream->has_logged_columns && source->measurements.row_count != 0) {
        stream->has_logged_columns = true;
        news("%s: detected line protocol; each measurement is stored as a "
             "stream",
             stream->config.name);
    }
    stream_log_format(stream);
}

void source_tick(struct source *source) {
    struct stream *stream = &source->stream;

    if (is_reading(source) && source->type->poll != NULL) {
        source->type->poll(source);
    }
    if (is_reading(source) && source->predictive != NULL) {
        predictive_input_tick(source->predictive);
    }
    text_input_settle(source, false);
    if (!stream->is_history) {
        end_replay(source);
    }
    if (source->uplinks != NULL) {
        uplink_input_tick(source->uplinks);
    }
    log_format(source);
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
    text_input_settle(source, !source->is_replayable);
    if (source->uplinks != NULL) {
        uplink_input_close(source->uplinks, source->type == &stdin_source ||
                                                source->stream.config.is_test);
    }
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
    measurement_input_tick(source);
    measurement_input_free(&source->measurements);
    uplink_input_free(source->uplinks);
    predictive_input_free(source->predictive);
    parts_free(source->part);
    lines_free(&source->lines);
    source_time_free(source);
    free(source->state);
    free(source->own_name);
}
