/*
 * planner_estimate.h: a first prior of a column, from robust statistics.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 3.3.
 */
#ifndef QRES_PLANNER_ESTIMATE_H
#define QRES_PLANNER_ESTIMATE_H

#include "planner_step.h"

#define PLANNER_WEIGHT_MAX 1000000

struct planner_estimate {
    struct uplink_prior prior;
    int32_t drift; /* how far later values may move from those in the sample */
};

/*
 * Sets `estimates[column]`, once those of the earlier columns are set. Returns
 * 0 or QRES_E_MEMORY.
 */
int planner_estimate_column(const struct planner_rows *rows, size_t column,
                            struct planner_estimate *estimates);

#endif
