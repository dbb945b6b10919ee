/*
 * swarm_privacy.h: noise and budgets for differential privacy.
 *
 * Module: swarm/privacy.
 */
#ifndef QRES_HOST_SWARM_PRIVACY_H
#define QRES_HOST_SWARM_PRIVACY_H

#include <stdbool.h>

#include "qres/fix.h"
#include "qres/privacy.h"

struct fault;
struct qres_training;

/* ==== Privacy budget (privacy_budget.c) =================================== */

/*
 * What a member has told, and may still tell, on the disk. Spec:
 * spec/privacy.md 5.
 *
 * A release counts as soon as its file is synced, and is said after that: no
 * loss of power gives one for free. Plain memory but for `path`, so that a
 * worker thread can write a copy while the member goes on.
 */

/* What the owner of a member grants. */
struct privacy_terms {
    double epsilon;      /* over all releases, above 0 */
    double delta;        /* above 0, below 1 */
    double bound;        /* C, the longest step, as weights are */
    uint32_t releases;   /* that share the loss evenly, 1 or more */
    uint32_t dimension;  /* d */
    uint64_t standing_s; /* for how long a release is said, 1 or more */
    /* N: if not 0, epsilon and all losses are per block, and `bound` is N. */
    uint32_t blocks;
};

/* Fills in the defaults, except for epsilon and the dimension. */
void privacy_terms_complete(struct privacy_terms *terms);

/* The same in integers, each rounded against the claim. */
struct privacy_price {
    uint64_t allowed; /* loss of all releases */
    uint64_t loss;    /* of one */
    uint64_t odds;    /* delta is 1 in these */
    struct qres_release release;
    bool has_blocks; /* the losses are per block */
};

/* QRES_E_RANGE: so much noise, or so little, is none that can be made. */
QRES_MUST_CHECK int privacy_price(struct privacy_price *price,
                                  const struct privacy_terms *terms);

struct privacy_budget {
    const char *path;
    struct privacy_terms terms;
    struct privacy_price price;
    uint8_t member[16]; /* of the swarm's id, and its serial */
    uint64_t spent;
    uint64_t made;    /* releases */
    uint64_t made_us; /* the last one, by the node's clock; 0: it was a share */
    uint64_t missing; /* releases that a file from a backup had forgotten */
    uint32_t honest;  /* with blocks: the greatest h of its releases, or 0 */
    int32_t said[QRES_DIMENSION_MAX]; /* the last one */
};

/*
 * Reads the budget of a member; without a file it is untouched.
 *
 *   path   in  outlives the budget
 *   speed  in  of the node's clock, mostly 1
 *
 * Returns 0, or QRES_E_RANGE (the terms), QRES_E_DATA (damaged, or of another
 * member), QRES_E_STATE (spent with other terms->blocks), QRES_E_IO. After an
 * error the member may only listen.
 */
QRES_MUST_CHECK int privacy_budget_open(struct privacy_budget *budget,
                                        const char *path,
                                        const struct privacy_terms *terms,
                                        const uint8_t member[16],
                                        uint32_t speed, struct fault *fault);

/* The same for a budget whose path, terms, price and member are set. */
QRES_MUST_CHECK int privacy_budget_read(struct privacy_budget *budget,
                                        uint32_t speed, struct fault *fault);

/* Whether the last release is still to be said. */
bool privacy_budget_stands(const struct privacy_budget *budget,
                           uint64_t now_us);
/* How many more there can be. */
uint64_t privacy_budget_left(const struct privacy_budget *budget);

/*
 * Makes the next release in memory; it must not be said before it is kept.
 *
 *   own, common  in  [d]  its model, and what all know already
 *
 * Returns 0, or QRES_E_LIMIT (spent), or what `random` returned; the budget is
 * untouched then.
 */
QRES_MUST_CHECK int privacy_budget_draw(struct privacy_budget *budget,
                                        uint64_t now_us, const int32_t *own,
                                        const int32_t *common,
                                        const struct qres_random *random);
/* Writes it; safe when this returns 0, else the member does not say it. */
QRES_MUST_CHECK int privacy_budget_keep(const struct privacy_budget *budget,
                                        struct fault *fault);

/*
 * Charges one update with shared noise and syncs the file, which then contains
 * no update that could be published. Returns 0, QRES_E_LIMIT if the budget is
 * spent, or an error of the file; on error `budget` is unchanged.
 */
QRES_MUST_CHECK int privacy_budget_charge(struct privacy_budget *budget,
                                          struct fault *fault);

/* The system's source: fails rather than waits or repeats. */
int privacy_random(void *context, uint8_t *out, size_t size);

/* ==== Block privacy (privacy_blocks.c) ==================================== */

/*
 * A budget that protects one block of time instead of a member. The client
 * declares that a block moves its submission by a norm of at most 1. Spec:
 * spec/privacy.md 9.
 */

#define PRIVACY_BLOCKS_MAX 1000
#define PRIVACY_BLOCK_CAVEAT                                                   \
    "the epsilon per block hides a moment, not a person, and depends on "      \
    "qres.class_sums: the recorder cannot check what one block contributes"

/*
 * Returns 0, or QRES_E_RANGE if the proof does not cover such a swarm.
 * `training` is NULL outside a committee swarm.
 */
QRES_MUST_CHECK int privacy_blocks_check(uint32_t blocks,
                                         const struct qres_training *training,
                                         struct fault *fault);

/* Converts a loss per block. `honest` is h, or 1 without masks. */
double privacy_member_epsilon(uint64_t loss, uint64_t odds, uint32_t blocks,
                              uint32_t honest);
/* The epsilon per member of a whole budget, with or without blocks. */
double privacy_member_budget(const struct privacy_terms *terms,
                             uint32_t honest);

