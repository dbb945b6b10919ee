/*
 * influxql.c: runs the statements of a request.
 *
 * Module: query/influxql.
 */
#include "query_influxql_private.h"

#include <errno.h>

#include "row_delivery.h"
#include "space_reserve.h"

static void run_select(struct iql_query *query, struct iql_statement *statement,
                       struct iql_output *output) {
    if (statement->target != NULL) {
        iql_select_into(query, statement, output);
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
    {"CREATE CONTINUOUS QUERY", iql_parse_continuous, iql_create_continuous,
     IQL_CHANGES, IQL_OTHER},
    {"DROP CONTINUOUS QUERY", iql_parse_continuous_name, iql_drop_continuous,
     IQL_CHANGES, IQL_OTHER},
    {"SHOW CONTINUOUS QUERIES", NULL, iql_show_continuous, IQL_READS,
     IQL_OTHER},
    {0},
};

/* Older releases left no reserve, and a full disk has no room for one. */
static void explain_full_disk(struct fault *fault) {
    const char *cause = platform_error_text(ENOSPC);

    if (fault->result == QRES_E_IO && strstr(fault->reason, cause) != NULL) {
        (void)snprintf(
            fault->reason, sizeof fault->reason,
            "%.40s, and too little is reserved for deletions; free a few "
            "megabytes outside the state directory or enlarge the disk, and "
            "repeat the statement",
            cause);
    }
}

static bool removes_rows(const struct iql_form *form) {
    return form->run == iql_delete || form->run == iql_drop_series ||
           form->parse == iql_parse_drop_database ||
           form->parse == iql_parse_drop_policy;
}

/* An error ends the request, so all its deletions first free their space. */
static void fail_last_deletion(struct iql_query *query,
                               const struct iql_statement *statement) {
    bool is_last = removes_rows(statement->form);

    while (is_last && (statement = statement->next) != NULL) {
        is_last = !removes_rows(statement->form);
    }
    if (is_last && iql_is_ok(query)) {
        (void)fault_set(&query->control.fault, QRES_E_IO,
                        "the stored rows were deleted, but acknowledged rows "
                        "that are still waiting for the disk may appear later; "
                        "repeat the deletion once the recorder can write");
    }
}

static void run_statement(struct iql_query *query,
                          struct iql_statement *statement, bool is_synced,
                          struct iql_output *output) {
    query->point_count = 0;
    iql_output_begin_statement(output);
    if (statement->access != IQL_READS && query->request->is_read_only) {
        iql_warn(query, "%s was skipped; it requires POST and write access",
                 statement->form->keywords);
    } else if (iql_check_scope(query, statement) &&
               iql_check(query, query_control_check(&query->control))) {
        bool uses_reserve =
            statement->access == IQL_CHANGES && statement->kind != IQL_SELECT;
        const struct space_loan loan =
            uses_reserve ? space_reserve_borrow(query->request->state)
                         : (struct space_loan){.file = -1};

        iql_run_logged(query, statement, output);
        space_reserve_return(loan);
        if (uses_reserve) {
            explain_full_disk(&query->control.fault);
        }
        if (!is_synced) {
            fail_last_deletion(query, statement);
        }
    }
    /* The next statement sees the change, and gets its own warnings. */
    if (statement->access != IQL_READS || query->warnings.count != 0) {
        iql_catalog_close(query);
    }
    if (statement->access == IQL_CHANGES && statement->kind != IQL_SELECT) {
        row_delivery_notify(query->request->state);
    }
    iql_output_end_statement(output);
    name_table_free(&query->warnings);
}

/* A large copy or deletion must not stop halfway at the limit for queries. */
static void prepare_changes(struct iql_query *query,
                            const struct iql_statement *statement) {
    const struct influxql_request *request = query->request;
    bool has_change = false;

    for (; statement != NULL && !request->is_read_only && iql_is_ok(query);
         statement = statement->next) {
        has_change |= statement->access != IQL_READS;
        if (statement->access == IQL_CHANGES) {
            query->control.timeout_s = 0;
        }
    }
    if (has_change && request->before_change != NULL) {
        (void)iql_check(query, request->before_change(request->context,
                                                      &query->control.fault));
    }
}

/* Some writers send CREATE DATABASE before each batch, which needs no rows. */
static bool await_acknowledged(struct iql_query *query,
                               const struct iql_statement *first) {
    struct fault fault = {0};

    if (first != NULL && iql_is_ok(query) &&
        (first->access != IQL_CREATES || first->next != NULL) &&
        row_delivery_sync(query->request->state, &fault) != QRES_OK) {
        iql_warn(query,
                 "the query does not cover acknowledged rows that are still "
                 "waiting for the disk: %s",
                 fault.reason);
    }
    return fault.result == QRES_OK;
}

void iql_query_open(struct iql_query *query,
                    const struct influxql_request *request) {
    *query = (struct iql_query){.request = request};
    query_control_start(&query->control, request->timeout_s);
    query->control.records_damage = request->records_damage;
    query->control.spill_max = INFLUXQL_SPILL_SIZE * request->point_max;
}

void iql_query_close(struct iql_query *query) {
    iql_catalog_close(query);
    iql_release(query, NULL);
    name_table_free(&query->warnings);
}

int influxql_run(const struct influxql_request *request, struct fault *fault) {
    struct iql_query query;
    struct iql_output output = {.query = &query};
    struct iql_statement *statement;
    bool is_synced;

    QRES_ASSERT(request->write != NULL && request->epoch_ns >= 0);
    iql_query_open(&query, request);
    statement = iql_parse(&query, statement_forms);
    prepare_changes(&query, statement);
    is_synced = await_acknowledged(&query, statement);
    for (; statement != NULL && iql_is_ok(&query);
         statement = statement->next) {
        run_statement(&query, statement, is_synced, &output);
    }
    iql_output_close(&output);
    iql_query_close(&query);
    *fault = query.control.fault;
    return fault->result;
}
