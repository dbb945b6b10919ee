/*
 * reputation_pack.h: what a member thinks of others, as bytes.
 *
 * Host room: member. Spec: spec/store.md 7.1.
 */
#ifndef REPUTATION_PACK_H
#define REPUTATION_PACK_H

#include "qres/reputation.h"

enum {
    REPUTATION_AUTHOR_SIZE = 11,
    REPUTATION_PACKED_MAX = 8 + REPUTATION_AUTHOR_SIZE * QRES_REPUTATION_MAX
};

/* Returns the size; 0: it thinks nothing of anybody yet. */
size_t reputation_pack(const struct qres_reputation *reputation,
                       uint8_t out[REPUTATION_PACKED_MAX]);
/* QRES_E_DATA: it is none; `reputation` is untouched then. */
QRES_MUST_CHECK int reputation_unpack(struct qres_reputation *reputation,
                                      const uint8_t *in, size_t size);

#endif
