/*
 * planner_step.h: chooses the step of a column, and turns values into integers.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1.1.
 */
#ifndef QRES_PLANNER_STEP_H
#define QRES_PLANNER_STEP_H

#include "planner_table.h"

/* The integers that a sensor passes to qres_uplink_add(). */
struct planner_rows {
    int32_t *values; /* [count][width]; may be UPLINK_MISSING */
    size_t count;
    size_t width;
};

/* The effect of a step on a column. */
struct planner_rounding {
    size_t missing_count;
    size_t excess_count; /* of the missing values: too large for 32 bits */
    size_t rounded_count;
    double max_error;
    uint32_t range; /* the largest integer minus the smallest */
};

/*
 * Sets the multiplier and divisor to the largest step that keeps the values
 * exact, apart from a few with many more digits than the rest. If they have too
 * many digits for 32 bits, it is the finest power of ten that fits.
 */
void planner_step_choose(const double *values, size_t count,
                         struct uplink_column *column);

/*
 * Applies "0.1" to all columns, or "temp=0.1,hum=0.5" to those named. The
 * schema has the table's columns. Returns 0 or QRES_E_ARG.
 */
int planner_steps_parse(const char *text, const struct planner_table *table,
                        struct uplink_schema *schema, struct fault *fault);

/*
 * Rounds the table to the steps of its schema, with one `rounding` per column.
 * A few integers that exceed 32 bits become missing values. Returns 0,
 * QRES_E_MEMORY, or QRES_E_RANGE if more do. Free `rows->values` in either
 * case.
 */
int planner_rows_make(const struct planner_table *table,
                      const struct uplink_schema *schema,
                      struct planner_rows *rows,
                      struct planner_rounding *roundings, struct fault *fault);

#endif
