/*
 * masked_noise.c: a recorder's part in the noise that its group shares.
 *
 * Module: recorder/node. Spec: spec/privacy.md 7.
 *
 * The loop draws a new update for each round. The worker charges the budget
 * before UPLOAD leaves. The update never reaches the disk or the status.
 */

#include "recorder_node_private.h"

#include <inttypes.h>
#include <string.h>

#include "hook.h"
#include "host_member.h"
#include "mask_storage.h"

bool masked_shares_noise(const struct masked_rounds *masked) {
    return noise_is_shared(&masked->round.rules.noise);
}

bool masked_apply_roster(struct masked_rounds *masked) {
    const struct mask_roster *roster = &masked->roster.roster;
    const struct blurring_group group = {
        .noise = roster->rules.noise,
        .nodes = roster->count,
        .most = roster->rules.most,
        .members = mask_roster_group_size(roster, masked->serial)};

    return blurring_apply(masked->blurring, &group);
}

/* ---- on the loop --------------------------------------------------------- */

/*
 * All members derive the period from the number of the round, so they become
 * ready together. Its name takes the place of the update in the file `masked`.
 */
static void name_period(struct masked_rounds *masked) {
    const struct mask_rules *rules = &masked->round.rules;
    uint64_t period = masked->round.number * rules->period_us / 1000000 /
                      rules->noise.lifetime_s;

    memset(masked->period, 0, sizeof masked->period);
    masked->period[0] = qres_int32((uint32_t)period);
    masked->period[1] = qres_int32((uint32_t)(period >> 32));
    masked->period[2] = qres_int32(rules->noise.lifetime_s);
}

enum masked_part masked_draw_share(struct masked_rounds *masked) {
    const struct qres_random random = {privacy_random, NULL};
    const struct noise_group group = {noise_honest(masked->round.count),
                                      masked->policy->norm, QRES_LAG_COUNT};
    struct blurring *blurring = masked->blurring;
    int32_t common[QRES_LAG_COUNT];

    name_period(masked);
    if (blurring->mode != BLURRING_SHARED) {
        return MASKED_COLLECTS;
    }
    if (mask_memory_check(&masked->shown, &masked->round, masked->period) ==
            QRES_E_FOUND ||
        !blurring_can_spend(blurring)) {
        return MASKED_RESTS;
    }
    masked->budget = blurring->budget;
    masked->is_charged = false;
    return member_models(masked->member, masked->values, common) &&
                   noise_share_draw(&masked->round.rules.noise, &group,
                                    masked->values, common, &random) == QRES_OK
               ? MASKED_SUBMITS
               : MASKED_COLLECTS;
}

static void report_abort(const struct masked_rounds *masked) {
    const struct mask_round *round = &masked->round;
    enum mask_reason reason = masked->outcome.reason;
    const char *cost = masked->is_charged
                           ? "the node's update was sent, so it is charged to "
                             "the privacy budget"
                           : "no privacy budget was spent";

    if (!masked_shares_noise(masked)) {
        news("secure aggregation round %" PRIu32
             " ended without a sum for this node (%s); it requires %u of the "
             "group's %u nodes",
             round->number, masked_reason(reason), round->threshold,
             round->count);
    } else if (reason == MASK_FEW_KEYS || reason == MASK_FEW_UPLOADS) {
        news("secure aggregation round %" PRIu32 " was aborted: too few nodes "
             "took part to guarantee the noise of %" PRIu32 " honest nodes (at "
             "least %u of %u are required); %s",
             round->number, noise_honest(round->count), round->threshold,
             round->count, cost);
    } else {
        news("secure aggregation round %" PRIu32 " ended without a sum for "
             "this node (%s); %s",
             round->number, masked_reason(reason), cost);
    }
}

void masked_settle_share(struct masked_rounds *masked) {
    const struct masked_outcome *outcome = &masked->outcome;

    if (outcome->is_charged) {
        masked->blurring->budget = masked->budget;
        masked->is_charged = true;
        masked->training.charges += masked_has_committee(masked);
    }
    if (outcome->is_late) {
        news("secure aggregation round %u: this node's update was ready too "
             "late and was not sent; if this repeats, reduce the CPU load, or "
             "create the swarm with a longer --round or fewer --coefficients",
             (unsigned)masked->round.number);
    }
    if (!outcome->is_over) {
        return;
    }
    /* A node that waits for its group would report the same in each round. */
    if (!outcome->has_sum &&
        (masked->is_charged || outcome->reason != masked->reported)) {
        report_abort(masked);
    }
    masked->reported = outcome->reason;
    masked->is_charged = false;
}

/* ---- in the worker ------------------------------------------------------- */

int masked_charge_share(struct masked_rounds *masked) {
    struct fault fault = {0};
    int result = privacy_budget_charge(&masked->budget, &fault);

    masked->outcome.is_charged = result == QRES_OK;
    masked->outcome.is_failing = result != QRES_OK;
    return result;
}
