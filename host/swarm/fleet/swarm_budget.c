/*
 * swarm_budget.c: fits a new swarm to a limit on its daily traffic.
 *
 * Module: swarm/fleet.
 */
#include "swarm_founding.h"

#include <math.h>

#include "swarm_fleet_private.h"

enum { DAY_S = 24 * SWARM_HOUR_S };

struct search {
    double budget;
    double smallest; /* peak of any candidate */
    double best_s;   /* time to the first model of `best` */
    struct swarm_founding best;
};

uint32_t swarm_next_period(uint32_t period_s) {
    return period_s + (period_s < 600            ? 1
                       : period_s < SWARM_HOUR_S ? 60
                                                 : SWARM_HOUR_S);
}

static bool has_builtin_model(const struct swarm_founding *founding) {
    return founding->length == 0 && founding->column_count == 0;
}

/* Longer rounds delay the model, so only the first that fits can be best. */
static void try_periods(struct search *search,
                        struct swarm_founding candidate) {
    bool has_fitted = false;

    for (candidate.period_s = candidate.column_count != 0 ||
                                      candidate.is_forecast
                                  ? SWARM_HOUR_S
                                  : SWARM_PERIOD_S;
         candidate.period_s <= DAY_S;
         candidate.period_s = swarm_next_period(candidate.period_s)) {
        struct qres_swarm_policy policy;
        double peak;
        double first_s;

        if (swarm_founding_policy(&candidate, &policy) != QRES_OK ||
            policy.dimension > QRES_DIMENSION_MAX) {
            continue;
        }
        peak = ceil(traffic_per_day(&policy, candidate.nodes).peak);
        search->smallest = fmin(search->smallest, peak);
        if (has_fitted || peak > search->budget) {
            continue;
        }
        has_fitted = true;
        first_s =
            traffic_first_model_s(&policy, candidate.nodes, SWARM_CONFIDENCE);
        if (first_s < search->best_s) {
            search->best_s = first_s;
            search->best = candidate;
        }
    }
}

static int fit_committee(struct swarm_founding *founding, uint64_t daily_bytes,
                         uint64_t *smallest) {
    uint32_t period_s = swarm_default_step_s(&founding->training);
    struct qres_swarm_policy policy;
    double step_bytes;

    *smallest = 0;
    if (swarm_founding_policy(founding, &policy) != QRES_OK) {
        return QRES_E_RANGE;
    }
    step_bytes = traffic_per_step(&policy, &founding->training,
                                  &founding->masks, 0, founding->nodes)
                     .rotation;
    *smallest = (uint64_t)ceil(step_bytes * DAY_S / SWARM_STEP_MAX_S);
    if (daily_bytes < *smallest) {
        return QRES_E_RANGE;
    }
    while (step_bytes * DAY_S / period_s > (double)daily_bytes) {
        period_s = swarm_next_period(period_s);
    }
    founding->period_s = period_s;
    return QRES_OK;
}

int swarm_fit_budget(struct swarm_founding *founding, uint64_t daily_bytes,
                     uint64_t *smallest) {
    struct search search = {.budget = (double)daily_bytes,
                            .smallest = INFINITY,
                            .best_s = INFINITY};
    struct swarm_founding candidate = *founding;
    uint32_t most = founding->nodes < QRES_SPEAKERS_MAX ? founding->nodes
                                                        : QRES_SPEAKERS_MAX;

    if (founding->training.coefficients != 0) {
        return fit_committee(founding, daily_bytes, smallest);
    }
    /* Of equally early policies, the first has the least traffic. */
    for (uint32_t count = has_builtin_model(founding) ? 1 : most; count <= most;
         count++) {
        candidate.publishers = count;
        try_periods(&search, candidate);
    }
    *smallest = isfinite(search.smallest) ? (uint64_t)search.smallest : 0;
    if (!isfinite(search.best_s)) {
        return QRES_E_RANGE;
    }
    *founding = search.best;
    /*
     * Nodes wait for two round boundaries before they publish. With half of
     * round 0 over, those that start soon have their first model earlier.
     */
    if (founding->column_count == 0) {
        founding->start_us -= founding->period_s / 2 * UINT64_C(1000000);
    }
    return QRES_OK;
}
