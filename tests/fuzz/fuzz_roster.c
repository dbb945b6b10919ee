/*
 * fuzz_roster.c: rosters, as if the authority had signed any of them.
 *
 * Tests: fuzz of host module masking. A roster that is accepted must leave room
 * for the update that a member of its first group draws.
 */
#include "fuzz.h"
#include "mask_round.h"
#include "swarm_privacy_private.h"

#include <string.h>

static int verify(void *context, const uint8_t *key, const uint8_t *message,
                  size_t size, const uint8_t *signature) {
    (void)context;
    (void)key;
    (void)message;
    (void)size;
    (void)signature;
    return 1;
}

static int pour(void *context, uint8_t *out, size_t size) {
    for (size_t i = 0; i < size; i++) {
        out[i] = (uint8_t)qres_rng_below(context, 256);
    }
    return QRES_OK;
}

static void check_update(const struct mask_roster *roster, uint32_t norm) {
    const struct mask_rules *rules = &roster->rules;
    uint8_t members =
        mask_roster_group_size(roster, qres_load64(roster->entries));
    const struct noise_group group = {noise_honest(members), norm,
                                      rules->dimension};
    const int32_t common[MASK_DIMENSION_MAX] = {INT32_MAX, INT32_MIN};
    int32_t update[MASK_DIMENSION_MAX] = {INT32_MIN, INT32_MIN};
    struct qres_rng rng;
    const struct qres_random random = {pour, &rng};
    uint64_t square = 0;

    qres_rng_init(&rng, rules->number, 1);
    FUZZ_REQUIRE(noise_share_variance(&rules->noise, group.honest) *
                     group.honest >=
                 rules->noise.variance);
    FUZZ_REQUIRE(noise_share_draw(&rules->noise, &group, update, common,
                                  &random) == QRES_OK);
    for (unsigned i = 0; i < rules->dimension; i++) {
        square += (uint64_t)((int64_t)update[i] * update[i]);
    }
    FUZZ_REQUIRE(square <= rules->bound);
}

static void check_lanes(const struct mask_roster *roster) {
    const struct mask_rules *rules = &roster->rules;
    const struct change_lanes lanes = change_lanes_of(
        &rules->noise, rules->clip, rules->dimension,
        mask_roster_group_size(roster, qres_load64(roster->entries)));
    int32_t update[MASK_DIMENSION_MAX] = {INT32_MIN, INT32_MAX};
    struct qres_rng rng;
    const struct qres_random random = {pour, &rng};

    qres_rng_init(&rng, rules->number, 1);
    FUZZ_REQUIRE(change_lanes_fit(&lanes));
    FUZZ_REQUIRE(change_lanes_draw(&lanes, update, update, &random) == QRES_OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct qres_signer signer = {.verify = verify};
    struct qres_swarm_policy policy;
    struct mask_roster roster;

    qres_policy_init(&policy);
    if (size >= 8 + QRES_SWARM_ID_SIZE) {
        memcpy(policy.swarm, data + 8, QRES_SWARM_ID_SIZE);
    }
    if (mask_roster_read(&roster, &policy, &signer, data, size) == QRES_OK &&
        noise_is_shared(&roster.rules.noise)) {
        if (mask_sums_changes(&roster.rules)) {
            check_lanes(&roster);
        } else {
            check_update(&roster, policy.norm);
        }
    }
    return 0;
}
