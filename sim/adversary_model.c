/*
 * adversary_model.c: false models, said by the rules.
 *
 * Simulator. Each changes the coordinates of what its node would say.
 */
#include "adversary.h"

#include <math.h>

#include "drift.h"

#define MOST (7 << 16)

static int32_t turn(const struct sim_attacker *attacker, unsigned index,
                    int32_t value) {
    (void)attacker;
    (void)index;
    return -4 * value;
}

const struct sim_adversary adversary_sign_flip = {
    "sign-flip", "multiplies each weight by -4", NULL, NULL, turn};

static int32_t enlarge(const struct sim_attacker *attacker, unsigned index,
                       int32_t value) {
    (void)attacker;
    (void)index;
    return value < 0 ? -MOST : MOST;
}

const struct sim_adversary adversary_extreme = {
    "extreme", "sets each weight to 7 or -7, keeping its sign", NULL, NULL,
    enlarge};

double attack_spread(struct qres_window *window, const struct qres_state *state,
                     unsigned index) {
    double mean = 0;
    double sum = 0;

    for (unsigned pass = 0; pass < 2; pass++) {
        for (unsigned k = 0; k < state->authors; k++) {
            const struct qres_held *held = drift_held(window, state, k);
            double value =
                qres_slot_value(qres_window_bytes(window, held->place), index);

            if (pass == 0) {
                mean += value / state->authors;
            } else {
                sum += (value - mean) * (value - mean);
            }
        }
    }
    return sqrt(sum / state->authors);
}

/*
 * One and a half times the usual distance from the middle: inside, but not
 * fair. Without a mind that distance is known.
 */
static int32_t lean(const struct sim_attacker *attacker, unsigned index,
                    int32_t value) {
    const struct qres_node_parts *parts = attacker->parts;
    struct qres_state *state = &parts->work->state;

    if (parts->mind == NULL) {
        return value + 1536;
    }
    return qres_window_state(parts->window, attacker->node->round, state)
               ? state->values[index] +
                     (int32_t)(1.5 * attack_spread(parts->window, state, index))
               : value;
}

const struct sim_adversary adversary_inlier_bias = {
    "inlier-bias", "publishes the global model plus 1.5 standard deviations",
    NULL, NULL, lean};

int32_t attack_shift(const struct sim_attacker *attacker, unsigned index,
                     int32_t value) {
    (void)index;
    return value + (int32_t)(attacker->scenario->attack.shift * 65536 / 1000);
}

const struct sim_adversary adversary_shift = {
    "shift", "adds attack.shift to each weight", NULL, NULL, attack_shift};
