/*
 * message_pack.h: answers an InfluxQL request in MessagePack.
 *
 * Module: query/influxql.
 */
#ifndef QRES_MESSAGE_PACK_H
#define QRES_MESSAGE_PACK_H

#include "influxql.h"

#define MESSAGE_PACK_TYPE "application/x-msgpack"

/*
 * As influxql_run() with INFLUXQL_JSON, but writes one MessagePack document
 * after the last statement. The error of a statement is only in that document.
 * Only `write` receives the context of the request.
 */
int message_pack_run(const struct influxql_request *request,
                     struct fault *fault);

#endif
