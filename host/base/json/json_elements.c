/*
 * json_elements.c: splits the contents of a JSON array into its elements.
 *
 * Module: base/json. Spec: spec/table.md 8.5.
 */
#include "base_json.h"

/* The number of bytes that belong to the current piece. */
static size_t scan_piece(struct qres_json_elements *elements,
                         const uint8_t *text, size_t size) {
    struct qres_json_quoting quoting = elements->quoting;
    size_t at = 0;

    for (; at < size && !elements->is_complete; at++) {
        uint8_t byte = text[at];

        if (qres_json_is_quoted(&quoting, byte)) {
            continue;
        }
        if (byte == '{' || byte == '[') {
            elements->depth++;
        } else if (elements->depth != 0) {
            elements->depth -= byte == '}' || byte == ']';
            elements->is_complete = elements->depth == 0;
        } else if (byte == ',' && elements->has_value) {
            elements->is_complete = true; /* a string, a number or null */
            break;
        } else {
            elements->has_value |= byte > ' ' && byte != ',';
        }
    }
    elements->quoting = quoting;
    return at;
}

int qres_json_elements_take(struct qres_json_elements *elements,
                            struct qres_cell *text) {
    size_t size;
    int result;

    if (elements->is_complete) {
        elements->is_complete = false;
        elements->has_value = false;
        elements->piece.size = 0;
    }
    size = QRES_JSON_ELEMENT_MAX - elements->piece.size;
    size =
        scan_piece(elements, text->text, size < text->size ? size : text->size);
    result = qres_buffer_put(&elements->piece, text->text, size);
    elements->is_complete |= elements->piece.size == QRES_JSON_ELEMENT_MAX;
    *text = (struct qres_cell){text->text + size, text->size - size};
    return result;
}
