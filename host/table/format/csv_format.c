/*
 * csv_format.c: column batches as CSV, and CSV as columns of strings.
 *
 * Module: table/format.
 */
#include "table_format_private.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "format_table.h"
#include "meaning.h"
#include "text_csv.h"

#define CSV_DETECT_SIZE 65536

/* Counts the runs of NUL that have a part of a cell on both sides. */
static size_t count_inner_gaps(struct qres_cell line) {
    static const char edges[] = QRES_SEPARATORS "\"\r";
    uint8_t before = ',';
    size_t count = 0;

    for (size_t i = 0; i < line.size; i++) {
        if (line.text[i] != 0) {
            count += i != 0 && line.text[i - 1] == 0 &&
                     !is_byte_in(before, edges) &&
                     !is_byte_in(line.text[i], edges);
            before = line.text[i];
        }
    }
    return count;
}

/* Samples of small integers alternate between NUL and one other byte. */
static bool has_long_pieces(struct qres_cell text) {
    size_t bytes = 0;
    size_t pieces = 0;

    for (size_t i = 0; i < text.size; i++) {
        bytes += text.text[i] != 0;
        pieces += text.text[i] != 0 && (i == 0 || text.text[i - 1] == 0);
    }
    return bytes >= 3 * pieces;
}

/*
 * NUL in the first line is also a sign of samples or of a tar file. In text, it
 * pads the cells or replaces one line ending, and many lines resemble rows.
 */
static bool has_text_lines(struct qres_cell text) {
    size_t lines = 0;
    size_t rows = 0;

    for (size_t at = 0; at < text.size; lines++) {
        struct qres_cell line = qres_text_next_line(text, &at);
        size_t gaps = count_inner_gaps(line);

        if (lines == 0 && gaps > 1) {
            return false;
        }
        rows +=
            (lines == 0 || gaps == 0) &&
            (qres_line_guess_separator(line) != QRES_BLANKS ||
             qres_line_count_if(line, QRES_BLANKS, qres_cell_is_value) != 0);
    }
    return rows * 3 >= lines && has_long_pieces(text);
}

/* The run of NUL after a header row may be longer than the examined bytes. */
static bool is_header_before_zeros(struct qres_cell text, size_t size) {
    const struct qres_cell names = {text.text, size};
    uint8_t separator = qres_line_guess_separator(names);

    return qres_cell_bare_name(qres_cell_after(text, size)).size == 0 &&
           separator != QRES_BLANKS &&
           qres_line_count_if(names, separator, qres_cell_is_word) > 1;
}

/*
 * A log that lost power has runs of NUL among its lines. In samples they come
 * with other bytes that no text has, or without lines.
 */
static bool csv_detect(const uint8_t *bytes, size_t size) {
    const uint8_t *nul = size != 0 ? memchr(bytes, 0, size) : NULL;
    const struct qres_cell text = {bytes, size};
    const uint8_t *line = size != 0 ? memchr(bytes, '\n', size) : NULL;

    if (nul == NULL) {
        return true;
    }
    for (size_t i = 0; i < size; i++) {
        if (bytes[i] != 0 && bytes[i] < ' ' && bytes[i] != '\t' &&
            bytes[i] != '\r' && bytes[i] != '\n') {
            return false;
        }
    }
    if (line == NULL) {
        return is_header_before_zeros(text, (size_t)(nul - bytes));
    }
    return line < nul || has_text_lines(text);
}

/* Whether pandas and other readers would take the unquoted string for null. */
static bool is_null_text(struct qres_cell cell) {
    static const struct qres_meaning strings = {.kind = QRES_MEANING_TEXT};

    return qres_meaning_is_null(&strings, cell);
}

/* ---- writing ------------------------------------------------------------ */

int csv_put_string(struct qres_buffer *out, const uint8_t *text, size_t size) {
    bool is_plain = size != 0 && text[0] != ' ' && text[size - 1] != ' ' &&
                    (size < 3 || memcmp(text, "\xef\xbb\xbf", 3) != 0) &&
                    !is_null_text((struct qres_cell){text, size});

    for (size_t i = 0; i < size && is_plain; i++) {
        is_plain = text[i] != ',' && text[i] != '"' && text[i] != '\n' &&
                   text[i] != '\r';
    }
    return is_plain ? qres_buffer_put(out, text, size)
                    : qres_cell_put_quoted(out, (struct qres_cell){text, size});
}

static int put_header_row(const struct format_writer *writer, bool is_units,
                          struct qres_buffer *out) {
    int result = QRES_OK;

    for (uint32_t i = 0; i < writer->count && result == QRES_OK; i++) {
        const char *cell =
            is_units ? writer->fields[i].unit : writer->fields[i].name;

        if (cell != NULL) {
            result = csv_put_string(out, (const uint8_t *)cell, strlen(cell));
        }
        if (result == QRES_OK) {
            result =
                qres_buffer_put(out, i + 1 < writer->count ? "," : "\n", 1);
        }
    }
    return result;
}

int csv_put_header(const struct format_writer *writer, struct qres_buffer *out,
                   uint32_t *lines) {
    int result = put_header_row(writer, false, out);

    *lines = 1;
    for (uint32_t i = 0; i < writer->count && writer->has_units; i++) {
        *lines = writer->fields[i].unit != NULL ? 2 : *lines;
    }
    return result == QRES_OK && *lines == 2 ? put_header_row(writer, true, out)
                                            : result;
}

