/*
 * fit.h: what a trainer keeps.
 *
 * Module: analysis/training.
 */
#ifndef QRES_HOST_FIT_H
#define QRES_HOST_FIT_H

#include "trainer.h"
#include "typed_array.h"

/* A bit, and the estimates that its chance is the mean of. */
struct seen_bit {
    uint16_t slow;
    uint16_t quick; /* QRES_RESIDUAL_NONE: the slow one alone */
    uint8_t bit;
    uint8_t is_first; /* of a page */
};

struct qres_trainer {
    ARRAY(struct seen_bit) bits;
    size_t bits_max;
    uint64_t residuals;
    uint64_t pages;
    uint64_t stride; /* one page of so many is kept */
    uint8_t is_first;
    uint8_t is_kept;
    ARRAY(int16_t) signals; /* of a page of each column */
    uint64_t work[QRES_PAGE_WORK_SIZE(QRES_TRAINER_ROWS) / 8 + 1];
};

#endif
