/*
 * iql_catalog.h: finds the streams of measurements, and opens them.
 *
 * Module: query/influxql. A measurement is the union of the streams that a
 * statement sees: those of its databases and policies, and the shared one.
 */
#ifndef QRES_IQL_CATALOG_H
#define QRES_IQL_CATALOG_H

#include "databases.h"
#include "iql_syntax.h"
#include "stream_snapshot.h"

struct iql_snapshots {
    struct stream_snapshot *items;
    size_t count;
};

/* Valid until iql_catalog_close(); NULL after an error. */
const struct database_catalog *iql_catalog_databases(struct iql_query *query);
/* That of ON, or else that of the request; "" if there is none. */
const char *iql_catalog_database(const struct iql_query *query,
                                 const struct iql_statement *statement);
bool iql_catalog_is_dropped(const struct database_catalog *databases,
                            const char *name);

/*
 * Finds the streams of the statement's own sources, and adds their measurements
 * to `names`. The functions below require this step of iql_plan(). A statement
 * that deletes fails if it would reach a database that it may not have meant.
 */
void iql_catalog_find(struct iql_query *query, struct iql_statement *statement,
                      struct name_table *names);
/* Adds the stored names of the streams of one measurement. */
void iql_catalog_streams(struct iql_query *query,
                         const struct iql_statement *statement,
                         struct qres_cell measurement,
                         struct name_table *streams);
/* Whether a measurement has rows outside the log. It opens no file. */
bool iql_catalog_has_files(const struct iql_query *query,
                           const struct iql_statement *statement,
                           struct qres_cell measurement);
/* They are valid until the next call. After an error there are none. */
struct iql_snapshots iql_catalog_open(struct iql_query *query,
                                      const struct iql_statement *statement,
                                      struct qres_cell measurement,
                                      struct ns_range range);
void iql_catalog_close(struct iql_query *query);

#endif
