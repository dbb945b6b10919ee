/*
 * buffer.h: a growable byte buffer.
 *
 * Module: base/collections.
 */
#ifndef QRES_BUFFER_H
#define QRES_BUFFER_H

#include "byte_view.h"
#include "typed_array.h"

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
/* Appends the size as a varint, and then the bytes. */
QRES_MUST_CHECK int qres_buffer_put_sized(struct qres_buffer *buffer,
                                          const void *bytes, size_t size);
/* Frees the memory and zeroes the struct; a zeroed one is empty. */
void qres_buffer_free(struct qres_buffer *buffer);

/* Valid until the buffer changes. */
static inline struct qres_cell
qres_buffer_view(const struct qres_buffer *buffer) {
    return (struct qres_cell){buffer->data, buffer->size};
}

#endif
