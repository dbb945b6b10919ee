/*
 * privacy_plan.c: what noise does to the model of a fleet.
 *
 * Module: swarm/privacy. Spec: spec/privacy.md 6.
 */
#include "swarm_privacy_private.h"

#include <math.h>
#include <stdio.h>

#include "qres/training.h"

/* pi / 2: the variance of the median of n normal values, times n. */
#define MEDIAN 1.5707963
/* Fitted to bench/noise_accuracy.c: the error per squared distance along the
 * direction of learning, and the squared spread of the members' weights. */
#define SLOPE  4
#define SPREAD 0.05

/* Defaults of a masked committee swarm: bench/run_private_training.py. */
#define TRAINING_STEPS 30
#define TRAINING_BOUND 0.5  /* without noise, and the most with it */
#define TRAINING_DRIFT 0.15 /* noise per coefficient after all steps */

#define NODES_MOST    1000000u
#define RELEASES_MOST (1u << 24)
#define STEPS_MOST    4096u /* after which the model has settled */

/* ---- the estimate -------------------------------------------------------- */

static bool is_shared(const struct privacy_fleet *fleet) {
    return fleet->group != 0 && !fleet->is_unshared;
}

/*
 * The variance of the global model, relative to that of a published update.
 * The members of a group all publish the same mean, so the trimmed mean is
 * close to the median of the groups, of which it sees a sample of M members.
 */
static double find_reduction(const struct privacy_fleet *fleet,
                             uint32_t groups) {
    bool is_sampled = fleet->nodes > fleet->authors;
    double sampling =
        is_sampled ? 1.0 / fleet->authors - 1.0 / fleet->nodes : 0;

    if (groups == 0) {
        return MEDIAN / (is_sampled ? fleet->authors : fleet->nodes);
    }
    if (groups == 1) {
        return 1;
    }
    /* For an even number of groups, it averages the middle two. */
    return MEDIAN *
           (1 / (groups + (groups % 2 == 0 && !is_sampled ? 1.3 : 0.5)) +
            sampling);
}

/*
 * The error that the global model adds to that of the fleet's weights after all
 * updates. It starts at zero weights. Each update removes as much of the
 * distance as the clipping bound allows, and adds its noise.
 */
static double find_distance(const struct privacy_terms *terms, double noise) {
    double square = PRIVACY_GAIN;

    for (uint32_t i = 0; i < terms->releases && i < STEPS_MOST; i++) {
        double rest = fmax(0, 1 - terms->bound / sqrt(square / SLOPE + SPREAD));

        square = square * rest * rest + noise * noise * terms->dimension;
    }
    return square;
}

static void find_groups(const struct privacy_fleet *fleet,
                        struct privacy_plan *plan) {
    plan->groups = fleet->group == 0
                       ? 0
                       : (fleet->nodes + fleet->group - 1) / fleet->group;
    plan->members = plan->groups == 0 ? 1 : fleet->nodes / plan->groups;
    plan->honest = is_shared(fleet) ? noise_honest(plan->members) : 1;
}

uint32_t privacy_fleet_honest(const struct privacy_fleet *fleet) {
    struct privacy_plan plan;

    find_groups(fleet, &plan);
    return is_shared(fleet)
               ? noise_honest(plan.members +
                              (plan.members * plan.groups < fleet->nodes))
               : 1;
}

/* The committee weights each group by its size, so it averages all updates. */
static void find_training_noise(const struct privacy_fleet *fleet,
                                struct privacy_plan *plan) {
    double shares = fleet->nodes; /* in units of the full variance */

    if (is_shared(fleet) && plan->groups != 0) {
        uint32_t in_larger = fleet->nodes % plan->groups * (plan->members + 1);

        shares = (double)(fleet->nodes - in_larger) / plan->honest +
                 (double)in_larger / noise_honest(plan->members + 1);
    }
    plan->is_cut = false;
    plan->noise = plan->deviation * sqrt(shares) / fleet->nodes;
    plan->ratio =
        plan->noise / fleet->terms.bound / sqrt(fleet->terms.releases);
    plan->harm = PRIVACY_GAIN * plan->ratio / PRIVACY_RATIO_MAX;
}

