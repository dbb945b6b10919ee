/*
 * pads.c: X25519 by libsodium, all else by BLAKE3.
 *
 * Module: swarm/masking. Spec: spec/masking.md 1, 4.
 */
#include "mask_update.h"
#include "swarm_masking_private.h"

#include <sodium.h>
#include <string.h>

/* ---- secrets ------------------------------------------------------------- */

void mask_secrets_draw(struct mask_secrets *secrets,
                       const struct mask_round *round, const uint8_t *secret,
                       const uint8_t *fresh) {
    const struct qres_part parts[] = {
        {secret, 32}, {fresh, 32}, {round->id, MASK_HASH_SIZE}};
    uint8_t blocks[5 + 2 * (MASK_THRESHOLD_MAX - 1)][WIDE_SIZE];
    size_t terms = round->threshold - 1u;

    mask_hash(MASK_HASH_SECRETS, parts, 3, blocks, sizeof blocks);
    secrets->self = scalar_wide(blocks[0]);
    secrets->mask = scalar_wide(blocks[1]);
    secrets->seal = scalar_wide(blocks[2]);
    secrets->blinding = scalar_wide(blocks[3]);
    secrets->nonce = scalar_wide(blocks[4]);
    for (size_t i = 0; i < terms; i++) {
        secrets->self_terms[i] = scalar_wide(blocks[5 + i]);
        secrets->mask_terms[i] = scalar_wide(blocks[5 + terms + i]);
    }
    mask_pair_derive(&secrets->pair, &secrets->mask);
    ristretto_wipe(blocks, sizeof blocks);
}

void mask_secrets_forget(struct mask_secrets *secrets) {
    ristretto_wipe(secrets, sizeof *secrets);
}

void mask_pair_derive(struct mask_pair *pair, const struct scalar *mask) {
    const struct qres_part part = {mask->bytes, SCALAR_SIZE};

    mask_hash(MASK_HASH_MASK, &part, 1, pair->secret, MASK_KEY_SIZE);
    (void)crypto_scalarmult_base(pair->key, pair->secret);
}

/* A multiple of 8 takes what is of small order to zero, any of them will do. */
int mask_key_is_good(const uint8_t key[MASK_KEY_SIZE]) {
    static const uint8_t any[MASK_KEY_SIZE] = {8};
    uint8_t shared[MASK_KEY_SIZE];

    return crypto_scalarmult(shared, any, key) == 0;
}

/* ---- pads ---------------------------------------------------------------- */

static void fill_pad(struct mask_pad *pad, const struct mask_round *round,
                     const char *purpose, const struct qres_part *parts,
                     size_t count) {
    uint8_t bytes[WIDE_SIZE + 4 * MASK_DIMENSION_MAX];
    size_t size = WIDE_SIZE + 4 * (size_t)round->rules.dimension;

    memset(pad, 0, sizeof *pad);
    mask_hash(purpose, parts, count, bytes, size);
    pad->blinding = scalar_wide(bytes);
    for (size_t i = 0; i < round->rules.dimension; i++) {
        pad->lanes[i] = qres_load32(bytes + WIDE_SIZE + 4 * i);
    }
    ristretto_wipe(bytes, size);
}

void mask_pad_self(struct mask_pad *pad, const struct mask_round *round,
                   const struct scalar *self) {
    const struct qres_part parts[] = {{self->bytes, SCALAR_SIZE},
                                      {round->id, MASK_HASH_SIZE}};

    fill_pad(pad, round, MASK_HASH_SELF, parts, 2);
}

int mask_pad_pair(struct mask_pad *pad, const struct mask_round *round,
                  const struct mask_pair *own,
                  const uint8_t key[MASK_KEY_SIZE]) {
    int is_lower = memcmp(own->key, key, MASK_KEY_SIZE) < 0;
    uint8_t shared[MASK_KEY_SIZE];
    const struct qres_part parts[] = {{shared, MASK_KEY_SIZE},
                                      {is_lower ? own->key : key, 32},
                                      {is_lower ? key : own->key, 32},
                                      {round->id, MASK_HASH_SIZE}};

    if (crypto_scalarmult(shared, own->secret, key) != 0) {
        return QRES_E_DATA;
    }
    fill_pad(pad, round, MASK_HASH_PAIR, parts, 4);
    ristretto_wipe(shared, sizeof shared);
    return QRES_OK;
}

void mask_pad_add(struct mask_pad *sum, const struct mask_pad *pad) {
    sum->blinding = scalar_add(&sum->blinding, &pad->blinding);
    for (size_t i = 0; i < MASK_DIMENSION_MAX; i++) {
        sum->lanes[i] += pad->lanes[i];
    }
}

void mask_pad_subtract(struct mask_pad *sum, const struct mask_pad *pad) {
    sum->blinding = scalar_subtract(&sum->blinding, &pad->blinding);
    for (size_t i = 0; i < MASK_DIMENSION_MAX; i++) {
        sum->lanes[i] -= pad->lanes[i];
    }
}
