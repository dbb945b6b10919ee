/*
 * reputation_pack.c: what a member thinks of others, as bytes.
 *
 * Module: swarm/member. Spec: spec/store.md 7.1.
 */
#include "swarm_member_private.h"

#include <string.h>

enum { HEAD = 8, POINTS = 8, WORDS = 9, SINCE = 10 };

size_t reputation_pack(const struct qres_reputation *reputation,
                       const uint8_t invalid[QRES_REPUTATION_MAX],
                       uint8_t out[REPUTATION_PACKED_MAX]) {
    uint8_t *at = out + HEAD;

    if (reputation->count == 0) {
        return 0;
    }
    memset(out, 0, HEAD);
    out[0] = 1;
    out[1] = (uint8_t)reputation->count;
    qres_store32(out + 4, reputation->window);
    for (uint32_t i = 0; i < reputation->count; i++) {
        qres_store64(at, reputation->authors[i]);
        at[POINTS] = reputation->points[i];
        at[WORDS] = reputation->words[i];
        at[SINCE] = reputation->since[i];
        at += REPUTATION_AUTHOR_SIZE;
        if (invalid[i] != 0) {
            out[0] = 2; /* the version that has these counts */
        }
    }
    memcpy(at, invalid, reputation->count);
    return (size_t)(at - out) + (out[0] == 2 ? reputation->count : 0);
}

int reputation_unpack(struct qres_reputation *reputation,
                      uint8_t invalid[QRES_REPUTATION_MAX], const uint8_t *in,
                      size_t size) {
    const uint8_t *at = in + HEAD;

    if (size < HEAD || in[0] < 1 || in[0] > 2 || in[1] > QRES_REPUTATION_MAX ||
        size != HEAD + (size_t)in[1] * (REPUTATION_AUTHOR_SIZE + in[0] - 1u)) {
        return QRES_E_DATA;
    }
    *reputation =
        (struct qres_reputation){.count = in[1], .window = qres_load32(in + 4)};
    for (uint32_t i = 0; i < reputation->count; i++) {
        reputation->authors[i] = qres_load64(at);
        reputation->points[i] = at[POINTS];
        reputation->words[i] = at[WORDS];
        reputation->since[i] = at[SINCE];
        at += REPUTATION_AUTHOR_SIZE;
    }
    memset(invalid, 0, QRES_REPUTATION_MAX);
    memcpy(invalid, at, size - (size_t)(at - in));
    return QRES_OK;
}
