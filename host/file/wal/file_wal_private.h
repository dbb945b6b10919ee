/*
 * file_wal_private.h: declarations that only this module uses.
 *
 * Module: file/wal. Other modules include file_wal.h.
 */
#ifndef QRES_HOST_FILE_WAL_PRIVATE_H
#define QRES_HOST_FILE_WAL_PRIVATE_H

#include "file_wal.h"

struct append_job;

#define TAIL_LINE_SIZE 64 /* of the header; part of the format */

/* ==== Shared log format (shared_log_format.c) ============================= */

struct shared_log_header {
    uint32_t salt;
    uint64_t first; /* records with lower numbers are checkpointed */
};

/* What precedes the payload of a record. */
struct shared_log_frame {
    uint64_t number;
    uint32_t index; /* in its commit */
    uint32_t payload_sum;
    size_t size; /* of the whole record */
    char name[SHARED_LOG_NAME_MAX + 1];
    struct shared_log_record record;
};

void shared_log_header_put(const struct shared_log_header *header,
                           uint8_t out[SHARED_LOG_HEADER_SIZE]);
/* Returns 0, QRES_E_DATA or QRES_E_VERSION. */
int shared_log_header_read(const uint8_t bytes[SHARED_LOG_HEADER_SIZE],
                           struct shared_log_header *header);

/* The offsets of the live records. It wraps around unless begin < end. */
struct shared_log_extent {
    uint32_t begin;
    uint32_t end;
};

void shared_log_extent_put(struct shared_log_extent extent,
                           uint8_t out[SHARED_LOG_EXTENT_SIZE]);
/* The whole ring if the bytes are not intact. */
struct shared_log_extent
shared_log_extent_read(const uint8_t bytes[SHARED_LOG_EXTENT_SIZE]);

size_t shared_log_record_size(const struct shared_log_record *record);
/* `out` has room for shared_log_record_size() bytes. */
void shared_log_record_put(const struct shared_log_record *record,
                           uint32_t salt, uint64_t number, uint32_t index,
                           uint8_t *out);
/*
 * Whether `bytes` begin with a record of this log whose frame is intact and
 * whose number is at least header->first. The payload is not verified.
 */
bool shared_log_frame_read(struct qres_cell bytes,
                           const struct shared_log_header *header,
                           struct shared_log_frame *frame);

/* ==== Tail link (tail_link.c) ============================================= */

/* Collects the records of a tail. A path outside an archive has none. */
int tail_link_collect(const char *path, uint64_t link,
                      struct qres_buffer *records, struct fault *fault);
/*
 * Appends to `text` what it lacks of them, and sets `begin` to the first byte
 * that they cover. Returns 0, QRES_E_MEMORY, or QRES_E_DATA if it completed the
 * text although rows were missing.
 */
int tail_link_apply(const struct qres_buffer *records, struct qres_buffer *text,
                    size_t *begin);

/* ==== WAL batches (wal_batches.c) ========================================= */

/* Encodes such lines as a new file, or as rows of the file of `job`. */
int wal_batches_pack(struct qres_cell lines, struct append_job *job,
                     struct pack_job *next, struct fault *fault);

#endif
