/*
 * iql_delete.h: DELETE, DROP SERIES and DROP MEASUREMENT.
 *
 * Module: query/influxql. These are the functions of struct iql_form.
 */
#ifndef QRES_IQL_DELETE_H
#define QRES_IQL_DELETE_H

#include "iql_parser.h"

/* Also for DROP SERIES. */
void iql_parse_delete(struct iql_lexer *lexer, struct iql_statement *statement);
void iql_parse_drop_measurement(struct iql_lexer *lexer,
                                struct iql_statement *statement);
void iql_delete(struct iql_query *query, struct iql_statement *statement,
                struct iql_output *output);
/* The same, but it refuses a condition on time. */
void iql_drop_series(struct iql_query *query, struct iql_statement *statement,
                     struct iql_output *output);

#endif