static int find_noise(const struct privacy_fleet *fleet,
                      struct privacy_plan *plan) {
    struct privacy_price price;
    int result = privacy_price(&price, &fleet->terms);

    if (result != QRES_OK) {
        return result;
    }
    find_groups(fleet, plan);
    plan->deviation = sqrt((double)price.release.variance) / QRES_Q16_ONE;
    if (fleet->terms.blocks != 0 && is_shared(fleet)) {
        plan->deviation *= change_lanes_overhead(
            &fleet->terms, plan->deviation / sqrt(plan->honest));
    }
    plan->share = plan->deviation / sqrt(plan->honest);
    /* A share is not clipped, but the mean of its group is. */
    plan->length = plan->share * sqrt((double)fleet->terms.dimension /
                                      (is_shared(fleet) ? plan->members : 1));
    if (fleet->is_training) {
        find_training_noise(fleet, plan);
        return QRES_OK;
    }
    plan->ratio = 0;
    plan->is_cut = plan->length > fleet->norm;
    plan->noise =
        plan->share * sqrt(find_reduction(fleet, plan->groups) / plan->members);
    if (plan->is_cut) {
        plan->noise *= fleet->norm / plan->length;
        plan->harm =
            plan->noise * plan->noise * fleet->terms.dimension + PRIVACY_GAIN;
    } else {
        plan->harm = find_distance(&fleet->terms, plan->noise);
    }
    return QRES_OK;
}

static double find_harm(const struct privacy_fleet *fleet) {
    struct privacy_plan plan;

    return find_noise(fleet, &plan) == QRES_OK ? plan.harm : HUGE_VAL;
}

static bool is_useful(const struct privacy_fleet *fleet) {
    return find_harm(fleet) <= PRIVACY_HARM_MOST;
}

void privacy_complete_training(struct privacy_fleet *fleet) {
    struct privacy_terms *terms = &fleet->terms;
    bool chooses_bound = is_shared(fleet) && !(terms->bound > 0);
    struct privacy_plan plan;

    if (terms->blocks != 0) {
        privacy_terms_complete(terms);
        return;
    }
    if (is_shared(fleet) && terms->releases == 0) {
        terms->releases = TRAINING_STEPS;
    }
    terms->bound = chooses_bound ? TRAINING_BOUND : terms->bound;
    privacy_terms_complete(terms);
    if (chooses_bound && find_noise(fleet, &plan) == QRES_OK) {
        double bound = TRAINING_DRIFT / plan.ratio / terms->releases;

        terms->bound = fmin(ceil(1000 * bound) / 1000, TRAINING_BOUND);
    }
}

/* ---- one setting at a time ----------------------------------------------- */

/* Too few updates fail as well as too many, so it first finds a useful one. */
static uint32_t find_releases(struct privacy_fleet fleet) {
    uint32_t low = is_useful(&fleet) ? fleet.terms.releases : 0;
    uint32_t high = RELEASES_MOST;

    for (uint32_t i = 1; low == 0 && i <= STEPS_MOST; i += 1 + i / 4) {
        fleet.terms.releases = i;
        low = is_useful(&fleet) ? i : 0;
    }
    while (low != 0 && high > low + 1) {
        fleet.terms.releases = low + (high - low) / 2;
        *(is_useful(&fleet) ? &low : &high) = fleet.terms.releases;
    }
    return low;
}

/* One more node can split a group and add noise, so it searches downwards. */
static uint32_t find_training_nodes(struct privacy_fleet fleet) {
    uint32_t least = 0;

    if (fleet.group == fleet.nodes) {
        fleet.group = PRIVACY_GROUP_MAX;
    }
    for (fleet.nodes = QRES_TRAINING_MEMBERS_MAX;
         fleet.nodes >= PRIVACY_NODES_MIN && is_useful(&fleet); fleet.nodes--) {
        least = fleet.nodes;
    }
    return least;
}

