/*
 * change_lanes.h: clips a change of a user's model and adds noise to it.
 *
 * Module: swarm/privacy. Spec: spec/privacy.md 8.
 *
 * Lanes are the integers that are noised, summed and proved. Their scale is
 * public: a change of norm `clip` becomes a vector of norm `bound`.
 */
#ifndef CHANGE_LANES_H
#define CHANGE_LANES_H

#include "noise_share.h"

#define CHANGE_LANES_MAX 512
/* B: the greatest norm for which 512 lanes fit a proof of 8,192 slots. */
#define CHANGE_LANES_NORM 8191

struct change_lanes {
    uint64_t variance; /* that this member adds to each lane; 0: no noise */
    uint32_t clip;     /* the clipping norm, in training units */
    uint32_t bound;    /* C: the same in lanes, which is the sensitivity */
    uint32_t norm;     /* B: the limit on an update with its noise */
    uint32_t count;    /* K, 1 to CHANGE_LANES_MAX */
};

/* The lanes of a member of a group. `rules` is valid, or all zero. */
struct change_lanes change_lanes_of(const struct noise_rules *rules,
                                    uint32_t clip, uint32_t count,
                                    uint32_t group_size);

/* The lanes of a member that adds the full noise itself. */
struct change_lanes change_lanes_alone(const struct privacy_price *price,
                                       uint32_t clip, uint32_t count);

/* Whether the lanes of a group are in range and B leaves room for the noise. */
bool change_lanes_fit(const struct change_lanes *lanes);

/*
 * Makes the noise rules with the finest lanes that fit the smallest group.
 * Ignores terms->bound. Returns 0, or QRES_E_RANGE if there are none.
 */
QRES_MUST_CHECK int change_lanes_rules(struct noise_rules *rules,
                                       const struct privacy_terms *terms,
                                       uint32_t group_size);

/*
 * Clips a change, converts it to lanes and adds noise.
 *
 *   change  in   [K]  in training units; any values are accepted
 *   update  out  [K]  of norm at most B; zeros on error. May be `change`
 *
 * Returns 0, or an error of `random`. The result does not depend on `change`.
 */
QRES_MUST_CHECK int change_lanes_draw(const struct change_lanes *lanes,
                                      const int32_t *change, int32_t *update,
                                      const struct qres_random *random);

/*
 * Converts the sum of one or more updates to their mean in training units.
 *
 *   sum     in   [K]
 *   change  out  [K]  of norm at most `norm`. May be `sum`
 */
void change_lanes_mean(const struct change_lanes *lanes, const int32_t *sum,
                       uint32_t updates, uint32_t norm, int32_t *change);

#endif