struct privacy_phrase {
    char text[64];
};

/* "epsilon 8", or "epsilon 1 per block (117 per member)". */
struct privacy_phrase privacy_describe(const struct privacy_terms *terms,
                                       uint32_t honest);

/* ==== Noise share (noise_share.c) ========================================= */

/*
 * Noise that the members of a secure-aggregation group share. Spec:
 * spec/privacy.md 7.
 *
 * An update with only a share of the noise is not private on its own. It may
 * enter one sum, and must not be stored, logged or published.
 */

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
    /* Only in a roster of version 6, and not part of NOISE_RULES_SIZE. */
    uint32_t blocks;      /* N */
    uint32_t sensitivity; /* S: change_lanes_sensitivity(), which is derived */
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

/* ==== Change lanes (change_lanes.c) ======================================= */

/*
 * Clips a change of a user's model and adds noise to it. Spec: spec/privacy.md
 * 8.
 *
 * Lanes are the integers that are noised, summed and proved. Their scale is
 * public: a change of norm `clip` becomes a vector of norm `bound`.
 */

#define CHANGE_LANES_MAX 512
/* B: the greatest norm for which 512 lanes fit a proof of 8,192 slots. */
#define CHANGE_LANES_NORM 8191

struct change_lanes {
    uint64_t variance; /* that this member adds to each lane; 0: no noise */
    uint32_t clip;     /* the clipping norm, in training units */
    uint32_t bound;    /* C: the same in lanes, which is the sensitivity */
    uint32_t norm;     /* B: the limit on an update with its noise */
    uint32_t count;    /* K, 1 to CHANGE_LANES_MAX */
    bool has_blocks;   /* clipping must not move two changes further apart */
};

/* S: how far one of N blocks can move K lanes that are clipped to C. */
uint32_t change_lanes_sensitivity(uint32_t bound, uint32_t count,
                                  uint32_t blocks);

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

/* ==== Privacy plan (privacy_plan.c) ======================================= */

/* What noise does to the model of a fleet. Spec: spec/privacy.md 6. */

/*
 * What good weights take off the squared error of a prediction on common
 * sensors. A model that loses more than half of it is weak.
 */
#define PRIVACY_GAIN      0.4
#define PRIVACY_HARM_MOST (PRIVACY_GAIN / 2)

/*
 * The noise ratio above which a user's model is no better than that of the best
 * member alone, in bench/run_private_training.py. Above half of it, only the
 * small model is better.
 */
#define PRIVACY_RATIO_MAX 0.1

enum {
    PRIVACY_NODES_MIN = 5, /* of a roster */
    PRIVACY_GROUP_MIN = 9, /* the range of a roster's maximum group size */
    PRIVACY_GROUP_MAX = 32,
    PRIVACY_TEXT_SIZE = 400
};

enum privacy_verdict { PRIVACY_USEFUL, PRIVACY_WEAK, PRIVACY_USELESS };

struct privacy_fleet {
    struct privacy_terms terms;
    uint32_t nodes;   /* that speak, 1 or more */
    uint32_t authors; /* M of the policy: words in a model at most */
    double norm;      /* C of the policy: longer words are cut to it */
    uint32_t group;   /* maximum size of a secure-aggregation group, 2 or more;
                         0: each member publishes its own update */
    bool is_unshared; /* the members of a group each add the full noise */
    bool is_training; /* a committee swarm, with terms.dimension coefficients;
                         `authors` and `norm` are unused */
};

/*
 * Fills in the default terms of a committee swarm. With masks, the clipping
 * bound depends on the noise, and epsilon may be 0.
 */
void privacy_complete_training(struct privacy_fleet *fleet);

struct privacy_plan {
    double deviation; /* of the full noise, per weight */
    double share;     /* of the noise that one member adds */
    double noise;     /* of the noise in the global model */
    double length;    /* of the noise in what a member publishes */
    bool is_cut;      /* it is longer than a word may be: nothing is left */
    double harm;      /* added to the squared error of a prediction by noise and
                         clipping, in parts of that without weights */
    double ratio;     /* in a committee swarm: the noise of all steps in one
                         coefficient, divided by the length of all steps */
    uint32_t groups;  /* 0 without secure aggregation */
    uint32_t members; /* of the smallest group */
    uint32_t honest;  /* whose noise a guarantee relies on; 1 if unshared */
    double epsilon_between;  /* for two devices with different samples */
    double epsilon_replaced; /* with blocks: for two versions of one block */
    double epsilon_least;    /* that does no more than PRIVACY_HARM_MOST; 0:
                               there is none */
    uint32_t releases_most;  /* the same; 0: no number of them */
    uint32_t nodes_least;    /* the same */
};

/* h of the largest group, which determines the epsilon per member. */
uint32_t privacy_fleet_honest(const struct privacy_fleet *fleet);

enum privacy_verdict privacy_verdict(const struct privacy_plan *plan);

/* QRES_E_RANGE: the terms, or a group that is larger than the fleet. */
QRES_MUST_CHECK int privacy_plan(struct privacy_plan *plan,
                                 const struct privacy_fleet *fleet);

/*
 * Finds a useful plan with shared noise for the same nodes and delta. It keeps
 * epsilon if it can, and otherwise raises it as little as possible. Returns
 * false if there is none.
 */
bool privacy_suggest(struct privacy_fleet *better,
                     const struct privacy_fleet *fleet);
/* Writes the `qres swarm roster` command for such a plan. */
void privacy_format_roster(const struct privacy_fleet *fleet,
                           char text[PRIVACY_TEXT_SIZE]);
/* Writes a warning with a remedy if the plan is useless, or else "". */
void privacy_format_warning(const struct privacy_fleet *fleet,
                            char text[PRIVACY_TEXT_SIZE]);

#endif
