/*
 * masked_training.c: takes a client's change through a masked round to the
 * committee.
 *
 * Module: recorder/node. Spec: spec/masking.md 10.
 *
 * The change stays in this file. It leaves the node only as the update of a
 * round, and the committee receives only verified means.
 */

#include "link_udp.h"
#include "mask_post.h"
#include "mask_step.h"
#include "recorder_node_private.h"

#include <string.h>

enum { CHARGED_ABORTS_MAX = 3 };

static struct change_lanes find_lanes(const struct mask_round *round) {
    return change_lanes_of(&round->rules.noise, round->rules.clip,
                           round->rules.dimension, round->count);
}

/* ---- the client's change ------------------------------------------------- */

/* Unlike the update, these values depend on neither the model nor the bound. */
static void hash_submission(const double *values, size_t count,
                            uint8_t hash[MASK_HASH_SIZE]) {
    uint8_t bytes[8 * MASK_DIMENSION_MAX];
    const struct qres_part part = {bytes, 8 * count};

    for (size_t i = 0; i < count; i++) {
        uint64_t bits;

        memcpy(&bits, &values[i], sizeof bits);
        qres_store64(bytes + 8 * i, values[i] == 0 ? 0 : bits);
    }
    mask_hash(MASK_HASH_UPDATE, &part, 1, hash, MASK_HASH_SIZE);
    ristretto_wipe(bytes, sizeof bytes);
}

void masked_submit(struct masked_rounds *masked, const int32_t *change,
                   const double *submitted, bool expects_noise) {
    struct masked_training *training = &masked->training;
    size_t size = training->policy->coefficients * sizeof *change;
    bool is_block_sum = training->committee->is_block_sum;
    uint8_t hash[MASK_HASH_SIZE];

    QRES_ASSERT(size <= sizeof training->change);
    memcpy(training->parent, training->committee->parent, MASK_HASH_SIZE);
    /* Whether two sums are equal depends on single blocks. */
    hash_submission(submitted,
                    is_block_sum ? 0 : training->policy->coefficients, hash);
    if (!training->has_change ||
        memcmp(training->hash, hash, sizeof hash) != 0) {
        memcpy(training->change, change, size);
        memcpy(training->hash, hash, sizeof hash);
        training->expects_noise = expects_noise;
        training->is_block_sum = is_block_sum;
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

void masked_withdraw(struct masked_rounds *masked) {
    discard_change(&masked->training);
}

static void fail_change(struct masked_training *training, const char *code,
                        const char *message) {
    discard_change(training);
    training->charges = 0;
    committee_host_fail(training->committee, code, message);
}

/* Notifies the client if no further round can use its change. */
static void discard_if_unusable(struct masked_rounds *masked) {
    struct masked_training *training = &masked->training;
    const char *refusal =
        blurring_refusal(masked->blurring, training->is_block_sum);
    bool has_noise = masked_shares_noise(masked);

    if (refusal != NULL) {
        fail_change(training, "privacy", refusal);
    } else if (!has_noise && training->expects_noise) {
        fail_change(training, "privacy",
                    "the new roster adds no noise, so the pending change was "
                    "discarded; restore the noise with `qres swarm roster DIR "
                    "--epsilon E`, or submit again to train without it");
    } else if (training->charges >= CHARGED_ABORTS_MAX) {
        fail_change(training, "aborted",
                    "three secure aggregation rounds in a row spent privacy "
                    "budget without a sum that includes this node; check the "
                    "members' logs and connections before you submit again");
    } else if (!has_noise && memcmp(training->hash, masked->shown.spent,
                                    MASK_HASH_SIZE) == 0) {
        fail_change(training, "consumed",
                    "this change was already sent in a secure aggregation "
                    "round, which may have been aborted, and a second sum "
                    "could reveal it; train again from the current model, and "
                    "use random batches so that changes differ");
    }
}

void masked_discard_if_stale(struct masked_rounds *masked) {
    struct masked_training *training = &masked->training;
    const struct committee_host *committee = training->committee;
    uint8_t digest[MASK_HASH_SIZE];

    if (masked->round.binds_parent && training->has_change &&
        !training->is_in_round && committee_host_digest(committee, digest) &&
        memcmp(digest, training->parent, sizeof digest) != 0) {
        discard_change(training);
        /* A client that names no parent may not know the newer code. */
        committee_host_fail(
            training->committee, committee->has_parent ? "parent" : "consumed",
            "this change was not trained from the newest global model; train "
            "again from the current model, and if this repeats, keep local "
            "training under a third of a step");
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
    if (masked->seat == NULL) { /* a late result may have arrived */
        masked_bind_parent(masked);
    }
    if (!training->has_change ||
        (masked->round.binds_parent &&
         memcmp(masked->round.parent, training->parent, MASK_HASH_SIZE) != 0)) {
        return false;
    }
    masked->budget = masked->blurring->budget;
    memcpy(masked->submission_hash, training->hash, MASK_HASH_SIZE);
    training->expects_noise = masked_shares_noise(masked);
    training->has_joined = true;
    training->is_in_round =
        change_lanes_draw(&lanes, training->change, masked->values, &random) ==
        QRES_OK;
    if (!training->is_in_round) {
        fail_change(training, "privacy", BLURRING_NO_RANDOMNESS);
    }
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
    if (outcome->is_in) {
        training->charges = 0;
    }
    if (outcome->has_sum) {
        committee_host_release_mean(training->committee, training->mean,
                                    masked->round.number, is_summed);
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
