/*
 * transfer_source.h: the datagrams of transfers, and the side that answers.
 *
 * Module: swarm/exact. Spec: spec/transfers.md 1 and 2.
 */
#ifndef QRES_HOST_TRANSFER_SOURCE_H
#define QRES_HOST_TRANSFER_SOURCE_H

#include "transfers.h"

/* These are part of the format. */
enum {
    TRANSFER_REQUEST = 0x86,
    TRANSFER_PIECE = 0x87,
    TRANSFER_MARK = 0x88,
    TRANSFER_AT_TAG = 1,
    TRANSFER_AT_SERIAL = 3,
    TRANSFER_AT_KEY = 5,
    TRANSFER_AT_WORD = 38,
    TRANSFER_AT_BITMAP = 40,
    TRANSFER_REQUEST_SIZE = 48,
    TRANSFER_AT_SIZE = 5,
    TRANSFER_MARK_SIZE = 9,
    TRANSFER_AT_INDEX = 9,
    TRANSFER_AT_PIECE = 12,
    TRANSFER_WORD_BITS = 64, /* pieces of one bitmap */
    TRANSFER_PAYLOAD_MAX = 1 << 29
};

/* What one address has drawn of each payload. NULL is an empty list. */
struct transfer_ration;

struct transfer_source {
    struct transfer_port port;
    size_t piece_size;
    uint8_t run[TRANSFER_WORD_BITS * QRES_DATAGRAM_MAX];
};

/* Answers a request, and charges it to the rations of its sender. */
void transfer_source_answer(struct transfer_source *source, uint64_t now_us,
                            const struct qres_address *from,
                            const uint8_t request[TRANSFER_REQUEST_SIZE],
                            struct transfer_ration **rations);
void transfer_rations_free(struct transfer_ration *rations);

/* Returns the bits of bitmap `word` whose pieces a payload has. */
static inline uint64_t transfer_word_mask(size_t size, size_t piece_size,
                                          size_t word) {
    size_t count = (size + piece_size - 1) / piece_size;
    size_t first = word * TRANSFER_WORD_BITS;

    if (count >= first + TRANSFER_WORD_BITS) {
        return UINT64_MAX;
    }
    return count > first ? (UINT64_C(1) << (count - first)) - 1 : 0;
}

static inline unsigned transfer_count_bits(uint64_t bitmap) {
    return (unsigned)__builtin_popcountll(bitmap);
}

#endif
