/*
 * swarm_budget.h: fits a new swarm to a limit on its daily traffic.
 *
 * Module: swarm/fleet.
 */
#ifndef SWARM_BUDGET_H
#define SWARM_BUDGET_H

#include "swarm_founding.h"

/* The share of swarms that have their first model within the stated time. */
#define SWARM_CONFIDENCE 0.99

/*
 * Chooses the round length and the number of publishers that give the earliest
 * first model while each node sends at most `daily_bytes` (traffic_model.h).
 * A committee swarm gets the shortest step with which each node's mean over a
 * rotation is within the budget.
 *
 *   founding  in, out  period_s, publishers and start_us are replaced
 *   smallest  out      the smallest budget that this swarm can meet
 *
 * Returns 0, or QRES_E_RANGE if `daily_bytes` is smaller; then `founding` is
 * unchanged.
 */
QRES_MUST_CHECK int swarm_fit_budget(struct swarm_founding *founding,
                                     uint64_t daily_bytes, uint64_t *smallest);

#endif
