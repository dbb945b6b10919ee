/*
 * iql_delete.c: DELETE, DROP SERIES and DROP MEASUREMENT.
 *
 * Module: query/influxql. Queries ignore some meaningless terms of a condition,
 * which here would delete more than was meant. These statements therefore
 * accept only comparisons of tags and time, and check all streams before they
 * change one.
 */
#include "query_influxql_private.h"

#include "databases.h"
#include "deletion_notice.h"
#include "state_file.h"
#include "stream_delete.h"
#include "stream_snapshot.h"
#include "wall_clock.h"

#define FIELD_CONDITION "fields not supported in WHERE clause during deletion"
#define SHARED_WARNING                                                         \
    "the deletion was applied to streams that all databases share: "
#define UNNAMED_WARNING                                                        \
    "streams that all databases share were skipped; to delete their rows, "    \
    "name each measurement in FROM: "
#define SHADOWED_WARNING                                                       \
    "streams that all databases share were skipped, because this database "    \
    "has its own measurement of that name; to delete their rows, use a "       \
    "database that never had one: "

struct delete_plan {
    struct iql_query *query;
    struct iql_statement *statement;
    struct stream_deletion deletion;
    struct name_table names; /* in the condition, unless marked as tags */
    struct name_table streams;
    struct name_table shared; /* those of `streams` that the reply names */
    struct qres_buffer shared_warning;
    struct qres_buffer unnamed_warning;
    struct qres_buffer shadowed_warning;
    struct series_key_reader reader;
    uint64_t purge_end_ms;
};

/* ---- parsing ------------------------------------------------------------ */

void iql_parse_delete(struct iql_lexer *lexer,
                      struct iql_statement *statement) {
    if (iql_accept(lexer, "FROM")) {
        iql_parse_from(lexer, statement);
    } else if (!iql_is_at(lexer, "WHERE")) {
        iql_unexpected(lexer, "FROM or WHERE");
    }
    for (const struct iql_source *source = statement->sources; source != NULL;
         source = source->next) {
        if (source->measurement == NULL || source->database != NULL ||
            source->policy != NULL) {
            iql_fail(lexer->query,
                     "a deletion accepts only measurements in FROM, without a "
                     "database, retention policy or subquery");
        }
    }
    if (iql_accept(lexer, "WHERE")) {
        statement->condition = iql_parse_expression(lexer);
    }
}

void iql_parse_drop_measurement(struct iql_lexer *lexer,
                                struct iql_statement *statement) {
    const struct iql_node name = {.kind = IQL_NAME,
                                  .name = iql_identifier(lexer)};

    statement->sources =
        iql_allocate(lexer->query, sizeof *statement->sources, NULL);
    if (name.name.size == 0) {
        iql_fail(lexer->query, "the measurement name is empty");
    } else if (statement->sources != NULL) {
        statement->sources->measurement = iql_make_node(lexer->query, name);
    }
}

/* ---- the condition ------------------------------------------------------ */

/* Puts the tag on the left. */
static void check_tag_comparison(struct delete_plan *plan,
                                 struct iql_node *node) {
    bool is_reversed = node->left->kind != IQL_NAME;
    struct iql_node *tag = is_reversed ? node->right : node->left;
    struct iql_node *value = is_reversed ? node->left : node->right;
    bool is_valid =
        value->kind == IQL_REGEX
            ? node->operation == IQL_MATCH || node->operation == IQL_MISMATCH
            : value->kind == IQL_LITERAL &&
                  value->value.type == SERIES_STRING &&
                  (node->operation == IQL_EQUAL ||
                   node->operation == IQL_UNEQUAL);

    node->left = tag;
    node->right = value;
    if (!is_valid || tag->kind != IQL_NAME ||
        (tag->cast != 0 && tag->cast != IQL_CAST_TAG)) {
        iql_fail(plan->query, FIELD_CONDITION
                 "; compare a tag with a regular expression "
                 "or, by = or !=, with a value in single quotes");
    } else if (tag->cast == 0 && scalar_is_word(tag->name, "_name")) {
        iql_fail(plan->query,
                 "unsupported condition on _name; select measurements in FROM");
    } else if (tag->cast == 0) {
        (void)iql_add_name(plan->query, &plan->names, tag->name);
    }
}

/* NOLINTBEGIN(misc-no-recursion): bounded by IQL_HEIGHT_MAX */

static void check_tag_terms(struct delete_plan *plan, struct iql_node *node) {
    if (node->kind != IQL_BINARY) {
        iql_fail(plan->query,
                 "invalid condition in WHERE: expected a comparison");
    } else if (node->operation <= IQL_AND) {
        check_tag_terms(plan, node->left);
        check_tag_terms(plan, node->right);
    } else {
        check_tag_comparison(plan, node);
    }
}

