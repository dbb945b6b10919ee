/*
 * text_input.c: passes a source's text to the line parser, and stores its rows.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <string.h>

#include "uplink_message.h"
#include "wall_clock.h"

#define RECALLED_FILES 8 /* in which a column may have been numeric */
#define PROBED_READS   8 /* so that a boot banner does not hide envelopes */
#define DAY_S          86400

/* Bytes that a source may have waiting, however much other sources send. */
#define OWN_SHARE_SIZE ((size_t)1 << 20)

static void note_columns(struct source *source) {
    if (source->lines.columns != 0) {
        source->stream.stats.columns = source->lines.columns;
    }
}

static int on_parsed(void *context, bool is_text, struct qres_cell header,
                     struct qres_cell cells) {
    struct source *source = context;
    enum stream_content content = is_text ? STREAM_TEXT : STREAM_ROWS;
    struct stream_row row = {header, cells, wall_clock_s(), false,
                             !is_text && lines_quotes_strings(&source->lines)};

    note_columns(source);
    if (source->part != NULL && is_text) {
        parts_count_text(source->part);
    }
    if (!is_text && source->lines.header_was_row) {
        source->lines.header_was_row = false;
        source->skip[content] -= source->skip[content] != 0;
    }
    if (source->skip[content] != 0) {
        source->skip[content]--;
        return QRES_OK;
    }
    if (is_text) {
        return stream_put_row(&source->stream, content, &row);
    }
    row.has_own_time = source->lines.has_time;
    if (source->part == NULL) {
        RETURN_IF_ERROR(
            lines_time(&source->lines, &cells, &row.has_own_time, &row.time_s));
        row.cells = cells;
    }
    if (!row.has_own_time || source->lines.order.lacks_time) {
        source_time_note_arrival(source);
    }
    if (source->time.dialect.has_changed) {
        source_dialect_save(source);
    }
    return source->part != NULL
               ? parts_put(source->part, header, cells)
               : stream_put_row(&source->stream, content, &row);
}

int source_put_row(struct source *source, struct series_row row,
                   struct fault *fault) {
    source_time_check_row(source, &row);
    if (source->skip[STREAM_ROWS] != 0) {
        source->skip[STREAM_ROWS]--;
        return QRES_OK;
    }
    return stream_put_series(&source->stream, &row, fault);
}

static int on_series(void *context, struct qres_cell measurement,
                     const struct series_row *row, struct fault *fault) {
    struct source *source = context;
    const struct line_protocol *parser = &source->lines.protocol;

    if (source->stream.stats.columns == 0) {
        source->stream.stats.columns = row->field_count;
    }
    return measurement.size != 0 && !parser->tags_measurement
               ? measurement_input_put(&source->measurements, measurement, row,
                                       parser->memo, fault)
               : source_put_row(source, *row, fault);
}

static void on_malformed(void *context, const char *reason) {
    struct source *source = context;

    stream_reject(&source->stream, reason);
}

static void on_uplink_line(void *context, struct qres_cell line) {
    struct source *source = context;

    if (source->skip[STREAM_ROWS] != 0) {
        source->skip[STREAM_ROWS]--;
    } else {
        uplink_input_put(source->uplinks, line);
    }
}

/* False if the message must be split into lines first. */
static bool put_whole_uplink(struct source *source, struct qres_cell message) {
    stream_note_input(&source->stream);
    if (memchr(message.text, '\n', message.size) != NULL &&
        memchr(message.text, '\0', message.size) == NULL) {
        return uplink_input_try(source->uplinks, message);
    }
    uplink_input_put(source->uplinks, message);
    return true;
}

/* JSON events do not count: recording them as rows is a valid use. */
static bool begins_with_envelope(const char *bytes, size_t size) {
    const struct uplink_message_options options = {0};
    struct qres_cell text = {(const uint8_t *)bytes, size};
    struct uplink_message message;
    struct fault ignored = {0};

    if (memchr(bytes, '\0', size) == NULL) {
        const char *end = memchr(bytes, '\n', size);

        text.size = end != NULL ? (size_t)(end - bytes) : size;
        if (memchr(bytes, '{', text.size) != NULL) {
            return false;
        }
    }
    return uplink_message_parse_datagram(text, &options, &message, &ignored) ==
           QRES_OK;
}

static void suggest_uplinks(struct source *source, const char *bytes,
                            size_t size) {
    const char *name = source->stream.config.name;

    if (source->uplink_settings != NULL || size == 0 ||
        source->probe_count == PROBED_READS) {
        return;
    }
    source->probe_count++;
    if (begins_with_envelope(bytes, size)) {
        source->probe_count = PROBED_READS;
        news("%s: warning: the input looks like uplink frames, which are not "
             "being decoded; add --uplinks %s and the firmware's --schema",
             name, name);
    }
}

