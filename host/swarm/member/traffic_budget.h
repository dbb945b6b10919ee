/*
 * traffic_budget.h: decides when a committee member is at its daily budget.
 *
 * Module: swarm/member.
 *
 * A token bucket fills at the budget's rate, and each byte sent takes a token.
 * It starts with a reserve for one turn of the seats and for joining members,
 * and saves up to an hour of the budget, or the reserve if that is more.
 *
 * Early steps use up any budget. That is no fault while the results stay ahead
 * of the clock's steps, because the limit then costs only their lead.
 */
#ifndef QRES_HOST_TRAFFIC_BUDGET_H
#define QRES_HOST_TRAFFIC_BUDGET_H

#include <stdbool.h>

#include "qres/training.h"

/* Zeroed, it has no limit. */
struct traffic_budget {
    uint64_t daily_bytes;
    double reserve;  /* bytes */
    double capacity; /* bytes; it also limits the debt */
    double credit;
    uint64_t calm_us; /* without a limit, after which `is_reached` ends */
    uint64_t elapsed_us;
    uint64_t sent_bytes;
    uint64_t limited_us; /* when `is_limiting` last held */
    uint64_t period_us;
    double lead_us; /* of recent results over the clock */
    uint32_t results;
    bool is_limiting; /* the member must save traffic now */
    bool is_slowed;   /* it has had to recently */
    bool is_reached;  /* and had no lead then */
};

void traffic_budget_init(struct traffic_budget *budget, uint64_t daily_bytes,
                         const struct qres_swarm_policy *policy,
                         const struct qres_training *training);

/* Only for early steps. `results` is the swarm's total. */
void traffic_budget_count(struct traffic_budget *budget, uint32_t results);

/* Both arguments are totals since the start, and never decrease. */
void traffic_budget_update(struct traffic_budget *budget, uint64_t elapsed_us,
                           uint64_t sent_bytes);

#endif
