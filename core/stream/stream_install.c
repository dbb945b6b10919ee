/*
 * stream_install.c: weights and genes that a sender puts in.
 *
 * Room: stream. Spec: spec/stream.md 4, INSTALL.
 */
#include "receiver.h"

#include <string.h>

static int check_gene(const uint8_t *bytes, size_t size) {
    struct qres_gene gene;
    int error = qres_gene_unpack(&gene, bytes, size);

    return error != QRES_OK || gene.kind <= QRES_GENE_CODE ? error
                                                           : QRES_E_VERSION;
}

/* The gene of an entry: its own bytes, or those that came before. */
static int find_gene(const struct qres_stream_receiver *receiver,
                     const struct qres_install *entry, const uint8_t **bytes,
                     size_t *size) {
    uint32_t count = qres_stream_gene_count(receiver->twin.stream);

    if (entry->form == QRES_INSTALL_GENE) {
        *bytes = entry->content;
        *size = entry->size;
        return entry->size > QRES_GENE_SIZE_MAX
                   ? QRES_E_LIMIT
                   : check_gene(entry->content, entry->size);
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct qres_stream_held *held = &receiver->held[i];

        if (held->size != 0 &&
            memcmp(held->id, entry->content, sizeof held->id) == 0) {
            *bytes = held->bytes;
            *size = held->size;
            return QRES_OK;
        }
    }
    return QRES_E_FOUND;
}

static void hold_gene(struct qres_stream_receiver *receiver, unsigned machine,
                      const uint8_t *bytes, size_t size) {
    struct qres_stream_held *held = &receiver->held[machine];

    QRES_ASSERT(size != 0 && size <= sizeof held->bytes);
    memcpy(held->bytes, bytes, size);
    held->size = (uint16_t)size;
    qres_gene_id(receiver->hash, bytes, size, held->id);
    receiver->holds = 1;
}

static int read_gene(struct qres_stream_receiver *receiver,
                     const struct qres_install *entry, int is_trial) {
    const struct qres_stream_channel *channel =
        &receiver->twin.channels[entry->column];
    const uint8_t *bytes = NULL;
    size_t size = 0;
    int error = channel->machine < QRES_STREAM_COLUMNS_MAX
                    ? find_gene(receiver, entry, &bytes, &size)
                    : QRES_E_DATA;

    if (error != QRES_OK || is_trial) {
        return error;
    }
    if (channel->begun) {
        qres_shared_install_gene(&receiver->twin, entry->column, bytes, size);
    }
    if (entry->form == QRES_INSTALL_GENE) {
        hold_gene(receiver, channel->machine, bytes, size);
    }
    return QRES_OK;
}

static int read_weights(struct qres_stream_receiver *receiver,
                        const struct qres_install *entry, int is_trial) {
    struct qres_stream_twin *shared = &receiver->twin;
    int32_t weights[QRES_LAG_COUNT];

    if (qres_weights_unpack(weights, entry->content) != QRES_OK) {
        return QRES_E_DATA;
    }
    if (!is_trial && shared->channels[entry->column].begun) {
        qres_shared_install(shared, entry->column, weights);
    }
    return QRES_OK;
}

int qres_receiver_install(struct qres_stream_receiver *receiver,
                          const struct qres_frame *frame, int is_trial) {
    uint32_t count = qres_shared_count(&receiver->twin);
    uint32_t seen = 0;
    struct qres_reader in;
    int error = frame->payload_size != 0 ? QRES_OK : QRES_E_DATA;

    qres_reader_init(&in, frame->payload, frame->payload_size);
    while (error == QRES_OK && in.position < in.size) {
        struct qres_install entry = {0};

        error = qres_install_unpack(&entry, &in);
        if (error == QRES_OK &&
            (entry.column >= count || seen >> entry.column & 1)) {
            error = QRES_E_DATA;
        }
        if (error == QRES_OK && entry.form != QRES_INSTALL_WEIGHTS) {
            /* A gene travels alone. */
            return seen == 0 && in.position == in.size
                       ? read_gene(receiver, &entry, is_trial)
                       : QRES_E_DATA;
        }
        if (error == QRES_OK) {
            seen |= (uint32_t)1 << entry.column;
            error = read_weights(receiver, &entry, is_trial);
        }
    }
    return error;
}
