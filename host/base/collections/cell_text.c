/*
 * cell_text.c: trims, splits and quotes text.
 *
 * Module: base/collections.
 */
#include "base_collections.h"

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

struct qres_cell qres_line_unmarked(struct qres_cell line) {
    return line.size >= 3 && memcmp(line.text, "\xef\xbb\xbf", 3) == 0
               ? qres_cell_after(line, 3)
               : line;
}

struct qres_cell qres_text_next_line(struct qres_cell text, size_t *at) {
    struct qres_cell line =
        *at < text.size ? qres_cell_after(text, *at) : qres_cell_of("");
    const uint8_t *end = memchr(line.text, '\n', line.size);

    line.size = end != NULL ? (size_t)(end - line.text) : line.size;
    *at += line.size + (end != NULL);
    line.size -= qres_cell_byte(line, line.size - 1) == '\r';
    return line;
}

size_t qres_buffer_drain(const struct qres_buffer *buffer, size_t *used,
                         uint8_t *out, size_t size) {
    size = size < buffer->size - *used ? size : buffer->size - *used;
    if (size != 0) {
        memcpy(out, buffer->data + *used, size);
    }
    *used += size;
    return size;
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
        if (text[0] == '%' && strncmp(text, "%00", 3) != 0 &&
            scalar_read_hex(text + 1, (uint8_t *)out, 1) == 1) {
            text += 2;
        } else if (*text == '+' && is_query) {
            *out = ' ';
        } else {
            *out = *text;
        }
    }
    *out = '\0';
}