/* With secure aggregation, it counts whole groups. */
static uint32_t find_nodes(struct privacy_fleet fleet) {
    uint32_t unit = fleet.group != 0 ? fleet.group : 1;
    uint32_t low = 0;
    uint32_t high = NODES_MOST / unit;

    fleet.nodes = high * unit;
    if (!is_useful(&fleet)) {
        return 0;
    }
    while (high - low > 1) {
        uint32_t middle = low + (high - low) / 2;

        fleet.nodes = middle * unit;
        *(is_useful(&fleet) ? &high : &low) = middle;
    }
    return high * unit;
}

static double find_epsilon(struct privacy_fleet fleet) {
    double low = 0;
    double high = 1000;

    fleet.terms.epsilon = high;
    if (!is_useful(&fleet)) {
        return 0;
    }
    for (unsigned i = 0; i < 32; i++) {
        fleet.terms.epsilon = (low + high) / 2;
        *(is_useful(&fleet) ? &high : &low) = fleet.terms.epsilon;
    }
    return high;
}

int privacy_plan(struct privacy_plan *plan, const struct privacy_fleet *fleet) {
    struct privacy_price price;
    uint64_t loss;

    if (fleet->nodes == 0 || fleet->nodes > NODES_MOST ||
        (fleet->authors == 0 && !fleet->is_training) || fleet->group == 1 ||
        fleet->group > fleet->nodes || find_noise(fleet, plan) != QRES_OK ||
        privacy_price(&price, &fleet->terms) != QRES_OK) {
        return QRES_E_RANGE;
    }
    loss = price.loss * fleet->terms.releases; /* at most what is allowed */
    plan->epsilon_replaced = privacy_member_epsilon(4 * loss, price.odds, 1, 1);
    plan->epsilon_between =
        price.has_blocks
            ? privacy_member_epsilon(4 * loss, price.odds, fleet->terms.blocks,
                                     privacy_fleet_honest(fleet))
            : (double)qres_loss_epsilon(4 * loss, price.odds) /
                  (double)QRES_LOSS_ONE;
    plan->releases_most = fleet->is_training ? 0 : find_releases(*fleet);
    plan->nodes_least =
        fleet->is_training ? find_training_nodes(*fleet) : find_nodes(*fleet);
    plan->epsilon_least = find_epsilon(*fleet);
    return QRES_OK;
}

enum privacy_verdict privacy_verdict(const struct privacy_plan *plan) {
    return plan->harm <= PRIVACY_HARM_MOST ? PRIVACY_USEFUL
           : plan->harm <= PRIVACY_GAIN    ? PRIVACY_WEAK
                                           : PRIVACY_USELESS;
}

/* ---- suggestions --------------------------------------------------------- */

static double round_up(double epsilon) {
    return ceil(10 * epsilon) / 10;
}

static bool suits_roster(const struct privacy_fleet *fleet) {
    struct noise_rules rules;

    return noise_rules_make(&rules, &fleet->terms) == QRES_OK &&
           is_useful(fleet);
}

bool privacy_suggest(struct privacy_fleet *better,
                     const struct privacy_fleet *fleet) {
    struct privacy_fleet each = *fleet;

    if (fleet->nodes < PRIVACY_NODES_MIN) {
        return false;
    }
    each.is_unshared = false;
    each.group =
        fleet->nodes < PRIVACY_GROUP_MAX ? fleet->nodes : PRIVACY_GROUP_MAX;
    if (!suits_roster(&each)) {
        each.terms.releases = 0;
        each.terms.bound = 0;
        noise_terms_complete(&each.terms);
        each.terms.epsilon = fmax(fmin(fleet->terms.epsilon, NOISE_EPSILON_MAX),
                                  round_up(find_epsilon(each)));
    }
    *better = each;
    return suits_roster(&each);
}

