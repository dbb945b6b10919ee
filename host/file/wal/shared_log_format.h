/*
 * shared_log_format.h: the header and the records of a recorder's log.
 *
 * Module: file/wal. Spec: spec/wal.md 2 and 3. Internal to the module.
 */
#ifndef QRES_SHARED_LOG_FORMAT_H
#define QRES_SHARED_LOG_FORMAT_H

#include "shared_log.h"

/* Part of the format. */
#define SHARED_LOG_PAGE_SIZE   ((size_t)4096)
#define SHARED_LOG_RING_OFFSET (2 * SHARED_LOG_PAGE_SIZE)
#define SHARED_LOG_SIZE_MAX    ((size_t)64 << 20)
#define SHARED_LOG_HEADER_SIZE 24
#define SHARED_LOG_EXTENT_SIZE 12
#define SHARED_LOG_FRAME_SIZE  38
#define SHARED_LOG_NAME_MAX    255
#define SHARED_LOG_RECORD_MAX                                                  \
    (SHARED_LOG_FRAME_SIZE + SHARED_LOG_NAME_MAX + SHARED_LOG_PAYLOAD_MAX)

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

#endif
