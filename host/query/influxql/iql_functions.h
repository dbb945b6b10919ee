/*
 * iql_functions.h: the table of functions.
 *
 * Module: query/influxql.
 */
#ifndef QRES_IQL_FUNCTIONS_H
#define QRES_IQL_FUNCTIONS_H

#include "iql_syntax.h"

enum iql_function_id {
    /* Aggregates reduce the values of a bucket. */
    FN_COUNT,
    FN_SUM,
    FN_MEAN,
    FN_SPREAD,
    FN_STDDEV,
    FN_INTEGRAL,
    FN_MEDIAN,
    FN_MODE,
    FN_DISTINCT,
    /* Selectors are aggregates that return rows. */
    FN_PERCENTILE,
    FN_TOP,
    FN_BOTTOM,
    FN_MIN,
    FN_MAX,
    FN_FIRST,
    FN_LAST,
    /* Transformations work on consecutive values. */
    FN_DERIVATIVE,
    FN_DIFFERENCE,
    FN_ELAPSED,
    FN_MOVING_AVERAGE,
    FN_CUMULATIVE_SUM,
    /* Scalar functions work on the values of one row. */
    FN_SCALAR
};

/* The argument after the first. */
enum iql_parameter {
    PARAMETER_NONE,
    PARAMETER_UNIT, /* an optional duration */
    PARAMETER_NUMBER,
    PARAMETER_COUNT,
    PARAMETER_TAGS_AND_COUNT,
    PARAMETER_EXPRESSION
};

struct iql_function {
    const char *name;
    enum iql_function_id id;
    enum series_type result; /* SERIES_NULL: the type of the argument */
    enum iql_parameter parameter;
    unsigned other_types;  /* that it accepts besides numbers, a bit each */
    unsigned rollup_parts; /* that can replace the rows; or 0 */
    bool drops_negative;
    double (*unary)(double);
    double (*binary)(double, double);
};

static inline bool iql_is_aggregate(const struct iql_function *function) {
    return function->id <= FN_LAST;
}

static inline bool iql_is_selector(const struct iql_function *function) {
    return function->id >= FN_PERCENTILE && function->id <= FN_LAST;
}

/* Whether it also reads the bucket before the time range. */
static inline bool iql_looks_back(const struct iql_function *function) {
    return function->id >= FN_DERIVATIVE && function->id <= FN_MOVING_AVERAGE;
}

static inline bool iql_accepts(const struct iql_function *function,
                               enum series_type type) {
    return ((NUMERIC_TYPES | function->other_types) >> type & 1) != 0;
}

/*
 * Sets the function of a call and checks its arguments. False after an error.
 */
bool iql_resolve_call(struct iql_query *query, struct iql_node *call);
/* The last argument of a call; null if it has only one. */
struct series_value iql_parameter(const struct iql_node *call);
const char *iql_type_name(enum series_type type);

#endif
