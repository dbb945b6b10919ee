/*
 * iql_select.h: executes a SELECT statement.
 *
 * Module: query/influxql.
 */
#ifndef QRES_IQL_SELECT_H
#define QRES_IQL_SELECT_H

#include "iql_output.h"

void iql_select(struct iql_query *query, struct iql_statement *statement,
                struct iql_output *output);
/* Passes on the rows of one measurement, in any order unless `is_ordered`. */
void iql_select_rows(const struct iql_plan *plan, struct qres_cell name,
                     struct row_sink *sink, bool is_ordered);

#endif
