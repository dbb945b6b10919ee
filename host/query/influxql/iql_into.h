/*
 * iql_into.h: stores the result of a SELECT in a measurement.
 *
 * Module: query/influxql. Spec: spec/continuous.md 1.
 */
#ifndef QRES_IQL_INTO_H
#define QRES_IQL_INTO_H

#include "databases.h"
#include "iql_output.h"

/*
 * Refuses a target that has the rows of a source although it is in another
 * database or policy. `database` is the default of the statement, or "".
 */
void iql_check_overwrite(struct iql_query *query,
                         const struct database_catalog *catalog,
                         const struct iql_statement *statement,
                         const char *database);
/* Sets a missing database and policy to their defaults. Both must exist. */
void iql_complete_place(struct iql_query *query,
                        const struct database_catalog *catalog,
                        struct iql_source *place, const char *database);

/* Returns the number of rows, which are durable unless there is an error. */
uint64_t iql_store_result(struct iql_query *query,
                          struct iql_statement *statement);
/* The same, with that number as the answer. */
void iql_select_into(struct iql_query *query, struct iql_statement *statement,
                     struct iql_output *output);

#endif
