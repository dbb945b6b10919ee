/*
 * query_child.h: the child process that runs a query for the HTTP API.
 *
 * Module: recorder/serve. A query requires megabytes of memory and can take
 * long, and must not delay recording.
 */
#ifndef QRESD_QUERY_CHILD_H
#define QRESD_QUERY_CHILD_H

#define ROWS_OPTION "--rows" /* STATE STREAM FROM TO FORM; "": an open end */

/*
 * Prints 'y' and the rows, or 'n', the API's error code, a space and the
 * message. Returns the exit code, which is 0 if the rows are complete.
 */
int rows_print(char **words);

#define FORECAST_OPTION "--forecast-json" /* STATE STREAM COLUMN HOURS */

/* Like rows_print(), for a forecast. The column "" is the default one. */
int forecast_print(char **words);

#endif
