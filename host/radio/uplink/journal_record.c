/*
 * journal_record.c: encodes and parses the blocks and records of a journal.
 *
 * Module: radio/uplink. Spec: spec/uplink_journal.md 2, 3 and 5.
 */
#include "uplink_receiver.h"

#include <string.h>

#include "qres/hash.h"

#define JOURNAL_VERSION    1
#define FILE_HEADER_SIZE   8
#define BLOCK_HEADER_SIZE  12
#define RECORD_HEADER_SIZE 5
#define PUT_INTEGERS_SIZE  22 /* the most of any record */

static const uint8_t file_header[FILE_HEADER_SIZE] = {
    'Q', 'R', 'E', 'S', 'U', 'P', 'J', JOURNAL_VERSION};

/* Appends all pieces or none. */
static int put_pieces(struct qres_buffer *out, const struct qres_cell *pieces,
                      size_t count) {
    size_t before = out->size;

    for (size_t i = 0; i < count; i++) {
        if (pieces[i].size != 0 &&
            qres_buffer_put(out, pieces[i].text, pieces[i].size) != QRES_OK) {
            out->size = before;
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

/* ---- records ------------------------------------------------------------ */

/* The size of the integers at the start of a body. */
static size_t size_of_integers(enum journal_record_kind kind) {
    return kind == JOURNAL_STATE        ? 16
           : kind == JOURNAL_PUT        ? PUT_INTEGERS_SIZE
           : kind == JOURNAL_LEGACY_PUT ? 9
           : kind == JOURNAL_DURABLE    ? 8
           : kind == JOURNAL_CONFIGURE  ? 4
                                        : 0;
}

int journal_record_write(const struct journal_record *record,
                         struct qres_buffer *out) {
    enum journal_record_kind kind =
        record->kind == JOURNAL_PUT &&
                record->frame.stamp == UPLINK_STAMP_LEGACY
            ? JOURNAL_LEGACY_PUT
            : record->kind;
    uint8_t head[RECORD_HEADER_SIZE + PUT_INTEGERS_SIZE] = {(uint8_t)kind};
    uint8_t *integers = head + RECORD_HEADER_SIZE;
    size_t size = size_of_integers(kind);
    struct qres_cell pieces[3] = {
        {head, RECORD_HEADER_SIZE + size}, {NULL, 0}, record->data};

    if (record->kind == JOURNAL_PUT) {
        qres_store64(integers, (uint64_t)record->frame.time_ns);
        integers[8] = (uint8_t)record->frame.device.size;
        integers[9] = (uint8_t)record->frame.stamp;
        qres_store64(integers + 10, record->frame.identity.eui);
        qres_store32(integers + 18, record->frame.identity.application);
        pieces[1] = record->frame.device;
        pieces[2] = record->frame.bytes;
    } else if (record->kind == JOURNAL_REJECTED) {
        pieces[1] = (struct qres_cell){(const uint8_t *)record->reason,
                                       strlen(record->reason) + 1};
    } else if (record->kind == JOURNAL_CONFIGURE) {
        qres_store32(integers, record->device_max);
    } else {
        qres_store64(integers, record->record_count);
        qres_store64(integers + 8, record->message_count);
    }
    size += pieces[1].size + pieces[2].size;
    qres_store32(head + 1, (uint32_t)size);
    return (uint64_t)size >> 32 == 0 ? put_pieces(out, pieces, 3)
                                     : QRES_E_MEMORY;
}

static bool parse_frame(const uint8_t *integers, struct qres_cell rest,
                        struct uplink_frame *frame) {
    size_t name_size = integers[8];

    if (name_size == 0 || name_size > UPLINK_DEVICE_NAME_MAX ||
        rest.size <= name_size || rest.size - name_size > UPLINK_FRAME_MAX) {
        return false;
    }
    *frame = (struct uplink_frame){.device = {rest.text, name_size},
                                   .bytes = qres_cell_after(rest, name_size),
                                   .time_ns = (int64_t)qres_load64(integers),
                                   .stamp = UPLINK_STAMP_LEGACY};
    return memchr(rest.text, '\0', name_size) == NULL;
}

static bool parse_origin(const uint8_t *integers, struct uplink_frame *frame) {
    if (integers[9] > UPLINK_STAMP_READER) {
        return false;
    }
    frame->stamp = (enum uplink_stamp)integers[9];
    frame->identity.eui = qres_load64(integers + 10);
    frame->identity.application = qres_load32(integers + 18);
    return true;
}

static bool parse_rejection(struct qres_cell body,
                            struct journal_record *record) {
    const uint8_t *end = memchr(body.text, '\0', body.size);

    if (end != NULL) {
        record->reason = (const char *)body.text;
        record->data = qres_cell_after(body, (size_t)(end - body.text) + 1);
    }
    return end != NULL;
}

static bool parse_body(const uint8_t *integers, struct qres_cell rest,
                       struct journal_record *record) {
    switch (record->kind) {
    case JOURNAL_STATE:
        record->record_count = qres_load64(integers);
        record->message_count = qres_load64(integers + 8);
        record->data = rest;
        return true;
    case JOURNAL_CONFIGURE:
        record->device_max = qres_load32(integers);
        record->data = rest;
        return rest.size == 0 || rest.text[rest.size - 1] == '\0';
    case JOURNAL_PUT:
        return parse_frame(integers, rest, &record->frame) &&
               parse_origin(integers, &record->frame);
    case JOURNAL_LEGACY_PUT:
        record->kind = JOURNAL_PUT;
        return parse_frame(integers, rest, &record->frame);
    case JOURNAL_TIMEOUT:
        record->data = rest;
        return rest.size != 0 && rest.size <= UPLINK_DEVICE_NAME_MAX;
    case JOURNAL_REJECTED:
        return parse_rejection(rest, record);
    case JOURNAL_DURABLE:
        record->record_count = qres_load64(integers);
        return rest.size == 0;
    case JOURNAL_FLUSH:
    case JOURNAL_END:
    case JOURNAL_IGNORED:
        return rest.size == 0;
    }
    return false;
}

bool journal_record_next(struct qres_cell *rest,
                         struct journal_record *record) {
    struct qres_cell body;
    size_t size;

    if (rest->size < RECORD_HEADER_SIZE) {
        return false;
    }
    *record = (struct journal_record){
        .kind = (enum journal_record_kind)rest->text[0]};
    body = (struct qres_cell){rest->text + RECORD_HEADER_SIZE,
                              qres_load32(rest->text + 1)};
    size = size_of_integers(record->kind);
    if (body.size > rest->size - RECORD_HEADER_SIZE || body.size < size ||
        !parse_body(body.text, qres_cell_after(body, size), record)) {
        return false;
    }
    *rest = qres_cell_after(*rest, RECORD_HEADER_SIZE + body.size);
    return true;
}

/* ---- blocks ------------------------------------------------------------- */

int journal_add_block(struct qres_buffer *journal, struct qres_cell records) {
    uint8_t head[BLOCK_HEADER_SIZE];
    const struct qres_cell pieces[] = {
        {file_header, journal->size == 0 ? sizeof file_header : 0},
        {head, sizeof head},
        records};

    QRES_ASSERT(records.size != 0);
    qres_store32(head, (uint32_t)records.size);
    qres_store32(head + 4, qres_crc32c(0, records.text, records.size));
    qres_store32(head + 8, qres_crc32c(0, head, 8));
    return (uint64_t)records.size >> 32 == 0 ? put_pieces(journal, pieces, 3)
                                             : QRES_E_MEMORY;
}

/* Whether `rest` begins with an intact block. */
static bool find_payload(struct qres_cell rest, struct qres_cell *payload) {
    if (rest.size <= BLOCK_HEADER_SIZE) {
        return false;
    }
    *payload = (struct qres_cell){rest.text + BLOCK_HEADER_SIZE,
                                  qres_load32(rest.text)};
    return payload->size != 0 &&
           payload->size <= rest.size - BLOCK_HEADER_SIZE &&
           qres_crc32c(0, rest.text, 8) == qres_load32(rest.text + 8) &&
           qres_crc32c(0, payload->text, payload->size) ==
               qres_load32(rest.text + 4);
}

static bool contains_block(struct qres_cell rest) {
    struct qres_cell payload;

    while (rest.size != 0 && !find_payload(rest, &payload)) {
        rest = qres_cell_after(rest, 1);
    }
    return rest.size != 0;
}

/* Updates the counts of `out`, unless a record is invalid. */
static bool count_records(struct qres_cell payload,
                          struct journal_contents *out) {
    struct journal_contents counted = *out;
    struct journal_record record;

    for (bool is_first = out->records.size == 0; payload.size != 0;
         is_first = false) {
        if (!journal_record_next(&payload, &record) ||
            (record.kind == JOURNAL_STATE && !is_first)) {
            return false;
        }
        counted.message_count +=
            record.message_count + journal_record_is_message(record.kind);
        if (record.record_count > counted.durable_count) {
            counted.durable_count = record.record_count;
        }
    }
    *out = counted;
    return true;
}

int journal_parse(struct qres_cell journal, struct journal_contents *out,
                  struct fault *fault) {
    struct qres_cell rest;
    struct qres_cell payload;

    *out = (struct journal_contents){.is_damaged = true};
    if (journal.size < FILE_HEADER_SIZE ||
        memcmp(journal.text, file_header, FILE_HEADER_SIZE - 1) != 0) {
        return QRES_OK;
    }
    if (journal.text[FILE_HEADER_SIZE - 1] != JOURNAL_VERSION) {
        return fault_set(fault, QRES_E_VERSION,
                         "the journal has version %d, and this release reads "
                         "version %d; upgrade, or move the file away",
                         journal.text[FILE_HEADER_SIZE - 1], JOURNAL_VERSION);
    }
    rest = qres_cell_after(journal, FILE_HEADER_SIZE);
    while (find_payload(rest, &payload) && count_records(payload, out)) {
        if (put_pieces(&out->records, &payload, 1) != QRES_OK) {
            return fault_code(fault, QRES_E_MEMORY);
        }
        rest = qres_cell_after(rest, BLOCK_HEADER_SIZE + payload.size);
        out->accepted_size = journal.size - rest.size;
    }
    out->is_damaged = out->accepted_size == 0 || contains_block(rest);
    return QRES_OK;
}
