/*
 * iql_show.h: executes the SHOW statements.
 *
 * Module: query/influxql.
 */
#ifndef QRES_IQL_SHOW_H
#define QRES_IQL_SHOW_H

#include "iql_output.h"

void iql_show(struct iql_query *query, struct iql_statement *statement,
              struct iql_output *output);

#endif
