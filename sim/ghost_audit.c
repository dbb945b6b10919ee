/*
 * ghost_audit.c: proofs that members owe when a sum is known.
 *
 * Simulator.
 */
#include "ghost_audit.h"

#include <string.h>

#include "mask_audit.h"

static unsigned count(uint32_t members) {
    unsigned sum = 0;

    for (; members != 0; members &= members - 1) {
        sum++;
    }
    return sum;
}

/* A liar has nothing to show, and signs zeros. */
static void answer(struct ghost_group *group, struct mask_audit *audit,
                   uint8_t position) {
    struct ghost_host *host = &group->hosts[position];
    size_t size = mask_prove_size(&group->round.rules);
    uint8_t message[MASK_PROVE_MAX] = {0};
    uint8_t secret[32];
    struct mask_record record;

    memcpy(record.values, group->values[position], sizeof record.values);
    ghost_fresh(group, position, record.fresh);
    sim_derive(group->scenario, "qres-sim sealing",
               (uint32_t)group->round.parties[position].serial, secret);
    if (mask_audit_prove(audit, &host->ports, position, secret, &record,
                         message) != QRES_OK) {
        memset(message, 0, sizeof message);
        mask_message_begin(message, &group->round, MASK_PROVE, position);
        (void)mask_message_sign(message, size - QRES_SIGNATURE_SIZE,
                                &group->round, &host->ports.signer);
    }
    ghost_count_bytes(host, message, size);
    for (unsigned i = 2; i < group->round.count; i++) {
        ghost_count_bytes(&group->collector, message, size); /* passes it on */
    }
    group->refused +=
        mask_audit_hear(audit, &host->ports, message, size) != QRES_OK;
}

uint32_t ghost_audit(struct ghost_group *group, struct ghost_counts *counts) {
    const struct qres_part manifest = {group->manifest, group->manifest_size};
    const struct qres_part result = {group->result, group->result_size};
    const struct ghost_plan *plan = &group->plan;
    uint32_t liar = plan->lie != 0 ? UINT32_C(1) << plan->liar : 0;
    struct mask_audit audit;

    if (!group->collector.has_sum ||
        mask_audit_draw(&audit, &group->round, &group->collector.ports.signer,
                        &manifest, &result,
                        (unsigned)(group->scenario->masks.audits * 256 /
                                   SIM_ALL)) != QRES_OK) {
        return 0;
    }
    for (uint8_t i = 0; i < group->round.count; i++) {
        if ((audit.drawn >> i & 1u) != 0) {
            answer(group, &audit, i);
        }
    }
    counts->taken += count(audit.listed);
    counts->drawn += count(audit.drawn);
    counts->proved += count(audit.proved);
    counts->lengthy += count(audit.listed & liar);
    counts->asked += count(audit.drawn & liar);
    counts->caught += count(mask_audit_owing(&audit) & liar);
    return mask_audit_owing(&audit);
}
