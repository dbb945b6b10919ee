/*
 * iql_evaluate.h: computes the value of a planned expression.
 *
 * Module: query/influxql.
 */
#ifndef QRES_IQL_EVALUATE_H
#define QRES_IQL_EVALUATE_H

#include "iql_syntax.h"

/* The values of the slots. */
struct iql_scope {
    struct iql_query *query;
    const struct series_value *fields;
    const struct series_value *tags;
    const struct series_value *results;
    bool is_condition; /* the quotient of integers is then an integer */
};

struct series_value iql_evaluate(const struct iql_scope *scope,
                                 const struct iql_node *node);
/* A NULL condition is true. */
bool iql_holds(struct iql_scope scope, const struct iql_node *condition);
/* Null unless both are numbers. Integers wrap, and division by 0 yields 0. */
struct series_value iql_calculate(enum iql_operator operation,
                                  const struct series_value *a,
                                  const struct series_value *b);
/* Numbers convert to other numeric types; other values become null. */
struct series_value iql_convert(struct series_value value,
                                enum series_type type);

#endif
