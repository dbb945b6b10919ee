/*
 * shared_log_format.c: the header and the records of a recorder's log.
 *
 * Module: file/wal. Spec: spec/wal.md 2 and 3.
 */
#include "file_wal_private.h"

#include <string.h>

#include "qres/hash.h"

#define VERSION 2

static const uint8_t magic[] = {'Q', 'R', 'E', 'S', 'W', 'A', 'L'};

enum header_offset {
    HEADER_VERSION = 7,
    HEADER_SALT = 8,
    HEADER_FIRST = 12,
    HEADER_SUM = 20
};

enum frame_offset {
    FRAME_SUM = 4,
    FRAME_NUMBER = 8,
    FRAME_POSITION = 16,
    FRAME_INDEX = 24,
    FRAME_PAYLOAD_SIZE = 28,
    FRAME_PAYLOAD_SUM = 32,
    FRAME_KIND = 36,
    FRAME_NAME_SIZE = 37
};

void shared_log_header_put(const struct shared_log_header *header,
                           uint8_t out[SHARED_LOG_HEADER_SIZE]) {
    memcpy(out, magic, sizeof magic);
    out[HEADER_VERSION] = VERSION;
    qres_store32(out + HEADER_SALT, header->salt);
    qres_store64(out + HEADER_FIRST, header->first);
    qres_store32(out + HEADER_SUM, qres_crc32c(0, out, HEADER_SUM));
}

int shared_log_header_read(const uint8_t bytes[SHARED_LOG_HEADER_SIZE],
                           struct shared_log_header *header) {
    if (memcmp(bytes, magic, sizeof magic) != 0 ||
        qres_load32(bytes + HEADER_SUM) != qres_crc32c(0, bytes, HEADER_SUM)) {
        return QRES_E_DATA;
    }
    header->salt = qres_load32(bytes + HEADER_SALT);
    header->first = qres_load64(bytes + HEADER_FIRST);
    return bytes[HEADER_VERSION] == VERSION || bytes[HEADER_VERSION] == 1
               ? QRES_OK
               : QRES_E_VERSION;
}

void shared_log_extent_put(struct shared_log_extent extent,
                           uint8_t out[SHARED_LOG_EXTENT_SIZE]) {
    qres_store32(out, extent.begin);
    qres_store32(out + 4, extent.end);
    qres_store32(out + 8, qres_crc32c(0, out, 8));
}

struct shared_log_extent
shared_log_extent_read(const uint8_t bytes[SHARED_LOG_EXTENT_SIZE]) {
    const struct shared_log_extent all = {SHARED_LOG_RING_OFFSET,
                                          SHARED_LOG_SIZE_MAX};
    const struct shared_log_extent extent = {qres_load32(bytes),
                                             qres_load32(bytes + 4)};

    return qres_load32(bytes + 8) == qres_crc32c(0, bytes, 8) &&
                   extent.begin <= all.end && extent.end >= all.begin
               ? extent
               : all;
}

size_t shared_log_record_size(const struct shared_log_record *record) {
    return SHARED_LOG_FRAME_SIZE + strlen(record->name) + record->payload.size;
}

static uint32_t frame_sum(const uint8_t *frame) {
    return qres_crc32c(0, frame + FRAME_NUMBER,
                       (size_t)SHARED_LOG_FRAME_SIZE - FRAME_NUMBER +
                           frame[FRAME_NAME_SIZE]);
}

void shared_log_record_put(const struct shared_log_record *record,
                           uint32_t salt, uint64_t number, uint32_t index,
                           uint8_t *out) {
    const struct qres_cell payload = record->payload;
    size_t name_size = strlen(record->name);

    QRES_ASSERT(name_size <= SHARED_LOG_NAME_MAX);
    QRES_ASSERT(payload.size != 0 && payload.size <= SHARED_LOG_PAYLOAD_MAX);
    qres_store32(out, salt);
    qres_store64(out + FRAME_NUMBER, number);
    qres_store64(out + FRAME_POSITION, record->position);
    qres_store32(out + FRAME_INDEX, index);
    qres_store32(out + FRAME_PAYLOAD_SIZE, (uint32_t)payload.size);
    qres_store32(out + FRAME_PAYLOAD_SUM,
                 qres_crc32c(0, payload.text, payload.size));
    out[FRAME_KIND] = record->kind;
    out[FRAME_NAME_SIZE] = (uint8_t)name_size;
    memcpy(out + SHARED_LOG_FRAME_SIZE, record->name, name_size);
    memcpy(out + SHARED_LOG_FRAME_SIZE + name_size, payload.text, payload.size);
    qres_store32(out + FRAME_SUM, frame_sum(out));
}

bool shared_log_frame_read(struct qres_cell bytes,
                           const struct shared_log_header *header,
                           struct shared_log_frame *frame) {
    const uint8_t *at = bytes.text;
    size_t name_size;
    size_t payload_size;

    if (bytes.size < SHARED_LOG_FRAME_SIZE || qres_load32(at) != header->salt) {
        return false;
    }
    name_size = at[FRAME_NAME_SIZE];
    payload_size = qres_load32(at + FRAME_PAYLOAD_SIZE);
    frame->number = qres_load64(at + FRAME_NUMBER);
    frame->index = qres_load32(at + FRAME_INDEX);
    frame->size = SHARED_LOG_FRAME_SIZE + name_size + payload_size;
    if (frame->number < header->first || frame->index > frame->number ||
        payload_size > SHARED_LOG_PAYLOAD_MAX || frame->size > bytes.size ||
        qres_load32(at + FRAME_SUM) != frame_sum(at)) {
        return false;
    }
    frame->payload_sum = qres_load32(at + FRAME_PAYLOAD_SUM);
    memcpy(frame->name, at + SHARED_LOG_FRAME_SIZE, name_size);
    frame->name[name_size] = '\0';
    frame->record = (struct shared_log_record){
        at[FRAME_KIND],
        frame->name,
        qres_load64(at + FRAME_POSITION),
        {at + SHARED_LOG_FRAME_SIZE + name_size, payload_size}};
    return true;
}
