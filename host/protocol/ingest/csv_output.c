/*
 * csv_output.c: quotes cells and converts decimal commas.
 *
 * Module: protocol/ingest.
 */
#include "protocol_ingest_private.h"

#include <string.h>

#include "lines.h"
#include "meaning.h"
#include "number_text.h"
#include "text_csv.h"

int csv_output_plain(struct qres_buffer *out, const char *text) {
    return qres_buffer_put(out, text, strlen(text));
}

int csv_output_raw(struct qres_buffer *out, struct qres_cell cell) {
    return qres_buffer_put(out, cell.text, cell.size);
}

int csv_output_next(struct qres_buffer *out, bool is_first,
                    int (*put)(struct qres_buffer *, struct qres_cell),
                    struct qres_cell cell) {
    return qres_buffer_put(out, ",", !is_first) == QRES_OK ? put(out, cell)
                                                           : QRES_E_MEMORY;
}

static bool needs_quotes(struct qres_cell string) {
    for (size_t i = 0; i < string.size; i++) {
        uint8_t byte = string.text[i];

        if (byte == ',' || byte == '"' || byte == '\n' || byte == '\r') {
            return true;
        }
    }
    return false;
}

static bool looks_numeric(struct qres_cell string) {
    struct qres_number_text number;
    char text[QRES_SHAPE_CELL_MAX];

    return qres_number_text_read(&number, string, false, text) ||
           qres_number_text_read(&number, string, true, text);
}

bool csv_output_is_ambiguous(struct qres_cell string) {
    return qres_meaning_is_null_marker(string) || looks_numeric(string);
}

struct qres_cell csv_output_bare_number(struct qres_cell cell) {
    struct qres_cell inner;

    if (!qres_row_is_quoted(cell)) {
        return cell;
    }
    inner = (struct qres_cell){cell.text + 1, cell.size - 2};
    return !needs_quotes(inner) && looks_numeric(inner) ? inner : cell;
}

int csv_output_string(struct qres_buffer *out, struct qres_cell string) {
    return needs_quotes(string)
               ? qres_cell_put_quoted(out, string)
               : qres_buffer_put(out, string.text, string.size);
}

int csv_output_cell(struct qres_buffer *out, struct qres_cell cell) {
    return qres_row_is_quoted(cell) ? qres_buffer_put(out, cell.text, cell.size)
                                    : csv_output_string(out, cell);
}

void csv_output_replace_breaks(struct qres_buffer *text, size_t from) {
    for (size_t i = from; i < text->size; i++) {
        if (text->data[i] == '\n' || text->data[i] == '\r') {
            text->data[i] = ' ';
        }
    }
}

void csv_output_replace_nul(struct qres_buffer *text, size_t from) {
    for (size_t i = from; i < text->size; i++) {
        text->data[i] = text->data[i] == '\0' ? '?' : text->data[i];
    }
}

int csv_output_name(struct qres_buffer *out, struct qres_cell name) {
    size_t from = out->size;
    int result = csv_output_cell(out, name);

    csv_output_replace_breaks(out, from);
    return result;
}

static struct qres_cell skip_digit_run(struct qres_cell text) {
    return qres_cell_trim(text, "0123456789", "");
}

/* The size of a point or space, if exactly three digits follow it; else 0. */
static size_t group_mark_size(struct qres_cell text) {
    static const char *const marks[] = {".", " ", "\xa0", "\xc2\xa0",
                                        "\xe2\x80\xaf"};

    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        size_t size = strlen(marks[i]);

        if (text.size > size && memcmp(text.text, marks[i], size) == 0 &&
            skip_digit_run(qres_cell_after(text, size)).size + size + 3 ==
                text.size) {
            return size;
        }
    }
    return 0;
}

bool csv_output_has_thousands(struct qres_cell cell) {
    struct qres_cell digits =
        qres_cell_after(cell, qres_cell_byte(cell, 0) == '-');
    struct qres_cell rest = skip_digit_run(digits);
    size_t mark = group_mark_size(rest);

    if (mark == 0 || rest.size == digits.size || digits.size - rest.size > 3 ||
        digits.text[0] == '0') {
        return false;
    }
    for (; mark != 0; mark = group_mark_size(rest)) {
        rest = qres_cell_after(rest, mark + 3);
    }
    return rest.size == 0 ||
           (rest.size > 1 && rest.text[0] == ',' &&
            skip_digit_run(qres_cell_after(rest, 1)).size == 0);
}

static int put_ungrouped(struct qres_buffer *out, struct qres_cell cell) {
    for (size_t i = 0; i < cell.size; i++) {
        uint8_t byte = cell.text[i] == ',' ? '.' : cell.text[i];

        if (is_byte_in(cell.text[i], "-,0123456789")) {
            RETURN_IF_ERROR(qres_buffer_put(out, &byte, 1));
        }
    }
    return QRES_OK;
}

int csv_output_number(struct qres_buffer *out, struct qres_cell cell) {
    size_t comma = qres_cell_decimal_comma(cell);

    if (comma == 0) {
        return qres_cell_has(cell, ',') && csv_output_has_thousands(cell)
                   ? put_ungrouped(out, cell)
                   : csv_output_cell(out, cell);
    }
    RETURN_IF_ERROR(qres_buffer_put(out, cell.text, cell.size));
    out->data[out->size - cell.size + comma] = '.';
    return QRES_OK;
}

/*
 * Semicolons are used where commas are decimal marks. With other separators
 * 1,234 may be a thousand and more: another cell has to tell, as 1,5 does.
 */
bool csv_output_has_decimal_commas(struct qres_cell row, uint8_t separator) {
    struct qres_cell cell;
    bool is_found = separator == ';';
    bool may_be = separator != ',' && memchr(row.text, ',', row.size) != NULL;

    while (!is_found && may_be && qres_row_next_cell(&row, separator, &cell)) {
        size_t comma;

        cell = qres_cell_trim(cell, "", " ");
        comma = qres_cell_decimal_comma(cell);
        is_found = comma != 0 && cell.size - comma != 4;
    }
    return is_found;
}
