/*
 * iql_database.h: the statements that change databases and retention policies.
 *
 * Module: query/influxql. These are the functions of their rows of struct
 * iql_form.
 */
#ifndef QRES_IQL_DATABASE_H
#define QRES_IQL_DATABASE_H

#include "iql_parser.h"

void iql_parse_create_database(struct iql_lexer *lexer,
                               struct iql_statement *statement);
void iql_parse_drop_database(struct iql_lexer *lexer,
                             struct iql_statement *statement);
void iql_parse_create_policy(struct iql_lexer *lexer,
                             struct iql_statement *statement);
void iql_parse_alter_policy(struct iql_lexer *lexer,
                            struct iql_statement *statement);
void iql_parse_drop_policy(struct iql_lexer *lexer,
                           struct iql_statement *statement);
void iql_change_database(struct iql_query *query,
                         struct iql_statement *statement,
                         struct iql_output *output);

#endif