void privacy_format_roster(const struct privacy_fleet *fleet,
                           char text[PRIVACY_TEXT_SIZE]) {
    const struct privacy_terms *terms = &fleet->terms;
    char delta[32] = "";
    char group[32] = "";

    if (terms->delta != 1e-6) {
        (void)snprintf(delta, sizeof delta, " --delta %g", terms->delta);
    }
    if (fleet->nodes > PRIVACY_GROUP_MIN) {
        (void)snprintf(group, sizeof group, " --group %u", fleet->group);
    }
    (void)snprintf(text, PRIVACY_TEXT_SIZE,
                   "qres swarm roster DIR --epsilon %g --releases %u --bound "
                   "%g%s%s",
                   terms->epsilon, terms->releases, terms->bound, delta, group);
}

static void format_training_warning(const struct privacy_fleet *fleet,
                                    char text[PRIVACY_TEXT_SIZE]) {
    uint32_t nodes = find_training_nodes(*fleet);
    double epsilon = round_up(find_epsilon(*fleet));
    char grow[48] = "";
    char raise[48] = "";

    if (nodes != 0) {
        (void)snprintf(grow, sizeof grow, "use %u nodes, or ", nodes);
    }
    if (epsilon > 0 && epsilon <= NOISE_EPSILON_MAX) {
        (void)snprintf(raise, sizeof raise, "raise epsilon to %g, or ",
                       epsilon);
    }
    (void)snprintf(
        text, PRIVACY_TEXT_SIZE,
        "a swarm of %u nodes is too small for epsilon %g: the noise "
        "makes the model useless; %s%s%ssee `qres privacy plan "
        "--nodes %u --coefficients %u --masked --epsilon %g`",
        fleet->nodes, fleet->terms.epsilon, grow, raise,
        is_shared(fleet)
            ? ""
            : "share the noise with `qres swarm init --epsilon`, or ",
        fleet->nodes, fleet->terms.dimension, fleet->terms.epsilon);
}

static void format_block_warning(const struct privacy_fleet *fleet,
                                 char text[PRIVACY_TEXT_SIZE]) {
    const struct privacy_terms *terms = &fleet->terms;

    (void)snprintf(
        text, PRIVACY_TEXT_SIZE,
        "with %u nodes and %s, the noise outweighs sums of %u blocks; collect "
        "more blocks and raise privacy-blocks, or see `qres privacy plan "
        "--nodes %u --coefficients %u --epsilon %g --privacy-blocks %u "
        "--rounds %u%s`",
        fleet->nodes, privacy_describe(terms, privacy_fleet_honest(fleet)).text,
        terms->blocks, fleet->nodes, terms->dimension, terms->epsilon,
        terms->blocks, terms->releases, is_shared(fleet) ? " --masked" : "");
}

void privacy_format_warning(const struct privacy_fleet *fleet,
                            char text[PRIVACY_TEXT_SIZE]) {
    double harm = find_harm(fleet);
    struct privacy_fleet better;
    char command[PRIVACY_TEXT_SIZE];
    char shared[200] = "";
    char raise[48] = "";
    double epsilon;

    text[0] = '\0';
    if (harm <= PRIVACY_GAIN) {
        return;
    }
    if (fleet->terms.blocks != 0) {
        format_block_warning(fleet, text);
        return;
    }
    if (fleet->is_training) {
        format_training_warning(fleet, text);
        return;
    }
    if (privacy_suggest(&better, fleet)) {
        privacy_format_roster(&better, command);
        (void)snprintf(
            shared, sizeof shared,
            is_shared(fleet)
                ? "run `%.140s`, or "
                : "share the noise with `%.140s` and `masked = yes`, or ",
            command);
    }
    epsilon = is_shared(fleet) ? 0 : find_epsilon(*fleet);
    if (epsilon > 0) {
        (void)snprintf(raise, sizeof raise, "set `privacy = %g`, or ",
                       round_up(epsilon));
    }
    (void)snprintf(text, PRIVACY_TEXT_SIZE,
                   "with %u nodes and epsilon %g, the noise makes the global "
                   "model useless; %s%ssee `qres privacy plan`",
                   fleet->nodes, fleet->terms.epsilon, shared, raise);
}
