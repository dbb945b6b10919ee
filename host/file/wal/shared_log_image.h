/*
 * shared_log_image.h: builds the file of a log in memory, for a backup.
 *
 * Module: file/wal. Spec: spec/wal.md.
 */
#ifndef QRES_SHARED_LOG_IMAGE_H
#define QRES_SHARED_LOG_IMAGE_H

#include "shared_log.h"

/* Zeroed is empty. The caller frees `bytes`. */
struct shared_log_image {
    struct qres_buffer bytes;
    uint32_t salt;
    uint64_t count;
};

/* Adds all records, or none with QRES_E_LIMIT if they exceed a log's size. */
int shared_log_image_add(struct shared_log_image *image,
                         const struct shared_log_record *records, size_t count);

#endif
