/*
 * privacy_plan.c: what noise does to the model of a fleet.
 *
 * Host room: privacy. Spec: spec/privacy.md 6.
 */
#include "privacy_plan.h"

#include <math.h>

/* sqrt(pi / 2): of a median of normal values, which trims more than we do. */
#define MIDDLE 1.2533141

#define NODES_MOST 1000000u

/* How many independent noises there are in the mean, in effect. */
static double count_noises(const struct privacy_fleet *fleet) {
    uint32_t words =
        fleet->nodes < fleet->authors ? fleet->nodes : fleet->authors;

    if (fleet->group != 0) {
        /* Those who do not vanish and do not tell: t - c of the design. */
        uint32_t threshold = 2 * fleet->group / 3 + 1;

        return (double)(fleet->group - threshold + 1) * fleet->nodes;
    }
    return words / (MIDDLE * MIDDLE);
}

static int find_noise(const struct privacy_fleet *fleet,
                      struct privacy_plan *plan) {
    struct privacy_price price;
    int result = privacy_price(&price, &fleet->terms);

    if (result == QRES_OK) {
        plan->deviation = sqrt((double)price.release.variance) / QRES_Q16_ONE;
        plan->length = plan->deviation * sqrt(fleet->terms.dimension);
        plan->is_cut = fleet->group == 0 && plan->length > fleet->norm;
        plan->noise = plan->deviation / sqrt(count_noises(fleet));
        if (plan->is_cut) {
            plan->noise *= fleet->norm / plan->length;
        }
        plan->harm = plan->noise * plan->noise * fleet->terms.dimension +
                     (plan->is_cut ? PRIVACY_GAIN : 0);
    }
    return result;
}

static bool is_useful(const struct privacy_fleet *fleet) {
    struct privacy_plan plan;

    return find_noise(fleet, &plan) == QRES_OK &&
           plan.harm <= PRIVACY_HARM_MOST;
}

/* The greatest number of releases that is useful; 0: none. */
static uint32_t find_releases(struct privacy_fleet fleet) {
    uint32_t low = 0;
    uint32_t high = 1u << 24;

    while (high - low > 1) {
        fleet.terms.releases = low + (high - low) / 2;
        *(is_useful(&fleet) ? &low : &high) = fleet.terms.releases;
    }
    return low;
}

static uint32_t find_nodes(struct privacy_fleet fleet) {
    uint32_t low = fleet.group > 1 ? fleet.group - 1 : 0;
    uint32_t high = NODES_MOST;

    fleet.nodes = high;
    if (!is_useful(&fleet)) {
        return 0;
    }
    while (high - low > 1) {
        fleet.nodes = low + (high - low) / 2;
        *(is_useful(&fleet) ? &high : &low) = fleet.nodes;
    }
    return high;
}

static double find_epsilon(struct privacy_fleet fleet) {
    double low = 0;
    double high = 1000;

    for (unsigned i = 0; i < 40; i++) {
        fleet.terms.epsilon = (low + high) / 2;
        *(is_useful(&fleet) ? &high : &low) = fleet.terms.epsilon;
    }
    return high;
}

int privacy_plan(struct privacy_plan *plan, const struct privacy_fleet *fleet) {
    struct privacy_price price;
    uint64_t loss;

    if (fleet->nodes == 0 || fleet->nodes > NODES_MOST || fleet->authors == 0 ||
        fleet->group == 1 || fleet->group > fleet->nodes ||
        find_noise(fleet, plan) != QRES_OK ||
        privacy_price(&price, &fleet->terms) != QRES_OK) {
        return QRES_E_RANGE;
    }
    loss = price.loss * fleet->terms.releases; /* at most what is allowed */
    plan->epsilon_between =
        (double)qres_loss_epsilon(4 * loss, price.odds) / (double)QRES_LOSS_ONE;
    plan->releases_most = find_releases(*fleet);
    plan->nodes_least = find_nodes(*fleet);
    plan->epsilon_least = find_epsilon(*fleet);
    return QRES_OK;
}

enum privacy_verdict privacy_verdict(const struct privacy_plan *plan) {
    return plan->harm <= PRIVACY_HARM_MOST ? PRIVACY_USEFUL
           : plan->harm <= PRIVACY_GAIN    ? PRIVACY_WEAK
                                           : PRIVACY_USELESS;
}
