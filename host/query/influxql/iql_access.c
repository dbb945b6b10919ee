/*
 * iql_access.c: applies the rights of a token, and logs statements that delete.
 *
 * Module: query/influxql.
 */
#include "query_influxql_private.h"

#include <stdio.h>

#include "change_notes.h"
#include "databases.h"
#include "wall_clock.h"

#define LOGGED_TEXT_MAX 4000

/* CREATE DATABASE ... WITH sets the retention for every writer's rows. */
static bool creates_with_policy(const struct iql_statement *statement) {
    const struct database_change *change = statement->details;

    return statement->access == IQL_CREATES && change != NULL &&
           (change->policy != NULL || change->has_duration ||
            change->has_replication || change->has_shard_duration);
}

void iql_check_additions(struct iql_query *query,
                         const struct iql_statement *statement) {
    bool is_anonymous = query->request->is_anonymous;

    for (; statement != NULL && iql_is_ok(query); statement = statement->next) {
        bool has_policy = creates_with_policy(statement);
        bool lists_databases = statement->kind == IQL_SHOW_DATABASES ||
                               statement->kind == IQL_SHOW_RETENTION_POLICIES;

        if (statement->access == IQL_CREATES
                ? has_policy
                : is_anonymous || !lists_databases) {
            (void)fault_set(
                &query->control.fault, QRES_E_STATE,
                "%s%s is not permitted, because %s can only add rows; it "
                "requires the role %s",
                statement->form->keywords, has_policy ? " ... WITH" : "",
                is_anonymous ? "other local users without a token"
                             : "this token",
                statement->access == IQL_READS ? "read" : "full");
        }
    }
}

void iql_check_database(struct iql_query *query, const char *database) {
    if (database[0] != '\0' &&
        !scope_has_database(query->request->scope, database)) {
        iql_fail(query, SCOPE_REFUSAL);
    }
}

/* The catalog hides other streams. These statements reach them without it. */
bool iql_check_scope(struct iql_query *query,
                     const struct iql_statement *statement) {
    const char *scope = query->request->scope;
    const char *keywords = statement->form->keywords;
    bool changes_database =
        statement->form->run == iql_change_database &&
        (statement->access == IQL_CHANGES || creates_with_policy(statement));

    if (statement->kind != IQL_SHOW_DATABASES) {
        iql_check_database(query, iql_catalog_database(query, statement));
    }
    /* A continuous query runs with the rights of the recorder. */
    if ((scope_is_limited(scope) && strstr(keywords, "CONTINUOUS") != NULL) ||
        (scope_limits(scope, SCOPE_STREAM) && changes_database)) {
        iql_fail(query,
                 "%s can concern other streams; use a token without limits",
                 keywords);
    }
    return iql_is_ok(query);
}

static bool log_statement(const struct iql_query *query,
                          const struct iql_statement *statement,
                          const char *failure, bool is_retry) {
    const struct influxql_request *request = query->request;
    bool is_shown = !request->has_secret;
    struct qres_cell text =
        is_shown ? statement->text : qres_cell_of(statement->form->keywords);
    const char *database =
        is_shown && statement->database == NULL && request->database != NULL
            ? request->database
            : "";
    const char *values = qres_cell_has(text, '$') && request->parameters != NULL
                             ? request->parameters
                             : "";
    char line[2 * LOGGED_TEXT_MAX];

    (void)snprintf(
        line, sizeof line, "%s from %s%s%.240s: %.*s%s%s%.2000s%s%s",
        failure != NULL ? "failed statement" : "statement", request->origin,
        database[0] != '\0' ? " on database " : "", database,
        text.size < LOGGED_TEXT_MAX ? (int)text.size : LOGGED_TEXT_MAX,
        (const char *)text.text,
        !is_shown || text.size > LOGGED_TEXT_MAX ? " ..." : "",
        values[0] != '\0' ? " with " : "", values,
        failure != NULL && is_shown ? ": " : "",
        failure != NULL && is_shown ? failure : "");
    for (char *at = line; (at = strpbrk(at, "\t\r\n")) != NULL;) {
        *at = ' ';
    }
    if (request->caller == NULL) {
        return request->log_change(request->state, line);
    }
    if (!is_retry) {
        (void)request->log_change(request->state, line);
    }
    return change_record_add(
        request->state,
        &(struct change_note){wall_clock_s(), request->caller, line});
}

void iql_run_logged(struct iql_query *query, struct iql_statement *statement,
                    struct iql_output *output) {
    bool must_log =
        query->request->log_change != NULL &&
        ((statement->access == IQL_CHANGES && statement->kind != IQL_SELECT) ||
         creates_with_policy(statement));
    /* The line comes first, because the process can be killed halfway. */
    bool is_pending = must_log && !log_statement(query, statement, NULL, false);

    statement->form->run(query, statement, output);
    if (must_log && !iql_is_ok(query)) {
        (void)log_statement(query, statement, query->control.fault.reason,
                            false);
    } else if (is_pending && !log_statement(query, statement, NULL, true)) {
        iql_warn(query,
                 "the record of changes will not show this statement, because "
                 "the state directory is full or not writable");
    }
}
