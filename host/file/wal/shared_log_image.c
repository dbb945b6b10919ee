/*
 * shared_log_image.c: builds the file of a log in memory, for a backup.
 *
 * Module: file/wal. Spec: spec/wal.md.
 */
#include "shared_log_image.h"

#include "shared_log_format.h"
#include "tail_link.h"

static int begin_image(struct shared_log_image *image) {
    const struct shared_log_header header = {(uint32_t)tail_link_make() | 1, 0};

    RETURN_IF_ERROR(
        qres_buffer_put(&image->bytes, NULL, SHARED_LOG_RING_OFFSET));
    memset(image->bytes.data, 0, SHARED_LOG_RING_OFFSET);
    shared_log_header_put(&header, image->bytes.data);
    shared_log_header_put(&header, image->bytes.data + SHARED_LOG_PAGE_SIZE);
    image->salt = header.salt;
    return QRES_OK;
}

int shared_log_image_add(struct shared_log_image *image,
                         const struct shared_log_record *records,
                         size_t count) {
    size_t size = 0;
    size_t at;

    if (image->bytes.size == 0) {
        RETURN_IF_ERROR(begin_image(image));
    }
    at = image->bytes.size;
    for (size_t i = 0; i < count; i++) {
        size += shared_log_record_size(&records[i]);
    }
    if (size > SHARED_LOG_SIZE_MAX - at) {
        return QRES_E_LIMIT;
    }
    RETURN_IF_ERROR(qres_buffer_put(&image->bytes, NULL, size));
    /* Each record is a commit, so that readers report a missing one. */
    for (size_t i = 0; i < count; i++) {
        shared_log_record_put(&records[i], image->salt, image->count++, 0,
                              image->bytes.data + at);
        at += shared_log_record_size(&records[i]);
    }
    return QRES_OK;
}
