/*
 * iql_catalog.h: finds and opens measurements.
 *
 * Module: influxql.
 */
#ifndef QRES_IQL_CATALOG_H
#define QRES_IQL_CATALOG_H

#include "iql_syntax.h"
#include "stream_snapshot.h"

/*
 * Adds the measurements that a name or regular expression selects; NULL: all.
 */
void iql_catalog_find(struct iql_query *query, const struct iql_node *pattern,
                      struct name_table *names);
/*
 * Adds the stored names of the streams that the sources of a statement select
 * for one measurement. A source without a policy means the default policy in
 * SELECT, and every policy in other statements.
 */
void iql_catalog_streams(struct iql_query *query,
                         const struct iql_statement *statement,
                         struct qres_cell measurement,
                         struct name_table *streams);
/* Whether a measurement has rows outside the log. It opens no file. */
bool iql_catalog_has_files(const struct iql_query *query,
                           struct qres_cell name);
/* A snapshot of that range, valid until the next call; or NULL. */
struct stream_snapshot *iql_catalog_open(struct iql_query *query,
                                         struct qres_cell name,
                                         struct ns_range range);
void iql_catalog_close(struct iql_query *query);

#endif
