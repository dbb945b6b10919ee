/*
 * query_child.h: the child process that runs a query for the HTTP API.
 *
 * Module: recorder/serve. A query requires megabytes of memory and can take
 * long, and must not delay recording.
 */
#ifndef QRESD_QUERY_CHILD_H
#define QRESD_QUERY_CHILD_H

/* STATE samples|forecast|estimates STREAM [NAME=VALUE...] */
#define STREAM_QUERY_OPTION "--stream-query"
#define NO_STREAM_TEXT      "no such stream; GET /api/v1/streams lists them"

/*
 * Prints 'y', or 'w' if data is missing, and the answer of that route; or else
 * 'n', the HTTP status, the API's error code and the message, separated by
 * spaces. Returns the exit code, which is 0 if the answer is complete.
 */
int stream_query_print(char **words);

/*
 * STATE TEXT DATABASE EPOCH SECONDS POINTS read|streams|skip|write POLICY
 * PARAMETERS plain|typed
 */
#define INFLUXQL_PACKED_OPTION  "--influxql-msgpack"
#define INFLUXQL_OPTION         "--influxql-json"
#define INFLUXQL_ARGUMENT_COUNT 10

/*
 * The same for InfluxQL. The error of a statement is in its result.
 * Standard input is a socket, and gets the answer followed by a NUL byte, which
 * JSON cannot contain. Further queries arrive there until it ends: the option
 * and its arguments, each followed by a NUL byte.
 */
int influxql_print(char **words);
/* As stream_query_print(), for one InfluxQL request in MessagePack. */
int influxql_print_packed(char **words);

/* Precedes the answer to a request that changes data, which may take long. */
#define QUERY_UNLIMITED 'u'

#endif
