/*
 * noise_share.c: the noise parameters of a roster, and one member's share.
 *
 * Module: swarm/privacy. Spec: spec/privacy.md 7.
 */
#include "swarm_privacy_private.h"

#include <math.h>
#include <string.h>

enum {
    /* From here on, a sum of discrete Gaussians is one to within 2^-14000. */
    SHARE_VARIANCE_MIN = 1024,
    /* sqrt(NOISE_DIMENSION_MAX) + sqrt(2 * 72) standard deviations. */
    TAIL_DEVIATIONS = 15
};

/* ---- rules --------------------------------------------------------------- */

/* The step from 1 / odds to 1 / (odds + 1) pays for the tail of the noise. */
static uint64_t find_allowed(const struct noise_rules *rules) {
    return qres_loss_allowed(rules->epsilon * QRES_LOSS_ONE / NOISE_EPSILON_ONE,
                             rules->odds + UINT64_C(1));
}

static uint32_t find_sensitivity(const struct noise_rules *rules) {
    return rules->blocks != 0 ? rules->sensitivity : rules->bound;
}

static bool is_within_limits(const struct noise_rules *rules) {
    return rules->epsilon != 0 &&
           rules->epsilon <= NOISE_EPSILON_MAX * NOISE_EPSILON_ONE &&
           rules->odds >= 2 && rules->odds <= NOISE_ODDS_MAX &&
           rules->releases != 0 && rules->releases <= NOISE_RELEASES_MAX &&
           rules->bound != 0 && rules->lifetime_s != 0 &&
           rules->blocks <= PRIVACY_BLOCKS_MAX;
}

bool noise_rules_are_valid(const struct noise_rules *rules) {
    return is_within_limits(rules) && rules->variance != 0 &&
           rules->variance <= QRES_GAUSSIAN_VARIANCE_MAX &&
           noise_rules_price(rules).allowed <= find_allowed(rules);
}

/* In bench/noise_accuracy.c, this adds less than half the error of 0.25. */
void noise_terms_complete(struct privacy_terms *terms) {
    terms->bound = terms->bound > 0 ? terms->bound : 0.125;
    privacy_terms_complete(terms);
}

/* 0, which no rule allows, for a value that does not fit. */
static uint32_t narrow(double value) {
    return value >= 0 && value <= UINT32_MAX ? (uint32_t)value : 0;
}

int noise_rules_make(struct noise_rules *rules,
                     const struct privacy_terms *terms) {
    /* The small offsets absorb the error of decimal fractions in binary. */
    struct noise_rules made = {
        .epsilon = narrow(terms->epsilon * NOISE_EPSILON_ONE + 1e-6),
        .odds = narrow(ceil(1 / terms->delta - 1e-6)),
        .releases = terms->releases,
        .blocks = terms->blocks,
        .bound = narrow(terms->bound * QRES_Q16_ONE),
        .lifetime_s = narrow((double)terms->standing_s)};
    uint64_t loss =
        is_within_limits(&made) ? find_allowed(&made) / made.releases : 0;

    if (made.blocks != 0) {
        made.sensitivity =
            change_lanes_sensitivity(made.bound, terms->dimension, made.blocks);
    }
    made.variance =
        loss == 0 ? 0 : qres_loss_variance(find_sensitivity(&made), loss);
    if (!noise_rules_are_valid(&made)) {
        return QRES_E_RANGE;
    }
    *rules = made;
    return QRES_OK;
}

void noise_rules_store(const struct noise_rules *rules,
                       uint8_t out[NOISE_RULES_SIZE]) {
    qres_store64(out, rules->variance);
    qres_store32(out + 8, rules->epsilon);
    qres_store32(out + 12, rules->odds);
    qres_store32(out + 16, rules->releases);
    qres_store32(out + 20, rules->bound);
    qres_store32(out + 24, rules->lifetime_s);
}

