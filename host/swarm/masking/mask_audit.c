/*
 * mask_audit.c: proofs that are asked for when a sum is known.
 *
 * Module: swarm/masking. Spec: spec/masking.md 8.
 */
#include "swarm_masking_private.h"

#include <string.h>

#include "mask_audit.h"
#include "swarm_proof.h"

static unsigned is_in(uint32_t members, unsigned position) {
    return members >> position & 1u;
}

/* ---- the draw ------------------------------------------------------------ */

/* The members took the manifest, so each part of it is an upload. */
static void read_commitments(struct mask_audit *audit,
                             const struct qres_part *manifest) {
    const uint8_t *bytes = manifest->data;
    size_t part = mask_entry_size(&audit->round->rules);

    for (size_t at = MASK_BODY; at + part < manifest->size; at += part) {
        uint8_t sender = bytes[at + 1] % MASK_GROUP_MAX;

        audit->listed |= UINT32_C(1) << sender;
        memcpy(audit->commitments[sender].bytes, bytes + at + MASK_UPLOAD_POINT,
               POINT_SIZE);
    }
}

/* Whether both are of this round, and the sum is that of the manifest. */
static int check_messages(const struct mask_round *round,
                          const struct qres_signer *signer,
                          const struct qres_part *manifest,
                          const struct qres_part *result,
                          uint8_t hash[MASK_HASH_SIZE]) {
    const uint8_t *sum = result->data;
    int type = mask_message_check(sum, result->size, round, signer, NULL);

    if (type != MASK_RESULT || sum[MASK_RESULT_REASON] != MASK_CLOSED) {
        return type < 0 ? type : QRES_E_DATA;
    }
    type =
        mask_message_check(manifest->data, manifest->size, round, signer, hash);
    if (type != MASK_MANIFEST ||
        memcmp(hash, sum + MASK_BODY, MASK_HASH_SIZE) != 0) {
        return type < 0 ? type : QRES_E_DATA;
    }
    return QRES_OK;
}

int mask_audit_draw(struct mask_audit *audit, const struct mask_round *round,
                    const struct qres_signer *signer,
                    const struct qres_part *manifest,
                    const struct qres_part *result, unsigned share) {
    uint8_t hash[MASK_HASH_SIZE];
    uint8_t lots[MASK_GROUP_MAX];
    struct qres_part parts[] = {{round->id, MASK_HASH_SIZE},
                                {hash, MASK_HASH_SIZE},
                                {NULL, SCALAR_SIZE}};
    int status = check_messages(round, signer, manifest, result, hash);

    if (status != QRES_OK || round->rules.proof_size != 0) {
        return status != QRES_OK ? status : QRES_E_DATA;
    }
    memset(audit, 0, sizeof *audit);
    audit->round = round;
    read_commitments(audit, manifest);
    parts[2].data = (const uint8_t *)result->data + MASK_RESULT_REASON + 1;
    mask_hash(MASK_HASH_AUDIT, parts, 3, lots, round->count);
    for (unsigned i = 0; i < round->count; i++) {
        audit->drawn |= (uint32_t)(lots[i] < share) << i;
    }
    audit->drawn &= audit->listed;
    return QRES_OK;
}

uint32_t mask_audit_owing(const struct mask_audit *audit) {
    return audit->drawn & ~audit->proved;
}

/* ---- proofs -------------------------------------------------------------- */

/* The claim of an update, as if the roster had asked for a proof with it. */
static struct mask_claim claim_late(const struct mask_audit *audit,
                                    struct mask_round *round,
                                    uint8_t position) {
    const struct mask_claim claim = {.round = round,
                                     .position = position,
                                     .is_late = 1,
                                     .commitment =
                                         audit->commitments[position]};

    *round = *audit->round;
    round->rules.proof_size =
        (uint16_t)norm_proof_size(round->rules.dimension, round->rules.bound);
    return claim;
}

int mask_audit_prove(const struct mask_audit *audit,
                     const struct mask_ports *ports, uint8_t position,
                     const uint8_t secret[32], const struct mask_record *record,
                     uint8_t *out) {
    uint8_t fresh[32];
    struct mask_round round;
    struct mask_secrets secrets;
    struct point own;
    const struct mask_claim claim = claim_late(audit, &round, position);
    int result = QRES_E_STATE;

    mask_secrets_draw(&secrets, audit->round, secret, record->fresh);
    if (is_in(audit->drawn, position) &&
        commitment_make(&own, ports->generators, record->values,
                        round.rules.dimension, &secrets.blinding) == QRES_OK &&
        point_equal(&own, &claim.commitment)) {
        const struct qres_part nonce = {secrets.nonce.bytes, SCALAR_SIZE};
        const struct norm_witness witness = {record->values, secrets.blinding,
                                             secret, fresh};

        mask_hash(MASK_HASH_PROOF, &nonce, 1, fresh, sizeof fresh);
        result = ports->prover.prove(ports->prover.context, &claim, &witness,
                                     out + MASK_BODY);
        ristretto_wipe(fresh, sizeof fresh);
    }
    mask_secrets_forget(&secrets);
    if (result == QRES_OK) {
        mask_message_begin(out, audit->round, MASK_PROVE, position);
        (void)mask_message_sign(out, MASK_BODY + round.rules.proof_size,
                                audit->round, &ports->signer);
    }
    return result;
}

int mask_audit_hear(struct mask_audit *audit, const struct mask_ports *ports,
                    const uint8_t *bytes, size_t size) {
    struct mask_round round;
    struct mask_claim claim;
    int type =
        mask_message_check(bytes, size, audit->round, &ports->signer, NULL);
    int result;

    if (type != MASK_PROVE) {
        return type < 0 ? type : QRES_E_DATA;
    }
    if (!is_in(audit->drawn, bytes[1])) {
        return QRES_E_STATE;
    }
    claim = claim_late(audit, &round, bytes[1]);
    claim.proof = bytes + MASK_BODY;
    result = ports->prover.verify(ports->prover.context, &claim, 1);
    if (result != QRES_OK) {
        return result == QRES_E_MEMORY ? result : QRES_E_RANGE;
    }
    audit->proved |= UINT32_C(1) << bytes[1];
    return QRES_OK;
}

/* ---- who is heard -------------------------------------------------------- */

int mask_audit_allows(uint32_t barred, const struct mask_round *round,
                      const uint8_t *bytes, size_t size) {
    size_t part = size;
    size_t at = 0;

    if (size < MASK_BODY || bytes[1] >= round->count) {
        return 1; /* the machines refuse it */
    }
    if (is_in(barred, bytes[1])) {
        return 0;
    }
    if (bytes[0] == MASK_PARTNERS || bytes[0] == MASK_MANIFEST) {
        part = bytes[0] == MASK_PARTNERS ? MASK_EXCERPT_SIZE(round->count)
                                         : mask_entry_size(&round->rules);
        at = MASK_BODY;
    }
    for (; at + part <= size; at += part) {
        if (bytes[at + 1] < round->count && is_in(barred, bytes[at + 1])) {
            return 0;
        }
    }
    return 1;
}
