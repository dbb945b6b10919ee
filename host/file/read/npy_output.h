/*
 * npy_output.h: little-endian rows as the samples of a NumPy file.
 *
 * Module: file/read. Spec: spec/table.md 5.
 */
#ifndef QRES_NPY_OUTPUT_H
#define QRES_NPY_OUTPUT_H

#include "array.h"
#include "output.h"

/* Zeroed: rows are written unchanged. */
struct npy_output {
    struct qres_array array; /* set by the caller; freed with the output */
    /* Fortran order: each batch of rows so far, column by column. */
    struct output spool;
    ARRAY(size_t) batch_rows; /* of each batch */
    struct qres_buffer column;
    uint64_t row_count;
    bool has_spool;
};

/*
 * Writes `count` rows of `row_size` bytes in the array's byte order; `rows` may
 * be modified. Rows of a Fortran-order array are held until npy_output_finish:
 * in memory if the array is small, otherwise in a temporary file.
 */
int npy_output_write(struct npy_output *output, uint8_t *rows, size_t count,
                     size_t row_size, struct output *out, struct fault *fault);
/* Writes the rows that were held. */
int npy_output_finish(struct npy_output *output, struct output *out,
                      struct fault *fault);
void npy_output_close(struct npy_output *output);

#endif
