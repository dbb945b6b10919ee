/*
 * mask_update.c: reads uploads, checks sums.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4.
 */
#include "mask_update.h"
#include "swarm_masking_private.h"
#include "swarm_proof.h"

#include <string.h>

int mask_upload_read(struct mask_upload *upload, const uint8_t *bytes,
                     size_t size, const struct mask_round *round,
                     const struct qres_signer *signer,
                     const uint8_t partners[MASK_HASH_SIZE]) {
    const uint8_t *lanes = bytes + MASK_UPLOAD_LANES;
    struct mask_upload own = {0};
    int type = mask_message_check(bytes, size, round, signer, own.hash);

    if (type != MASK_UPLOAD) {
        return type < 0 ? type : QRES_E_DATA;
    }
    if (memcmp(bytes + MASK_BODY, partners, MASK_HASH_SIZE) != 0) {
        return QRES_E_FOUND;
    }
    own.sender = bytes[1];
    if (point_decode(&own.commitment, bytes + MASK_UPLOAD_POINT) != QRES_OK ||
        scalar_decode(&own.blinding, bytes + MASK_UPLOAD_RHO) != QRES_OK) {
        return QRES_E_DATA;
    }
    own.proof = lanes + 4 * (size_t)round->rules.dimension;
    *upload = own;
    return QRES_OK;
}

int mask_entry_read(struct mask_upload *upload, const uint8_t *entry,
                    const struct mask_round *round,
                    const struct qres_signer *signer,
                    const uint8_t partners[MASK_HASH_SIZE]) {
    int result;

    if (!mask_sums_changes(&round->rules)) {
        return mask_upload_read(upload, entry, mask_entry_size(&round->rules),
                                round, signer, partners);
    }
    result = mask_summary_check(entry, round, signer, partners);
    if (result != QRES_OK) {
        return result;
    }
    *upload = (struct mask_upload){.sender = entry[1],
                                   .proof = entry + MASK_SUMMARY_PROOF};
    return point_decode(&upload->commitment, entry + MASK_UPLOAD_POINT);
}

int mask_upload_prove(const struct mask_upload *uploads, size_t count,
                      const struct mask_round *round,
                      const struct mask_prover *prover) {
    struct mask_claim claims[MASK_GROUP_MAX];
    int result;

    if (round->rules.proof_size == 0) {
        return QRES_OK;
    }
    for (size_t i = 0; i < count; i++) {
        claims[i].round = round;
        claims[i].position = uploads[i].sender;
        claims[i].is_late = 0;
        claims[i].commitment = uploads[i].commitment;
        claims[i].proof = uploads[i].proof;
    }
    result = prover->verify(prover->context, claims, count);
    return result == QRES_OK || result == QRES_E_MEMORY ? result : QRES_E_RANGE;
}

void mask_partners_hash(const uint8_t *keys, uint32_t members,
                        const struct mask_round *round,
                        uint8_t hash[MASK_HASH_SIZE]) {
    struct qres_part parts[1 + MASK_GROUP_MAX] = {{round->id, MASK_HASH_SIZE}};
    size_t count = 1;

    for (unsigned i = 0; i < round->count; i++) {
        if ((members >> i & 1u) != 0) {
            parts[count].data = keys + (size_t)i * MASK_HASH_SIZE;
            parts[count++].size = MASK_HASH_SIZE;
        }
    }
    mask_hash(MASK_HASH_PARTNERS, parts, count, hash, MASK_HASH_SIZE);
}

/* |S| <= n B with 2^30 at most on either side, so the squares fit. */
int mask_total_check(const struct mask_total *total,
                     const struct mask_round *round,
                     const struct generators *generators) {
    uint64_t most = round->rules.bound * total->count * total->count;
    int64_t sums[MASK_DIMENSION_MAX];
    struct point expected;

    for (size_t i = 0; i < round->rules.dimension; i++) {
        sums[i] = total->sums[i];
        if ((uint64_t)(sums[i] * sums[i]) > most) {
            return QRES_E_DATA;
        }
        if (mask_sums_changes(&round->rules)) { /* the limit is on the norm */
            most -= (uint64_t)(sums[i] * sums[i]);
        }
    }
    if (commitment_sum(&expected, generators, sums, round->rules.dimension,
                       &total->blinding) != QRES_OK) {
        return QRES_E_DATA;
    }
    return point_equal(&expected, &total->commitments) ? QRES_OK : QRES_E_DATA;
}
