/*
 * influxql.c: runs the statements of a request.
 *
 * Module: influxql.
 */
#include "iql_catalog.h"
#include "iql_database.h"
#include "iql_delete.h"
#include "iql_output.h"
#include "iql_parser.h"
#include "iql_select.h"
#include "iql_show.h"

static void run_select(struct iql_query *query, struct iql_statement *statement,
                       struct iql_output *output) {
    if (statement->target != NULL) {
        iql_fail(query, "unsupported clause INTO");
    } else {
        iql_select(query, statement, output);
    }
}

static const struct iql_form statement_forms[] = {
    {"SELECT", iql_parse_select, run_select, IQL_READS, IQL_SELECT},
    {"SHOW DATABASES", iql_parse_show, iql_show, IQL_READS, IQL_SHOW_DATABASES},
    {"SHOW RETENTION POLICIES", iql_parse_show, iql_show, IQL_READS,
     IQL_SHOW_RETENTION_POLICIES},
    {"SHOW MEASUREMENTS", iql_parse_show, iql_show, IQL_READS,
     IQL_SHOW_MEASUREMENTS},
    {"SHOW SERIES", iql_parse_show, iql_show, IQL_READS, IQL_SHOW_SERIES},
    {"SHOW FIELD KEYS", iql_parse_show, iql_show, IQL_READS,
     IQL_SHOW_FIELD_KEYS},
    {"SHOW TAG KEYS", iql_parse_show, iql_show, IQL_READS, IQL_SHOW_TAG_KEYS},
    {"SHOW TAG VALUES", iql_parse_show, iql_show, IQL_READS,
     IQL_SHOW_TAG_VALUES},
    {"SHOW MEASUREMENT", iql_parse_cardinality, iql_show, IQL_READS,
     IQL_SHOW_MEASUREMENTS},
    {"SHOW FIELD KEY", iql_parse_cardinality, iql_show, IQL_READS,
     IQL_SHOW_FIELD_KEYS},
    {"SHOW TAG KEY", iql_parse_cardinality, iql_show, IQL_READS,
     IQL_SHOW_TAG_KEYS},
    {"CREATE DATABASE", iql_parse_create_database, iql_change_database,
     IQL_CREATES, IQL_OTHER},
    {"DROP DATABASE", iql_parse_drop_database, iql_change_database, IQL_CHANGES,
     IQL_OTHER},
    {"CREATE RETENTION POLICY", iql_parse_create_policy, iql_change_database,
     IQL_CHANGES, IQL_OTHER},
    {"ALTER RETENTION POLICY", iql_parse_alter_policy, iql_change_database,
     IQL_CHANGES, IQL_OTHER},
    {"DROP RETENTION POLICY", iql_parse_drop_policy, iql_change_database,
     IQL_CHANGES, IQL_OTHER},
    {"DELETE", iql_parse_delete, iql_delete, IQL_CHANGES, IQL_OTHER},
    {"DROP SERIES", iql_parse_delete, iql_drop_series, IQL_CHANGES, IQL_OTHER},
    {"DROP MEASUREMENT", iql_parse_drop_measurement, iql_delete, IQL_CHANGES,
     IQL_OTHER},
    {0},
};

static void run_statement(struct iql_query *query,
                          struct iql_statement *statement,
                          struct iql_output *output) {
    query->point_count = 0;
    iql_output_begin_statement(output);
    if (statement->access != IQL_READS && query->request->is_read_only) {
        iql_warn(query, "%s was skipped; it requires POST and write access",
                 statement->form->keywords);
    } else if (iql_check(query, query_control_check(&query->control))) {
        statement->form->run(query, statement, output);
    }
    if (statement->access != IQL_READS) {
        iql_catalog_close(query); /* the next statement sees the change */
    }
    iql_output_end_statement(output);
    name_table_free(&query->warnings);
}

int influxql_run(const struct influxql_request *request, struct fault *fault) {
    struct iql_query query = {.request = request};
    struct iql_output output = {.query = &query};
    struct iql_statement *statement;

    QRES_ASSERT(request->write != NULL && request->epoch_ns >= 0);
    query_control_start(&query.control, request->timeout_s);
    query.control.spill_max = INFLUXQL_SPILL_SIZE * request->point_max;
    statement = iql_parse(&query, statement_forms);
    for (; statement != NULL && iql_is_ok(&query);
         statement = statement->next) {
        run_statement(&query, statement, &output);
    }
    iql_output_close(&output);
    iql_catalog_close(&query);
    name_table_free(&query.warnings);
    iql_release(&query, NULL);
    *fault = query.control.fault;
    return fault->result;
}
