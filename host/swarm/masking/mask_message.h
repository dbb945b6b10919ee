/*
 * mask_message.h: what members of a group say to each other, byte by byte.
 *
 * Module: swarm/masking. Spec: spec/masking.md 3.
 */
#ifndef MASK_MESSAGE_H
#define MASK_MESSAGE_H

#include "sealing.h"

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

/* The hash that stands for a whole message. */
void mask_message_hash(const uint8_t *bytes, size_t size,
                       const struct mask_round *round,
                       uint8_t hash[MASK_HASH_SIZE]);

/*
 * Checks the form of a message, who it is from, and the signature. Fills `hash`
 * (NULL: it is not wanted). Returns its type, or
 *   QRES_E_DATA      no message: shape, length, or who may say it
 *   QRES_E_STATE     of another round or group
 *   QRES_E_CHECKSUM  the sender has not signed it
 */
QRES_MUST_CHECK int mask_message_check(const uint8_t *bytes, size_t size,
                                       const struct mask_round *round,
                                       const struct qres_signer *signer,
                                       uint8_t hash[MASK_HASH_SIZE]);

/* ---- entries of MANIFEST ------------------------------------------------- */

/* An entry is an UPLOAD, or its summary under a roster of version 5. */
size_t mask_entry_size(const struct mask_rules *rules);

/* Writes the entry for an UPLOAD of the correct size. */
void mask_entry_write(uint8_t *out, const uint8_t *upload,
                      const struct mask_round *round);

/*
 * Checks that the sender of a summary signed its UPLOAD for this list of
 * partners. Returns 0, or an error of mask_message_check().
 */
QRES_MUST_CHECK int mask_summary_check(const uint8_t *summary,
                                       const struct mask_round *round,
                                       const struct qres_signer *signer,
                                       const uint8_t partners[MASK_HASH_SIZE]);

/* ---- keys ---------------------------------------------------------------- */

/* What KEYS say to one holder. */
struct mask_excerpt {
    uint8_t dealer;
    uint8_t hash[MASK_HASH_SIZE]; /* of the whole message */
    const uint8_t *key;           /* X */
    const uint8_t *name;          /* of b */
    const uint8_t *row;
    struct point seal; /* E */
};

/* Cuts KEYS that were checked. */
void mask_excerpt_write(uint8_t *out, const uint8_t *keys,
                        const struct mask_round *round, uint8_t holder);

/*
 * Reads one, with the checks of mask_message_check(), and whether X and E are
 * good. Returns 0, or as above.
 */
QRES_MUST_CHECK int mask_excerpt_read(struct mask_excerpt *excerpt,
                                      const uint8_t *bytes,
                                      const struct mask_round *round,
                                      const struct qres_signer *signer,
                                      uint8_t holder);

#endif
