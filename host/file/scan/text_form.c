/*
 * text_form.c: the cells of a text table as CSV or as lines of JSON.
 *
 * Host room: file.
 */
#include <string.h>

#include "csv_format.h"
#include "field_names.h"
#include "json_text.h"
#include "json_token.h"
#include "cell_form.h"
#include "layout_tracker.h"
#include "native_only.h"
#include "printer.h"

static int put(struct printer *printer, const char *text) {
    return qres_buffer_put(&printer->line, text, strlen(text));
}

static int put_bytes(struct printer *printer, const void *bytes, size_t size) {
    return qres_buffer_put(&printer->line, bytes, size);
}

static int flush_line(struct printer *printer) {
    size_t size = printer->line.size;

    printer->line.size = 0;
    return rewritten_write(&printer->spelled, printer->job->out,
                           printer->line.data, size, printer->fault);
}

static char separator_of(const struct printer *printer) {
    return printer->table.dialect.separator != 0 &&
                   !NATIVE_ONLY(printer->is_converted)
               ? (char)printer->table.dialect.separator
               : ',';
}

static int put_ending(struct printer *printer) {
    return put(printer, printer->table.dialect.crlf ? "\r\n" : "\n");
}

/* ---- head --------------------------------------------------------------- */

/* A quote that is doubled in the header is still doubled in the name. */
static int put_name(struct printer *printer, const char *name) {
    char specials[] = {'"', '\n', '\r', separator_of(printer), '\0'};
    bool quotes = name[strcspn(name, specials)] != '\0';
    int result = quotes ? put(printer, "\"") : QRES_OK;

    if (result == QRES_OK) {
        result = put(printer, name);
    }
    return result == QRES_OK && quotes ? put(printer, "\"") : result;
}

static int put_names(struct printer *printer) {
    char separator[2] = {separator_of(printer), '\0'};
    char name[COLUMN_NAME_SIZE];
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < printer->chosen_count; i++) {
        if (i != 0) {
            result = put(printer, separator);
        }
        if (result == QRES_OK) {
            result = put_name(printer, column_name(&printer->reader.schema,
                                                   printer->chosen[i], name));
        }
    }
    return result == QRES_OK ? put_ending(printer) : result;
}

/* The keys of every line, as JSON spells them. */
static int quote_names(struct printer *printer) {
    int result = field_names_make(printer);

    for (uint32_t i = 0; result == QRES_OK && i < printer->chosen_count; i++) {
        struct qres_buffer quoted = {0};
        struct qres_buffer *name = &printer->names[i];

        result = qres_buffer_put(&quoted, NULL, JSON_QUOTE_BOUND(name->size));
        if (result == QRES_OK) {
            quoted.size =
                json_quote(name->data, name->size, (char *)quoted.data);
            qres_buffer_free(name);
            *name = quoted;
        }
    }
    return result;
}

int form_begin(struct printer *printer) {
    const struct qres_dialect *dialect = &printer->table.dialect;
    int result;

    if (printer->job->format == &jsonl_format) {
        return quote_names(printer);
    }
    if (printer->is_whole && !NATIVE_ONLY(printer->is_converted)) {
        printer->spelled.to_utf8 = &printer->encoding;
        result = put_bytes(printer, dialect->head.data, dialect->head.size);
        /* Without a line of its own the head is a byte order mark. It takes
         * room before the first row of the file alone, set by spaces. */
        if (result == QRES_OK && printer->first_row != 0 &&
            dialect->head.size != 0 &&
            dialect->head.data[dialect->head.size - 1] != '\n') {
            result = flush_line(printer);
        }
        printer->spelled.is_open = printer->source.rewrite != NULL;
    } else if (dialect->header) {
        result = put_names(printer);
    } else {
        result = QRES_OK;
    }
    return result == QRES_OK ? flush_line(printer) : result;
}

/* ---- rows --------------------------------------------------------------- */

