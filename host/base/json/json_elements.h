/*
 * json_elements.h: splits the contents of a JSON array into its elements.
 *
 * Module: base/json. Spec: spec/table.md 8.5. Any bytes are accepted, and the
 * pieces together are exactly the input.
 */
#ifndef QRES_JSON_ELEMENTS_H
#define QRES_JSON_ELEMENTS_H

#include <stdbool.h>

#include "buffer.h"

/* Even with every byte escaped, a piece is a line that readers accept. */
#define QRES_JSON_ELEMENT_MAX 1000000

/* Whether a byte is inside a string. Zeroed: it is not. */
struct qres_json_quoting {
    bool in_string;
    bool is_escaped;
};

/* True if the byte follows the opening quote of a string and belongs to it. */
static inline bool qres_json_is_quoted(struct qres_json_quoting *quoting,
                                       uint8_t byte) {
    if (!quoting->in_string) {
        quoting->in_string = byte == '"';
        return false;
    }
    quoting->in_string = quoting->is_escaped || byte != '"';
    quoting->is_escaped = !quoting->is_escaped && byte == '\\';
    return true;
}

/* Zeroed before the first element. */
struct qres_json_elements {
    struct qres_buffer piece; /* a separator and the element after it */
    struct qres_json_quoting quoting;
    uint64_t depth;
    bool has_value;
    bool is_complete; /* the piece is; the next call begins another */
};

/*
 * Moves bytes from the front of `text` to the piece, until one is exhausted or
 * the other complete. An overlong element yields several pieces. QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_json_elements_take(struct qres_json_elements *elements,
                                            struct qres_cell *text);

#endif
