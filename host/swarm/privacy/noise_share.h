/*
 * noise_share.h: noise that the members of a secure-aggregation group share.
 *
 * Module: swarm/privacy. Spec: spec/privacy.md 7.
 *
 * An update with only a share of the noise is not private on its own. It may
 * enter one sum, and must not be stored, logged or published.
 */
#ifndef NOISE_SHARE_H
#define NOISE_SHARE_H

#include "privacy_budget.h"

/* Within these limits, delta covers the clipping of a noised update. */
#define NOISE_EPSILON_MAX   20
#define NOISE_ODDS_MAX      1000000000
#define NOISE_RELEASES_MAX  1000
#define NOISE_DIMENSION_MAX 9

#define NOISE_EPSILON_ONE 1000000 /* a roster stores epsilon in millionths */
#define NOISE_RULES_SIZE  28      /* bytes in a roster */

/* The noise parameters of a roster; all zero if it has none. */
struct noise_rules {
    uint64_t variance;   /* v: of the noise that the honest members add to a
                            sum, per coordinate, in 2^-32 */
    uint32_t epsilon;    /* of all sums, in millionths */
    uint32_t odds;       /* delta is 1 / odds */
    uint32_t releases;   /* number of sums per member */
    uint32_t bound;      /* C, Q16.16 */
    uint32_t lifetime_s; /* a member enters one sum per period of this length */
};

/* The circumstances of a member's update. */
struct noise_group {
    uint32_t honest;    /* h: noise_honest() of the size of its group */
    uint32_t norm;      /* the norm limit of the swarm's policy, Q16.16 */
    uint32_t dimension; /* 1..NOISE_DIMENSION_MAX */
};

static inline bool noise_is_shared(const struct noise_rules *rules) {
    return rules->variance != 0;
}

/* h = t - c: the honest members that every sum of such a group contains. */
static inline uint32_t noise_honest(uint32_t group_size) {
    return group_size - 2 * group_size / 3;
}

/* c = 2 t - g - 1: the members that may collude without breaking that. */
static inline uint32_t noise_colluders(uint32_t group_size) {
    return 2 * group_size / 3 + 1 - noise_honest(group_size);
}

/* Like privacy_terms_complete(), with the default bound of a roster. */
void noise_terms_complete(struct privacy_terms *terms);
/* Returns 0, or QRES_E_RANGE if no noise satisfies the terms and the limits. */
QRES_MUST_CHECK int noise_rules_make(struct noise_rules *rules,
                                     const struct privacy_terms *terms);
/* Whether they are within the limits, and the variance suffices for them. */
bool noise_rules_are_valid(const struct noise_rules *rules);
bool noise_rules_equal(const struct noise_rules *left,
                       const struct noise_rules *right);
void noise_rules_store(const struct noise_rules *rules,
                       uint8_t out[NOISE_RULES_SIZE]);
/* Does not validate them. */
struct noise_rules noise_rules_load(const uint8_t bytes[NOISE_RULES_SIZE]);

/* The terms and the price of a budget that follows valid rules. */
struct privacy_terms noise_rules_terms(const struct noise_rules *rules,
                                       uint32_t dimension);
struct privacy_price noise_rules_price(const struct noise_rules *rules);
/*
 * Rounds the loss of a sum up to its even part of the budget. A new roster with
 * the same terms and another C then leaves the same number of sums.
 */
struct privacy_price noise_rules_even_price(const struct noise_rules *rules);

/* The variance that one member adds. */
uint64_t noise_share_variance(const struct noise_rules *rules, uint32_t honest);
/* B: a norm that an update exceeds with a probability below e^-72. */
uint64_t noise_share_norm(const struct noise_rules *rules,
                          const struct noise_group *group);

/*
 * Turns a member's model into its update for one sum.
 *
 *   rules   in                 valid
 *   values  inout [dimension]  its model, then the update; zeros on error
 *   common  in    [dimension]  the global model
 *
 * Returns 0, QRES_E_RANGE if noise_share_norm() exceeds 32 bits, or an error of
 * qres_release_make().
 */
QRES_MUST_CHECK int noise_share_draw(const struct noise_rules *rules,
                                     const struct noise_group *group,
                                     int32_t *values, const int32_t *common,
                                     const struct qres_random *random);

#endif
