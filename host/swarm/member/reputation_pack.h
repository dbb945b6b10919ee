/*
 * reputation_pack.h: what a member thinks of others, as bytes.
 *
 * Module: swarm/member. Spec: spec/store.md 7.1.
 */
#ifndef REPUTATION_PACK_H
#define REPUTATION_PACK_H

#include "qres/reputation.h"

enum {
    REPUTATION_AUTHOR_SIZE = 11,
    REPUTATION_PACKED_MAX =
        8 + (REPUTATION_AUTHOR_SIZE + 1) * QRES_REPUTATION_MAX
};

/*
 * `invalid` counts the invalid proofs of each entry. Returns the size, or 0 if
 * there are no entries.
 */
size_t reputation_pack(const struct qres_reputation *reputation,
                       const uint8_t invalid[QRES_REPUTATION_MAX],
                       uint8_t out[REPUTATION_PACKED_MAX]);
/* QRES_E_DATA: it is none; the outputs are then unchanged. */
QRES_MUST_CHECK int reputation_unpack(struct qres_reputation *reputation,
                                      uint8_t invalid[QRES_REPUTATION_MAX],
                                      const uint8_t *in, size_t size);

#endif
