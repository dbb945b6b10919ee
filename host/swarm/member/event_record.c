/*
 * event_record.c: the bytes of an event log, written and read.
 *
 * Module: swarm/member. Spec: spec/event_log.md.
 */
#include "swarm_member_private.h"

#include <string.h>

#include "event_log.h"
#include "qres/bits.h"

#define VERSION 1u
#define LAST_US (UINT64_MAX / 4) /* no clock shows more; a node adds to it */
#define SUM     4u               /* bytes of the checksum behind a body */

static const uint8_t mark[4] = {'Q', 'R', 'E', 'V'};

static void put32(struct qres_writer *out, uint32_t value) {
    uint8_t bytes[4];

    qres_store32(bytes, value);
    qres_writer_bytes(out, bytes, sizeof bytes);
}

static uint32_t take32(struct qres_reader *in) {
    const uint8_t *bytes = qres_reader_bytes(in, 4);

    return bytes == NULL ? 0 : qres_load32(bytes);
}

/* A copy of the next bytes, or zeros behind the end. */
static void take(struct qres_reader *in, void *out, size_t size) {
    const uint8_t *bytes = qres_reader_bytes(in, size);

    if (bytes == NULL) {
        memset(out, 0, size);
    } else {
        memcpy(out, bytes, size);
    }
}

static int is_whole(const struct qres_reader *in) {
    return in->error == 0 && in->position == in->size;
}

/* ---- records ------------------------------------------------------------ */

int event_reader_knows(const uint8_t *bytes, size_t size) {
    return size >= sizeof mark && memcmp(bytes, mark, sizeof mark) == 0;
}

void event_mark(uint8_t out[EVENT_MARK_SIZE]) {
    memcpy(out, mark, sizeof mark);
    qres_store16(out + sizeof mark, VERSION);
}

size_t event_head(enum event_record_kind kind, size_t size,
                  uint8_t out[EVENT_HEAD_MAX]) {
    struct qres_writer writer;

    qres_writer_init(&writer, out, EVENT_HEAD_MAX);
    qres_writer_u8(&writer, (uint8_t)kind);
    qres_writer_varint(&writer, size);
    return writer.position;
}

int event_reader_next(struct event_reader *reader,
                      struct event_record *record) {
    const uint8_t *bytes = reader->bytes + reader->position;
    size_t size = reader->size - reader->position;
    size_t start = 0;
    struct qres_reader in;
    size_t body;

    if (size == 0) {
        return QRES_E_END;
    }
    if (event_reader_knows(bytes, size) && size >= EVENT_MARK_SIZE) {
        if (qres_load16(bytes + sizeof mark) != VERSION) {
            return QRES_E_VERSION;
        }
        start = EVENT_MARK_SIZE;
    }
    qres_reader_init(&in, bytes + start, size - start);
    record->kind = qres_reader_u8(&in);
    body = (size_t)qres_reader_varint(&in);
    if (in.error != 0 || in.size - in.position < SUM ||
        in.size - in.position - SUM < body ||
        qres_load32(in.data + in.position + body) !=
            qres_crc32c(0, in.data, in.position + body)) {
        return QRES_E_CHECKSUM;
    }
    record->body = in.data + in.position;
    record->size = body;
    reader->position += start + in.position + body + SUM;
    return QRES_OK;
}

int event_reader_skip(struct event_reader *reader) {
    for (size_t i = reader->position + 1; i < reader->size; i++) {
        if (event_reader_knows(reader->bytes + i, reader->size - i)) {
            reader->position = i;
            return 1;
        }
    }
    return 0;
}

/* ---- whose events, and from where on ------------------------------------- */

