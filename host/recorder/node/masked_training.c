/*
 * masked_training.c: takes a client's change through a masked round to the
 * committee.
 *
 * Module: recorder/node. Spec: spec/masking.md 10.
 *
 * The change stays in this file. It leaves the node only as the update of a
 * round, and the committee receives only verified means.
 */
#ifdef QRES_HAVE_SODIUM

#include "masked_rounds.h"

#include <string.h>

#include "committee_host.h"

static struct change_lanes find_lanes(const struct mask_round *round) {
    return change_lanes_of(&round->rules.noise, round->rules.clip,
                           round->rules.dimension, round->count);
}

/* ---- the client's change ------------------------------------------------- */

void masked_submit(struct masked_rounds *masked, const int32_t *change) {
    struct masked_training *training = &masked->training;
    size_t size = training->policy->coefficients * sizeof *change;

    QRES_ASSERT(size <= sizeof training->change);
    if (!training->has_change || memcmp(training->change, change, size) != 0) {
        memcpy(training->change, change, size);
        training->has_change = true;
        training->is_in_round = false;
        masked_wake(masked);
    }
}

static void discard_change(struct masked_training *training) {
    ristretto_wipe(training->change, sizeof training->change);
    training->has_change = false;
    training->is_in_round = false;
}

/* Whether the change yields the noiseless update of the last UPLOAD. */
static bool is_consumed(const struct masked_rounds *masked) {
    const struct change_lanes lanes = find_lanes(&masked->round);
    int32_t update[MASK_DIMENSION_MAX];
    bool is_spent =
        !masked_shares_noise(masked) &&
        change_lanes_draw(&lanes, masked->training.change, update, NULL) ==
            QRES_OK &&
        mask_memory_is_spent(&masked->shown, &masked->round, update);

    ristretto_wipe(update, sizeof update);
    return is_spent;
}

/* Notifies the client if no further round can use its change. */
static void discard_if_unusable(struct masked_rounds *masked) {
    struct masked_training *training = &masked->training;
    const char *refusal = blurring_refusal(masked->blurring);

    if (refusal != NULL) {
        discard_change(training);
        committee_host_fail(training->committee, "privacy", refusal);
    } else if (is_consumed(masked)) {
        discard_change(training);
        committee_host_fail(
            training->committee, "consumed",
            "this change was already sent in a secure aggregation round, which "
            "may have been aborted, and a second sum could reveal it; train "
            "again "
            "from the current model, and use random batches so that changes "
            "differ");
    }
}

const char *masked_explain_wait(const struct masked_rounds *masked) {
    if (!masked->training.has_change) {
        return NULL;
    }
    if (masked->is_failing) {
        return "the node cannot write its secure aggregation state; check the "
               "free space and permissions";
    }
    if (masked->reported == MASK_FEW_KEYS) {
        return "too few members took part in the last secure aggregation "
               "round; "
               "more than two thirds of a group must submit, with the same "
               "roster";
    }
    if (masked->reported != MASK_CLOSED) {
        return "the last secure aggregation round was aborted; if this "
               "repeats, "
               "check that all members are reachable and have the same roster, "
               "and "
               "that a step is at least 7 times as long as creating a proof";
    }
    return masked->training.is_in_round
               ? "the secure aggregation round is in progress; wait longer"
               : "secure aggregation starts with the next step; wait longer";
}

/* ---- rounds -------------------------------------------------------------- */

bool masked_draw_change(struct masked_rounds *masked) {
    const struct qres_random random = {privacy_random, NULL};
    const struct change_lanes lanes = find_lanes(&masked->round);
    struct masked_training *training = &masked->training;

    QRES_ASSERT(training->has_change && !masked->is_busy);
    discard_if_unusable(masked);
    if (!training->has_change) {
        return false;
    }
    masked->budget = masked->blurring->budget;
    training->has_joined = true;
    training->is_in_round =
        change_lanes_draw(&lanes, training->change, masked->values, &random) ==
        QRES_OK;
    return training->is_in_round;
}

void masked_compute_mean(struct masked_rounds *masked,
                         const struct mask_effect *sum) {
    const struct change_lanes lanes = find_lanes(&masked->round);

    change_lanes_mean(&lanes, sum->sums, sum->count,
                      masked->training.policy->norm, masked->training.mean);
}

void masked_settle_change(struct masked_rounds *masked) {
    const struct masked_outcome *outcome = &masked->outcome;
    struct masked_training *training = &masked->training;
    bool is_summed = training->is_in_round && outcome->is_in;

    training->is_in_round = false;
    if (is_summed) {
        discard_change(training);
    }
    if (outcome->has_sum) {
        /* The mean is within the policy's norm, so this cannot fail. */
        (void)!committee_host_release(training->committee, training->mean,
                                      is_summed);
    }
    if (training->has_change) {
        discard_if_unusable(masked);
    }
}

bool masked_locate(struct masked_rounds *masked, uint8_t position,
                   struct qres_address *address) {
    static const struct qres_address unknown;
    /* Every fourth try allows for a peer that has moved or restarted. */
    bool is_silent = mask_post_unanswered(&masked->post, position) % 4 == 2;

    *address = masked->heard[position];
    if (memcmp(address, &unknown, sizeof unknown) != 0) {
        return true;
    }
    if (position != masked->round.aggregator ||
        !committee_host_locate(masked->training.committee,
                               (uint32_t)masked->round.parties[position].serial,
                               is_silent, address)) {
        return false;
    }
    if (is_silent) {
        link_udp_reconnect(masked->link, address);
    }
    return true;
}

#endif
