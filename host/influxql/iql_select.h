/*
 * iql_select.h: executes a SELECT statement.
 *
 * Module: influxql.
 */
#ifndef QRES_IQL_SELECT_H
#define QRES_IQL_SELECT_H

#include "iql_output.h"

void iql_select(struct iql_query *query, struct iql_statement *statement,
                struct iql_output *output);

#endif
