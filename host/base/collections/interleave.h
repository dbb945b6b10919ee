/*
 * interleave.h: turns columns of samples into rows.
 *
 * Module: base/collections.
 */
#ifndef QRES_INTERLEAVE_H
#define QRES_INTERLEAVE_H

#include <stddef.h>
#include <stdint.h>

struct sample_columns {
    const uint8_t *bytes;
    size_t stride; /* bytes from one column to the next */
    size_t width;  /* of a sample: 1, 2, 4 or 8 bytes */
    size_t count;
    size_t row_count;
};

/* Writes row_count * count samples. Neither side needs to be aligned. */
void interleave_samples(const struct sample_columns *columns, uint8_t *rows);

#endif
