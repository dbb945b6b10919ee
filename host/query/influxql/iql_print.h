/*
 * iql_print.h: turns a syntax tree into text, in InfluxDB's normal form.
 *
 * Module: query/influxql. All functions append, and record errors in the query.
 */
#ifndef QRES_IQL_PRINT_H
#define QRES_IQL_PRINT_H

#include "iql_syntax.h"

struct iql_printer {
    struct iql_query *query;
    struct qres_buffer text; /* the caller frees it */
};

void iql_print(struct iql_printer *printer, const char *text);
/* With quotes if it requires them. */
void iql_print_name(struct iql_printer *printer, struct qres_cell name);
void iql_print_duration(struct iql_printer *printer, int64_t duration_ns);
/* It must not be planned yet, and must name all databases and policies. */
void iql_print_select(struct iql_printer *printer,
                      const struct iql_statement *statement);

#endif