size_t event_node_pack(const struct event_node *node,
                       uint8_t out[EVENT_NODE_MAX]) {
    const struct join_file *file = &node->file;
    uint8_t certificate[QRES_CERTIFICATE_SIZE];
    struct qres_writer writer;

    qres_certificate_pack(&file->certificate, certificate);
    qres_writer_init(&writer, out, EVENT_NODE_MAX);
    qres_writer_u8(&writer, node->flags);
    qres_writer_u8(&writer, file->contact_count);
    qres_writer_bytes(&writer, file->policy, sizeof file->policy);
    qres_writer_bytes(&writer, certificate, sizeof certificate);
    qres_writer_bytes(&writer, file->name, JOIN_NAME_SIZE);
    qres_writer_bytes(&writer, file->contacts,
                      (size_t)file->contact_count * QRES_ADDRESS_SIZE);
    QRES_ASSERT(writer.error == 0);
    return writer.position;
}

int event_node_read(struct event_node *node,
                    const struct event_record *record) {
    struct join_file *file = &node->file;
    uint8_t certificate[QRES_CERTIFICATE_SIZE];
    struct qres_reader in;

    memset(node, 0, sizeof *node);
    qres_reader_init(&in, record->body, record->size);
    node->flags = qres_reader_u8(&in);
    file->contact_count = qres_reader_u8(&in);
    take(&in, file->policy, sizeof file->policy);
    take(&in, certificate, sizeof certificate);
    take(&in, file->name, JOIN_NAME_SIZE);
    if (file->contact_count > JOIN_CONTACTS ||
        node->flags >
            (EVENT_HAS_SENSOR | EVENT_IS_TOLD | EVENT_LIMITS_REQUESTS)) {
        return QRES_E_DATA;
    }
    take(&in, file->contacts, (size_t)file->contact_count * QRES_ADDRESS_SIZE);
    return is_whole(&in)
               ? qres_certificate_unpack(&file->certificate, certificate)
               : QRES_E_DATA;
}

void event_begin_pack(const struct event_begin *begin,
                      uint8_t out[EVENT_BEGIN_HEAD]) {
    qres_store64(out, begin->now_us);
    qres_store64(out + 8, begin->seed);
    qres_store64(out + 16, begin->mind_seed);
    qres_store32(out + 24, (uint32_t)begin->mind_size);
    qres_store32(out + 28, (uint32_t)begin->others_size);
}

int event_begin_read(struct event_begin *begin,
                     const struct event_record *record) {
    struct qres_reader in;
    const uint8_t *head;

    qres_reader_init(&in, record->body, record->size);
    head = qres_reader_bytes(&in, EVENT_BEGIN_HEAD);
    if (head == NULL) {
        return QRES_E_DATA;
    }
    begin->now_us = qres_load64(head);
    begin->seed = qres_load64(head + 8);
    begin->mind_seed = qres_load64(head + 16);
    begin->mind_size = qres_load32(head + 24);
    begin->others_size = qres_load32(head + 28);
    begin->mind = qres_reader_bytes(&in, begin->mind_size);
    begin->others = qres_reader_bytes(&in, begin->others_size);
    begin->window = in.data + in.position;
    begin->window_size = in.size - in.position;
    return in.error == 0 && begin->now_us <= LAST_US ? QRES_OK : QRES_E_DATA;
}

/* ---- events ------------------------------------------------------------- */

static int has_address(unsigned kind) {
    return kind == QRES_EVENT_DATAGRAM || kind == QRES_EVENT_FOUND ||
           kind == QRES_EVENT_GONE;
}

size_t event_event_pack(const struct qres_node_event *event,
                        const struct event_setting *setting, uint64_t before_us,
                        uint8_t out[EVENT_EVENT_MAX]) {
    struct qres_writer writer;

    qres_writer_init(&writer, out, EVENT_EVENT_MAX);
    qres_writer_u8(&writer, (uint8_t)(event->kind | setting->flags));
    qres_writer_varint(&writer,
                       qres_zigzag(qres_int64(event->now_us - before_us)));
    for (unsigned i = 0;
         (setting->flags & EVENT_TOLD) != 0 && i < setting->dimension; i++) {
        qres_writer_varint(&writer, qres_zigzag(setting->model[i]));
    }
    if (has_address(event->kind)) {
        qres_writer_bytes(&writer, event->from.bytes, QRES_ADDRESS_SIZE);
    }
    if (event->kind == QRES_EVENT_DATAGRAM) {
        qres_writer_varint(&writer, event->peer);
    } else if (event->kind == QRES_EVENT_SAMPLE) {
        qres_writer_varint(&writer, qres_zigzag(event->sample));
    } else if (event->kind == QRES_EVENT_STORED) {
        qres_writer_varint(&writer, qres_zigzag(event->result));
    }
    QRES_ASSERT(writer.error == 0);
    return writer.position;
}

