/*
 * swarm_masking_private.h: declarations that only this module uses.
 *
 * Module: swarm/masking.
 */
#ifndef QRES_HOST_SWARM_MASKING_PRIVATE_H
#define QRES_HOST_SWARM_MASKING_PRIVATE_H

#include "mask_update.h"

struct mask_aggregator;
struct mask_member;

/* ==== Mask hash (mask_hash.c) ============================================= */

/* What signatures begin with; the hash of a message or roster follows. */
#define MASK_SIGNED "qres/1/masking"

/* ==== Sealing (sealing.c) ================================================= */

/* Who seals for whom, by position. */
struct mask_deal {
    const struct mask_round *round;
    uint8_t dealer;
    uint8_t holder;
};

/* secret * G; the secret is not 0. */
struct point mask_sealing_key(const struct scalar *secret);

/* What names a secret or a share. */
void mask_share_name(const struct scalar *share, uint8_t name[MASK_NAME_SIZE]);

void mask_row_seal(uint8_t row[MASK_ROW_SIZE], const struct mask_deal *deal,
                   const struct point *common,
                   const struct mask_shares *shares);

/*
 * Returns 0, or QRES_E_CHECKSUM: what is sealed has not the names in the row.
 */
QRES_MUST_CHECK int mask_row_open(struct mask_shares *shares,
                                  const struct mask_deal *deal,
                                  const struct point *common,
                                  const uint8_t row[MASK_ROW_SIZE]);

/* Returns 0, or QRES_E_CHECKSUM. */
QRES_MUST_CHECK int mask_equality_check(const uint8_t proof[MASK_EQUALITY_SIZE],
                                        const struct mask_deal *deal,
                                        const struct point *seal,
                                        const struct point *common);

/* ==== Mask message (mask_message.c) ======================================= */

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

/* ==== Pads (pads.c) ======================================================= */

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

/* ==== Mask update (mask_update.c) ========================================= */

/*
 * Checks a message UPLOAD, but for its proof. Returns 0, or
 *   QRES_E_DATA, QRES_E_STATE, QRES_E_CHECKSUM  as mask_message_check()
 *   QRES_E_FOUND  made over another list than `partners`
 */
QRES_MUST_CHECK int mask_upload_read(struct mask_upload *upload,
                                     const uint8_t *bytes, size_t size,
                                     const struct mask_round *round,
                                     const struct qres_signer *signer,
                                     const uint8_t partners[MASK_HASH_SIZE]);

/* The same for an entry of MANIFEST; a summary sets no hash or blinding. */
QRES_MUST_CHECK int mask_entry_read(struct mask_upload *upload,
                                    const uint8_t *entry,
                                    const struct mask_round *round,
                                    const struct qres_signer *signer,
                                    const uint8_t partners[MASK_HASH_SIZE]);

/*
 * Checks the proofs of uploads, all at once. Returns 0, QRES_E_RANGE if one is
 * invalid, or QRES_E_MEMORY if they could not be checked.
 */
QRES_MUST_CHECK int mask_upload_prove(const struct mask_upload *uploads,
                                      size_t count,
                                      const struct mask_round *round,
                                      const struct mask_prover *prover);

/*
 * The name of a list of partners. `keys` has the hashes of KEYS, one behind the
 * other, by position; those of others than `members` are not read.
 */
void mask_partners_hash(const uint8_t *keys, uint32_t members,
                        const struct mask_round *round,
                        uint8_t hash[MASK_HASH_SIZE]);

/* Returns 0, or QRES_E_DATA: it is not the sum, or longer than it can be. */
QRES_MUST_CHECK int mask_total_check(const struct mask_total *total,
                                     const struct mask_round *round,
                                     const struct generators *generators);

/* ==== Mask aggregator (mask_aggregator.c) ================================= */

enum mask_collecting {
    MASK_NOTHING,
    MASK_COLLECTS_KEYS,
    MASK_COLLECTS_UPLOADS,
    MASK_COLLECTS_ANSWERS
};

/* How many it could still hear in this phase. */
unsigned mask_aggregator_missing(const struct mask_aggregator *aggregator);

/* ==== Mask complaint (mask_complaint.c) =================================== */

/*
 * A holder says that it was dealt wrong shares, and all can see whether that is
 * so. Spec: spec/masking.md 6.
 */

/*
 * Judges COMPLAINT that mask_message_check() let pass. Returns who is to blame,
 * and for what in `fault`.
 */
uint8_t mask_complaint_judge(const uint8_t *bytes,
                             const struct mask_round *round,
                             const struct qres_signer *signer,
                             enum mask_fault *fault);

/* ==== Mask member (mask_member.c) ========================================= */

enum mask_phase {
    MASK_IDLE,
    MASK_KEYED,
    MASK_UPLOADED,
    MASK_ANSWERED,
    MASK_OVER
};

/* Overwrites all secrets; after SUM and VOID that has been done. */
void mask_member_forget(struct mask_member *member);

/* ==== Mask opening (mask_opening.c) ======================================= */

/* Takes the pads off a sum. Spec: spec/masking.md 4. */

/*
 * Opens the secrets of all partners and fills `total`, which is checked.
 * Returns MASK_CLOSED, or why there is no sum; for MASK_BAD_SHARES `dealer` is
 * to blame.
 */
enum mask_reason mask_opening_sum(const struct mask_aggregator *aggregator,
                                  struct mask_total *total, uint8_t *dealer);

/* ==== Mask post (mask_post.c) ============================================= */

#define MASK_POST_HEAD  8
#define MASK_POST_BODY  (QRES_DATAGRAM_MAX - MASK_POST_HEAD)
#define MASK_GOT_SIZE   12
#define MASK_POST_TRIES 16 /* without a response, at a fixed interval */

#endif
