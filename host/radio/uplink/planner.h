/*
 * planner.h: proposes a schema for sample data, and measures what it achieves.
 *
 * Module: radio/uplink. Spec: spec/uplink.md.
 */
#ifndef QRES_PLANNER_H
#define QRES_PLANNER_H

#include "planner_replay.h"

#define PLANNER_LOSS_TARGET 0.0005 /* share of rows, under independent loss */
#define PLANNER_SPLIT_MIN   400    /* rows, to fit to one half only */
#define PLANNER_ANY_GROUP   UINT32_MAX

struct planner_request {
    const struct uplink_schema *schema; /* to evaluate; NULL: propose one */
    const char *steps; /* see planner_steps_parse(); NULL: lossless */
    int64_t period_ns; /* of a proposed schema */
    size_t fit_rows; /* that are not measured; 0: half, or none with `schema` */
    uint32_t group; /* or PLANNER_ANY_GROUP: the schema's, or as `loss` needs */
    struct planner_firmware firmware;
    unsigned spreading_factor;
    double loss;
    unsigned burst;
    unsigned trials; /* 0: enough to resolve PLANNER_LOSS_TARGET roughly */
    uint64_t seed;
};

enum planner_format {
    PLANNER_UPLINK_PARITY, /* absent if the schema has no group */
    PLANNER_UPLINK,
    PLANNER_STRUCT_BATCH,
    PLANNER_STRUCT_ROW,
    PLANNER_CAYENNE_BATCH,
    PLANNER_CAYENNE_ROW,
    PLANNER_FORMAT_COUNT
};

struct planner_outcome {
    struct planner_cost cost;
    struct planner_delivery independent;
    struct planner_delivery bursts;
    /* Of the uplink only: */
    double dropped_share; /* of rows that do not fit; part of the lost share */
    uint64_t simulated_rows; /* for each kind of loss */
    uint64_t wrong_rows;
    unsigned ring_needed;
};

struct planner_plan {
    struct uplink_schema schema;
    struct planner_rounding roundings[UPLINK_COLUMN_COUNT_MAX];
    size_t fitted_rows; /* from the start of the table; 0 with a given schema */
    size_t first_measured_row;
    size_t measured_rows;
    struct planner_outcome outcomes[PLANNER_FORMAT_COUNT];
};

/*
 * `table` has the columns of `request->schema`, if that is given. Returns 0 or
 * an error code with the reason in `fault`.
 */
int planner_plan_make(struct planner_plan *plan,
                      const struct planner_table *table,
                      const struct planner_request *request,
                      struct fault *fault);

/* The outcome of `plan->schema` itself. */
static inline const struct planner_outcome *
planner_plan_outcome(const struct planner_plan *plan) {
    return &plan->outcomes[plan->schema.group != 0 ? PLANNER_UPLINK_PARITY
                                                   : PLANNER_UPLINK];
}

#endif
