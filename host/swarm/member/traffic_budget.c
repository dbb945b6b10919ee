/*
 * traffic_budget.c: decides when a committee member is at its daily budget.
 *
 * Module: swarm/member.
 */
#include "traffic_budget.h"

#include <math.h>

#define DAY_US         86400e6
#define SAVINGS_US     3600e6
#define TURN_MIN_US    10e6
#define CALM_MIN_US    600e6
#define HANDSHAKE_SIZE 4096 /* with certificates, a census and retries */

void traffic_budget_init(struct traffic_budget *budget, uint64_t daily_bytes,
                         const struct qres_swarm_policy *policy,
                         const struct qres_training *training) {
    double rate = (double)daily_bytes / DAY_US;
    /* A seat sends most of its bytes in the steps in which it aggregates. */
    double turn_us =
        fmax((policy->fleet + 1.0) * (double)policy->period_us, TURN_MIN_US);
    double model_size = (training->change_bits == QRES_EXACT_BITS ? 9.0 : 5.0) *
                        qres_training_coefficients(training);
    double reserve =
        rate * turn_us + policy->fleet * (model_size + HANDSHAKE_SIZE);

    *budget = (struct traffic_budget){
        .daily_bytes = daily_bytes,
        .reserve = reserve,
        .capacity = fmax(reserve, rate * SAVINGS_US),
        .credit = reserve,
        .period_us = policy->period_us,
        .calm_us = (uint64_t)fmax(2 * turn_us, CALM_MIN_US)};
}

void traffic_budget_count(struct traffic_budget *budget, uint32_t results) {
    if (budget->daily_bytes != 0 && results > budget->results) {
        /* The lead lasts while the reserve fills again. */
        budget->lead_us =
            fmin(budget->lead_us + (double)(results - budget->results) *
                                       (double)budget->period_us,
                 fmax((double)budget->calm_us,
                      budget->reserve / (double)budget->daily_bytes * DAY_US));
    }
    budget->results = results;
}

void traffic_budget_update(struct traffic_budget *budget, uint64_t elapsed_us,
                           uint64_t sent_bytes) {
    double earned = (double)budget->daily_bytes / DAY_US *
                    (double)(elapsed_us - budget->elapsed_us);

    if (budget->daily_bytes == 0) {
        return;
    }
    budget->credit = fmax(fmin(budget->credit + earned, budget->capacity) -
                              (double)(sent_bytes - budget->sent_bytes),
                          -budget->capacity);
    budget->lead_us =
        fmax(budget->lead_us - (double)(elapsed_us - budget->elapsed_us), 0);
    budget->elapsed_us = elapsed_us;
    budget->sent_bytes = sent_bytes;
    /* The margin lets a member that is released complete an upload. */
    budget->is_limiting =
        budget->credit < (budget->is_limiting ? budget->reserve / 4 : 0);
    if (budget->is_limiting) {
        budget->is_slowed = true;
        if (budget->lead_us == 0) {
            budget->is_reached = true;
        } else if (budget->lead_us >= (double)budget->calm_us / 2) {
            budget->is_reached = false;
        }
        budget->limited_us = elapsed_us;
    } else if (elapsed_us - budget->limited_us >= budget->calm_us &&
               budget->credit >= budget->reserve * 3 / 4) {
        budget->is_slowed = budget->is_reached = false;
    }
}
