/*
 * mask_debts.c: who owes the proof of an update, from round to round.
 *
 * Module: swarm/masking. Spec: spec/masking.md 8 and 9.
 */
#include "mask_debts.h"

#include <string.h>

void mask_debts_ready(struct mask_debts *debts, const struct mask_ports *ports,
                      const uint8_t secret[32],
                      const struct mask_record *record, const uint8_t *upload,
                      const struct mask_round *round) {
    uint8_t position = upload[1];
    struct mask_audit audit = {.round = round,
                               .drawn = UINT32_C(1) << position};
    int result;

    memcpy(audit.commitments[position].bytes, upload + MASK_UPLOAD_POINT,
           POINT_SIZE);
    result =
        mask_audit_prove(&audit, ports, position, secret, record, debts->own);
    debts->own_size =
        result == QRES_OK ? (uint16_t)mask_prove_size(&round->rules) : 0;
}

void mask_debts_add(struct mask_debts *debts, const struct mask_audit *audit,
                    uint8_t position) {
    uint32_t own = UINT32_C(1) << position;
    uint32_t drawn = audit->drawn & ~own;

    if ((audit->listed & own) != 0 && (audit->drawn & own) == 0) {
        debts->own_size = 0; /* nobody will ask */
    }
    for (unsigned i = 0; i < MASK_GROUP_MAX; i++) {
        if ((drawn >> i & 1u) != 0) {
            debts->of[i].round = audit->round->number;
            debts->of[i].commitment = audit->commitments[i];
            memcpy(debts->of[i].parent, audit->round->parent, MASK_HASH_SIZE);
        }
    }
    debts->owing |= drawn;
}

void mask_debts_expire(struct mask_debts *debts,
                       const struct mask_round *round) {
    for (unsigned i = 0; i < round->count && round->binds_parent; i++) {
        if (round->number > (uint64_t)debts->of[i].round + MASK_DEBT_ROUNDS) {
            debts->owing &= ~(UINT32_C(1) << i);
        }
    }
}

int mask_debts_hear(struct mask_debts *debts, const struct mask_round *round,
                    const struct mask_ports *ports, const uint8_t *bytes,
                    size_t size) {
    struct mask_round then = *round;
    struct mask_audit audit = {.round = &then};
    const struct mask_debt *debt;
    int result;

    if (size < MASK_BODY || bytes[0] != MASK_PROVE ||
        bytes[1] >= round->count || qres_load32(bytes + 4) > round->number) {
        return QRES_E_DATA;
    }
    then.number = qres_load32(bytes + 4);
    debt = &debts->of[bytes[1]];
    if ((debts->owing >> bytes[1] & 1u) != 0 && debt->round == then.number) {
        audit.drawn = UINT32_C(1) << bytes[1];
        audit.commitments[bytes[1]] = debt->commitment;
        memcpy(then.parent, debt->parent, MASK_HASH_SIZE);
    }
    mask_round_move(&then, then.number);
    result = mask_audit_hear(&audit, ports, bytes, size);
    debts->owing &= ~audit.proved;
    return result;
}
