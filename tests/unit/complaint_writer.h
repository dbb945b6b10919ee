/*
 * complaint_writer.h: writes the COMPLAINT message of release 0.3.
 *
 * Tests: host module masking. Spec: spec/masking.md 6. Members still judge this
 * message but do not send it, because it can disclose other dealers' shares.
 */
#ifndef COMPLAINT_WRITER_H
#define COMPLAINT_WRITER_H

#include <string.h>

#include "swarm_masking_private.h"

/* Who complains. */
struct mask_accuser {
    const struct mask_round *round;
    const struct qres_signer *signer;
    const struct scalar *sealing; /* its long-term secret */
    const struct scalar *nonce;   /* a secret of this round */
    uint8_t position;
};

/* Writes the proof that mask_equality_check() verifies. */
static void mask_equality_prove(uint8_t proof[MASK_EQUALITY_SIZE],
                                const struct mask_deal *deal,
                                const struct point *seal,
                                const struct point *common,
                                const struct scalar *secret,
                                const struct scalar *nonce) {
    const struct point *key = &deal->round->parties[deal->holder].sealing;
    struct point first[2] = {mask_sealing_key(nonce)};
    const struct qres_part parts[] = {
        {deal->round->id, MASK_HASH_SIZE}, {key->bytes, POINT_SIZE},
        {seal->bytes, POINT_SIZE},         {common->bytes, POINT_SIZE},
        {first[0].bytes, POINT_SIZE},      {first[1].bytes, POINT_SIZE}};
    uint8_t wide[WIDE_SIZE];
    struct scalar c;
    struct scalar z;

    (void)point_multiply(&first[1], nonce, seal);
    mask_hash(MASK_HASH_EQUALITY, parts, 6, wide, sizeof wide);
    c = scalar_wide(wide);
    z = scalar_multiply(&c, secret);
    z = scalar_add(&z, nonce);
    memcpy(proof, c.bytes, SCALAR_SIZE);
    memcpy(proof + SCALAR_SIZE, z.bytes, SCALAR_SIZE);
}

/* Writes a complaint about an excerpt and returns its size. */
static size_t mask_complaint_write(uint8_t *out,
                                   const struct mask_accuser *accuser,
                                   const uint8_t *excerpt) {
    const struct mask_deal deal = {accuser->round, excerpt[1],
                                   accuser->position};
    const struct qres_part parts[] = {{accuser->nonce->bytes, SCALAR_SIZE},
                                      {&deal.dealer, 1}};
    size_t size = MASK_BODY + MASK_EXCERPT_SIZE(accuser->round->count);
    uint8_t wide[WIDE_SIZE];
    struct scalar nonce;
    struct point seal;
    struct point common;

    mask_message_begin(out, accuser->round, MASK_COMPLAINT, accuser->position);
    memcpy(out + MASK_BODY, excerpt, size - MASK_BODY);
    memcpy(seal.bytes, excerpt + MASK_KEYS_SEAL, POINT_SIZE);
    (void)point_multiply(&common, accuser->sealing, &seal);
    mask_hash("qres/1/masking/nonce", parts, 2, wide, sizeof wide);
    nonce = scalar_wide(wide);
    memcpy(out + size, common.bytes, POINT_SIZE);
    mask_equality_prove(out + size + POINT_SIZE, &deal, &seal, &common,
                        accuser->sealing, &nonce);
    return mask_message_sign(out, size + POINT_SIZE + MASK_EQUALITY_SIZE,
                             accuser->round, accuser->signer);
}

#endif
