/*
 * iql_expression.h: parses expressions.
 *
 * Module: query/influxql. All functions return NULL after an error.
 */
#ifndef QRES_IQL_EXPRESSION_H
#define QRES_IQL_EXPRESSION_H

#include "iql_lexer.h"

struct iql_node *iql_parse_expression(struct iql_lexer *lexer);
/* Expressions with commas between them, and with AS if they `have_aliases`. */
struct iql_node *iql_parse_list(struct iql_lexer *lexer, bool have_aliases);
struct iql_node *iql_parse_regex(struct iql_lexer *lexer);
struct iql_node *iql_parse_name(struct iql_lexer *lexer);

const char *iql_operator_text(enum iql_operator operation);

#endif
