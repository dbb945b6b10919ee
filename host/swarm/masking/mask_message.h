/*
 * mask_message.h: the messages and sealed shares of secure aggregation.
 *
 * Module: swarm/masking. Requires libsodium.
 */
#ifndef QRES_HOST_MASK_MESSAGE_H
#define QRES_HOST_MASK_MESSAGE_H

#include <stddef.h>
#include <stdint.h>

#include "mask_round.h"

/* ==== Sealing (sealing.c) ================================================= */

/*
 * A pair of shares for the eyes of one holder, and the proof that a dealer
 * sealed wrong ones. Spec: spec/masking.md 4, 6. Dealer and holder have a point
 * in common. The holder can show it and prove that it is the right one, so that
 * others open the same row and see who has lied.
 */

/* Name of the share of b, name of that of e, both sealed. */
#define MASK_ROW_SIZE 96

struct mask_shares {
    struct scalar self; /* of b */
    struct scalar mask; /* of e */
};

/* The long-term pair of a member; the point is in the roster. */
void mask_sealing_derive(struct scalar *secret, struct point *key,
                         const uint8_t bytes[32]);

/*
 * Proof that common = s E for the s of a holder's key s G (Chaum and Pedersen).
 */
#define MASK_EQUALITY_SIZE 64

/* ==== Mask message (mask_message.c) ======================================= */

/*
 * What members of a group say to each other, byte by byte. Spec:
 * spec/masking.md 3.
 */

enum mask_type {
    MASK_KEYS = 1,
    MASK_PARTNERS,
    MASK_UPLOAD,
    MASK_MANIFEST,
    MASK_UNMASK,
    MASK_RESULT,
    MASK_COMPLAINT,
    MASK_PROVE
};

/* Why a round has no sum: what RESULT says. */
enum mask_reason {
    MASK_CLOSED, /* it has one */
    MASK_FEW_KEYS,
    MASK_FEW_UPLOADS,
    MASK_FEW_SHARES,
    MASK_BAD_SHARES,
    MASK_WRONG_SUM,
    MASK_NO_AGGREGATOR, /* vanished, or lied: only members say so */
    MASK_LEFT_OUT       /* the member's own keys did not arrive in time */
};

#define MASK_BODY 8 /* where it begins */

/* In KEYS. */
#define MASK_KEYS_SEAL (MASK_BODY + 32)
#define MASK_KEYS_NAME (MASK_KEYS_SEAL + POINT_SIZE)
#define MASK_KEYS_ROWS (MASK_KEYS_NAME + MASK_NAME_SIZE)

/* In UPLOAD. */
#define MASK_UPLOAD_POINT (MASK_BODY + MASK_HASH_SIZE)
#define MASK_UPLOAD_RHO   (MASK_UPLOAD_POINT + POINT_SIZE)
#define MASK_UPLOAD_LANES (MASK_UPLOAD_RHO + SCALAR_SIZE)

/* In a summary, which has V at the same offset as UPLOAD. */
#define MASK_SUMMARY_PROOF (MASK_UPLOAD_POINT + POINT_SIZE)

/* In UNMASK and RESULT, behind the hash of a manifest. */
#define MASK_UNMASK_SHARES (MASK_BODY + MASK_HASH_SIZE + 4)
#define MASK_RESULT_REASON (MASK_BODY + MASK_HASH_SIZE)
#define MASK_RESULT_LANES  (MASK_RESULT_REASON + 1 + SCALAR_SIZE)

#define MASK_KEYS_SIZE(g)                                                      \
    (MASK_KEYS_ROWS + MASK_ROW_SIZE * (size_t)(g) + QRES_SIGNATURE_SIZE)
#define MASK_EXCERPT_SIZE(g)                                                   \
    (MASK_KEYS_ROWS + MASK_ROW_SIZE + MASK_NAME_SIZE * (size_t)(g) +           \
     QRES_SIGNATURE_SIZE)
#define MASK_UPLOAD_SIZE(d, proof)                                             \
    (MASK_UPLOAD_LANES + 4 * (size_t)(d) + (size_t)(proof) +                   \
     QRES_SIGNATURE_SIZE)
#define MASK_SUMMARY_SIZE(proof)                                               \
    (MASK_SUMMARY_PROOF + (size_t)(proof) + QRES_SIGNATURE_SIZE)
#define MASK_UNMASK_SIZE(shares)                                               \
    (MASK_UNMASK_SHARES + SCALAR_SIZE * (size_t)(shares) + QRES_SIGNATURE_SIZE)
#define MASK_RESULT_SIZE(d)                                                    \
    (MASK_RESULT_LANES + 4 * (size_t)(d) + QRES_SIGNATURE_SIZE)
#define MASK_VOID_SIZE (MASK_RESULT_REASON + 1 + QRES_SIGNATURE_SIZE)
#define MASK_COMPLAINT_SIZE(g)                                                 \
    (MASK_BODY + MASK_EXCERPT_SIZE(g) + POINT_SIZE + MASK_EQUALITY_SIZE +      \
     QRES_SIGNATURE_SIZE)

#define MASK_PROVE_MAX (MASK_BODY + MASK_PROOF_MAX + QRES_SIGNATURE_SIZE)

/* The longest message from a member, and the longest entry of MANIFEST. */
#define MASK_UPLOAD_MAX MASK_UPLOAD_SIZE(MASK_DIMENSION_MAX, MASK_PROOF_MAX)
#define MASK_ENTRY_MAX  MASK_SUMMARY_SIZE(MASK_PROOF_MAX)

/* Of any message; the longest is a manifest. */
#define MASK_MESSAGE_MAX                                                       \
    (MASK_BODY + QRES_SIGNATURE_SIZE + MASK_GROUP_MAX * MASK_ENTRY_MAX)

/* Writes the first MASK_BODY bytes. */
void mask_message_begin(uint8_t *out, const struct mask_round *round,
                        enum mask_type type, uint8_t sender);

/* Bytes of PROVE; 0: the updates of the roster have their proofs with them. */
size_t mask_prove_size(const struct mask_rules *rules);

/* Signs `size` bytes; returns the size with the signature behind them. */
size_t mask_message_sign(uint8_t *out, size_t size,
                         const struct mask_round *round,
                         const struct qres_signer *signer);

#endif
