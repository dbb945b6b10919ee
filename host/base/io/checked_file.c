/*
 * checked_file.c: state files that end with a checksum.
 *
 * Module: base/io. Spec: spec/database_catalog.md.
 */
#include "state_file.h"

#include <inttypes.h>
#include <stdio.h>

#include "fault.h"
#include "qres/hash.h"

#define SEAL_LINE_FORMAT "%08" PRIx32 "\n"
#define SEAL_LINE_SIZE   9

int checked_file_seal(struct qres_buffer *text) {
    return state_file_print(text, SEAL_LINE_FORMAT,
                            qres_crc32c(0, text->data, text->size));
}

bool checked_file_unseal(struct qres_cell *text) {
    char expected[SEAL_LINE_SIZE + 1];

    if (text->size <= SEAL_LINE_SIZE) {
        return false;
    }
    text->size -= SEAL_LINE_SIZE;
    (void)snprintf(expected, sizeof expected, SEAL_LINE_FORMAT,
                   qres_crc32c(0, text->text, text->size));
    return memcmp(expected, text->text + text->size, SEAL_LINE_SIZE) == 0;
}

int checked_file_read(const char *path, const char *magic,
                      struct qres_buffer *payload, struct fault *fault) {
    size_t start = strlen(magic);
    struct qres_cell body;

    RETURN_IF_ERROR(state_file_read(path, payload, fault));
    if (payload->data == NULL) {
        return QRES_OK;
    }
    body = qres_buffer_view(payload);
    if (!checked_file_unseal(&body) || body.size < start ||
        memcmp(body.text, magic, start) != 0) {
        qres_buffer_free(payload);
        return QRES_E_DATA;
    }
    payload->size = body.size - start;
    memmove(payload->data, payload->data + start, payload->size);
    payload->data[payload->size] = '\0';
    return QRES_OK;
}

int checked_file_write(const char *path, const char *magic,
                       struct qres_cell payload, struct fault *fault) {
    struct qres_buffer bytes = {0};
    int result;

    result = qres_buffer_put(&bytes, magic, strlen(magic)) != QRES_OK ||
                     qres_buffer_put(&bytes, payload.text, payload.size) !=
                         QRES_OK ||
                     checked_file_seal(&bytes) != QRES_OK
                 ? fault_memory(fault)
                 : state_file_write(path, 0, qres_buffer_view(&bytes), fault);
    qres_buffer_free(&bytes);
    return result;
}
