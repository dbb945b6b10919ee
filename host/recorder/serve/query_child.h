/*
 * query_child.h: the child process that runs a query for the HTTP API.
 *
 * Module: recorder/serve. A query requires megabytes of memory and can take
 * long, and must not delay recording.
 */
#ifndef QRESD_QUERY_CHILD_H
#define QRESD_QUERY_CHILD_H

#include "archive_query.h"

#define ROWS_OPTION "--rows" /* STATE STREAM [NAME=VALUE...] */

/*
 * Applies a query parameter, and returns false if it is invalid. `where` keeps
 * the conditions of the request.
 */
bool rows_parameter(struct query_request *request, const char *word,
                    const char *where[QUERY_WHERE_MAX]);

/*
 * Prints 'y' and the rows, or 'n', the API's error code, a space and the
 * message. Returns the exit code, which is 0 if the rows are complete.
 */
int rows_print(char **words);

#define FORECAST_OPTION "--forecast-json" /* STATE STREAM COLUMN HOURS */

/* Like rows_print(), for a forecast. The column "" is the default one. */
int forecast_print(char **words);

/* STATE TEXT DATABASE EPOCH SECONDS POINTS read|write */
#define INFLUXQL_OPTION         "--influxql-json"
#define INFLUXQL_ARGUMENT_COUNT 7

/*
 * Like rows_print(), for InfluxQL. The error of a statement is in its result.
 * Standard input is a socket, and gets the answer followed by a NUL byte, which
 * JSON cannot contain. Further queries arrive there until it ends: the option
 * and its arguments, each followed by a NUL byte.
 */
int influxql_print(char **words);

#endif
