/*
 * adversary_studied.c: false models that others have published.
 *
 * Simulator. All liars know what the others say, and agree. Integers, but for a
 * standard deviation: runs are the same on every machine.
 */
#include "adversary.h"

#include "drift.h"
#include "members.h"

#define STREAM_NOISE UINT64_C(0x900000000)
#define ONE          65536

/* What the swarm has merged, or NULL: there is nothing yet, or no mind. */
static const struct qres_state *
find_state(const struct sim_attacker *attacker) {
    const struct qres_node_parts *parts = attacker->parts;

    return parts->mind != NULL &&
                   qres_window_state(parts->window, attacker->node->round,
                                     &parts->work->state)
               ? &parts->work->state
               : NULL;
}

/* Nearly normal noise of deviation 1: twelve even draws have that variance. */
static int32_t add_noise(const struct sim_attacker *attacker, unsigned index,
                         int32_t value) {
    struct qres_rng draws;
    int32_t sum = -6 * ONE;

    (void)value;
    qres_rng_init(&draws, attacker->scenario->world.seed,
                  STREAM_NOISE | attacker->host);
    qres_rng_skip(&draws,
                  12 * (attacker->node->round * QRES_DIMENSION_MAX + index));
    for (unsigned i = 0; i < 12; i++) {
        sum += (int32_t)qres_rng_below(&draws, ONE);
    }
    return sum;
}

const struct sim_adversary adversary_gaussian = {
    "gaussian", "publishes Gaussian noise with a standard deviation of 1", NULL,
    NULL, add_noise};

/*
 * Xie et al., Fall of Empires: Breaking Byzantine-tolerant SGD by Inner Product
 * Manipulation, 2019.
 */
static int32_t oppose(const struct sim_attacker *attacker, unsigned index,
                      int32_t value) {
    const struct qres_state *state = find_state(attacker);

    return -(state != NULL ? state->values[index] : value);
}

const struct sim_adversary adversary_inner_product = {
    "inner-product", "publishes the negated global model", NULL, NULL, oppose};

/*
 * Baruch et al., A Little Is Enough: Circumventing Defenses For Distributed
 * Learning, 2019. With 40 % of liars a deviation is what still hides them.
 */
static int32_t hide(const struct sim_attacker *attacker, unsigned index,
                    int32_t value) {
    const struct qres_state *state = find_state(attacker);

    return state != NULL ? state->values[index] -
                               (int32_t)attack_spread(attacker->parts->window,
                                                      state, index)
                         : value - ONE / 64;
}

const struct sim_adversary adversary_little = {
    "a-little", "publishes the global model minus one standard deviation", NULL,
    NULL, hide};

/*
 * Karimireddy et al., Byzantine-Robust Learning on Heterogeneous Datasets via
 * Bucketing, 2020: all repeat the honest member that is farthest from the rest.
 */
static int32_t mimic(const struct sim_attacker *attacker, unsigned index,
                     int32_t value) {
    const struct qres_state *state = find_state(attacker);
    struct qres_window *window = attacker->parts->window;
    int64_t farthest = -1;

    for (unsigned k = 0; state != NULL && k < state->authors; k++) {
        const struct qres_held *held = drift_held(window, state, k);
        const uint8_t *bytes = qres_window_bytes(window, held->place);
        struct qres_rng unused;
        int64_t sum = 0;

        if (attack_recruits(attacker->scenario, (uint32_t)held->author - 1,
                            &unused)) {
            continue;
        }
        for (unsigned i = 0; i < attacker->scenario->swarm.dimension; i++) {
            int64_t apart =
                (int64_t)qres_slot_value(bytes, i) - state->values[i];

            sum += apart < 0 ? -apart : apart;
        }
        if (sum > farthest) {
            farthest = sum;
            value = qres_slot_value(bytes, index);
        }
    }
    return value;
}

const struct sim_adversary adversary_mimic = {
    "mimic", "copies the honest update that is farthest from the global model",
    NULL, NULL, mimic};

/* Without a mind a model is bent once, so there is no ramp. */
static int32_t climb(const struct sim_attacker *attacker, unsigned index,
                     int32_t value) {
    const struct sim_fault_part *faults = &attacker->scenario->faults;
    uint64_t begin = sim_round(attacker->scenario, faults->from_us);
    uint64_t end = sim_round(attacker->scenario, faults->until_us);
    int32_t whole = attack_shift(attacker, index, 0);

    if (attacker->parts->mind == NULL || attacker->node->round >= end) {
        return value + whole;
    }
    return attacker->node->round > begin
               ? value + (int32_t)(whole *
                                   (int64_t)(attacker->node->round - begin) /
                                   (int64_t)(end - begin))
               : value;
}

const struct sim_adversary adversary_slow_ramp = {
    "slow-ramp", "adds an offset that grows linearly to attack.shift", NULL,
    NULL, climb};
