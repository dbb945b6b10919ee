/*
 * robust_training.c: the clipped mean against attackers that know the rule.
 *
 * Tests: property of module swarm. Spec: spec/protocol.md 6.2.
 *
 * Each honest member has its own optimum and moves halfway towards it in each
 * step, so training should end at the mean of these optima. The error is the
 * final distance from that mean, in units of the optima's spread. Three of 16
 * members attack. They see the honest updates, and in each step choose the
 * distance that moves the rule's result furthest in their direction.
 */
#include <math.h>
#include <string.h>

#include "../support/seeds.h"
#include "qres/aggregate.h"

#define MEMBERS   16
#define ATTACKERS 3
#define HONEST    (MEMBERS - ATTACKERS)
#define LENGTH    32
#define STEPS     12
#define ONE       65536

/* Seeds 1 to 200 give at most 0.30 and at least 18. */
#define CLIPPED_ERROR_MAX 0.33
#define PLAIN_ERROR_MIN   10.0

enum attack { INLIER_BIAS, LITTLE_IS_ENOUGH, INNER_PRODUCT, MIMIC, ATTACKS };

struct fleet {
    int32_t optima[HONEST][LENGTH];
    int32_t updates[MEMBERS][LENGTH]; /* the attackers' are last */
    int32_t model[LENGTH];
    double mean[LENGTH]; /* of the rows last given to find_spread() */
    double deviation[LENGTH];
    double direction[LENGTH]; /* of the attack; its length is 1 */
};

/* The root mean square distance of the honest rows from their mean. */
static double find_spread(struct fleet *fleet, int32_t (*rows)[LENGTH]) {
    double total = 0;

    for (size_t j = 0; j < LENGTH; j++) {
        double sum = 0;
        double squares = 0;

        for (size_t i = 0; i < HONEST; i++) {
            sum += rows[i][j];
        }
        fleet->mean[j] = sum / HONEST;
        for (size_t i = 0; i < HONEST; i++) {
            squares += pow(rows[i][j] - fleet->mean[j], 2) / HONEST;
        }
        fleet->deviation[j] = sqrt(squares);
        total += squares;
    }
    return sqrt(total);
}

static void choose_direction(struct fleet *fleet, enum attack attack) {
    double squares = 0;

    for (size_t j = 0; j < LENGTH; j++) {
        double back = fleet->model[j] - fleet->mean[j];
        const double directions[ATTACKS] = {
            [INLIER_BIAS] = fleet->deviation[j],
            [LITTLE_IS_ENOUGH] = copysign(fleet->deviation[j], back),
            [INNER_PRODUCT] = back,
            [MIMIC] = fleet->updates[0][j] - fleet->mean[j]};

        fleet->direction[j] = directions[attack];
        squares += pow(directions[attack], 2);
    }
    for (size_t j = 0; j < LENGTH; j++) {
        fleet->direction[j] /= sqrt(squares);
    }
}

/* Returns how far the result lies in the attackers' direction. */
static double aggregate(struct fleet *fleet, enum qres_rule rule,
                        double distance, int32_t *result) {
    struct qres_aggregate_work work;
    const struct qres_updates updates = {.context = fleet->updates,
                                         .count = MEMBERS,
                                         .length = LENGTH,
                                         .work = &work};
    double shift = 0;

    for (size_t i = HONEST; i < MEMBERS; i++) {
        for (size_t j = 0; j < LENGTH; j++) {
            fleet->updates[i][j] = (int32_t)lround(
                fleet->mean[j] + distance * fleet->direction[j]);
        }
    }
    qres_aggregate(&updates, rule, result);
    for (size_t j = 0; j < LENGTH; j++) {
        shift += (result[j] - fleet->mean[j]) * fleet->direction[j];
    }
    return shift;
}

static void take_step(struct fleet *fleet, enum qres_rule rule,
                      enum attack attack) {
    static const double scales[] = {0, 0.5, 0.75, 1, 1.25, 1.5, 2, 4, 100};
    double furthest = -HUGE_VAL;
    double spread;

    for (size_t i = 0; i < HONEST; i++) {
        for (size_t j = 0; j < LENGTH; j++) {
            fleet->updates[i][j] = (fleet->model[j] + fleet->optima[i][j]) / 2;
        }
    }
    spread = find_spread(fleet, fleet->updates);
    choose_direction(fleet, attack);
    for (size_t k = 0; k < sizeof scales / sizeof *scales; k++) {
        int32_t result[LENGTH];
        double shift = aggregate(fleet, rule, scales[k] * spread, result);

        if (shift > furthest) {
            furthest = shift;
            memcpy(fleet->model, result, sizeof result);
        }
    }
}

static double train(struct fleet *fleet, enum qres_rule rule,
                    enum attack attack) {
    double squares = 0;
    double spread;

    memset(fleet->model, 0, sizeof fleet->model);
    for (int step = 0; step < STEPS; step++) {
        take_step(fleet, rule, attack);
    }
    spread = find_spread(fleet, fleet->optima);
    for (size_t j = 0; j < LENGTH; j++) {
        squares += pow(fleet->model[j] - fleet->mean[j], 2);
    }
    return sqrt(squares) / spread;
}

static int try_seed(uint64_t seed, char text[SEEDS_TEXT]) {
    struct fleet fleet;
    struct qres_rng rng;
    double clipped = 0;
    double plain = HUGE_VAL;

    qres_rng_init(&rng, seed, 0);
    for (size_t j = 0; j < LENGTH; j++) {
        int32_t common = (int32_t)qres_rng_below(&rng, UINT64_C(8) * ONE);

        for (size_t i = 0; i < HONEST; i++) {
            fleet.optima[i][j] = common + (int32_t)qres_rng_below(&rng, ONE);
        }
    }
    for (int attack = 0; attack < ATTACKS; attack++) {
        clipped = fmax(clipped,
                       train(&fleet, QRES_RULE_CLIPPED, (enum attack)attack));
        plain = fmin(plain, train(&fleet, QRES_RULE_MEAN, (enum attack)attack));
    }
    (void)snprintf(text, SEEDS_TEXT,
                   "error of the clipped mean at most %.3f, of the plain mean "
                   "at least %.1f",
                   clipped, plain);
    return clipped <= CLIPPED_ERROR_MAX && plain >= PLAIN_ERROR_MIN;
}

int main(int argc, char **argv) {
    return seeds_run(argc, argv, 20, try_seed);
}
