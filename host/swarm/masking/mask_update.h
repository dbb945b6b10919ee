/*
 * mask_update.h: masks a model update with pads that cancel in the sum.
 *
 * Module: swarm/masking. Requires libsodium.
 */
#ifndef QRES_HOST_MASK_UPDATE_H
#define QRES_HOST_MASK_UPDATE_H

#include <stdint.h>

#include "mask_step.h"

/* ==== Pads (pads.c) ======================================================= */

/*
 * A member's secrets of one round, and what hides its update. Spec:
 * spec/masking.md 1, 4. Pads of two partners come from a key that both know.
 * One adds and the other subtracts them, so they vanish from the sum. The pad
 * of one's own is taken off with the help of others.
 */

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

/* What is added to an update: to its blinding, and to its lanes mod 2^32. */
struct mask_pad {
    struct scalar blinding;
    uint32_t lanes[MASK_DIMENSION_MAX];
};

/* ==== Mask update (mask_update.c) ========================================= */

/*
 * An update under its pads, and the sum that must be what was committed to.
 * Spec: spec/masking.md 4.
 */

/* What both machines want to know of UPLOAD. */
struct mask_upload {
    uint8_t sender;
    uint8_t hash[MASK_HASH_SIZE];
    struct point commitment;
    struct scalar blinding; /* rho */
    const uint8_t *proof;   /* in the message */
};

/* What `count` members have committed to together, and are said to have. */
struct mask_total {
    struct point commitments;
    unsigned count;
    struct scalar blinding;           /* R */
    int32_t sums[MASK_DIMENSION_MAX]; /* S */
};

/* ==== Mask norm (mask_norm.c) ============================================= */

/*
 * The norm proof of host/swarm/proof for updates under masks. Spec:
 * spec/masking.md 3, spec/proof.md.
 */

/*
 * Makes and checks norm proofs. Rosters then have norm_proof_size() of their
 * rules as `proof_size`, and no proof is good under another one.
 */
struct mask_prover mask_norm_prover(const struct generators *generators);

#endif
