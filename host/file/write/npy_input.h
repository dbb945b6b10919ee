/*
 * npy_input.h: a NumPy file of any layout as little-endian rows.
 *
 * Module: file/write. Spec: spec/table.md 5.
 */
#ifndef QRES_NPY_INPUT_H
#define QRES_NPY_INPUT_H

#include "array.h"
#include "packer.h"

struct npy_input {
    struct input view; /* the original header, then little-endian rows */
    const struct qres_array *array;
    struct input stored; /* the file as it is; can seek */
    struct output spool; /* holds it if the original input cannot seek */
    uint8_t *block;      /* converted rows, [block_rows] at most */
    uint8_t *column;     /* Fortran order: the block by columns */
    size_t block_rows;
    uint64_t block_offset; /* of the block, in bytes after the header */
    size_t block_size;
};

/*
 * Redirects `job`, whose first bytes contain the header of `array`, to the
 * converted view. `input` must not move, and `array` must outlive it. A pipe or
 * gzip stream is first copied to a temporary file, so memory use is bounded.
 * Call npy_input_close after an error too.
 *
 * Returns 0, QRES_E_END or QRES_E_DATA if the file is shorter or longer than
 * its header states, QRES_E_IO or QRES_E_MEMORY.
 */
int npy_input_open(struct npy_input *input, const struct qres_array *array,
                   struct pack_job *job, struct fault *fault);
void npy_input_close(struct npy_input *input);

#endif
