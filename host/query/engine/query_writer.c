/*
 * query_writer.c: writes the rows of a query as CSV or JSON Lines.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include <math.h>
#include <stdlib.h>

#include "base_collections.h"
#include "base_json.h"

/* ---- formula escape ------------------------------------------------------ */

/*
 * Keeps a spreadsheet from evaluating the text of a cell. Text that starts with
 * =, +, - or @, after any spaces and quotes, gets an apostrophe in front unless
 * it is a number. The same holds after each semicolon, tab and line break,
 * where a spreadsheet with another delimiter starts a new cell.
 */

#define DIGITS     "0123456789"
#define DELIMITERS ";\t\r\n"

/* Removes the first byte of `text` if it is in `set`. */
static bool take(struct qres_cell *text, const char *set) {
    bool is_found = text->size != 0 && is_byte_in(text->text[0], set);

    *text = (struct qres_cell){text->text + is_found, text->size - is_found};
    return is_found;
}

static void take_all(struct qres_cell *text, const char *set) {
    while (take(text, set)) {
    }
}

/* In any locale, such as -1.5e-3, -1.234,5 or +2%. */
static bool is_signed_number(struct qres_cell text) {
    take_all(&text, " ");
    if (!take(&text, "+-")) {
        return false;
    }
    (void)take(&text, ".,");
    if (!take(&text, DIGITS)) {
        return false;
    }
    take_all(&text, DIGITS ".,");
    if (take(&text, "eE")) {
        (void)take(&text, "+-");
        if (!take(&text, DIGITS)) {
            return false;
        }
        take_all(&text, DIGITS);
    }
    (void)take(&text, "%");
    take_all(&text, " ");
    return text.size == 0;
}

static bool is_formula(struct qres_cell text) {
    struct qres_cell rest = text;

    /* Some spreadsheets drop control characters. */
    while (rest.size != 0 && (rest.text[0] <= ' ' || rest.text[0] == '"')) {
        rest = (struct qres_cell){rest.text + 1, rest.size - 1};
    }
    return take(&rest, "=+-@") && !is_signed_number(text);
}

/* Appends the unquoted `text` with its apostrophes. 0 or QRES_E_MEMORY. */
static int formula_escape(struct qres_cell text, struct qres_buffer *out) {
    for (size_t start = 0, end = 0; start < text.size; start = ++end) {
        while (end < text.size && !is_byte_in(text.text[end], DELIMITERS)) {
            end++;
        }
        if (is_formula((struct qres_cell){text.text + start, end - start})) {
            RETURN_IF_ERROR(qres_buffer_put(out, "'", 1));
        }
        RETURN_IF_ERROR(qres_buffer_put(out, text.text + start,
                                        end - start + (end < text.size)));
    }
    return QRES_OK;
}

/* ---- query writer -------------------------------------------------------- */

static void check(struct query_writer *writer, int result) {
    if (result != QRES_OK && writer->result == QRES_OK) {
        writer->result = result;
        (void)fault_code(writer->fault, result);
    }
}

static void put(struct query_writer *writer, const void *bytes, size_t size) {
    check(writer, qres_buffer_put(&writer->rows.text, bytes, size));
}

static void put_typed(struct query_writer *writer,
                      const struct query_cell *cell) {
    char text[BATCH_TEXT_SIZE];

    put(writer, text, query_cell_print(cell, writer->time_digits, text));
}

/* ---- CSV ---------------------------------------------------------------- */

/* Rewrites the cell that begins at `start` if it could be a formula. */
static void end_csv_cell(struct query_writer *writer, size_t start) {
    struct qres_buffer *escaped = &writer->escaped;
    struct qres_cell text;

    if (!writer->escapes_formulas || writer->rows.text.size == start) {
        return;
    }
    text = (struct qres_cell){writer->rows.text.data + start,
                              writer->rows.text.size - start};
    escaped->size = 0;
    check(writer, cell_unquote_into(&text, &writer->unquoted));
    check(writer, formula_escape(text, escaped));
    if (escaped->size != text.size) {
        writer->rows.text.size = start;
        check(writer,
              csv_put_string(&writer->rows.text, escaped->data, escaped->size));
    }
}

static void put_header(struct query_writer *writer) {
    const struct query_columns *columns = writer->columns;

    for (uint32_t i = 0; i < columns->output_count; i++) {
        const struct query_column *column = &columns->of[columns->output[i]];
        size_t start = writer->rows.text.size;

        if (column->heading.size != 0) {
            put(writer, column->heading.data, column->heading.size);
        } else {
            check(writer, csv_put_string(&writer->rows.text, column->title.data,
                                         column->title.size));
        }
        end_csv_cell(writer, start);
        put(writer, i + 1 < columns->output_count ? "," : "\n", 1);
    }
}

static void put_csv_cell(struct query_writer *writer,
                         const struct query_cell *cell) {
    const struct series_value *value = &cell->value;
    size_t start = writer->rows.text.size;

    if (cell->format != NULL) {
        put(writer, value->text.text, value->text.size);
    } else if (value->type == SERIES_STRING) {
        check(writer, csv_put_string(&writer->rows.text, value->text.text,
                                     value->text.size));
    } else {
        put_typed(writer, cell);
    }
    end_csv_cell(writer, start);
}