static int put_csv_row(struct printer *printer) {
    char separator = separator_of(printer);
    bool has_ending = false;
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < printer->chosen_count; i++) {
        const struct printed_cell *cell = &printer->row[i];

        if (i != 0) {
            result = put_bytes(printer, &separator, 1);
        }
        if (result == QRES_OK && cell->size != 0) {
            const uint8_t *text = printer->texts.data + cell->from;

            result = put_bytes(printer, text, cell->size);
            /* A quote that nothing closed holds the rest of its text. */
            has_ending = text[cell->size - 1] == '\n';
        }
    }
    return result == QRES_OK && !has_ending ? put_ending(printer) : result;
}

/* Two quotes become one. */
static size_t join_quotes(uint8_t *text, size_t size) {
    size_t used = 0;

    for (size_t i = 0; i < size; i++) {
        text[used++] = text[i];
        i += text[i] == '"' && i + 1 < size && text[i + 1] == '"';
    }
    return used;
}

/* A cell in quotes without them. */
static size_t unquote(uint8_t *text, size_t size) {
    if (size < 2 || text[0] != '"' || text[size - 1] != '"') {
        return size;
    }
    memmove(text, text + 1, size - 2);
    return join_quotes(text, size - 2);
}

/* The text of a JSON value or of an aligned cell, decoded in place. */
static struct qres_cell decode_cell(const struct printer *printer,
                                    uint8_t *text, size_t size) {
    size_t used = 0;

    if (printer->is_json) {
        bool is_string = text[0] == '"';

        size = unquote(text, size);
        return (struct qres_cell){
            text, is_string ? json_token_unescape(
                                  (struct qres_cell){text, size}, text)
                            : size};
    }
    /* See spec/table.md 8.1. */
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = text[i] == '\v' ? '\t' : text[i];

        if (byte != '\f' && (used != 0 || (byte != ' ' && byte != '\t'))) {
            text[used++] = byte;
        }
    }
    while (used != 0 && is_byte_in(text[used - 1], " \t")) {
        used--;
    }
    return (struct qres_cell){text, unquote(text, used)};
}

static int put_converted_cell(struct printer *printer, uint32_t index) {
    const struct printed_cell *place = &printer->row[index];
    struct qres_cell cell = {NULL, 0};
    bool is_string = false;

    if (place->size != 0) {
        uint8_t *text = printer->texts.data + place->from;

        is_string = text[0] == '"';
        cell = decode_cell(printer, text, place->size);
    }
    if (!is_string &&
        (cell.size == 0 ||
         (printer->is_json && qres_cell_same(cell, qres_cell_of("null"))))) {
        /* Readers skip an empty line. */
        return put(printer, printer->chosen_count == 1 ? "NA" : "");
    }
    /* In quotes, a marker such as NA would be a string. */
    return !is_string && !qres_cell_has(cell, ',') && !qres_cell_has(cell, '"')
               ? put_bytes(printer, cell.text, cell.size)
               : csv_put_string(&printer->line, cell.text, cell.size);
}

static int put_converted_row(struct printer *printer) {
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        RETURN_IF_ERROR(put_bytes(printer, ",", i != 0));
        RETURN_IF_ERROR(put_converted_cell(printer, i));
    }
    return put_ending(printer);
}

/* A cell in a column of numbers that is written as a string or as null. */
static int note_unconverted(struct printer *printer, uint32_t index,
                            const struct qres_meaning *meaning,
                            struct qres_cell cell) {
    bool has_numbers = meaning->kind == QRES_MEANING_INTEGER ||
                       meaning->kind == QRES_MEANING_REAL || meaning->epoch;
    bool is_time;

    if (printer->job->unconverted == NULL) {
        return QRES_OK;
    }
    if (NATIVE_ONLY(meaning->kind == QRES_MEANING_TEXT)) {
        return unconverted_add_text(printer->job->unconverted, printer, index,
                                    cell);
    }
    /* Timestamps are printed as they are, so only words are noticed. */
    is_time = NATIVE_ONLY(meaning->kind == QRES_MEANING_TIME && !has_numbers &&
                          qres_cell_form_of(cell) == QRES_CELL_WORD);
    if (!(has_numbers || is_time) ||
        !unconverted_is_notable(printer, index, cell)) {
        return QRES_OK;
    }
    printer->counts->text_cells++;
    return unconverted_add(printer->job->unconverted, printer, index, cell,
                           is_time);
}

