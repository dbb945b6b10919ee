/*
 * checked_file.c: binary state files with a magic number and a checksum.
 *
 * Module: base/io. Spec: spec/deletion.md 1.
 */
#include "checked_file.h"

#include "qres/bits.h"
#include "qres/hash.h"

int checked_file_read(const char *path, const char *magic,
                      struct qres_buffer *payload, struct fault *fault) {
    size_t start = strlen(magic) + sizeof(uint32_t);

    RETURN_IF_ERROR(state_file_read(path, payload, fault));
    if (payload->data == NULL) {
        return QRES_OK;
    }
    if (payload->size < start ||
        memcmp(payload->data, magic, strlen(magic)) != 0 ||
        qres_load32(payload->data + strlen(magic)) !=
            qres_crc32c(0, payload->data + start, payload->size - start)) {
        qres_buffer_free(payload);
        return QRES_E_DATA;
    }
    payload->size -= start;
    memmove(payload->data, payload->data + start, payload->size + 1);
    return QRES_OK;
}

int checked_file_write(const char *path, const char *magic,
                       struct qres_cell payload, struct fault *fault) {
    struct qres_buffer bytes = {0};
    uint8_t sum[sizeof(uint32_t)];
    int result;

    qres_store32(sum, qres_crc32c(0, payload.text, payload.size));
    result =
        qres_buffer_put(&bytes, magic, strlen(magic)) != QRES_OK ||
                qres_buffer_put(&bytes, sum, sizeof sum) != QRES_OK ||
                qres_buffer_put(&bytes, payload.text, payload.size) != QRES_OK
            ? fault_memory(fault)
            : state_file_write(path, 0, qres_buffer_view(&bytes), fault);
    qres_buffer_free(&bytes);
    return result;
}
