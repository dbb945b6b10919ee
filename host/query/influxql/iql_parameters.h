/*
 * iql_parameters.h: the bound parameters of a request.
 *
 * Module: query/influxql. A value becomes one token and is never read as
 * InfluxQL.
 */
#ifndef QRES_IQL_PARAMETERS_H
#define QRES_IQL_PARAMETERS_H

#include "iql_lexer.h"

/* The members are those of struct iql_lexer. */
struct iql_bound_value {
    enum iql_token token; /* IQL_TOKEN_END: the value is not supported */
    struct qres_cell text;
    struct series_value value;
};

/* The value of $NAME, or NULL. The first call parses the parameters. */
const struct iql_bound_value *iql_find_bound(struct iql_lexer *lexer,
                                             struct qres_cell name);

#endif