static int put_json_timestamp(struct printer *printer, uint32_t index,
                              struct qres_cell cell) {
    const struct qres_moment *moment = selection_combined(printer);
    char text[QRES_MOMENT_TEXT_SIZE];

    if (moment != NULL) {
        qres_moment_write(moment, text);
        RETURN_IF_ERROR(put(printer, "\""));
        RETURN_IF_ERROR(put(printer, text));
        return put(printer, "\"");
    }
    if (printer->job->unconverted != NULL &&
        unconverted_is_notable(printer, index, cell)) {
        printer->counts->text_cells++;
        RETURN_IF_ERROR(unconverted_add(printer->job->unconverted, printer,
                                        index, cell, true));
    }
    return put(printer, "null");
}

static int put_json_cell(struct printer *printer, uint32_t index) {
    const struct printed_cell *place = &printer->row[index];
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, printer->chosen[index]);
    size_t before = printer->line.size;
    char number[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell = {(const uint8_t *)"", place->size};
    size_t size;
    int result;

    if (place->size != 0) {
        cell.text = printer->texts.data + place->from;
    }
    if (place->size == 0) {
        return put(printer, "null");
    }
    if (NATIVE_ONLY(selection_is_combined(printer, printer->chosen[index]))) {
        return put_json_timestamp(printer, index, cell);
    }
    if (printer->is_json &&
        !NATIVE_ONLY(meaning != NULL && meaning->is_declared &&
                     meaning->kind != QRES_MEANING_TIME)) { /* as it was */
        return qres_json_value(cell, &printer->line);
    }
    if (meaning != NULL && meaning->kind != QRES_MEANING_TEXT &&
        qres_meaning_number(meaning, cell, number)) {
        return put(printer, number);
    }
    if (meaning != NULL &&
        note_unconverted(printer, index, meaning, cell) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    if (meaning != NULL && qres_meaning_is_null(meaning, cell)) {
        return put(printer, "null");
    }
    if (NATIVE_ONLY(printer->is_json && cell.text[0] == '"')) {
        return qres_json_value(cell, &printer->line);
    }
    size = unquote(printer->texts.data + place->from, place->size);
    result = put_bytes(printer, NULL, JSON_QUOTE_BOUND(size));
    if (result == QRES_OK) {
        printer->line.size =
            before +
            json_quote(cell.text, size, (char *)printer->line.data + before);
    }
    return result;
}

static int put_json_row(struct printer *printer) {
    int result = put(printer, "{");

    for (uint32_t i = 0; result == QRES_OK && i < printer->chosen_count; i++) {
        if (i != 0) {
            result = put(printer, ", ");
        }
        if (result == QRES_OK) {
            result = put_bytes(printer, printer->names[i].data,
                               printer->names[i].size);
        }
        if (result == QRES_OK) {
            result = put(printer, ": ");
        }
        if (result == QRES_OK) {
            result = put_json_cell(printer, i);
        }
    }
    return result == QRES_OK ? put(printer, "}\n") : result;
}

int form_text_row(struct printer *printer) {
    int result = printer->job->format == &jsonl_format ? put_json_row(printer)
                 : NATIVE_ONLY(printer->is_converted)
                     ? put_converted_row(printer)
                     : put_csv_row(printer);

    return result == QRES_OK ? flush_line(printer) : result;
}

/* It has no place among chosen columns; a blank line is no row. */
void form_odd_row(struct printer *printer, struct qres_cell line) {
    printer->counts->odd_rows +=
        !qres_layout_is_filler(&printer->table.dialect, line);
}
