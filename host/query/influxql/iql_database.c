/*
 * iql_database.c: the statements that change databases and retention policies.
 *
 * Module: query/influxql. databases.h has the rules.
 */
#include "query_influxql_private.h"

#include "databases.h"
#include "stream_delete.h"

/* INF is 0. */
static int64_t parse_policy_duration(struct iql_lexer *lexer) {
    int64_t duration_ns = lexer->value.integer;

    if (iql_accept(lexer, "INF")) {
        return 0;
    }
    if (lexer->token != IQL_TOKEN_DURATION) {
        iql_unexpected(lexer, "a duration or INF");
    }
    iql_next(lexer);
    return duration_ns;
}

static int64_t parse_replication(struct iql_lexer *lexer) {
    int64_t count = lexer->value.integer;

    if (lexer->token != IQL_TOKEN_NUMBER ||
        lexer->value.type != SERIES_INTEGER || count < 1 || count > INT32_MAX) {
        iql_unexpected(lexer, "an integer from 1 to 2147483647");
    }
    iql_next(lexer);
    return count;
}

/* Returns whether there was an option that the change did not have yet. */
static bool parse_policy_option(struct iql_lexer *lexer,
                                struct database_change *change) {
    if (!change->has_duration && iql_accept(lexer, "DURATION")) {
        change->has_duration = true;
        change->duration_ns = parse_policy_duration(lexer);
    } else if (!change->has_replication && iql_accept(lexer, "REPLICATION")) {
        change->has_replication = true;
        change->replication = parse_replication(lexer);
    } else if (!change->has_shard_duration && iql_accept(lexer, "SHARD")) {
        iql_expect(lexer, "DURATION");
        change->has_shard_duration = true;
        change->shard_duration_ns = parse_policy_duration(lexer);
    } else if (change->policy == NULL && iql_accept(lexer, "NAME")) {
        change->policy = (const char *)iql_identifier(lexer).text;
    } else if (change->action != DATABASE_CREATE && !change->is_default &&
               iql_accept(lexer, "DEFAULT")) {
        change->is_default = true;
    } else {
        return false;
    }
    return true;
}

static void parse_policy_options(struct iql_lexer *lexer,
                                 struct database_change *change) {
    if (!parse_policy_option(lexer, change)) {
        iql_unexpected(lexer, change->action == DATABASE_CREATE
                                  ? "DURATION, REPLICATION, SHARD or NAME"
                                  : "DURATION, REPLICATION, SHARD or DEFAULT");
    }
    while (parse_policy_option(lexer, change)) {
    }
    if (change->action == POLICY_CREATE &&
        (!change->has_duration || !change->has_replication)) {
        iql_unexpected(lexer,
                       change->has_duration ? "REPLICATION" : "DURATION");
    }
}

static void parse_database_change(struct iql_lexer *lexer,
                                  struct iql_statement *statement,
                                  enum database_action action) {
    struct database_change *change =
        iql_allocate(lexer->query, sizeof *change, NULL);

    if (change == NULL) {
        return;
    }
    statement->details = change;
    change->action = action;
    if (action != DATABASE_CREATE && action != DATABASE_DROP) {
        change->policy = (const char *)iql_identifier(lexer).text;
        iql_expect(lexer, "ON");
    }
    change->database = statement->database =
        (const char *)iql_identifier(lexer).text;
    if (action == POLICY_CREATE || action == POLICY_ALTER ||
        (action == DATABASE_CREATE && iql_accept(lexer, "WITH"))) {
        parse_policy_options(lexer, change);
    }
}

void iql_parse_create_database(struct iql_lexer *lexer,
                               struct iql_statement *statement) {
    parse_database_change(lexer, statement, DATABASE_CREATE);
}

void iql_parse_drop_database(struct iql_lexer *lexer,
                             struct iql_statement *statement) {
    parse_database_change(lexer, statement, DATABASE_DROP);
}

void iql_parse_create_policy(struct iql_lexer *lexer,
                             struct iql_statement *statement) {
    parse_database_change(lexer, statement, POLICY_CREATE);
}

void iql_parse_alter_policy(struct iql_lexer *lexer,
                            struct iql_statement *statement) {
    parse_database_change(lexer, statement, POLICY_ALTER);
}

void iql_parse_drop_policy(struct iql_lexer *lexer,
                           struct iql_statement *statement) {
    parse_database_change(lexer, statement, POLICY_DROP);
}

void iql_change_database(struct iql_query *query,
                         struct iql_statement *statement,
                         struct iql_output *output) {
    struct database_change *change = statement->details;

    (void)output;
    (void)iql_catalog_databases(query); /* warns if the catalog is damaged */
    if (change->action == DATABASE_DROP) {
        iql_remove_continuous(query, change->database, NULL);
    }
    if (!iql_is_ok(query)) {
        return;
    }
    change->drop_stream = stream_drop;
    (void)iql_check(query, database_change_apply(query->request->state, change,
                                                 &query->control.fault));
}
