/*
 * line_input.c: decodes an input, and lets the parsers look ahead in it.
 *
 * Module: protocol/ingest. Spec: spec/recorder.md 1. The parsers get UTF-16 as
 * UTF-8, but their offsets count the bytes of the input, so that a followed
 * file can be resumed.
 */
#include <string.h>

#include "protocol_ingest_private.h"

#define HELD_SIZE_MAX  ((size_t)4 << 20) /* as for a pipe of `qres compress` */
#define HELD_TICKS_MAX 5
#define BACKLOG_SIZE   32768 /* of a read after which more text is likely */

/* ---- sizes --------------------------------------------------------------- */

uint64_t line_input_size(const struct lines *lines, struct qres_cell text) {
    uint64_t size = 0;

    if (lines->input.layer.kind == TEXT_LAYER_NONE) {
        return text.size;
    }
    for (size_t i = 0; i < text.size; i++) {
        bool begins_character = (text.text[i] & 0xc0) != 0x80;

        size += 2u * begins_character + 2u * (text.text[i] >= 0xf0);
    }
    return size;
}

uint64_t lines_size_since(const struct lines *lines, uint64_t offset) {
    const struct line_input *input = &lines->input;

    return lines->read - offset + input->layer.held_size +
           line_input_size(lines, qres_buffer_view(&input->held));
}

struct qres_cell line_input_ahead(const struct lines *lines) {
    const struct line_input *input = &lines->input;
    struct qres_cell text = input->chunk;
    size_t at = input->chunk_read;

    for (uint64_t back = lines->read - lines->line_at; at != 0 && back != 0;) {
        uint64_t size =
            line_input_size(lines, (struct qres_cell){text.text + --at, 1});

        back -= size < back ? size : back;
    }
    return text.size != 0 ? qres_cell_after(text, at) : text;
}

/* ---- the zone ------------------------------------------------------------ */

static int date_trial_row(void *context, bool is_text, struct qres_cell head,
                          struct qres_cell row) {
    bool has_time;
    int64_t time_s;

    (void)head;
    return is_text ? QRES_OK : lines_time(context, &row, &has_time, &time_s);
}

static int drop_trial_series(void *context, struct qres_cell measurement,
                             const struct series_row *row,
                             struct fault *fault) {
    (void)context;
    (void)measurement;
    (void)row;
    (void)fault;
    return QRES_OK;
}

/*
 * Only the newest row of a backlog can be the present, and its zone applies to
 * all. So a parser that stores nothing reads the start of an input first.
 */
static int survey_zone(struct lines *lines, struct qres_cell text,
                       const char *time) {
    struct stream_dialect dialect = *lines->options->dialect;
    struct message_options options = *lines->options;
    struct lines trial = {.put = date_trial_row,
                          .context = &trial,
                          .options = &options,
                          .put_series = drop_trial_series,
                          .clock = lines->clock,
                          .input = {.chunk = text},
                          .preamble = {.is_open = true},
                          .by_name = lines->by_name};
    int result;

    options.dialect = &dialect;
    options.readings_path = NULL;
    dialect.machine_zone = NULL;
    result = line_framing_take(&trial, text, time);
    if (result == QRES_OK) {
        trial.input = (struct line_input){0};
        result = line_framing_end(&trial, time);
    }
    lines_free(&trial);
    stream_dialect_check_zone(lines->options->dialect, &dialect.local,
                              lines->clock.now_s);
    return result;
}

/* ---- holding ------------------------------------------------------------- */

/* Whether the last lines have a date whose order only later rows can show. */
static bool ends_in_open_date(const struct lines *lines,
                              struct qres_cell text) {
    struct stream_dialect trial = *lines->options->dialect;
    struct qres_short_date date;
    size_t from = text.size;

    for (unsigned breaks = 0; from != 0 && breaks < 2; from--) {
        breaks += text.text[from - 1] == '\n';
    }
    text = qres_cell_after(text, from);
    return qres_date_find(&text, &date) &&
           stream_dialect_weigh(&trial, &date, lines->clock.now_s) ==
               QRES_ORDER_NONE;
}

/* Whether only later rows can tell 1.013 between semicolons from 1013. */
static bool may_have_open_mark(const struct lines *lines,
                               struct qres_cell text) {
    const struct stream_dialect *dialect = lines->options->dialect;

    return dialect->mark == 0 && !dialect->accepts_open_marks &&
           qres_cell_has(text, ';') && qres_cell_has(text, '.') &&
           !qres_cell_has(text, ',');
}