bool source_is_full(const struct source *source) {
    return stream_is_full(&source->stream) ||
           (source->measurements.row_count != 0 &&
            source->stream.upstream_size > OWN_SHARE_SIZE &&
            source_set_is_full(source->set));
}

static void finish_parsing(struct source *source, int result) {
    if (result != QRES_OK) {
        news("%s: out of memory: lines were lost", source->stream.config.name);
    }
    measurement_input_update(source);
}

void source_put_text(struct source *source, const char *bytes, size_t size) {
    char now[40];

    if (source->is_over) {
        return;
    }
    suggest_uplinks(source, bytes, size);
    wall_clock_text(now);
    source->measurements.now_s = source->lines.clock.now_s = wall_clock_s();
    stream_note_input(&source->stream);
    source->lines.preamble.is_replayed = source->skip[STREAM_ROWS] != 0;
    finish_parsing(source, lines_take(&source->lines, bytes, size, now));
    note_columns(source);
}

void source_end_input(struct source *source) {
    char now[40];

    wall_clock_text(now);
    if (!source->is_over) {
        finish_parsing(source, lines_end_input(&source->lines, now));
    }
    source->lines.preamble.is_open = true;
}

void source_force_message(struct source *source, struct qres_cell message) {
    QRES_ASSERT(message.size != 0);
    if (source->uplinks != NULL && put_whole_uplink(source, message)) {
        return;
    }
    if (source->type->post != NULL) { /* each request has its own format */
        source->lines.sends_line_protocol = false;
    }
    source_put_text(source, (const char *)message.text, message.size);
    source_end_input(source);
}

void source_end_line(struct source *source) {
    char now[40];

    wall_clock_text(now);
    if (!source->is_over) {
        finish_parsing(source, lines_end_file(&source->lines, now));
    }
    source->lines.preamble.is_open = true;
    /* The offsets of its rows are of one file. */
    if (source->part != NULL && source->lines.read != 0) {
        parts_join_all(source->part);
    }
}

void text_input_settle(struct source *source, bool is_end) {
    char now[40];

    wall_clock_text(now);
    finish_parsing(source, lines_settle(&source->lines, is_end, now));
}

static void on_names_notice(void *context, const char *message) {
    const struct source *source = context;

    news("%s: %s", source->stream.config.name, message);
}

static struct qres_cell on_recall(void *context) {
    return source_stored_names(context);
}

/*
 * Lets the parser keep the stream's column names and numeric columns. Named
 * and joined columns would each start another file when they first appear.
 */
static void recall_columns(struct source *source) {
    const char *part = source->part != NULL ? parts_name(source->part) : NULL;
    struct lines *lines = &source->lines;
    bool is_gathered = lines->by_name || source->type->is_joined;
    struct archive_columns last = {0};

    lines->notify = lines->by_name ? NULL : on_names_notice;
    if (stream_last_columns(&source->stream, is_gathered ? 1 : RECALLED_FILES,
                            &last) &&
        (is_gathered ? tick_know(&lines->tick, qres_buffer_view(&last.head))
                     : lines_know_stored(lines, qres_buffer_view(&last.heads),
                                         qres_buffer_view(&last.numeric),
                                         part)) != QRES_OK) {
        news("%s: out of memory: column names may change",
             source->stream.config.name);
    }
    lines->has_quoted_strings = last.quotes_strings;
    archive_columns_free(&last);
}

/* A restart does not allow a day further files. */
static void count_column_sets(struct source *source) {
    const struct stream_config *config = &source->stream.config;
    int64_t now_s = wall_clock_s();
    struct fault ignored = {0};
    struct archive_list files;
    char day[ARCHIVE_DAY_SIZE];

    archive_day_of(now_s, day);
    source->lines.sets.day = now_s / DAY_S;
    if (archive_list(&files, config->state, config->name, day, day, &ignored) ==
        QRES_OK) {
        source->lines.sets.count = (unsigned)files.count;
        archive_list_free(&files);
    }
}

void text_input_init(struct source *source, bool by_name, bool is_part) {
    source->lines.put = on_parsed;
    source->lines.context = source;
    source->lines.put_series = is_part ? NULL : on_series;
    source->lines.put_raw =
        source->uplink_settings != NULL ? on_uplink_line : NULL;
    source->lines.reject = on_malformed;
    source->lines.recall = on_recall;
    source->lines.preamble.is_open = true;
    source->lines.options = &source->options;
    source->lines.by_name = by_name;
    source->lines.is_part = is_part;
    source->lines.is_acknowledged = source->type->post != NULL;
    source->lines.protocol.tags_measurement =
        source->stream.config.is_test ||
        (source->type != &stdin_source && source->type != &udp_source);
    source->measurements.set = source->set;
    source->measurements.origin = source;
}

void text_input_open(struct source *source) {
    source->lines.clock.now_s = wall_clock_s();
    (void)stream_last_day(&source->stream, &source->lines.clock.recorded_s);
    count_column_sets(source);
    recall_columns(source);
}
