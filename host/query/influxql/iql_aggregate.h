/*
 * iql_aggregate.h: reduces the values of one bucket.
 *
 * Module: query/influxql. The result does not depend on the order of the
 * values. A zeroed state is empty. integral() depends on it, and is in
 * iql_transform.h.
 */
#ifndef QRES_IQL_AGGREGATE_H
#define QRES_IQL_AGGREGATE_H

#include "hour_rollup.h"
#include "iql_evaluate.h"
#include "iql_plan.h"

/* A copy of an input row, with its strings. */
struct iql_row {
    const struct series_value *tags;
    size_t point_count;
    struct series_value fields[];
};

/* Returns NULL after an error. */
struct iql_row *iql_row_copy(const struct iql_plan *plan,
                             const struct iql_scope *scope);
/* Accepts NULL. */
void iql_row_free(struct iql_query *query, struct iql_row *row);

struct iql_point {
    int64_t time_ns;
    struct series_value value;
    struct iql_row *row; /* if the value is a string or its row is selected */
};

ARRAY_STRUCT(iql_points, struct iql_point);

/* A call, and the row that it receives. */
struct iql_input {
    const struct iql_plan *plan;
    const struct iql_call *call;
    const struct iql_scope *scope;
};

/* The state of count(), sum() and mean(). */
struct iql_total {
    uint64_t count;
    struct wide_sum sum;
};

size_t iql_state_size(const struct iql_call *call);
/* The value has one of the accepted types. */
void iql_aggregate_add(const struct iql_input *input, void *state,
                       int64_t time_ns, const struct series_value *value);
/* The same for the rows of a run, where the column has at least one value. */
void iql_aggregate_add_cells(const struct iql_input *input, void *state,
                             const struct series_run *run,
                             const struct run_column *column);
void iql_aggregate_merge(const struct iql_input *input, void *state,
                         const struct hour_rollup *rollup);
/*
 * Appends a struct iql_point for each result, which is valid as long as the
 * state. Only those of selectors have a time.
 */
void iql_aggregate_finish(const struct iql_input *input, void *state,
                          struct iql_points *points);
void iql_aggregate_free(const struct iql_input *input, void *state);

#endif