static bool must_hold(const struct lines *lines, struct qres_cell text) {
    if (!lines->preamble.is_open || lines->by_name || lines->put_raw != NULL ||
        text.size >= HELD_SIZE_MAX) {
        return false;
    }
    if (text.size >= BACKLOG_SIZE &&
        (lines->options->dialect->machine_zone != NULL ||
         may_have_open_mark(lines, text))) {
        return true;
    }
    return !lines_use_arrival(lines) && ends_in_open_date(lines, text);
}

static int parse_chunk(struct lines *lines, struct qres_cell text,
                       const char *time) {
    struct line_input *input = &lines->input;
    struct stream_dialect *dialect = lines->options->dialect;
    bool is_batch =
        text.size >= BACKLOG_SIZE ||
        (text.size > 1 && memchr(text.text, '\n', text.size - 1) != NULL);
    int result;

    dialect->is_surveyed &=
        dialect->date_order != QRES_ORDER_NONE && !lines->preamble.is_open;
    if (dialect->machine_zone != NULL && lines->preamble.is_open &&
        lines->put_raw == NULL && is_batch) {
        RETURN_IF_ERROR(survey_zone(lines, text, time));
    }
    input->chunk = text;
    dialect->is_in_batch = is_batch;
    result = line_framing_take(lines, text, time);
    dialect->is_in_batch = false;
    if (is_batch && text.size < BACKLOG_SIZE) {
        stream_dialect_check_zone(dialect, &dialect->local, lines->clock.now_s);
    }
    input->chunk = (struct qres_cell){NULL, 0};
    input->chunk_read = 0;
    input->chunk_at += text.size;
    return result;
}

int line_input_release(struct lines *lines, const char *time) {
    struct qres_buffer held = lines->input.held;
    int result;

    lines->input.held = (struct qres_buffer){0};
    lines->input.ticks = 0;
    result = held.size != 0 ? parse_chunk(lines, qres_buffer_view(&held), time)
                            : QRES_OK;
    qres_buffer_free(&held);
    return result;
}

int line_input_tick(struct lines *lines, const char *time) {
    struct line_input *input = &lines->input;
    bool was_idle = input->is_idle;

    input->is_idle = true;
    return input->held.size != 0 &&
                   (was_idle || ++input->ticks == HELD_TICKS_MAX)
               ? line_input_release(lines, time)
               : QRES_OK;
}

/* ---- decoding ------------------------------------------------------------ */

static void detect_layer(struct lines *lines, struct qres_cell first) {
    struct text_encoding encoding = {0};

    if (lines->put_raw == NULL) {
        (void)text_encoding_find_utf16(&encoding, first, &(struct fault){0});
    }
    lines->input.layer = (struct text_layer_state){.kind = encoding.layer};
}

int lines_take(struct lines *lines, const char *bytes, size_t size,
               const char *time) {
    struct line_input *input = &lines->input;
    struct qres_cell text = {(const uint8_t *)bytes, size};

    if (size == 0) {
        return QRES_OK;
    }
    if (!input->has_begun && lines->preamble.is_open) {
        detect_layer(lines, text);
    }
    input->has_begun = true;
    input->is_idle = false;
    if (input->layer.kind != TEXT_LAYER_NONE) {
        RETURN_IF_ERROR(
            text_layer_apply(&input->layer, text, false, &input->held));
    } else if (input->held.size != 0 || must_hold(lines, text)) {
        RETURN_IF_ERROR(csv_output_raw(&input->held, text));
    } else {
        return parse_chunk(lines, text, time);
    }
    return input->held.size != 0 &&
                   must_hold(lines, qres_buffer_view(&input->held))
               ? QRES_OK
               : line_input_release(lines, time);
}

/* A text that is implausible in the guessed encoding keeps its bytes. */
int line_input_to_utf8(struct lines *lines, struct qres_buffer *text) {
    struct encoding_survey *survey = &lines->input.survey;
    struct qres_cell original = qres_buffer_view(text);
    struct text_converter converter = {.keeps_invalid = true};
    struct qres_buffer converted = {0};
    int result = QRES_OK;

    if (text_is_utf8(original)) {
        return QRES_OK;
    }
    if (survey->legacy == 0) {
        struct qres_cell ahead = line_input_ahead(lines);

        ahead.size = text_complete_size(ahead);
        encoding_survey_add(survey, ahead);
    }
    if (!encoding_survey_is_enough(survey)) {
        encoding_survey_add(survey, original);
    }
    converter.encoding = encoding_guess(survey);
    if (!converter.encoding.is_doubtful) {
        result = text_to_utf8(&converter, original, &converted);
        qres_buffer_free(text);
        *text = converted;
    }
    text_converter_close(&converter);
    return result;
}
