/*
 * predictive_state.c: saves a device, so that its stream survives a restart.
 *
 * Module: radio/predictive. Spec: spec/predictive.md 5. The shared model has no
 * portable form, so it is copied from memory under a stamp of its layout.
 */
#include "radio_predictive_private.h"

#include <stdlib.h>
#include <string.h>

#include "qres/bits.h"
#include "qres/hash.h"

#define MAGIC      "qres predictive 1\n"
#define MAGIC_SIZE (sizeof MAGIC - 1)
#define CRC_SIZE   4
#define PIECE_MAX  (20 + 5 * QRES_STREAM_COLUMNS_MAX)

enum { FLAG_ENDED = 1, FLAG_SILENT = 2, FLAG_STORM = 4 };

enum section {
    SECTION_NAME,
    SECTION_NUMBERS,
    SECTION_LINK,
    SECTION_HELD,
    SECTION_OUTBOX,
    SECTION_MEMORY,
    SECTION_COUNT
};

#define NUMBER_COUNT 6

/*
 * The QRES_VERSION of the release that last changed the saved members or their
 * meaning. Later releases continue its streams without a key frame.
 */
#define LAYOUT_VERSION 400

/* In the byte order of the machine, which is thereby part of the stamp. */
static const uint32_t layout[] = {LAYOUT_VERSION,
                                  sizeof(struct qres_model),
                                  sizeof(struct qres_stream_coder),
                                  sizeof(struct qres_stream_marks),
                                  sizeof(struct qres_vm_neuron),
                                  sizeof(struct qres_stream_held),
                                  sizeof(struct net_endpoint)};

struct pieces {
    struct piece {
        void *at;
        size_t size;
    } list[PIECE_MAX];
    size_t count;
    size_t size;
};

static void add_piece(struct pieces *pieces, void *at, size_t size) {
    QRES_ASSERT(pieces->count < PIECE_MAX);
    pieces->list[pieces->count++] = (struct piece){at, size};
    pieces->size += size;
}

#define ADD(member) add_piece(pieces, &(member), sizeof(member))

/* Everything that a receiver keeps between frames, without its pointers. */
static void list_pieces(struct predictive_device *device,
                        struct pieces *pieces) {
    struct qres_stream_receiver *receiver = &device->session.receiver;
    struct qres_stream_twin *twin = &receiver->twin;
    size_t column_count = device->session.link->column_count;
    size_t gene_count = 0;

    pieces->count = pieces->size = 0;
    ADD(device->peer);
    ADD(device->displaced);
    ADD(receiver->row);
    ADD(receiver->shown);
    ADD(receiver->checked);
    ADD(receiver->epoch);
    ADD(receiver->chain);
    ADD(receiver->next);
    ADD(receiver->begun);
    ADD(receiver->is_lost);
    ADD(receiver->wants_key);
    ADD(receiver->heard);
    ADD(twin->marks);
    for (size_t i = 0; i < column_count; i++) {
        ADD(twin->channels[i].model);
        ADD(twin->channels[i].begun);
        ADD(twin->channels[i].absent);
        ADD(twin->channels[i].specials);
        ADD(twin->channels[i].runs_gene);
        gene_count += twin->stream->genes >> i & 1;
    }
    add_piece(pieces, twin->coders, column_count * sizeof *twin->coders);
    add_piece(pieces, twin->machines, gene_count * sizeof *twin->machines);
    add_piece(pieces, receiver->held, gene_count * sizeof *receiver->held);
}

/* ---- writing ------------------------------------------------------------ */

static bool put_section(struct qres_buffer *image, const void *bytes,
                        size_t size) {
    return qres_buffer_varint(image, size) == QRES_OK &&
           (size == 0 || qres_buffer_put(image, bytes, size) == QRES_OK);
}

static bool put_numbers(struct qres_buffer *image,
                        const struct predictive_device *device) {
    const struct predictive_clock *clock = &device->clock;
    const uint64_t numbers[NUMBER_COUNT] = {
        (device->has_ended ? FLAG_ENDED : 0u) |
            (device->is_silent ? FLAG_SILENT : 0u) |
            (device->is_storm ? FLAG_STORM : 0u),
        clock->anchor_row,
        (uint64_t)clock->anchor_us,
        (uint64_t)clock->period_us,
        (uint64_t)clock->source_ns,
        (uint64_t)clock->stored_ns};
    uint8_t bytes[8 * NUMBER_COUNT];

    for (size_t i = 0; i < NUMBER_COUNT; i++) {
        qres_store64(bytes + 8 * i, numbers[i]);
    }
    return put_section(image, bytes, sizeof bytes);
}

static bool put_memory(struct qres_buffer *image,
                       const struct predictive_device *device) {
    struct predictive_device copy = *device;
    struct pieces pieces;
    bool is_done;

    if (device->session.link == NULL) {
        return put_section(image, NULL, 0);
    }
    list_pieces(&copy, &pieces);
    is_done =
        qres_buffer_varint(image, sizeof layout + pieces.size) == QRES_OK &&
        qres_buffer_put(image, layout, sizeof layout) == QRES_OK;
    for (size_t i = 0; is_done && i < pieces.count; i++) {
        is_done = qres_buffer_put(image, pieces.list[i].at,
                                  pieces.list[i].size) == QRES_OK;
    }
    return is_done;
}

