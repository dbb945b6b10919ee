/*
 * transfer_source.c: answers requests for the pieces of payloads.
 *
 * Module: swarm/exact. Spec: spec/transfers.md 2.
 */
#include "transfer_source.h"

#include <stdlib.h>
#include <string.h>

#include "qres/base.h"

enum { RATION_COPIES = 8 };

#define RATION_LIFE_US UINT64_C(86400000000)

struct transfer_ration {
    struct transfer_ration *next;
    struct payload_key key;
    uint64_t since_us;
    size_t drawn; /* pieces */
};

void transfer_rations_free(struct transfer_ration *rations) {
    while (rations != NULL) {
        struct transfer_ration *next = rations->next;

        free(rations);
        rations = next;
    }
}

/* Forgets only payloads that are gone, so no requests can evict a ration. */
static void prune_rations(const struct transfer_port *port,
                          struct transfer_ration **at) {
    while (*at != NULL) {
        struct transfer_ration *ration = *at;

        if (port->measure(port->context, &ration->key) == 0) {
            *at = ration->next;
            free(ration);
        } else {
            at = &ration->next;
        }
    }
}

/* Returns NULL if memory runs out. */
static struct transfer_ration *find_ration(const struct transfer_port *port,
                                           uint64_t now_us,
                                           const struct payload_key *key,
                                           struct transfer_ration **rations) {
    struct transfer_ration *ration = *rations;

    while (ration != NULL && memcmp(&ration->key, key, sizeof *key) != 0) {
        ration = ration->next;
    }
    if (ration == NULL) {
        prune_rations(port, rations);
        ration = malloc(sizeof *ration);
        if (ration != NULL) {
            *ration = (struct transfer_ration){*rations, *key, now_us, 0};
            *rations = ration;
        }
    } else if (now_us - ration->since_us > RATION_LIFE_US) {
        ration->since_us = now_us;
        ration->drawn = 0;
    }
    return ration;
}

/* Sends `count` adjacent pieces with one read. `reply` has their header. */
static bool send_piece_run(struct transfer_source *source,
                           const struct qres_address *to,
                           const struct payload_key *key, uint8_t *reply,
                           size_t index, size_t count) {
    const struct transfer_port *port = &source->port;
    size_t step = source->piece_size;
    size_t size = qres_load32(reply + TRANSFER_AT_SIZE) - index * step;

    size = size < count * step ? size : count * step;
    if (!port->read(port->context, key, index * step, source->run, size)) {
        return false;
    }
    reply[0] = TRANSFER_PIECE;
    for (size_t at = 0; at < size; at += step, index++) {
        size_t part = size - at < step ? size - at : step;

        qres_store16(reply + TRANSFER_AT_INDEX, (uint16_t)index);
        reply[TRANSFER_AT_INDEX + 2] = (uint8_t)(index >> 16);
        memcpy(reply + TRANSFER_AT_PIECE, source->run + at, part);
        port->send(port->context, to, reply, TRANSFER_AT_PIECE + part);
    }
    return true;
}

static bool send_bitmap(struct transfer_source *source,
                        const struct qres_address *to,
                        const struct payload_key *key, uint8_t *reply,
                        size_t word, uint64_t bitmap) {
    for (size_t index = word * TRANSFER_WORD_BITS; bitmap != 0; bitmap >>= 1) {
        size_t count = 0;

        for (; (bitmap & 1) != 0; bitmap >>= 1) {
            count++;
        }
        if (count != 0 &&
            !send_piece_run(source, to, key, reply, index, count)) {
            return false;
        }
        index += count + 1;
    }
    return true;
}

void transfer_source_answer(struct transfer_source *source, uint64_t now_us,
                            const struct qres_address *from,
                            const uint8_t request[TRANSFER_REQUEST_SIZE],
                            struct transfer_ration **rations) {
    const struct transfer_port *port = &source->port;
    struct payload_key key = {.kind = request[TRANSFER_AT_KEY]};
    size_t word = qres_load16(request + TRANSFER_AT_WORD);
    uint64_t bitmap = qres_load64(request + TRANSFER_AT_BITMAP);
    uint8_t reply[QRES_DATAGRAM_MAX];
    size_t size;

    memcpy(key.id, request + TRANSFER_AT_KEY + 1, sizeof key.id);
    size = port->measure(port->context, &key);
    size = size <= TRANSFER_PAYLOAD_MAX ? size : 0;
    bitmap &= transfer_word_mask(size, source->piece_size, word);
    memcpy(reply, request, TRANSFER_AT_SIZE);
    qres_store32(reply + TRANSFER_AT_SIZE, (uint32_t)size);
    if (bitmap != 0) {
        struct transfer_ration *ration =
            find_ration(port, now_us, &key, rations);
        size_t pieces = (size + source->piece_size - 1) / source->piece_size;
        size_t count = transfer_count_bits(bitmap);

        if (ration == NULL) {
            return; /* like a loss: the receiver asks again */
        }
        if (ration->drawn + count <=
            RATION_COPIES * pieces + TRANSFER_WORD_BITS) {
            ration->drawn += count;
            if (send_bitmap(source, from, &key, reply, word, bitmap)) {
                return;
            }
        }
        qres_store32(reply + TRANSFER_AT_SIZE, 0);
    }
    reply[0] = TRANSFER_MARK;
    port->send(port->context, from, reply, TRANSFER_MARK_SIZE);
}
