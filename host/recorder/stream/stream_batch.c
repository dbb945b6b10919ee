/*
 * stream_batch.c: puts typed columns into a stream.
 *
 * Module: recorder/stream. The write-ahead log holds CSV, so this is the one
 * place where the recorder formats values.
 */
#include <stdlib.h>
#include <string.h>

#include "csv_format.h"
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
static int format_batch(const struct batch_schema *schema,
                        const struct qres_batch *batch,
                        struct qres_buffer *text) {
    const struct format_writer writer = {.fields = schema->fields,
                                         .types = schema->types,
                                         .count = schema->count};
    struct printed_column *columns = calloc(schema->count, sizeof *columns);
    uint32_t lines;
    int result =
        columns != NULL ? csv_put_header(&writer, text, &lines) : QRES_E_MEMORY;

    if (result == QRES_OK && batch->row_count != 0) {
        value_printer_prepare(&writer, batch, columns);
        for (uint32_t i = 0; i < schema->count; i++) {
            columns[i].type.has_zone = true; /* without one, it is UTC */
        }
    }
    for (uint64_t row = 0; row < batch->row_count && result == QRES_OK; row++) {
        result = csv_put_row(&writer, columns, batch->cells, row, text);
    }
    free(columns);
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

/* The write-ahead log counts rows by their line endings. */
static const char *line_problem(struct qres_cell line) {
    bool is_quoted = false;

    for (size_t i = 0; i < line.size; i++) {
        is_quoted ^= line.text[i] == '"';
        if (line.text[i] == '\0') {
            return "a string contains a NUL byte; remove or escape it";
        }
    }
    return is_quoted ? "a string contains a line feed; remove or escape it"
           : line.size >= QRES_TABLE_LINE_MAX
               ? "it exceeds 1 MiB; shorten its strings"
               : NULL;
}

static int check_rows(const struct stream_batch *batch, struct qres_cell text,
                      struct fault *fault) {
    const char *problem = line_problem(next_line(&text));

    if (problem != NULL) {
        return fault_set(fault, QRES_E_ARG, "header row: %s", problem);
    }
    for (uint64_t i = 0; i < batch->row_count; i++) {
        int64_t time_s;

        if (!read_time(batch, i, &time_s)) {
            return fault_set(fault, QRES_E_ARG,
                             "row %llu: the timestamp is null; use the time "
                             "of arrival instead",
                             (unsigned long long)i + 1);
        }
        if (time_s < CSV_SECONDS_MIN || time_s >= CSV_SECONDS_END) {
            return fault_set(
                fault, QRES_E_RANGE,
                "row %llu: the year is outside the range 1 to 9999",
                (unsigned long long)i + 1);
        }
        problem = line_problem(next_line(&text));
        if (problem != NULL) {
            return fault_set(fault, QRES_E_DATA, "row %llu: %s",
                             (unsigned long long)i + 1, problem);
        }
    }
    return QRES_OK;
}

static int put_rows(struct stream *stream, enum stream_content content,
                    const struct stream_batch *batch, struct qres_cell text) {
    struct stream_row row = {.header = next_line(&text), .has_own_time = true};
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
    const struct qres_batch rows = {batch->cells, batch->row_count, 0};
    struct batch_schema schema;
    struct qres_buffer text = {0};
    int result = batch_schema_copy(&schema, batch->fields, NULL,
                                   batch->field_count, NULL, fault);

    if (result == QRES_OK && !batch_is_time(schema.fields[0].kind)) {
        result =
            fault_set(fault, QRES_E_ARG,
                      "the first column is not a timestamp column; put the "
                      "timestamps first");
    }
    if (result == QRES_OK) {
        result =
            batch_check_cells(&schema, &rows, 0, QRES_TABLE_LINE_MAX, fault);
    }
    if (result == QRES_OK) {
        result = format_batch(&schema, &rows, &text);
    }
    if (result == QRES_OK) {
        result =
            check_rows(batch, (struct qres_cell){text.data, text.size}, fault);
    }
    if (result == QRES_OK && batch->row_count != 0) {
        result = put_rows(stream, content, batch,
                          (struct qres_cell){text.data, text.size});
    }
    batch_schema_free(&schema);
    qres_buffer_free(&text);
    return fault_code(fault, result);
}
