/*
 * quick_stream.h: streams of up to QUICK_TILE unsigned 32-bit values.
 *
 * Module: quick. Spec: spec/quick.md 4.
 */
#ifndef QRES_QUICK_STREAM_H
#define QRES_QUICK_STREAM_H

#include "quick_kernels.h"

struct quick_stream_writer {
    struct quick_blocks blocks;
    uint32_t zeros[QUICK_BLOCKS];
    uint32_t gaps[QUICK_TILE];
    uint8_t unary[QUICK_UNARY_MAX + 8];
    const struct quick_write_kernels *kernels;
};

struct quick_stream_reader {
    struct quick_blocks blocks;
    uint32_t gaps[QUICK_TILE];
    uint32_t nonzeros[QUICK_TILE];
    uint8_t ends[1 + 8 * QUICK_UNARY_MAX];
    const struct quick_read_kernels *kernels;
};

/* Writes `count` values. Overwrites them, and their padding to whole blocks. */
void qres_quick_stream_write(struct quick_stream_writer *writer,
                             uint32_t *values, size_t count,
                             struct qres_writer *out);

/* Reads `count` values, padded with zeros to whole blocks, or sets
 * in->error. */
void qres_quick_stream_read(struct quick_stream_reader *reader,
                            struct qres_reader *in, size_t count,
                            uint32_t *values);

/* Sets in->error unless `is_valid`; returns whether reading can continue. */
static inline int quick_require(struct qres_reader *in, int is_valid) {
    if (!is_valid && in->error == QRES_OK) {
        in->error = QRES_E_DATA;
    }
    return in->error == QRES_OK;
}

/* Reads a varint of at most `limit`; returns 0 after an error. */
static inline uint32_t quick_read_number(struct qres_reader *in,
                                         uint32_t limit) {
    uint64_t value = in->position < in->size && in->data[in->position] < 128
                         ? in->data[in->position++]
                         : qres_reader_varint(in);

    return quick_require(in, value <= limit) ? (uint32_t)value : 0;
}

#endif
