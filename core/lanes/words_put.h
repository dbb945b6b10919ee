/*
 * words_put.h: what both forms of writing words share.
 *
 * Room: lanes. Spec: spec/format.md 5.14.
 */
#ifndef QRES_WORDS_PUT_H
#define QRES_WORDS_PUT_H

#include "lane_state.h"

/* A step writes at most three words a lane, and stores eight more. */
#define WORDS_PUT_MARGIN (2 * (3 * LANES_MAX + LANES_GROUP))

struct word_writer {
    uint8_t *data;
    size_t least;    /* offset that may not be passed */
    size_t position; /* of the last word written */
    int error;
};

/* What is asked of a token of a context, together. */
struct symbol {
    uint32_t reciprocal; /* of the frequency */
    uint32_t slots;      /* frequency, 16 bits, and the first of them */
};

#endif
