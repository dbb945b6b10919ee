/*
 * journal_record.h: encodes and parses the blocks and records of a journal.
 *
 * Module: radio/uplink. Spec: spec/uplink_journal.md 2, 3 and 5.
 */
#ifndef QRES_JOURNAL_RECORD_H
#define QRES_JOURNAL_RECORD_H

#include "uplink_receiver.h"

/* The values are part of the format. */
enum journal_record_kind {
    JOURNAL_STATE = 'S',
    JOURNAL_CONFIGURE = 'C',
    JOURNAL_PUT = 'U',
    JOURNAL_LEGACY_PUT = 'P', /* is read as JOURNAL_PUT */
    JOURNAL_END = 'E',
    JOURNAL_TIMEOUT = 'T',
    JOURNAL_FLUSH = 'F',
    JOURNAL_REJECTED = 'R',
    JOURNAL_IGNORED = 'I',
    JOURNAL_DURABLE = 'D'
};

/* A view. Members that a kind does not have are zero. */
struct journal_record {
    enum journal_record_kind kind;
    uint64_t record_count;     /* STATE and DURABLE */
    uint64_t message_count;    /* STATE */
    uint32_t device_max;       /* CONFIGURE */
    struct uplink_frame frame; /* PUT */
    const char *reason;        /* REJECTED */
    /* The saved receiver, NUL-terminated schemas, a message or a device. */
    struct qres_cell data;
};

static inline bool journal_record_is_message(enum journal_record_kind kind) {
    return kind == JOURNAL_PUT || kind == JOURNAL_REJECTED ||
           kind == JOURNAL_IGNORED;
}

/* Appends a record. Returns 0, or QRES_E_MEMORY with `out` unchanged. */
int journal_record_write(const struct journal_record *record,
                         struct qres_buffer *out);
/* Takes the first record off `rest`; false if it is missing or invalid. */
bool journal_record_next(struct qres_cell *rest, struct journal_record *record);

/*
 * Appends a block to a journal, after the file header if `journal` is empty.
 * Returns 0, or QRES_E_MEMORY with `journal` unchanged.
 */
int journal_add_block(struct qres_buffer *journal, struct qres_cell records);

/* What the accepted blocks of a journal contain. */
struct journal_contents {
    struct qres_buffer records; /* the caller frees it, also after an error */
    size_t accepted_size;       /* bytes of the file; 0 without a block */
    uint64_t message_count;
    uint64_t durable_count; /* records whose output is durable */
    bool is_damaged;        /* otherwise any further bytes are a torn append */
};

/* Returns 0, QRES_E_VERSION or QRES_E_MEMORY. Damage is not an error. */
int journal_parse(struct qres_cell journal, struct journal_contents *out,
                  struct fault *fault);

#endif
