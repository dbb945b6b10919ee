/*
 * uplink_records.h: encodes and parses the blocks and records of a journal.
 *
 * Module: protocol/frames. Spec: spec/uplink_journal.md 2, 3 and 5.
 */
#ifndef QRES_UPLINK_RECORDS_H
#define QRES_UPLINK_RECORDS_H

#include "uplink_receiver.h"

/* The values are part of the format. */
enum uplink_record_kind {
    UPLINK_RECORD_STATE = 'S',
    UPLINK_RECORD_CONFIGURE = 'C',
    UPLINK_RECORD_PUT = 'P',
    UPLINK_RECORD_FLUSH = 'F',
    UPLINK_RECORD_REJECTED = 'R',
    UPLINK_RECORD_IGNORED = 'I',
    UPLINK_RECORD_DURABLE = 'D'
};

/* A view. Members that a kind does not have are zero. */
struct uplink_record {
    enum uplink_record_kind kind;
    uint64_t record_count;     /* STATE and DURABLE */
    uint64_t message_count;    /* STATE */
    uint32_t device_max;       /* CONFIGURE */
    struct uplink_frame frame; /* PUT */
    const char *reason;        /* REJECTED */
    /* The saved receiver, the NUL-terminated schemas, or the message. */
    struct qres_cell data;
};

static inline bool uplink_record_is_message(enum uplink_record_kind kind) {
    return kind == UPLINK_RECORD_PUT || kind == UPLINK_RECORD_REJECTED ||
           kind == UPLINK_RECORD_IGNORED;
}

/* Appends a record. Returns 0, or QRES_E_MEMORY with `out` unchanged. */
int uplink_record_write(const struct uplink_record *record,
                        struct qres_buffer *out);
/* Takes the first record off `rest`; false if it is missing or invalid. */
bool uplink_record_next(struct qres_cell *rest, struct uplink_record *record);

/*
 * Appends a block to a journal, after the file header if `journal` is empty.
 * Returns 0, or QRES_E_MEMORY with `journal` unchanged.
 */
int uplink_records_add_block(struct qres_buffer *journal,
                             struct qres_cell records);

/* What the accepted blocks of a journal contain. */
struct uplink_records {
    struct qres_buffer records; /* the caller frees it, also after an error */
    size_t accepted_size;       /* bytes of the file; 0 without a block */
    uint64_t message_count;
    uint64_t durable_count; /* records whose output is durable */
    bool is_damaged;        /* otherwise any further bytes are a torn append */
};

/* Returns 0, QRES_E_VERSION or QRES_E_MEMORY. Damage is not an error. */
int uplink_records_read(struct qres_cell journal, struct uplink_records *out,
                        struct fault *fault);

#endif
