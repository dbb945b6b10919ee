/*
 * swarm_policy.c: chooses the policy of a new swarm from its options.
 *
 * Module: swarm/fleet. Spec: spec/protocol.md 1.
 */
#include "swarm_fleet_private.h"

#include "qres/neighbourhood.h"
#include "swarm_founding.h"

/*
 * All speak in each round, and what is two rounds old does not change any more:
 * an hour is long enough to spread, whatever the network loses.
 */
static void be_neighbours(const struct swarm_founding *founding,
                          struct qres_swarm_policy *policy) {
    policy->period_us =
        UINT64_C(1000000) *
        (founding->period_s != 0 ? founding->period_s : SWARM_HOUR_S);
    policy->start_us -= policy->start_us % QRES_HOUR_US;
    policy->speakers = (uint16_t)founding->nodes;
    policy->authors = (uint16_t)(founding->nodes < QRES_STATE_AUTHORS_MIN
                                     ? QRES_STATE_AUTHORS_MIN
                                     : founding->nodes);
    policy->history = 16;
    policy->ripening = 2;
    policy->dimension = (uint16_t)(founding->column_count *
                                   (policy->period_us < QRES_HOUR_US
                                        ? 1
                                        : policy->period_us / QRES_HOUR_US));
    policy->norm = 0;
}

static void set_options(const struct swarm_founding *founding,
                        struct qres_swarm_policy *policy) {
    static const uint32_t rules[] = {
        [SWARM_AGGREGATION_TRIMMED] = 0,
        [SWARM_AGGREGATION_CLIPPED] =
            QRES_POLICY_CLIPPED | QRES_POLICY_FRESHNESS,
        [SWARM_AGGREGATION_MEAN] = QRES_POLICY_MEAN | QRES_POLICY_FRESHNESS};

    if (founding->aggregation != SWARM_AGGREGATION_DEFAULT) {
        policy->reserved &=
            ~(QRES_POLICY_CLIPPED | QRES_POLICY_MEAN | QRES_POLICY_FRESHNESS);
        policy->reserved |= rules[founding->aggregation];
    }
    if (founding->no_freshness) {
        policy->reserved &= ~QRES_POLICY_FRESHNESS;
    }
    if (founding->short_storms) {
        policy->reserved |= QRES_POLICY_SHORT_STORMS;
    }
    if (founding->norm != 0) {
        policy->norm = founding->norm;
    }
}

/* With few publishers, the window must still contain five distinct authors. */
static void widen_window(const struct swarm_founding *founding,
                         struct qres_swarm_policy *policy) {
    uint32_t rounds = policy->ripening + traffic_rounds_to_quorum(
                                             policy, founding->nodes, 1 - 1e-9);

    if (rounds > policy->history) {
        policy->history =
            (uint16_t)(rounds < QRES_HISTORY_MAX ? rounds : QRES_HISTORY_MAX);
    }
}

/*
 * A policy selects every member if K >= N. K is at most 64, so a larger swarm
 * states N = 64 and keeps its size in M, which admits every update to the
 * global model. The window holds 2 K updates per round, which is enough.
 */
static int set_publishers(const struct swarm_founding *founding,
                          struct qres_swarm_policy *policy) {
    if (founding->publishers != SWARM_PUBLISHERS_ALL) {
        if (founding->publishers > QRES_SPEAKERS_MAX) {
            return QRES_E_RANGE;
        }
        policy->speakers = (uint16_t)founding->publishers;
        widen_window(founding, policy);
    } else if (founding->nodes > SWARM_ALL_NODES_MAX) {
        return QRES_E_RANGE;
    } else if (founding->nodes > QRES_SPEAKERS_MAX) {
        policy->speakers = QRES_SPEAKERS_MAX;
        policy->fleet = QRES_SPEAKERS_MAX;
        policy->authors = (uint16_t)founding->nodes;
    } else if (founding->nodes > policy->speakers) {
        policy->speakers = (uint16_t)founding->nodes;
    }
    return QRES_OK;
}

uint32_t swarm_default_step_s(const struct qres_training *training) {
    uint32_t proving_s = training->is_masked ? training->coefficients / 2u : 0;

    return proving_s > SWARM_STEP_S ? proving_s : SWARM_STEP_S;
}

uint32_t swarm_policy_nodes(const struct qres_swarm_policy *policy) {
    bool is_size_in_authors = policy->speakers == QRES_SPEAKERS_MAX &&
                              policy->fleet == QRES_SPEAKERS_MAX &&
                              policy->authors > QRES_SPEAKERS_MAX;

    return is_size_in_authors ? policy->authors : policy->fleet;
}

/*
 * Slots ripen for as long as they take to spread at the losses of the network,
 * in 255ths: spec/protocol.md 6.1.
 */
int swarm_founding_policy(const struct swarm_founding *founding,
                          struct qres_swarm_policy *policy) {
    static const uint8_t losses[] = {128, 179, 230, 13};

    qres_policy_init(policy);
    policy->start_us = founding->start_us;
    policy->period_us =
        UINT64_C(1000000) *
        (founding->period_s != 0 ? founding->period_s : SWARM_PERIOD_S);
    policy->fleet = founding->nodes;
    policy->reserved = founding->is_masked ? QRES_POLICY_TRANSITIONS : 0;
    if (founding->seats != 0) {
        policy->reserved |= QRES_POLICY_CHAINED;
        policy->fleet = founding->seats;
        policy->period_us = founding->step_us;
    }
    if (founding->metrics != 0) {
        policy->reserved |=
            QRES_POLICY_EXTENDED |
            (founding->has_early_steps ? QRES_POLICY_EARLY_STEPS : 0) |
            founding->metrics << QRES_POLICY_METRIC_SHIFT;
        qres_policy_set_limits(policy, founding->limits);
    }
    if (founding->training.coefficients != 0) {
        policy->reserved |= QRES_POLICY_COMMITTEE;
        return QRES_OK;
    }
    policy->ripening = qres_policy_ripening(losses[founding->network]);
    if (founding->column_count != 0) {
        be_neighbours(founding, policy);
        return qres_neighbourhood_size(policy) == 0 ? QRES_E_RANGE : QRES_OK;
    }
    if (founding->length != 0 &&
        qres_policy_set_vector(policy, founding->length) != QRES_OK) {
        return QRES_E_RANGE;
    }
    if (founding->length == 0 && founding->publishers != 0 &&
        set_publishers(founding, policy) != QRES_OK) {
        return QRES_E_RANGE;
    }
    set_options(founding, policy);
    policy->reserved |= founding->is_forecast ? QRES_POLICY_FORECAST : 0;
    return QRES_OK;
}