static int take_number(struct qres_reader *in, int32_t *number) {
    int64_t value = qres_unzigzag(qres_reader_varint(in));

    *number = (int32_t)value;
    return value == *number;
}

static int read_setting(struct event_setting *setting, struct qres_reader *in) {
    int is_right = 1;

    for (unsigned i = 0;
         (setting->flags & EVENT_TOLD) != 0 && i < setting->dimension; i++) {
        is_right &= take_number(in, &setting->model[i]);
    }
    return is_right && setting->flags < 2 * EVENT_TOLD;
}

int event_event_read(struct qres_node_event *event,
                     struct event_setting *setting, uint64_t before_us,
                     const struct event_record *record) {
    struct qres_reader in;

    memset(event, 0, sizeof *event);
    qres_reader_init(&in, record->body, record->size);
    event->kind = qres_reader_u8(&in);
    setting->flags = event->kind & 0xf0u;
    event->kind &= 15;
    event->now_us =
        before_us + (uint64_t)qres_unzigzag(qres_reader_varint(&in));
    if (event->now_us > LAST_US || !read_setting(setting, &in)) {
        return QRES_E_DATA;
    }
    if (has_address(event->kind)) {
        take(&in, event->from.bytes, QRES_ADDRESS_SIZE);
    }
    if (event->kind == QRES_EVENT_DATAGRAM) {
        event->peer = qres_reader_varint(&in);
    } else if (event->kind == QRES_EVENT_SAMPLE) {
        event->sample = qres_unzigzag(qres_reader_varint(&in));
    } else if (event->kind == QRES_EVENT_STORED) {
        if (!take_number(&in, &event->result) || event->result > 0) {
            return QRES_E_DATA;
        }
    }
    event->size = (uint32_t)(in.size - in.position);
    event->bytes = in.data + in.position;
    return in.error == 0 && event->kind >= QRES_EVENT_START &&
                   event->kind <= QRES_EVENT_STOP
               ? QRES_OK
               : QRES_E_DATA;
}

/* ---- effects ------------------------------------------------------------ */

size_t event_effects_pack(const struct event_effects *effects,
                          uint8_t out[EVENT_EFFECTS_MAX]) {
    struct qres_writer writer;

    qres_writer_init(&writer, out, EVENT_EFFECTS_MAX);
    put32(&writer, effects->sent);
    put32(&writer, effects->wanted);
    qres_writer_varint(&writer, effects->authors);
    if (effects->authors != 0) {
        qres_writer_bytes(&writer, effects->digest, sizeof effects->digest);
    }
    for (unsigned i = 0; i < effects->signature_count; i++) {
        put32(&writer, effects->signatures[i].message);
        qres_writer_bytes(&writer, effects->signatures[i].signature,
                          QRES_SIGNATURE_SIZE);
    }
    QRES_ASSERT(writer.error == 0);
    return writer.position;
}

int event_effects_read(struct event_effects *effects,
                       const struct event_record *record) {
    struct qres_reader in;

    memset(effects, 0, sizeof *effects);
    qres_reader_init(&in, record->body, record->size);
    effects->sent = take32(&in);
    effects->wanted = take32(&in);
    effects->authors = (uint16_t)qres_reader_size(&in, UINT16_MAX);
    if (effects->authors != 0) {
        take(&in, effects->digest, sizeof effects->digest);
    }
    while (in.error == 0 && in.position < in.size) {
        unsigned index = effects->signature_count++;

        if (index == EVENT_SIGNATURES_MAX) {
            return QRES_E_DATA;
        }
        effects->signatures[index].message = take32(&in);
        take(&in, effects->signatures[index].signature, QRES_SIGNATURE_SIZE);
    }
    return is_whole(&in) ? QRES_OK : QRES_E_DATA;
}
