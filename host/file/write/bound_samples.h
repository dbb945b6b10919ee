/*
 * bound_samples.h: samples rounded within their bounds.
 *
 * Module: file/write.
 */
#ifndef QRES_FILE_BOUND_SAMPLES_H
#define QRES_FILE_BOUND_SAMPLES_H

#include "packer.h"

struct bound_samples {
    struct qres_quantum *quanta; /* [columns] */
    uint32_t columns;
    uint8_t *peeked;
    uint8_t *notes; /* [columns][BOUND_NOTE_SIZE] */
};

/* Front ends and notes of the columns; job->before then holds more. */
int bound_samples_open(struct bound_samples *samples, struct pack_job *job,
                       struct pack_counts *counts, struct qres_column *columns,
                       uint32_t count, struct fault *fault);
/* Rounds interleaved rows in place. */
void bound_samples_round(const struct bound_samples *samples, uint8_t *rows,
                         size_t count);
void bound_samples_close(struct bound_samples *samples);

#endif