int csv_put_cell(const struct format_writer *writer, uint32_t column,
                 const struct printed_column *printed,
                 const struct series_value *value, bool is_alone,
                 struct qres_buffer *out) {
    const char *missing = writer->fields[column].missing;

    if (value->type == SERIES_NULL) {
        /* Other readers skip an empty line, and NA would be a string. */
        const char *lone = value_printer_is_string(printed) ? "\"\"" : "NA";

        missing = missing != NULL ? missing : is_alone ? lone : "";
        return qres_buffer_put(out, missing, strlen(missing));
    }
    return value_printer_is_string(printed)
               ? csv_put_string(out, value->text.text, value->text.size)
               : value_printer_put(printed, value, out);
}

static int put_csv_value(struct format_writer *writer, uint32_t column,
                         const struct series_value *value) {
    const struct printed_column *columns = writer->state;

    return csv_put_cell(writer, column, &columns[column], value,
                        writer->count == 1 && !writer->is_array, &writer->text);
}

static int csv_begin(struct format_writer *writer) {
    uint32_t lines;

    RETURN_IF_ERROR(value_printer_begin(writer));
    RETURN_IF_ERROR(csv_put_header(writer, &writer->text, &lines));
    return format_flush(writer, 0);
}

/* ---- reading ------------------------------------------------------------ */

struct csv_input {
    struct qres_cell text; /* what is left */
    struct qres_cut cut;
    struct qres_span *spans; /* [room] */
    uint32_t room;
    uint64_t line;
    struct qres_buffer unquoted;
};

static int add_csv_cell(struct csv_input *in, struct qres_span span,
                        struct batch_column *column) {
    struct series_value value = {
        .type = SERIES_STRING, .text = {in->text.text + span.from, span.size}};

    if (value.text.size == 0) {
        value.type = SERIES_NULL;
    }
    RETURN_IF_ERROR(cell_unquote_into(&value.text, &in->unquoted));
    return batch_column_put(column, &value);
}

/* The first row sets the number of columns. Blank lines are skipped. */
static int add_csv_row(struct csv_input *in, struct csv_strings *rows,
                       struct fault *fault) {
    struct qres_row row;
    int result = QRES_OK;

    (void)qres_row_cut(&row, &in->cut, in->text.text, in->text.size, in->spans,
                       in->room);
    in->line++;
    if (row.irregular || row.cells > 1 || in->spans[0].size != 0) {
        if (rows->count == 0 && row.cells <= in->room) {
            rows->columns.count = row.cells;
        }
        if (row.irregular || row.cells != rows->columns.count) {
            return fault_set(fault, QRES_E_DATA,
                             "line %llu is malformed: expected %u cells, "
                             "balanced quotes and a length of at most 1 MiB",
                             (unsigned long long)in->line,
                             (unsigned)rows->columns.count);
        }
        for (uint32_t i = 0; i < row.cells && result == QRES_OK; i++) {
            result = add_csv_cell(in, in->spans[i], &rows->columns.of[i]);
        }
        rows->count++;
    }
    in->text.text += row.size;
    in->text.size -= row.size;
    return result;
}

static int find_delimiter(struct csv_input *in) {
    struct qres_dialect dialect = {0};
    bool is_whole = in->text.size <= CSV_DETECT_SIZE;
    int result = qres_dialect_detect(&dialect, in->text.text,
                                     is_whole ? in->text.size : CSV_DETECT_SIZE,
                                     is_whole);

    in->cut.separator = dialect.separator != 0 ? dialect.separator : ',';
    qres_dialect_free(&dialect);
    return result;
}

int csv_read_strings(struct qres_cell input, uint32_t column_count,
                     struct csv_strings *rows, struct fault *fault) {
    struct csv_input in = {.text = qres_line_unmarked(input),
                           .cut.whole = true,
                           .room = column_count};
    struct qres_field *strings = calloc(column_count, sizeof *strings);
    int result = QRES_E_MEMORY;

    in.spans = calloc(column_count, sizeof *in.spans);
    if (strings != NULL && in.spans != NULL) {
        for (uint32_t i = 0; i < column_count; i++) {
            strings[i].kind = QRES_TEXT;
        }
        result = batch_columns_reset(&rows->columns, strings, column_count);
    }
    if (result == QRES_OK && column_count > 1 && in.text.size != 0) {
        result = find_delimiter(&in);
    }
    while (result == QRES_OK && in.text.size != 0) {
        result = add_csv_row(&in, rows, fault);
    }
    for (uint32_t i = rows->columns.count;
         rows->columns.of != NULL && i < column_count; i++) {
        batch_column_free(&rows->columns.of[i]);
    }
    rows->type.kind = QRES_TEXT;
    rows->type.has_comma = in.cut.separator == ';';
    qres_buffer_free(&in.unquoted);
    free(in.spans);
    free(strings);
    return fault_code(fault, result);
}

const struct format_entry csv_format = {.name = "csv",
                                        .extensions = {".csv"},
                                        .row_end = "\n",
                                        .detect = csv_detect,
                                        .begin = csv_begin,
                                        .write = value_printer_write,
                                        .put_value = put_csv_value};
