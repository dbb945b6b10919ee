/*
 * iql_regex.h: regular expressions, with a limit on the work of a match.
 *
 * Module: query/influxql.
 */
#ifndef QRES_IQL_REGEX_H
#define QRES_IQL_REGEX_H

#include "iql_query.h"

struct iql_regex;

/* It lives as an allocation of the query. NULL after an error. */
struct iql_regex *iql_regex_compile(struct iql_query *query,
                                    struct qres_cell pattern);
/* False also after an error. */
bool iql_regex_match(struct iql_query *query, const struct iql_regex *regex,
                     struct qres_cell text);

#endif
