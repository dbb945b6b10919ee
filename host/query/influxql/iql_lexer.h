/*
 * iql_lexer.h: splits InfluxQL into tokens.
 *
 * Module: query/influxql. After an error, the only token is IQL_TOKEN_END.
 */
#ifndef QRES_IQL_LEXER_H
#define QRES_IQL_LEXER_H

#include "iql_syntax.h"

enum iql_token {
    IQL_TOKEN_END,
    IQL_TOKEN_WORD,   /* a keyword or an identifier */
    IQL_TOKEN_QUOTED, /* an identifier */
    IQL_TOKEN_STRING,
    IQL_TOKEN_NUMBER,
    IQL_TOKEN_DURATION,
    IQL_TOKEN_SYMBOL
};

struct iql_lexer {
    struct iql_query *query;
    struct qres_cell source;
    size_t start; /* of the token */
    size_t end;
    enum iql_token token;
    struct qres_cell text;     /* without quotes and escapes */
    struct series_value value; /* of a number or a duration */
    unsigned nesting;
    struct iql_parameters *parameters; /* NULL until one is used */
};

void iql_next(struct iql_lexer *lexer);
/* Whether the token is a keyword or a symbol. */
bool iql_is_at(const struct iql_lexer *lexer, const char *text);
/* Both skip such a token. */
bool iql_accept(struct iql_lexer *lexer, const char *text);
void iql_expect(struct iql_lexer *lexer, const char *text);
/* Reports the token, its position, and what should be there. */
void iql_unexpected(struct iql_lexer *lexer, const char *expected);
/* Returns a copy of an identifier, and skips it. */
struct qres_cell iql_identifier(struct iql_lexer *lexer);
/* Reads /PATTERN/, which only the parser can tell from a division. */
struct qres_cell iql_pattern(struct iql_lexer *lexer);

#endif
