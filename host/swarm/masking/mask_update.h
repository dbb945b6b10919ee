/*
 * mask_update.h: an update under its pads, and the sum that must be what was
 * committed to.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4.
 */
#ifndef MASK_UPDATE_H
#define MASK_UPDATE_H

#include "mask_step.h"
#include "pads.h"

/* What both machines want to know of UPLOAD. */
struct mask_upload {
    uint8_t sender;
    uint8_t hash[MASK_HASH_SIZE];
    struct point commitment;
    struct scalar blinding; /* rho */
    const uint8_t *proof;   /* in the message */
};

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

/* What `count` members have committed to together, and are said to have. */
struct mask_total {
    struct point commitments;
    unsigned count;
    struct scalar blinding;           /* R */
    int32_t sums[MASK_DIMENSION_MAX]; /* S */
};

/* Returns 0, or QRES_E_DATA: it is not the sum, or longer than it can be. */
QRES_MUST_CHECK int mask_total_check(const struct mask_total *total,
                                     const struct mask_round *round,
                                     const struct generators *generators);

#endif
