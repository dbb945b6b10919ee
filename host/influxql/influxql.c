/*
 * influxql.c: runs the statements of a request.
 *
 * Module: influxql.
 */
#include "iql_catalog.h"
#include "iql_output.h"
#include "iql_select.h"
#include "iql_show.h"

#define SPILL_PER_POINT 128 /* bytes */

static void run_statement(struct iql_query *query,
                          struct iql_statement *statement,
                          struct iql_output *output) {
    query->point_count = 0;
    query->omits_expired = false;
    iql_output_begin_statement(output);
    if (iql_check(query, query_control_check(&query->control))) {
        if (statement->kind == IQL_SELECT) {
            iql_select(query, statement, output);
        } else if (statement->kind != IQL_CREATE_DATABASE) {
            iql_show(query, statement, output);
        }
    }
    iql_output_end_statement(output);
}

int influxql_run(const struct influxql_request *request, struct fault *fault) {
    struct iql_query query = {.request = request};
    struct iql_output output = {.query = &query};
    struct iql_statement *statement;

    QRES_ASSERT(request->write != NULL && request->epoch_ns >= 0);
    query_control_start(&query.control, request->timeout_s);
    query.control.spill_max = SPILL_PER_POINT * request->point_max;
    statement = iql_parse(&query);
    for (; statement != NULL && iql_is_ok(&query);
         statement = statement->next) {
        run_statement(&query, statement, &output);
    }
    iql_output_close(&output);
    iql_catalog_close(&query);
    iql_release(&query, NULL);
    *fault = query.control.fault;
    return fault->result;
}
