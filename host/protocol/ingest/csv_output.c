/*
 * csv_output.c: quotes the cells of recorded rows.
 *
 * Module: protocol/ingest.
 */
#include "number_text.h"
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
    uint8_t *nul;

    while (from < text->size &&
           (nul = memchr(text->data + from, 0, text->size - from)) != NULL) {
        *nul = '?';
        from = (size_t)(nul - text->data);
    }
}

int csv_output_name(struct qres_buffer *out, struct qres_cell name) {
    size_t from = out->size;
    int result = csv_output_cell(out, name);

    csv_output_replace_breaks(out, from);
    return result;
}
