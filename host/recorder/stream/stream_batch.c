/*
 * stream_batch.c: puts typed columns into a stream.
 *
 * Module: recorder/stream. The write-ahead log holds CSV, so this is the one
 * place where the recorder formats values.
 */
#include <stdlib.h>
#include <string.h>

#include "cells_text.h"
#include "stream.h"

/* False for a null. */
static bool read_time(const struct stream_batch *batch, uint64_t row,
                      int64_t *time_s) {
    const struct qres_cells *times = &batch->cells[0];
    int64_t unit = batch->fields[0].kind == QRES_TIME ? 1000000000 : 1000000;
    int64_t value;

    memcpy(&value, (const char *)times->values + row * sizeof value,
           sizeof value);
    *time_s = value / unit - (value % unit < 0);
    return value != INT64_MIN &&
           (times->present == NULL ||
            (times->present[row / 8] >> row % 8 & 1) != 0);
}

/* Units are left out: a day file has a single header row. */
static int open_formatter(struct cells_text *formatter,
                          const struct stream_batch *batch,
                          struct fault *fault) {
    struct qres_field *fields;
    int result;

    if (batch->field_count == 0 || (batch->fields[0].kind != QRES_TIME &&
                                    batch->fields[0].kind != QRES_TIME_US)) {
        return fault_set(fault, QRES_E_ARG,
                         "the first column is not a timestamp column; put the "
                         "timestamps first");
    }
    fields = calloc(batch->field_count, sizeof *fields);
    if (fields == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    for (uint64_t i = 0; i < batch->field_count; i++) {
        fields[i] = batch->fields[i];
        fields[i].unit = NULL;
    }
    result = cells_text_open(formatter, fields, batch->field_count, fault);
    free(fields);
    return result;
}

/* Takes a line off the text, whose every line has an ending. */
static struct qres_cell next_line(struct qres_cell *text) {
    const uint8_t *end = memchr(text->text, '\n', text->size);
    struct qres_cell line = {text->text, (size_t)(end - text->text)};

    text->text += line.size + 1;
    text->size -= line.size + 1;
    return line;
}

static bool ends_within_quotes(struct qres_cell line) {
    bool is_quoted = false;

    for (size_t i = 0; i < line.size; i++) {
        is_quoted ^= line.text[i] == '"';
    }
    return is_quoted;
}

/* The write-ahead log counts rows by their line endings. */
static int check_rows(const struct stream_batch *batch, struct qres_cell text,
                      struct fault *fault) {
    for (uint64_t i = 0; i < batch->row_count; i++) {
        int64_t time_s;

        if (!read_time(batch, i, &time_s)) {
            return fault_set(fault, QRES_E_ARG,
                             "row %llu: the timestamp is null; use the time "
                             "of arrival instead",
                             (unsigned long long)i + 1);
        }
        if (ends_within_quotes(next_line(&text))) {
            return fault_set(fault, QRES_E_DATA,
                             "row %llu: a string contains a line feed; remove "
                             "or escape it",
                             (unsigned long long)i + 1);
        }
    }
    return QRES_OK;
}

static int put_rows(struct stream *stream, enum stream_content content,
                    const struct stream_batch *batch, struct qres_cell header,
                    struct qres_cell text) {
    struct stream_row row = {.header = next_line(&header),
                             .has_own_time = true};
    int result = QRES_OK;

    if (content == STREAM_ROWS) {
        stream->stats.columns = (size_t)batch->field_count;
        stream_note_input(stream);
    }
    for (uint64_t i = 0; i < batch->row_count && result == QRES_OK; i++) {
        row.cells = next_line(&text);
        (void)read_time(batch, i, &row.time_s);
        result = stream_put_row(stream, content, &row);
    }
    return result;
}

int stream_put_batch(struct stream *stream, enum stream_content content,
                     const struct stream_batch *batch, struct fault *fault) {
    struct cells_text formatter = {0};
    struct qres_buffer rows = {0};
    int result = open_formatter(&formatter, batch, fault);

    if (result == QRES_OK) {
        result = cells_text_put(&formatter, batch->cells, batch->row_count,
                                &rows, fault);
    }
    if (result == QRES_OK && rows.size != 0) {
        struct qres_cell header = {formatter.head.data, formatter.head.size};
        struct qres_cell text = {rows.data, rows.size};

        result = check_rows(batch, text, fault);
        if (result == QRES_OK &&
            put_rows(stream, content, batch, header, text) != QRES_OK) {
            result = fault_set(fault, QRES_E_MEMORY, "out of memory");
        }
    }
    cells_text_close(&formatter);
    qres_buffer_free(&rows);
    return result;
}
