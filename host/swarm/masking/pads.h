/*
 * pads.h: a member's secrets of one round, and what hides its update.
 *
 * Module: swarm/masking. Spec: spec/masking.md 1, 4. Pads of two partners come
 * from a key that both know. One adds and the other subtracts them, so they
 * vanish from the sum. The pad of one's own is taken off with the help of
 * others.
 */
#ifndef PADS_H
#define PADS_H

#include "mask_round.h"

#define MASK_KEY_SIZE 32 /* X25519 */

struct mask_pair {
    uint8_t secret[MASK_KEY_SIZE]; /* x */
    uint8_t key[MASK_KEY_SIZE];    /* X */
};

/* Used in one round, never stored. mask_secrets_forget() at its end. */
struct mask_secrets {
    struct scalar self; /* b: what one's own pad comes from */
    struct scalar mask; /* e: what the pair comes from */
    struct scalar seal; /* epsilon */
    struct scalar blinding;
    struct scalar nonce; /* for complaints */
    struct scalar self_terms[MASK_THRESHOLD_MAX - 1];
    struct scalar mask_terms[MASK_THRESHOLD_MAX - 1];
    struct mask_pair pair;
};

/*
 * Draws them.
 *
 *   secret  in  32 bytes that the member keeps for long
 *   fresh   in  32 bytes of the system's randomness, for this round alone
 *
 * They are unpredictable as long as one of the two is.
 */
void mask_secrets_draw(struct mask_secrets *secrets,
                       const struct mask_round *round, const uint8_t *secret,
                       const uint8_t *fresh);
void mask_secrets_forget(struct mask_secrets *secrets);

/* The pair that belongs to e. */
void mask_pair_derive(struct mask_pair *pair, const struct scalar *mask);

/* 1, or 0 if a key is of small order: everybody knows what it would give. */
int mask_key_is_good(const uint8_t key[MASK_KEY_SIZE]);

/* What is added to an update: to its blinding, and to its lanes mod 2^32. */
struct mask_pad {
    struct scalar blinding;
    uint32_t lanes[MASK_DIMENSION_MAX];
};

/* The pad that belongs to b. */
void mask_pad_self(struct mask_pad *pad, const struct mask_round *round,
                   const struct scalar *self);

/*
 * The pad that two have in common, the same from either end. Returns 0, or
 * QRES_E_DATA: `key` is of small order, and `pad` is as it was.
 */
QRES_MUST_CHECK int mask_pad_pair(struct mask_pad *pad,
                                  const struct mask_round *round,
                                  const struct mask_pair *own,
                                  const uint8_t key[MASK_KEY_SIZE]);

void mask_pad_add(struct mask_pad *sum, const struct mask_pad *pad);
void mask_pad_subtract(struct mask_pad *sum, const struct mask_pad *pad);

#endif
