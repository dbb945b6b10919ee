/*
 * buffer.c: bytes that grow.
 *
 * Module: base/collections.
 */
#include "base_collections.h"

#include <stdlib.h>
#include <string.h>

#include "qres/bits.h"

int qres_buffer_put(struct qres_buffer *buffer, const void *bytes,
                    size_t size) {
    QRES_ASSERT(buffer->size <= buffer->capacity);
    if (size > buffer->capacity - buffer->size &&
        array_grow(&buffer->data, &buffer->capacity, buffer->size, size, 1) !=
            QRES_OK) {
        return QRES_E_MEMORY;
    }
    if (bytes != NULL && size != 0) {
        memcpy(buffer->data + buffer->size, bytes, size);
    }
    buffer->size += size;
    return QRES_OK;
}

int qres_buffer_varint(struct qres_buffer *buffer, uint64_t value) {
    uint8_t bytes[QRES_VARINT_MAX];
    struct qres_writer writer;

    qres_writer_init(&writer, bytes, sizeof bytes);
    qres_writer_varint(&writer, value);
    return qres_buffer_put(buffer, bytes, writer.position);
}

int qres_buffer_put_sized(struct qres_buffer *buffer, const void *bytes,
                          size_t size) {
    int result = qres_buffer_varint(buffer, size);

    return result == QRES_OK ? qres_buffer_put(buffer, bytes, size) : result;
}

void qres_buffer_free(struct qres_buffer *buffer) {
    free(buffer->data);
    memset(buffer, 0, sizeof *buffer);
}
