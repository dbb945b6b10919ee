/*
 * input_encoding.h: the character encoding of text that is compressed.
 *
 * Module: text/csv. Spec: spec/table.md 6.1 and 8.9.
 */
#ifndef QRES_INPUT_ENCODING_H
#define QRES_INPUT_ENCODING_H

#include "recoded_input.h"

#define INPUT_START_SIZE 65536

/* An input and its first bytes, which were read already. */
struct input_start {
    struct input *in;
    uint8_t *bytes; /* [INPUT_START_SIZE]; NULL: none were read */
    size_t size;
};

/* Zeroed, except for `text` if the user chose it. */
struct input_encoding {
    struct text_encoding text;
    struct input view; /* replaces the input if that is converted */
    char warning[ENCODING_WARNING_SIZE]; /* or "" */
};

/*
 * Finds the encoding of a new table. If the text needs a layer, `start` then
 * gives its stored form. Binary input is left alone.
 *
 *   is_text  in  whether the first bytes are text that is compatible with ASCII
 *   format   in  the newest version that the file may have; 0: any
 */
int input_encoding_detect(struct input_encoding *encoding,
                          struct input_start *start, bool is_text,
                          uint16_t format, struct fault *fault);
/* Makes `start` give converted text. */
int input_encoding_recode(struct input_encoding *encoding,
                          struct input_start *start, const struct recoding *how,
                          struct fault *fault);
void input_encoding_close(struct input_encoding *encoding);

#endif
