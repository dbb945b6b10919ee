/*
 * text_layer.h: reversible conversions that make delimiters unambiguous.
 *
 * Module: text/encoding. Spec: spec/table.md 8.9.
 *
 * The table parser expects that an ASCII byte is an ASCII character. A layer
 * establishes this for any bytes, and needs no conversion table.
 */
#ifndef QRES_TEXT_LAYER_H
#define QRES_TEXT_LAYER_H

#include <stdbool.h>

#include "buffer.h"

/* The values are part of the format. */
enum text_layer {
    TEXT_LAYER_NONE,
    TEXT_LAYER_UTF16LE, /* stored as UTF-8 */
    TEXT_LAYER_UTF16BE,
    TEXT_LAYER_SHIFT_JIS,  /* `\` and `|` are replaced in second bytes */
    TEXT_LAYER_DOUBLE_BYTE /* the same for GBK and Big5 */
};
#define TEXT_LAYER_COUNT 5

/* For one direction. The caller zeroes it and sets `kind`. */
struct text_layer_state {
    uint8_t kind;
    bool is_second; /* the next byte is the second of a character */
    uint8_t held_size;
    uint8_t held[4]; /* an incomplete character */
};

/*
 * Append the next piece of a text to `out`: in its stored form, and in its
 * original form again. Pieces may end anywhere. Return 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int text_layer_apply(struct text_layer_state *layer,
                                     struct qres_cell text, bool is_last,
                                     struct qres_buffer *out);
QRES_MUST_CHECK int text_layer_remove(struct text_layer_state *layer,
                                      struct qres_cell text, bool is_last,
                                      struct qres_buffer *out);

/* Whether stored UTF-16 ends in half of a code unit. */
bool text_layer_ends_odd(struct qres_cell text);

#endif
