/*
 * step_decoder.h: the state of a transformed page that is being decoded.
 *
 * Module: transform. Spec: spec/transforms.md.
 */
#ifndef QRES_STEP_DECODER_H
#define QRES_STEP_DECODER_H

#include "sequence.h"

struct step_decoder {
    struct page_frame frame;
    uint64_t cost;         /* of the steps so far */
    struct qres_reader in; /* its error is that of the page */
    unsigned step_count;
    uint8_t kind_bits; /* of a step's head */
    uint8_t level_end;
    uint8_t needs_signal;
};

/*
 * Restores a sequence from a step's parameters and children. `sequence` is a
 * copy that the step may change to describe a child. Returns 0 if the data is
 * invalid. A step allocates at most 16 bytes per value.
 */
typedef int step_inverse(struct step_decoder *decoder,
                         const struct tree_step *step,
                         struct sequence *sequence);

extern step_inverse *const qres_step_inverses[QRES_TRANSFORM_COUNT];

/* Decodes the next step and its children. Returns 0 on failure. */
int qres_step_decode(struct step_decoder *decoder,
                     const struct sequence *sequence);

#endif