static bool key_satisfies(struct delete_plan *plan, const struct iql_node *node,
                          struct qres_cell key) {
    struct qres_cell value;

    if (node->operation <= IQL_AND) {
        return key_satisfies(plan, node->left, key) ==
                       (node->operation == IQL_OR)
                   ? node->operation == IQL_OR
                   : key_satisfies(plan, node->right, key);
    }
    value = series_key_value(&plan->reader, key, node->left->name);
    return (node->right->kind == IQL_REGEX
                ? iql_selects(plan->query, node->right, value)
                : qres_cell_compare(node->right->value.text, value) == 0) ==
           (node->operation == IQL_EQUAL || node->operation == IQL_MATCH);
}

/* NOLINTEND(misc-no-recursion) */

static bool select_deleted_key(void *context, struct qres_cell key) {
    struct delete_plan *plan = context;

    return key_satisfies(plan, plan->statement->condition, key) &&
           iql_is_ok(plan->query);
}

/* As a missing tag, the field in `state != 'ok'` would select every row. */
static void refuse_field_names(struct delete_plan *plan) {
    const struct stream_deletion *deletion = &plan->deletion;
    struct stream_snapshot rows;

    (void)stream_snapshot_open(&rows, deletion->state, deletion->stream,
                               ALL_TIME, &plan->query->control);
    for (uint32_t i = 0; i < plan->names.count; i++) {
        struct qres_cell name = name_table_at(&plan->names, i);

        if (name_table_find(&rows.schema.fields, name) != NAME_NONE) {
            iql_fail(plan->query,
                     FIELD_CONDITION ": %.*s is a field of %.48s; append ::tag "
                                     "for a tag of that name",
                     IQL_SHOWN(name), deletion->stream);
        }
    }
    stream_snapshot_close(&rows);
}

/* ---- shared streams ------------------------------------------------------ */

/*
 * Whether the statement selects a measurement only as a part of its database,
 * and neither by name nor by a tag that the rows must have.
 */
static bool selects_by_database(struct delete_plan *plan,
                                struct qres_cell measurement) {
    const struct iql_statement *statement = plan->statement;

    for (const struct iql_source *source = statement->sources; source != NULL;
         source = source->next) {
        if (source->measurement->kind == IQL_NAME &&
            iql_selects(plan->query, source->measurement, measurement)) {
            return false;
        }
    }
    return iql_catalog_database(plan->query, statement)[0] != '\0' &&
           (statement->condition == NULL ||
            select_deleted_key(plan, qres_cell_of("")));
}

static void name_in_warning(struct delete_plan *plan,
                            struct qres_buffer *warning, const char *opening,
                            const char *stream) {
    char name[STREAM_NAME_SIZE];

    stream_name_list(plan->deletion.state, stream, name);
    (void)iql_check(plan->query,
                    state_file_print(warning, "%s%s",
                                     warning->size == 0 ? opening : ", ",
                                     name));
}

/* Frees the text. iql_warn() would truncate a long list of streams. */
static void add_stream_warning(struct iql_query *query,
                               struct qres_buffer *warning) {
    if (warning->size != 0) {
        (void)iql_add_name(query, &query->warnings, qres_buffer_view(warning));
    }
    qres_buffer_free(warning);
}

/* A shared stream belongs to the database "". */
static bool belongs_to_database(struct delete_plan *plan,
                                struct qres_cell stream, const char *database) {
    struct stream_owner owner;

    return stream_owner_read(plan->deletion.state, (const char *)stream.text,
                             &owner, &plan->query->control.fault) == QRES_OK &&
           strcmp(owner.database, database) == 0;
}

/* Without any database, there is nothing to share a stream with. */
static bool involves_databases(struct delete_plan *plan) {
    const struct database_catalog *catalog = iql_catalog_databases(plan->query);

    return catalog != NULL &&
           (catalog->databases.count != 0 ||
            iql_catalog_database(plan->query, plan->statement)[0] != '\0');
}

/*
 * A deletion in a database must keep the rows of other sources. An emptied
 * stream still counts as the database's own, so that a statement which is
 * repeated after an error does not move on to the shared one.
 */
