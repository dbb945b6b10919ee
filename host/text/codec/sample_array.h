/*
 * sample_array.h: raw arrays of samples and NumPy files.
 *
 * Module: text/codec.
 */
#ifndef QRES_HOST_SAMPLE_ARRAY_H
#define QRES_HOST_SAMPLE_ARRAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "qres/file.h"

/* ==== Array (array.c) ===================================================== */

/*
 * Arrays of samples: raw interleaved bytes and NumPy files. Spec: spec/table.md
 * 5.
 *
 * Samples are little-endian and interleaved: row by row, one sample a
 * channel. A NumPy array of one dimension is one channel, of two
 * dimensions rows by channels. Big-endian and Fortran-order files are converted
 * to that layout, and back when they are restored.
 */

#define QRES_ARRAY_HEAD_MAX (1u << 16) /* bytes of a NumPy header */
/* The first format version with big-endian and Fortran-order arrays. */
#define QRES_ARRAY_FORMAT_LAYOUTS QRES_FORMAT(1, 2)

struct qres_array {
    enum qres_type type;
    uint32_t channels;
    uint64_t rows;           /* as the header says; raw: 0, until the end */
    bool flat;               /* NumPy: one dimension, "(rows,)" */
    bool is_big_endian;      /* NumPy: the file's byte order */
    bool is_fortran;         /* NumPy: the file is column-major */
    struct qres_buffer head; /* NumPy: the header's bytes as they are */
};

/*
 * Reads the header of a NumPy file (versions 1 to 3) from its first bytes.
 *
 *   array    out              to be freed with qres_array_free
 *   data     in   [size]      at least QRES_ARRAY_HEAD_MAX bytes, or all
 *   problem  out  may be NULL  a sentence for people; set on an error
 *
 * Returns 0, or
 *   QRES_E_DATA   no NumPy file, or a malformed header
 *   QRES_E_RANGE  a type without numbers, more than two dimensions or
 *                 QRES_COLUMNS_MAX channels
 *   QRES_E_MEMORY
 */
QRES_MUST_CHECK int qres_array_read_npy(struct qres_array *array,
                                        const uint8_t *data, size_t size,
                                        const char **problem);
/*
 * Appends a version 1 header for type, layout and shape, as NumPy writes
 * it: padded to a multiple of 64 bytes.
 */
QRES_MUST_CHECK int qres_array_write_npy(const struct qres_array *array,
                                         struct qres_buffer *out);
/* The array as bytes, and back with its header byte for byte; without head
 * it is raw. Unpack: QRES_E_DATA, QRES_E_END or QRES_E_LIMIT. */
QRES_MUST_CHECK int qres_array_pack(const struct qres_array *array,
                                    struct qres_buffer *out);
QRES_MUST_CHECK int qres_array_unpack(struct qres_array *array,
                                      const uint8_t *data, size_t size);
void qres_array_free(struct qres_array *array);

/* Bytes of one row. */
size_t qres_array_row_size(const struct qres_array *array);
/* Whether the file's layout differs from little-endian rows. */
bool qres_array_is_converted(const struct qres_array *array);
/* Converts samples to or from the file's byte order, in place. */
void qres_array_swap_bytes(const struct qres_array *array, uint8_t *samples,
                           size_t size);

/* ==== NumPy header ======================================================== */

/* The header of a NumPy file of any shape and type. array.c implements it. */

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
