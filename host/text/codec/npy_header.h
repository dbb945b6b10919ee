/*
 * npy_header.h: the header of a NumPy file of any shape and type.
 *
 * Module: text/codec. array.c implements it.
 */
#ifndef QRES_NPY_HEADER_H
#define QRES_NPY_HEADER_H

#include <stdbool.h>

#include "qres/base.h"

#define NPY_RANK_MAX 64 /* NumPy's limit */

struct npy_header {
    size_t size;    /* bytes before the elements */
    char descr[16]; /* the type, such as "<f4" */
    bool is_fortran;
    unsigned rank;
    uint64_t shape[NPY_RANK_MAX];
};

/*
 * Parses the start of a file of version 1 to 3. Returns 0, or QRES_E_DATA or
 * QRES_E_RANGE with a message in `problem`, which may be NULL.
 */
QRES_MUST_CHECK int npy_header_read(struct npy_header *header,
                                    const uint8_t *data, size_t size,
                                    const char **problem);

#endif
