/*
 * iql_continuous.h: the statements that define continuous queries.
 *
 * Module: query/influxql. Spec: spec/continuous.md 2.
 */
#ifndef QRES_IQL_CONTINUOUS_H
#define QRES_IQL_CONTINUOUS_H

#include "iql_output.h"
#include "iql_parser.h"

/* The details of CREATE CONTINUOUS QUERY. DROP has only the first two. */
struct iql_continuous {
    struct qres_cell name;
    const char *database;
    int64_t every_ns; /* 0 if it is not given, as is the next */
    int64_t for_ns;
    struct iql_statement *select;
    struct iql_buckets buckets;
};

/* Parses a stored definition into memory of the query; NULL after an error. */
struct iql_continuous *iql_read_continuous(struct iql_query *query,
                                           const char *text);
/* Reads only its name and database. */
struct iql_continuous iql_identify_continuous(struct iql_query *query,
                                              const char *text);
/* Drops one, or without a name all of a database, and waits for their run. */
void iql_remove_continuous(struct iql_query *query, const char *database,
                           const char *name);

/* For the table of statements. */
void iql_parse_continuous_name(struct iql_lexer *lexer,
                               struct iql_statement *statement);
void iql_parse_continuous(struct iql_lexer *lexer,
                          struct iql_statement *statement);
void iql_create_continuous(struct iql_query *query,
                           struct iql_statement *statement,
                           struct iql_output *output);
void iql_drop_continuous(struct iql_query *query,
                         struct iql_statement *statement,
                         struct iql_output *output);
void iql_show_continuous(struct iql_query *query,
                         struct iql_statement *statement,
                         struct iql_output *output);

#endif
