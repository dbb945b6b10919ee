/*
 * iql_stage.h: the stage that executes one SELECT for one measurement.
 *
 * Module: query/influxql. Without aggregates, rows pass through it. With them,
 * it collects buckets and emits the result at the end.
 */
#ifndef QRES_IQL_STAGE_H
#define QRES_IQL_STAGE_H

#include "iql_groups.h"

struct iql_stage {
    struct row_sink sink;
    const struct iql_plan *plan;
    struct ns_range range;
    unsigned lookback; /* of the aggregates that receive the current pass */
    bool has_one_group;
    bool stops_at_first_row; /* of the periods that it reads */
    struct iql_groups groups;
    struct iql_group *group; /* of the current key */
    struct iql_scope scope;
    uint8_t *bucket; /* of the last row; or NULL */

    struct row_sink *output;
    const struct iql_node **columns; /* [column_count]; NULL yields null */
    uint32_t column_count;
    struct series_value *values;  /* [column_count] */
    struct series_value *results; /* [calls] */
    struct series_value *filled;  /* [fields] */
};

/* ---- iql_stage.c -------------------------------------------------------- */

/*
 * A subquery outputs the columns that `output` requests. False after an error.
 */
bool iql_stage_open(struct iql_stage *stage, const struct iql_plan *plan,
                    const struct row_request *output);
/* Both serve as find_needed(): for first() or last(), and for LIMIT. */
struct ns_range iql_stage_beyond_selected(struct row_sink *sink);
struct ns_range iql_stage_latest_buckets(struct row_sink *sink);
/* The number of fill() in a type; null for any other kind of fill. */
struct series_value iql_fill_constant(const struct iql_plan *plan,
                                      enum series_type type);
/* Sets a result of the next row. NULL means that the call has none. */
void iql_stage_set_result(struct iql_stage *stage, size_t call,
                          const struct series_value *value);
/* Evaluates the columns in the stage's scope, and outputs the row. */
void iql_stage_emit(struct iql_stage *stage, int64_t time_ns);

/* ---- iql_results.c ------------------------------------------------------ */

/* Outputs the aggregates, one group after another. */
void iql_stage_finish(struct iql_stage *stage);

#endif
