/*
 * trainer.h: the prior by which given pages are smallest.
 *
 * Module: analysis/training. Spec: spec/format.md 5.11.
 *
 * A trainer keeps the bits of pages of 256 rows as level 1 predicts them. Each
 * bit's chance is the mean of a slow and a quick estimate. With the quick ones
 * held, what a slow one costs is a matter of its own byte alone: all 256 are
 * tried on all pages and the cheapest is taken; then the other way round, and
 * so on until nothing changes.
 */
#ifndef QRES_HOST_TRAINER_H
#define QRES_HOST_TRAINER_H

#include "qres/codec.h"

#define QRES_TRAINER_ROWS 256 /* of a page */

struct qres_trainer;

/*
 * Above `bits_max` bits, of 6 bytes, only every second page is kept, then every
 * fourth, and so on. Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_trainer_open(struct qres_trainer **trainer,
                                      size_t bits_max);
void qres_trainer_close(struct qres_trainer *trainer);

/*
 * Learns from a group, those of its columns that are numbers.
 *
 *   columns  in  [count] of the schema, with front ends and references
 *   cells    in  [count] each [rows]; NULL for a column of bytes
 *
 * Returns 0, QRES_E_ARG or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_trainer_learn(struct qres_trainer *trainer,
                                       const struct qres_column *columns,
                                       const int64_t *const *cells,
                                       uint32_t count, size_t rows);

/* Residuals that it saw, those of pages that are not kept too. */
uint64_t qres_trainer_residuals(const struct qres_trainer *trainer);

/* Trainers whose pages a prior is for. */
struct qres_trainer_choice {
    const struct qres_trainer *const *trainers; /* NULL: one left out */
    uint32_t count;
    uint8_t even;           /* 1: all count the same, 0: by their bits */
    const uint8_t *shipped; /* [QRES_PRIOR_SIZE] estimates without a bit */
    uint32_t worth; /* bits that a byte must save to differ from `shipped`:
                       what little data says by chance saves less */
};
/* Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int qres_trainer_fit(const struct qres_trainer_choice *choice,
                                     uint8_t prior[QRES_PRIOR_SIZE]);

#endif
