/*
 * swarm_plan.c: derives a training policy from facts about the members.
 *
 * Module: swarm/fleet. Spec: spec/protocol.md 1.1.
 */
#include "swarm_plan.h"

#include <math.h>

#include "qres/change.h"
#include "qres/committee.h"
#include "swarm_fleet_private.h"

enum {
    PLAN_FAULTS_MAX = 3,
    PLAN_MODELS_IN_MEMORY = 8, /* under an exact policy */
    PLAN_FRUGAL_METRICS = 2,   /* beside a change of less than the next size */
    PLAN_SMALL_CHANGE_SIZE = 4096,
    PLAN_COEFFICIENTS_MIN = 512, /* also the most for a microcontroller */
    PLAN_DEVICE_STEP_S = 30      /* bench/results/firmware-footprint.md */
};

#define PLAN_SECOND_US UINT64_C(1000000)
/* At which one machine compresses, transfers and averages exact models. */
#define PLAN_BYTES_PER_S 20e6

/* Uses at most `limit` coefficients, which may be QRES_COEFFICIENTS_ALL. */
static void plan_learning(struct qres_training *training, uint32_t limit) {
    bool is_small =
        training->weights <= limit && training->weights <= QRES_LENGTH_MAX;
    double ratio;

    training->coefficients = (uint16_t)(is_small ? training->weights : limit);
    ratio = (double)training->weights / qres_training_coefficients(training);
    /* The unbiased gain, `ratio`, amplifies the noise of Adam and momentum. */
    training->gain = (uint32_t)lround(256 * pow(ratio, 0.75));
    training->momentum = ratio > 1 ? 128 : 0;
}

struct step_traffic swarm_plan_traffic(const struct swarm_founding *founding) {
    struct qres_swarm_policy policy;

    (void)!swarm_founding_policy(founding, &policy); /* fails only for gossip */
    return traffic_per_step(&policy, &founding->training, &founding->masks,
                            founding->packed_size, founding->nodes);
}

size_t swarm_plan_memory(const struct swarm_founding *founding) {
    struct qres_committee_config config = {.training = founding->training,
                                           .certificate.roles =
                                               QRES_ROLE_AGGREGATOR,
                                           .capacity = founding->nodes};

    if (qres_training_has_payloads(&founding->training)) {
        return PLAN_MODELS_IN_MEMORY * founding->packed_size;
    }
    (void)!swarm_founding_policy(founding, &config.policy);
    return qres_committee_size(&config);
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
    double packed = (double)founding->packed_size;
    bool has_groups = qres_training_has_groups(training);
    /* Above 16 bits, transfers take longer than the arithmetic. */
    double coefficients_s = 1e-6 * qres_training_coefficients(training) *
                            fmax(1, training->change_bits / 16.0);
    double update_s = 0.01 + (packed == 0 ? coefficients_s : 0);
    /* Payloads can outlast a step, and a long step would delay the start. */
    double payloads_s = facts->members * packed / PLAN_BYTES_PER_S *
                        (training->faults != 0 ? 10
                         : has_groups          ? 3
                                               : 1);
    /* On one machine, all aggregators of a step share the processors. */
    double sharing = facts->is_one_machine ? 1 + 1.5 * training->faults : 1;
    double step_s = 0.15 + sharing * facts->members * update_s;

    if (!facts->is_one_machine) { /* a transfer gets a quarter of the step */
        double bytes = swarm_plan_traffic(founding).busiest;

        if (has_groups) { /* a leader receives more */
            bytes *= fmax(1, 8.0 * training->weights / packed);
        }
        return PLAN_SECOND_US *
               (uint64_t)ceil(step_s + payloads_s +
                              4 * 8 * bytes / PLAN_LINK_BITS_PER_S);
    }
    if (training->faults == 0) {
        /* No voter has to recompute the result. */
        step_s = fmax(step_s / 2, 0.2);
    }
    return (uint64_t)(ceil(10 * step_s) + round(10 * payloads_s)) *
           (PLAN_SECOND_US / 10);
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
    founding->groups =
        facts->group_size == 0 ? 0 : facts->members / facts->group_size;
    if (founding->groups != 0) {
        founding->masks.group_max = swarm_founding_place(founding, 1).size;
    }
    founding->training.faults =
        (uint8_t)(faults < PLAN_FAULTS_MAX ? faults : PLAN_FAULTS_MAX);
    founding->training.rule =
        facts->is_untrusted ? QRES_RULE_CLIPPED : QRES_RULE_MEAN;
}

