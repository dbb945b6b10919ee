/*
 * adversary.c: the table of adversaries.
 *
 * Simulator.
 */
#include "adversary.h"

#define STREAM_ATTACK UINT64_C(0x800000000)
#define SHUFFLES      4

/*
 * A host's place in an order that the seed draws. Odd factors and shifts
 * permute the numbers of so many bits; those that are no hosts are passed over
 * (cycle walking).
 */
static uint32_t shuffle(const struct sim_scenario *scenario, uint32_t host) {
    uint32_t nodes = scenario->world.nodes;
    unsigned bits = 64 - qres_clz64(nodes);
    uint64_t mask = (UINT64_C(1) << bits) - 1;
    uint64_t place = host;

    QRES_ASSERT(host < nodes);
    do {
        struct qres_rng rng;

        qres_rng_init(&rng, scenario->world.seed, STREAM_ATTACK - 1);
        for (unsigned i = 0; i < SHUFFLES; i++) {
            uint64_t draw = qres_rng_u64(&rng);

            place = (place * (draw | 1) + (draw >> 32)) & mask;
            place ^= place >> (bits + 1) / 2;
        }
    } while (place >= nodes);
    return (uint32_t)place;
}

int attack_recruits(const struct sim_scenario *scenario, uint32_t host,
                    struct qres_rng *rng) {
    const struct sim_attack_part *attack = &scenario->attack;
    uint32_t nodes = scenario->world.nodes;

    qres_rng_init(rng, scenario->world.seed, STREAM_ATTACK | host);
    if (attack->kind == 0) {
        return 0;
    }
    if (attack->exact != 0) {
        return host < nodes &&
               shuffle(scenario, host) <
                   (nodes * attack->share + SIM_ALL / 2) / SIM_ALL;
    }
    return qres_rng_u32(rng) < attack->share;
}

static const struct sim_adversary none = {"none", "no attack", NULL, NULL,
                                          NULL};

const struct sim_adversary *const sim_adversaries[] = {
    &none,
    &adversary_late_release,
    &adversary_digest_lies,
    &adversary_equivocation,
    &adversary_forgery,
    &adversary_omission,
    &adversary_flood,
    &adversary_replay,
    &adversary_false_state,
    &adversary_bad_servers,
    &adversary_false_cure,
    &adversary_sign_flip,
    &adversary_extreme,
    &adversary_inlier_bias,
    &adversary_shift,
    &adversary_framing,
    &adversary_eclipse,
    &adversary_bad_cures,
    &adversary_gaussian,
    &adversary_inner_product,
    &adversary_little,
    &adversary_mimic,
    &adversary_slow_ramp,
};
const uint32_t sim_adversary_count =
    sizeof sim_adversaries / sizeof sim_adversaries[0];
