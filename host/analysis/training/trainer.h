/*
 * trainer.h: trains genes, and the priors of a fleet's predictors.
 *
 * Module: analysis/training.
 */
#ifndef QRES_HOST_TRAINER_H
#define QRES_HOST_TRAINER_H

#include <stddef.h>
#include <stdint.h>

#include "compress_job.h"

/* ==== Trainer (trainer.c) ================================================= */

/*
 * The prior by which given pages are smallest. Spec: spec/format.md 5.11.
 *
 * A trainer keeps the bits of pages of 256 rows as level 1 predicts them. Each
 * bit's chance is the mean of a slow and a quick estimate. With the quick ones
 * held, what a slow one costs is a matter of its own byte alone: all 256 are
 * tried on all pages and the cheapest is taken; then the other way round, and
 * so on until nothing changes.
 */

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

/* ==== Training state (fit.c) ============================================== */

/* What a trainer keeps. */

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

/* ==== Fleet priors (fleet.c) ============================================== */

/*
 * The prior of a fleet, from the files of its devices. Spec: spec/format.md
 * 5.11.
 */

/* Filled in are `known` and `input`; the rest is 0. */
struct fleet {
    const struct qres_prior *known; /* of .qres files that name it, or NULL */
    struct input_choice input;      /* how other files are read */
    struct qres_trainer *trainer;
    uint64_t rows;                 /* learned from */
    ARRAY(int64_t) cells;          /* of a group, column after column */
    ARRAY(const int64_t *) starts; /* of the columns */
};

/*
 * Learns from a file. One that is not a .qres file yet is coded into a scratch
 * file first.
 */
int fleet_learn(struct fleet *fleet, const char *path, struct fault *fault);
/* QRES_E_DATA: it saw too little to know more than the shipped prior. */
int fleet_fit(const struct fleet *fleet, uint8_t prior[QRES_PRIOR_SIZE],
              struct fault *fault);
void fleet_free(struct fleet *fleet);

#endif