static bool is_extended(const struct swarm_founding *founding,
                        const struct swarm_facts *facts) {
    return !facts->has_microcontrollers && founding->privacy.blocks == 0;
}

/* Returns true if the traffic fits with these bits, in steps to `longest_s`. */
static bool plan_bits(struct swarm_founding *founding,
                      const struct swarm_facts *facts, uint32_t bits,
                      uint32_t longest_s) {
    struct qres_training *training = &founding->training;
    size_t size =
        qres_training_has_payloads(training)
            ? founding->packed_size
            : QRES_CHANGE_SIZE(qres_training_coefficients(training), bits);

    training->change_bits = (uint8_t)bits;
    if (bits == QRES_EXACT_BITS) {
        training->momentum = 0;
    }
    if (is_extended(founding, facts)) {
        founding->metrics =
            facts->daily_bytes != 0 && size < PLAN_SMALL_CHANGE_SIZE
                ? PLAN_FRUGAL_METRICS
                : QRES_METRICS_MAX;
    }
    if (facts->step_us == 0) {
        plan_step(founding, facts, longest_s);
    }
    return plan_fits(founding, facts);
}

/* A budget first lengthens steps to an hour, and only then costs accuracy. */
static bool plan_rounded(struct swarm_founding *founding,
                         const struct swarm_facts *facts) {
    /* For class sums, 8 bits are far finer than the noise. */
    uint32_t bits = founding->privacy.blocks != 0 ? 8 : 4;
    uint32_t limit = facts->has_microcontrollers ? PLAN_COEFFICIENTS_MIN
                                                 : QRES_COEFFICIENTS_ALL;
    uint32_t least = PLAN_COEFFICIENTS_MIN;

    if (facts->coefficients != 0) {
        least = limit = facts->coefficients > QRES_LENGTH_MAX
                            ? QRES_COEFFICIENTS_ALL
                            : facts->coefficients;
    } else if (facts->bits == 0 && is_extended(founding, facts)) {
        plan_learning(&founding->training, limit);
        if (plan_bits(founding, facts, QRES_EXACT_BITS, SWARM_HOUR_S)) {
            return true;
        }
    }
    while (limit >= least) {
        plan_learning(&founding->training, limit);
        if (plan_bits(founding, facts, bits,
                      limit == least ? SWARM_STEP_MAX_S : SWARM_HOUR_S)) {
            return true;
        }
        limit = limit == QRES_COEFFICIENTS_ALL ? QRES_LENGTH_MAX : limit / 2;
    }
    return false;
}

bool swarm_plan_is_exact(const struct swarm_founding *founding,
                         const struct swarm_facts *facts) {
    return facts->group_size != 0 ||
           (is_extended(founding, facts) && facts->bits == 0 &&
            facts->coefficients == 0 && facts->daily_bytes == 0);
}

/* Chosen bits keep the coefficients of 4 bits, so they cost only time. */
int swarm_plan(struct swarm_founding *founding,
               const struct swarm_facts *facts) {
    bool fits;

    plan_members(founding, facts);
    founding->step_us = facts->step_us;
    founding->metrics = 0;
    founding->has_early_steps = facts->has_early_steps;
    founding->limits =
        (struct qres_policy_limits){facts->daily_bytes, facts->deadline_s};
    if (qres_training_has_payloads(&founding->training)) {
        founding->training.coefficients = QRES_COEFFICIENTS_ALL;
        fits = plan_bits(founding, facts,
                         facts->group_size != 0 ? QRES_MASKED_BITS : 0,
                         SWARM_STEP_MAX_S);
    } else {
        fits = plan_rounded(founding, facts);
    }
    if (facts->bits != 0 && facts->bits != founding->training.change_bits) {
        fits = plan_bits(founding, facts, facts->bits, SWARM_STEP_MAX_S);
    }
    return fits ? QRES_OK : QRES_E_RANGE;
}
