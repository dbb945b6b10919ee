/*
 * cell_text.c: trims and quotes the text of cells.
 *
 * Module: base/collections.
 */
#include "cell_text.h"

struct qres_cell qres_cell_trim(struct qres_cell cell, const char *leading,
                                const char *trailing) {
    while (is_byte_in(qres_cell_byte(cell, 0), leading)) {
        cell = qres_cell_after(cell, 1);
    }
    while (is_byte_in(qres_cell_byte(cell, cell.size - 1), trailing)) {
        cell.size--;
    }
    return cell;
}

int qres_cell_put_quoted(struct qres_buffer *out, struct qres_cell text) {
    size_t at = out->size;

    if (qres_buffer_put(out, NULL, 2 * text.size + 2) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    out->data[at++] = '"';
    for (size_t i = 0; i < text.size; i++) {
        out->data[at++] = text.text[i];
        if (text.text[i] == '"') {
            out->data[at++] = '"';
        }
    }
    out->data[at++] = '"';
    out->size = at;
    return QRES_OK;
}

void qres_percent_decode(char *text, bool is_query) {
    char *out = text;

    for (; *text != '\0'; text++, out++) {
        if (text[0] == '%' && strspn(text + 1, "0123456789abcdefABCDEF") >= 2 &&
            strncmp(text, "%00", 3) != 0) {
            const char digits[] = {text[1], text[2], '\0'};

            *out = (char)strtoul(digits, NULL, 16);
            text += 2;
        } else if (*text == '+' && is_query) {
            *out = ' ';
        } else {
            *out = *text;
        }
    }
    *out = '\0';
}