int predictive_state_pack(const struct predictive_device *device,
                          struct qres_buffer *image) {
    struct qres_cell link = {NULL, 0};
    uint8_t crc[CRC_SIZE];

    if (device->session.link != NULL) {
        link = predictive_link_payload(device->session.link);
    }
    image->size = 0;
    if (qres_buffer_put(image, MAGIC, MAGIC_SIZE) != QRES_OK ||
        !put_section(image, device->name, strlen(device->name)) ||
        !put_numbers(image, device) ||
        !put_section(image, link.text, link.size) ||
        !put_section(image, device->held.data, device->held.size) ||
        !put_section(image, device->outbox.data, device->outbox.size) ||
        !put_memory(image, device)) {
        return QRES_E_MEMORY;
    }
    qres_store32(crc, qres_crc32c(0, image->data, image->size));
    return qres_buffer_put(image, crc, sizeof crc);
}

/* ---- reading ------------------------------------------------------------ */

static bool split_image(struct qres_cell image,
                        struct qres_cell sections[SECTION_COUNT]) {
    struct qres_reader in;

    if (image.size < MAGIC_SIZE + CRC_SIZE ||
        memcmp(image.text, MAGIC, MAGIC_SIZE) != 0 ||
        qres_load32(image.text + image.size - CRC_SIZE) !=
            qres_crc32c(0, image.text, image.size - CRC_SIZE)) {
        return false;
    }
    qres_reader_init(&in, image.text + MAGIC_SIZE,
                     image.size - MAGIC_SIZE - CRC_SIZE);
    for (unsigned i = 0; i < SECTION_COUNT; i++) {
        sections[i].size = qres_reader_size(&in, in.size);
        sections[i].text = qres_reader_bytes(&in, sections[i].size);
    }
    return in.error == QRES_OK && in.position == in.size &&
           sections[SECTION_NAME].size != 0 &&
           sections[SECTION_NAME].size < PREDICTIVE_NAME_SIZE &&
           sections[SECTION_NUMBERS].size == 8 * (size_t)NUMBER_COUNT;
}

static void read_numbers(struct predictive_device *device, const uint8_t *at) {
    uint64_t flags = qres_load64(at);

    device->has_ended = (flags & FLAG_ENDED) != 0;
    device->is_silent = (flags & FLAG_SILENT) != 0;
    device->is_storm = (flags & FLAG_STORM) != 0;
    device->clock = (struct predictive_clock){
        qres_load64(at + 8), (int64_t)qres_load64(at + 16),
        (int64_t)qres_load64(at + 24), (int64_t)qres_load64(at + 32),
        (int64_t)qres_load64(at + 40)};
}

static bool read_memory(struct predictive_device *device,
                        struct qres_cell memory) {
    struct pieces pieces;
    size_t offset = sizeof layout;

    list_pieces(device, &pieces);
    if (memory.size != sizeof layout + pieces.size ||
        memcmp(memory.text, layout, sizeof layout) != 0) {
        return false;
    }
    for (size_t i = 0; i < pieces.count; i++) {
        memcpy(pieces.list[i].at, memory.text + offset, pieces.list[i].size);
        offset += pieces.list[i].size;
    }
    return true;
}

static bool read_buffer(struct qres_buffer *buffer, struct qres_cell bytes) {
    return bytes.size == 0 ||
           qres_buffer_put(buffer, bytes.text, bytes.size) == QRES_OK;
}

/* Returns false without memory. */
static bool read_session(struct predictive_device *device,
                         const struct qres_cell sections[SECTION_COUNT],
                         const char *time, int64_t now_us) {
    struct fault fault = {0};

    if (sections[SECTION_LINK].size == 0 ||
        predictive_session_open(&device->session, sections[SECTION_LINK], time,
                                &fault) != QRES_OK) {
        return fault.result != QRES_E_MEMORY;
    }
    if (!read_buffer(&device->held, sections[SECTION_HELD])) {
        return false;
    }
    if (!read_memory(device, sections[SECTION_MEMORY])) {
        predictive_device_settle(device, now_us);
        predictive_session_close(&device->session);
    }
    return true;
}

int predictive_state_unpack(struct predictive_device **device,
                            struct qres_cell image, const char *time,
                            int64_t now_us, struct fault *fault) {
    struct qres_cell sections[SECTION_COUNT];
    struct predictive_device *own;

    *device = NULL;
    if (!split_image(image, sections)) {
        return fault_set(fault, QRES_E_DATA,
                         "the file is damaged or from a newer version");
    }
    own = calloc(1, sizeof *own);
    if (own == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    memcpy(own->name, sections[SECTION_NAME].text, sections[SECTION_NAME].size);
    read_numbers(own, sections[SECTION_NUMBERS].text);
    own->heard_us = now_us;
    if (!read_buffer(&own->outbox, sections[SECTION_OUTBOX]) ||
        !read_session(own, sections, time, now_us)) {
        predictive_device_free(own);
        return fault_code(fault, QRES_E_MEMORY);
    }
    *device = own;
    return QRES_OK;
}
