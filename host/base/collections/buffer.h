/*
 * buffer.h: a growable byte buffer, and a view of bytes.
 *
 * Module: base/collections.
 */
#ifndef QRES_BUFFER_H
#define QRES_BUFFER_H

#include <stdbool.h>

#include "typed_array.h"

struct qres_cell {
    const uint8_t *text;
    size_t size;
};

static inline bool qres_cell_equals(struct qres_cell a, struct qres_cell b) {
    return a.size == b.size &&
           (a.size == 0 || memcmp(a.text, b.text, a.size) == 0);
}

/* Orders byte strings as memcmp does, the shorter first. */
int qres_cell_compare(struct qres_cell a, struct qres_cell b);

ARRAY_STRUCT(cell_array, struct qres_cell);

struct qres_buffer {
    uint8_t *data;
    size_t size;
    size_t capacity;
};

/* Appends; QRES_E_MEMORY leaves the buffer as it was. `bytes` may be NULL
 * to append room that the caller fills. */
QRES_MUST_CHECK int qres_buffer_put(struct qres_buffer *buffer,
                                    const void *bytes, size_t size);
QRES_MUST_CHECK int qres_buffer_varint(struct qres_buffer *buffer,
                                       uint64_t value);
/* Frees the memory and zeroes the struct; a zeroed one is empty. */
void qres_buffer_free(struct qres_buffer *buffer);

#endif