/* ---- JSON Lines --------------------------------------------------------- */

static void put_stored_json(struct query_writer *writer,
                            const struct query_cell *cell) {
    char literal[QRES_SHAPE_CELL_MAX];
    struct qres_cell text = cell->value.text;

    switch (query_cell_classify(cell->format, text, literal)) {
    case STORED_NULL:
        put(writer, "null", 4);
        break;
    case STORED_LITERAL:
        put(writer, literal, strlen(literal));
        break;
    case STORED_STRING:
        check(writer, cell_unquote_into(&text, &writer->unquoted));
        check(writer, json_put_quoted(&writer->rows.text, text));
        break;
    }
}

static void put_json_cell(struct query_writer *writer,
                          const struct query_cell *cell) {
    if (cell == NULL) {
        put(writer, "null", 4);
    } else if (cell->format != NULL) {
        put_stored_json(writer, cell);
    } else if (cell->value.type == SERIES_STRING) {
        check(writer, json_put_quoted(&writer->rows.text, cell->value.text));
    } else {
        /* JSON has neither times nor infinities. */
        size_t quotes =
            cell->column == 0 ||
            (cell->value.type == SERIES_FLOAT && !isfinite(cell->value.real));

        put(writer, "\"", quotes);
        put_typed(writer, cell);
        put(writer, "\"", quotes);
    }
}

/* ---- rows --------------------------------------------------------------- */

int query_writer_open(struct query_writer *writer) {
    const struct query_columns *columns = writer->columns;

    writer->rows.format = format_of_form(writer->form);
    if (format_is_binary(writer->form) && writer->form != QRES_NPY) {
        check(writer, fault_set(writer->fault, QRES_E_ARG,
                                "a query cannot write %s files; export CSV, "
                                "and convert it with `qres cat`",
                                writer->rows.format->name));
        return writer->result;
    }
    for (uint32_t i = 0; i < columns->output_count; i++) {
        check(writer,
              format_add_prefix(
                  &writer->rows,
                  qres_buffer_view(&columns->of[columns->output[i]].title)));
    }
    writer->slots =
        calloc(columns->output_count + 1u, sizeof(const struct query_cell *));
    if (writer->slots == NULL) {
        check(writer, QRES_E_MEMORY);
    } else if (writer->form == QRES_NPY) {
        check(writer,
              query_array_open(&writer->array, writer->columns, writer->fault));
    }
    return writer->result;
}

static int end_row(struct query_writer *writer) {
    writer->row_count++;
    return writer->rows.text.size >= FORMAT_FLUSH_SIZE
               ? query_writer_flush(writer)
               : writer->result;
}

int query_writer_row(struct query_writer *writer, int64_t time_ns,
                     const struct query_cell *cells, size_t count) {
    const struct query_columns *columns = writer->columns;

    if (writer->form == QRES_NPY) {
        check(writer, query_array_add(writer->array, time_ns, cells, count));
        return end_row(writer);
    }
    for (size_t i = 0; i < count; i++) {
        uint32_t position = columns->of[cells[i].column].position;

        if (position != QUERY_NO_COLUMN) {
            writer->slots[position] = &cells[i];
        }
    }
    if (writer->form == QRES_CSV && writer->row_count == 0) {
        put_header(writer);
    }
    for (uint32_t i = 0; i < columns->output_count; i++) {
        check(writer, format_put_prefix(&writer->rows, i));
        if (writer->form != QRES_CSV) {
            put_json_cell(writer, writer->slots[i]);
        } else if (writer->slots[i] != NULL) {
            put_csv_cell(writer, writer->slots[i]);
        }
        writer->slots[i] = NULL;
    }
    check(writer, format_put(&writer->rows, writer->rows.format->row_end));
    return end_row(writer);
}

int query_writer_line(struct query_writer *writer, struct qres_cell line,
                      uint32_t count) {
    size_t commas = writer->columns->output_count - count;
    size_t size = line.size + commas + 1;

    QRES_ASSERT(writer->form == QRES_CSV);
    if (writer->row_count == 0) {
        put_header(writer);
    }
    put(writer, NULL, size);
    if (writer->result == QRES_OK) {
        uint8_t *out = writer->rows.text.data + writer->rows.text.size - size;

        memcpy(out, line.text, line.size);
        memset(out + line.size, ',', commas);
        out[size - 1] = '\n';
    }
    return end_row(writer);
}

int query_writer_flush(struct query_writer *writer) {
    if (writer->result == QRES_OK && writer->rows.text.size != 0) {
        check(writer, writer->write(writer->context, writer->rows.text.data,
                                    writer->rows.text.size));
    }
    writer->rows.text.size = 0;
    return writer->result;
}

int query_writer_finish(struct query_writer *writer) {
    if (writer->form == QRES_CSV && writer->row_count == 0) {
        put_header(writer);
    } else if (writer->form == QRES_NPY && writer->result == QRES_OK) {
        check(writer,
              query_array_write(writer->array, writer->write, writer->context));
    }
    return query_writer_flush(writer);
}

void query_writer_close(struct query_writer *writer) {
    query_array_close(writer->array);
    format_close(&writer->rows);
    qres_buffer_free(&writer->unquoted);
    qres_buffer_free(&writer->escaped);
    free((void *)writer->slots);
}