struct noise_rules noise_rules_load(const uint8_t bytes[NOISE_RULES_SIZE]) {
    return (struct noise_rules){.variance = qres_load64(bytes),
                                .epsilon = qres_load32(bytes + 8),
                                .odds = qres_load32(bytes + 12),
                                .releases = qres_load32(bytes + 16),
                                .bound = qres_load32(bytes + 20),
                                .lifetime_s = qres_load32(bytes + 24)};
}

bool noise_rules_equal(const struct noise_rules *left,
                       const struct noise_rules *right) {
    uint8_t bytes[2][NOISE_RULES_SIZE];

    noise_rules_store(left, bytes[0]);
    noise_rules_store(right, bytes[1]);
    return memcmp(bytes[0], bytes[1], NOISE_RULES_SIZE) == 0 &&
           left->blocks == right->blocks;
}

struct privacy_terms noise_rules_terms(const struct noise_rules *rules,
                                       uint32_t dimension) {
    return (struct privacy_terms){
        .epsilon = (double)rules->epsilon / NOISE_EPSILON_ONE,
        .delta = 1.0 / rules->odds,
        .bound = rules->blocks != 0 ? rules->blocks
                                    : (double)rules->bound / QRES_Q16_ONE,
        .blocks = rules->blocks,
        .releases = rules->releases,
        .dimension = dimension,
        .standing_s = rules->lifetime_s};
}

struct privacy_price noise_rules_price(const struct noise_rules *rules) {
    struct privacy_price price = {
        .odds = rules->odds + UINT64_C(1),
        .has_blocks = rules->blocks != 0,
        .release = {.variance = rules->variance, .bound = rules->bound}};
    const struct qres_release charged = {.variance = rules->variance,
                                         .bound = find_sensitivity(rules)};

    price.loss = qres_loss_release(&charged);
    price.allowed = price.loss * rules->releases;
    return price;
}

struct privacy_price noise_rules_even_price(const struct noise_rules *rules) {
    struct privacy_price price = noise_rules_price(rules);

    price.loss = find_allowed(rules) / rules->releases;
    price.allowed = price.loss * rules->releases;
    return price;
}

/* ---- shares -------------------------------------------------------------- */

uint64_t noise_share_variance(const struct noise_rules *rules,
                              uint32_t honest) {
    uint64_t variance = (rules->variance + honest - 1) / honest;

    return variance < SHARE_VARIANCE_MIN ? SHARE_VARIANCE_MIN : variance;
}

/* The least integer whose square exceeds a variance. */
static uint64_t find_deviation(uint64_t variance) {
    uint64_t root = 0;

    for (uint64_t bit = UINT64_C(1) << 28; bit != 0; bit >>= 1) {
        root += (root + bit) * (root + bit) <= variance ? bit : 0;
    }
    return root + 1;
}

uint64_t noise_share_norm(const struct noise_rules *rules,
                          const struct noise_group *group) {
    return (uint64_t)group->norm + rules->bound +
           TAIL_DEVIATIONS *
               find_deviation(noise_share_variance(rules, group->honest));
}

int noise_share_draw(const struct noise_rules *rules,
                     const struct noise_group *group, int32_t *values,
                     const int32_t *common, const struct qres_random *random) {
    const struct qres_release share = {
        .variance = noise_share_variance(rules, group->honest),
        .bound = rules->bound};
    uint64_t norm = noise_share_norm(rules, group);
    int32_t origin[NOISE_DIMENSION_MAX];
    int result;

    QRES_ASSERT(group->dimension <= NOISE_DIMENSION_MAX);
    if (norm > UINT32_MAX) {
        memset(values, 0, group->dimension * sizeof *values);
        return QRES_E_RANGE;
    }
    /* A trimmed mean can be longer than any of the updates in it. */
    memcpy(origin, common, group->dimension * sizeof *origin);
    qres_clip(origin, group->dimension, group->norm);
    result =
        qres_release_make(&share, values, origin, group->dimension, random);
    qres_clip(values, group->dimension, (uint32_t)norm);
    return result;
}
