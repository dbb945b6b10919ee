/*
 * swarm_plan.c: derives a training policy from facts about the members.
 *
 * Module: swarm/fleet. Spec: spec/protocol.md 1.1.
 */
#include "swarm_plan.h"

#include <math.h>

#include "swarm_fleet_private.h"

enum {
    PLAN_FAULTS_MAX = 3,
    PLAN_PRECISE_WEIGHTS_MAX = 2048,
    PLAN_COEFFICIENTS_MIN = 512, /* also the most for a microcontroller */
    PLAN_DEVICE_STEP_S = 30      /* bench/results/firmware-footprint.md */
};

#define PLAN_SECOND_US UINT64_C(1000000)

/* Uses at most `limit` coefficients, which may be QRES_COEFFICIENTS_ALL. */
static void plan_learning(struct qres_training *training, uint32_t limit,
                          bool is_frugal) {
    bool is_small =
        training->weights <= limit && training->weights <= QRES_LENGTH_MAX;
    double ratio;

    training->coefficients = (uint16_t)(is_small ? training->weights : limit);
    ratio = (double)training->weights / qres_training_coefficients(training);
    training->change_bits = is_small && !is_frugal ? 8 : 4;
    /* With unscaled features, a block's smallest weight can matter most. */
    if (!is_frugal && training->weights <= PLAN_PRECISE_WEIGHTS_MAX) {
        training->change_bits = QRES_PRECISE_BITS;
    }
    /* The unbiased gain, `ratio`, amplifies the noise of Adam and momentum. */
    training->gain = (uint32_t)lround(256 * pow(ratio, 0.75));
    training->momentum = ratio > 1 ? 128 : 0;
}

struct step_traffic swarm_plan_traffic(const struct swarm_founding *founding) {
    struct qres_swarm_policy policy;

    (void)!swarm_founding_policy(founding, &policy); /* fails only for gossip */
    return traffic_per_step(&policy, &founding->training, &founding->masks,
                            founding->nodes);
}

double swarm_plan_daily_bytes(const struct swarm_founding *founding) {
    double rotations = 86400e6 / (double)founding->step_us / founding->seats;

    return ceil(PLAN_TRAFFIC_RESERVE * swarm_plan_traffic(founding).rotation *
                founding->seats *
                (rotations > 1 ? ceil(rotations) : rotations));
}

uint64_t swarm_plan_step_us(const struct swarm_founding *founding,
                            const struct swarm_facts *facts) {
    const struct qres_training *training = &founding->training;
    double update_s = 0.01 + 1e-6 * qres_training_coefficients(training);
    /* On one machine, all aggregators of a step share the processors. */
    double sharing = facts->is_one_machine ? 1 + 1.5 * training->faults : 1;
    double step_s = 0.15 + sharing * facts->members * update_s;

    if (!facts->is_one_machine) { /* a transfer gets a quarter of the step */
        step_s = ceil(step_s + 4 * 8 * swarm_plan_traffic(founding).busiest /
                                   PLAN_LINK_BITS_PER_S);
    } else if (training->faults == 0) {
        /* No voter has to recompute the result. */
        step_s = fmax(step_s / 2, 0.2);
    }
    return (uint64_t)ceil(10 * step_s) * (PLAN_SECOND_US / 10);
}

static bool plan_fits(const struct swarm_founding *founding,
                      const struct swarm_facts *facts) {
    return facts->daily_bytes == 0 ||
           swarm_plan_daily_bytes(founding) <= (double)facts->daily_bytes;
}

/* Lengthens the step until the traffic fits, but not beyond `longest_s`. */
static void plan_step(struct swarm_founding *founding,
                      const struct swarm_facts *facts, uint32_t longest_s) {
    uint64_t needed_us = swarm_plan_step_us(founding, facts);
    uint64_t usual_us =
        PLAN_SECOND_US * (facts->has_microcontrollers ? PLAN_DEVICE_STEP_S
                          : facts->is_one_machine     ? 0
                                                      : SWARM_STEP_S);

    founding->step_us = needed_us > usual_us ? needed_us : usual_us;
    while (!plan_fits(founding, facts) &&
           founding->step_us < longest_s * PLAN_SECOND_US) {
        founding->step_us =
            PLAN_SECOND_US *
            swarm_next_period((uint32_t)(founding->step_us / PLAN_SECOND_US));
    }
}

static void plan_members(struct swarm_founding *founding,
                         const struct swarm_facts *facts) {
    uint32_t faults = facts->is_untrusted ? (facts->always_on - 1) / 3 : 0;

    founding->nodes = facts->members;
    founding->seats = facts->always_on;
    founding->training.faults =
        (uint8_t)(faults < PLAN_FAULTS_MAX ? faults : PLAN_FAULTS_MAX);
    founding->training.rule =
        facts->is_untrusted ? QRES_RULE_CLIPPED : QRES_RULE_MEAN;
}

/* A budget first lengthens steps to an hour, and only then costs accuracy. */
int swarm_plan(struct swarm_founding *founding,
               const struct swarm_facts *facts) {
    uint32_t limit = facts->has_microcontrollers ? PLAN_COEFFICIENTS_MIN
                                                 : QRES_COEFFICIENTS_ALL;

    plan_members(founding, facts);
    founding->step_us = facts->step_us;
    while (limit >= PLAN_COEFFICIENTS_MIN) {
        plan_learning(&founding->training, limit,
                      facts->has_microcontrollers || facts->daily_bytes != 0);
        if (founding->privacy.blocks != 0) { /* far finer than the noise */
            founding->training.change_bits = 8;
        }
        if (facts->step_us == 0) {
            plan_step(founding, facts,
                      limit == PLAN_COEFFICIENTS_MIN ? SWARM_STEP_MAX_S
                                                     : SWARM_HOUR_S);
        }
        if (plan_fits(founding, facts)) {
            return QRES_OK;
        }
        limit = limit == QRES_COEFFICIENTS_ALL ? QRES_LENGTH_MAX : limit / 2;
    }
    return QRES_E_RANGE;
}
