/*
 * recoded_input.h: an input that is converted to another encoding when read.
 *
 * Module: text/encoding.
 */
#ifndef QRES_RECODED_INPUT_H
#define QRES_RECODED_INPUT_H

#include "input.h"
#include "text_encoding.h"

enum recoding_goal {
    /* Applies only the layer `to.layer`, so that the input can be restored. */
    RECODING_EXACT,
    /*
     * Converts to `to`. Text whose encoding is doubtful keeps its bytes. If
     * `to` lacks a character, reading fails with QRES_E_DATA.
     */
    RECODING_CONVERT,
    /* Converts only UTF-8, and leaves lines with such a character unchanged. */
    RECODING_LENIENT
};

struct recoding {
    enum recoding_goal goal;
    struct text_encoding from; /* zeroed: guessed when needed */
    struct text_encoding to;
};

/*
 * Replaces `input` by its converted text, which input_close() releases.
 * `before` has the bytes that were already read from it, from its start. The
 * size of an input that can seek is exact only for RECODING_EXACT.
 */
int input_recode(struct input *input, struct qres_cell before,
                 const struct recoding *how, struct fault *fault);
/* The original bytes that were read; `otherwise` if it is not recoded. */
uint64_t recoded_original_size(const struct input *input, uint64_t otherwise);
/* The name of the encoding that text was converted from so far, or NULL. */
const char *recoded_from(const struct input *input,
                         char name[ENCODING_NAME_SIZE]);

/*
 * Sets the kind and layer of `encoding`, which is zeroed or the user's choice,
 * if the first bytes of a file are UTF-16. Returns QRES_E_ARG if they have
 * the other byte order than the choice.
 */
int text_encoding_find_utf16(struct text_encoding *encoding,
                             struct qres_cell first, struct fault *fault);

#endif
