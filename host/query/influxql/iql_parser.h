/*
 * iql_parser.h: parses statements, and the clauses that several of them have.
 *
 * Module: query/influxql.
 */
#ifndef QRES_IQL_PARSER_H
#define QRES_IQL_PARSER_H

#include "iql_expression.h"

struct iql_output;

/* A row of the table of statements in influxql.c. */
struct iql_form {
    const char *keywords; /* separated by spaces; NULL ends the table */
    /* Reads what follows the keywords; NULL if nothing does. */
    void (*parse)(struct iql_lexer *lexer, struct iql_statement *statement);
    void (*run)(struct iql_query *query, struct iql_statement *statement,
                struct iql_output *output);
    enum iql_access access;
    enum iql_statement_kind kind;
};

/*
 * The statements of the request, each in the first form that matches. They are
 * valid only if the query has no error.
 */
struct iql_statement *iql_parse(struct iql_query *query,
                                const struct iql_form *forms);

/* An empty statement, or NULL. */
struct iql_statement *iql_make_statement(struct iql_query *query);
/* Each reads what follows its keywords: SELECT, SHOW and a subject, or FROM. */
void iql_parse_select(struct iql_lexer *lexer, struct iql_statement *statement);
void iql_parse_show(struct iql_lexer *lexer, struct iql_statement *statement);
void iql_parse_from(struct iql_lexer *lexer, struct iql_statement *statement);
/* As iql_parse_show(), but requires [EXACT] CARDINALITY. */
void iql_parse_cardinality(struct iql_lexer *lexer,
                           struct iql_statement *statement);
/* Whether the statement has no further token. */
bool iql_is_at_end(const struct iql_lexer *lexer);

#endif
