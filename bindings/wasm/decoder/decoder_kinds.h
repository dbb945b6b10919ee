/*
 * decoder_kinds.h: which columns of a table the decoder reads.
 *
 * Bindings: wasm, decoder.
 */
#ifndef QRES_DECODER_KINDS_H
#define QRES_DECODER_KINDS_H

#include "fault.h"
#include "file_meanings.h"

enum decoder_kind { KIND_NUMBER, KIND_TIME, KIND_OTHER };

struct decoder_kinds {
    struct file_meanings meanings;
    uint8_t *of;          /* [count] enum decoder_kind, once decided */
    char *letters;        /* [count] see fields_note.c; or 0 */
    uint32_t count;       /* columns */
    bool has_group;       /* one was taken */
    bool are_times_given; /* by a note that says which columns they are */
    int time_column; /* in that note: 1 + the only one; -1: several; 0: none */
};

/* Takes in a chunk that `reader` gave; QRES_E_MEMORY. */
int decoder_kinds_take(struct decoder_kinds *kinds, struct file_reader *reader,
                       const struct file_chunk *chunk, struct fault *fault);
void decoder_kinds_decide(struct decoder_kinds *kinds);
void decoder_kinds_close(struct decoder_kinds *kinds);

#endif