static void add_deleted_measurement(struct delete_plan *plan,
                                    struct qres_cell measurement) {
    struct iql_query *query = plan->query;
    const char *database = iql_catalog_database(query, plan->statement);
    struct name_table streams = {0};
    bool has_own = false;

    iql_catalog_streams(query, plan->statement, measurement, &streams);
    for (uint32_t i = 0; i < streams.count && database[0] != '\0'; i++) {
        has_own |=
            belongs_to_database(plan, name_table_at(&streams, i), database);
    }
    for (uint32_t i = 0; i < streams.count && iql_is_ok(query); i++) {
        struct qres_cell stream = name_table_at(&streams, i);

        if (!involves_databases(plan) ||
            !belongs_to_database(plan, stream, "")) {
            (void)iql_add_name(query, &plan->streams, stream);
        } else if (has_own) {
            name_in_warning(plan, &plan->shadowed_warning, SHADOWED_WARNING,
                            (const char *)stream.text);
        } else if (selects_by_database(plan, measurement)) {
            name_in_warning(plan, &plan->unnamed_warning, UNNAMED_WARNING,
                            (const char *)stream.text);
        } else {
            (void)iql_add_name(query, &plan->streams, stream);
            (void)iql_add_name(query, &plan->shared, stream);
        }
    }
    name_table_free(&streams);
}

/* ---- execution ---------------------------------------------------------- */

static void list_deleted_streams(struct delete_plan *plan) {
    struct name_table measurements = {0};

    iql_catalog_find(plan->query, plan->statement, &measurements);
    for (uint32_t i = 0; i < measurements.count && iql_is_ok(plan->query);
         i++) {
        add_deleted_measurement(plan, name_table_at(&measurements, i));
    }
    name_table_free(&measurements);
}

static void check_planned_stream(struct delete_plan *plan) {
    if (stream_delete_check(&plan->deletion, &plan->query->control.fault) ==
            QRES_OK &&
        plan->names.count != 0) {
        refuse_field_names(plan);
    }
}

static void delete_planned_stream(struct delete_plan *plan) {
    const char *stream = plan->deletion.stream;

    if (stream_delete(&plan->deletion, &plan->query->control.fault) ==
            QRES_OK &&
        name_table_find(&plan->shared, qres_cell_of(stream)) != NAME_NONE) {
        name_in_warning(plan, &plan->shared_warning, SHARED_WARNING, stream);
    }
}

/* The rows are deleted already, so a failure is only a warning. */
static void purge_planned_stream(struct delete_plan *plan) {
    const char *state = plan->deletion.state;
    struct fault fault = {0};

    if (segment_purge_stream(state, plan->deletion.stream, plan->purge_end_ms,
                             &fault) != QRES_OK) {
        iql_warn(plan->query,
                 "the rows are deleted, and maintenance will free their disk "
                 "space: %s",
                 fault.reason);
        (void)state_file_cache(STATE_PATH(PURGE_REQUEST_PATH, state),
                               qres_cell_of(""), 0, &fault);
    }
}

static void visit_planned_streams(struct delete_plan *plan,
                                  void (*visit)(struct delete_plan *)) {
    for (uint32_t i = 0; i < plan->streams.count && iql_is_ok(plan->query);
         i++) {
        plan->deletion.stream =
            (const char *)name_table_at(&plan->streams, i).text;
        visit(plan);
    }
}

void iql_delete(struct iql_query *query, struct iql_statement *statement,
                struct iql_output *output) {
    uint64_t timeout_ms = UINT64_C(1000) * query->request->timeout_s;
    struct delete_plan plan = {
        .query = query,
        .statement = statement,
        .deletion = {.state = query->request->state,
                     .range = iql_take_time_range(query, statement),
                     .context = &plan},
        /* The last segment may take several seconds more. */
        .purge_end_ms =
            timeout_ms == 0 ? UINT64_MAX : monotonic_ms() + timeout_ms / 4};

    (void)output;
    if (statement->condition != NULL && iql_is_ok(query)) {
        plan.deletion.selects_key = select_deleted_key;
        check_tag_terms(&plan, statement->condition);
    }
    if (iql_is_ok(query)) {
        list_deleted_streams(&plan);
    }
    visit_planned_streams(&plan, check_planned_stream);
    visit_planned_streams(&plan, delete_planned_stream);
    visit_planned_streams(&plan, purge_planned_stream);
    add_stream_warning(query, &plan.shared_warning);
    add_stream_warning(query, &plan.shadowed_warning);
    add_stream_warning(query, &plan.unnamed_warning);
    name_table_free(&plan.shared);
    name_table_free(&plan.names);
    name_table_free(&plan.streams);
}

void iql_drop_series(struct iql_query *query, struct iql_statement *statement,
                     struct iql_output *output) {
    if (!ns_range_is_all(iql_take_time_range(query, statement))) {
        iql_fail(query, "DROP SERIES doesn't support time in WHERE clause");
    }
    iql_delete(query, statement, output);
}
