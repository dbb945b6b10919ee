/*
 * iql_continuous.c: the statements that define continuous queries.
 *
 * Module: query/influxql. Spec: spec/continuous.md 2.
 */
#include "query_influxql_private.h"

#include <unistd.h>

#include "continuous_list.h"
#include "databases.h"
#include "state_file.h"

/* ---- parsing ------------------------------------------------------------ */

static void parse_name_on(struct iql_lexer *lexer,
                          struct iql_continuous *continuous) {
    continuous->name = iql_identifier(lexer);
    iql_expect(lexer, "ON");
    continuous->database = (const char *)iql_identifier(lexer).text;
}

void iql_parse_continuous_name(struct iql_lexer *lexer,
                               struct iql_statement *statement) {
    statement->details =
        iql_allocate(lexer->query, sizeof(struct iql_continuous), NULL);
    if (statement->details != NULL) {
        parse_name_on(lexer, statement->details);
    }
}

/* 0 without the keyword. */
static int64_t parse_resampling(struct iql_lexer *lexer, const char *keyword) {
    int64_t duration_ns;

    if (!iql_accept(lexer, keyword)) {
        return 0;
    }
    if (lexer->token != IQL_TOKEN_DURATION) {
        iql_unexpected(lexer, "a duration");
    }
    duration_ns = lexer->value.integer;
    iql_next(lexer);
    return duration_ns;
}

/* NOLINTBEGIN(misc-no-recursion): bounded by the limits of iql_syntax.h */

static bool contains_call(const struct iql_node *node) {
    for (; node != NULL; node = node->next) {
        if (node->kind == IQL_CALL || contains_call(node->left) ||
            contains_call(node->right)) {
            return true;
        }
    }
    return false;
}

static void complete_sources(struct iql_query *query,
                             const struct database_catalog *catalog,
                             struct iql_source *source, const char *database) {
    for (; source != NULL; source = source->next) {
        if (source->subquery != NULL) {
            complete_sources(query, catalog, source->subquery->sources,
                             database);
        } else {
            iql_complete_place(query, catalog, source, database);
        }
    }
}

/* NOLINTEND(misc-no-recursion) */

static void check_resampling(struct iql_query *query,
                             const struct iql_continuous *continuous) {
    int64_t least_ns = continuous->every_ns > continuous->buckets.interval_ns
                           ? continuous->every_ns
                           : continuous->buckets.interval_ns;
    struct iql_printer printer = {.query = query};

    if (continuous->for_ns == 0 || continuous->for_ns >= least_ns) {
        return;
    }
    iql_print_duration(&printer, least_ns);
    iql_print(&printer, ", got ");
    iql_print_duration(&printer, continuous->for_ns);
    iql_fail(query,
             "error parsing query: FOR duration must be >= GROUP BY time "
             "duration: must be a minimum of %s",
             (const char *)iql_buffer_text(&printer.text).text);
    qres_buffer_free(&printer.text);
}

static void parse_continuous_select(struct iql_lexer *lexer,
                                    struct iql_continuous *continuous) {
    struct iql_statement *select = continuous->select;

    iql_expect(lexer, "SELECT");
    iql_parse_select(lexer, select);
    continuous->buckets.zone = select->zone;
    for (const struct iql_node *node = select->dimensions;
         node != NULL && iql_is_ok(lexer->query); node = node->next) {
        if (node->kind == IQL_CALL && scalar_is_word(node->name, "time")) {
            iql_set_buckets(lexer->query, &continuous->buckets, node);
        }
    }
    if (select->target == NULL) {
        iql_fail(lexer->query,
                 "error parsing query: a continuous query requires INTO");
    } else if (continuous->buckets.interval_ns == 0 &&
               contains_call(select->fields)) {
        iql_unexpected(lexer, "GROUP BY time(...)");
    }
}

void iql_parse_continuous(struct iql_lexer *lexer,
                          struct iql_statement *statement) {
    struct iql_continuous *continuous;

    iql_parse_continuous_name(lexer, statement);
    continuous = statement->details;
    if (continuous == NULL ||
        (continuous->select = iql_make_statement(lexer->query)) == NULL) {
        return;
    }
    if (iql_accept(lexer, "RESAMPLE")) {
        continuous->every_ns = parse_resampling(lexer, "EVERY");
        continuous->for_ns = parse_resampling(lexer, "FOR");
        if (continuous->every_ns == 0 && continuous->for_ns == 0) {
            iql_unexpected(lexer, "EVERY, FOR");
        }
    }
    iql_expect(lexer, "BEGIN");
    parse_continuous_select(lexer, continuous);
    iql_expect(lexer, "END");
    check_resampling(lexer->query, continuous);
}

static struct iql_lexer open_definition(struct iql_query *query,
                                        const char *text) {
    struct iql_lexer lexer = {.query = query, .source = qres_cell_of(text)};

    iql_next(&lexer);
    iql_expect(&lexer, "CREATE");
    iql_expect(&lexer, "CONTINUOUS");
    iql_expect(&lexer, "QUERY");
    return lexer;
}

struct iql_continuous *iql_read_continuous(struct iql_query *query,
                                           const char *text) {
    struct iql_lexer lexer = open_definition(query, text);
    struct iql_statement statement = {0};

    iql_parse_continuous(&lexer, &statement);
    return iql_is_ok(query) ? statement.details : NULL;
}

struct iql_continuous iql_identify_continuous(struct iql_query *query,
                                              const char *text) {
    struct iql_lexer lexer = open_definition(query, text);
    struct iql_continuous continuous = {0};

    parse_name_on(&lexer, &continuous);
    return continuous;
}

/* Any name matches NULL. */
static bool is_definition_of(struct iql_query *query, const char *text,
                             const char *database, const char *name) {
    const struct iql_block *mark = query->blocks;
    const struct iql_continuous found = iql_identify_continuous(query, text);
    bool is_same = strcmp(found.database, database) == 0 &&
                   (name == NULL || qres_cell_is(found.name, name));

    iql_release(query, mark);
    return is_same;
}

/* ---- CREATE ------------------------------------------------------------- */

/*
 * As in InfluxDB, the database of the request takes precedence over that of ON,
 * and a later change of the default policy has no effect.
 */
static void complete_definition(struct iql_query *query,
                                const struct iql_continuous *continuous) {
    const char *given = query->request->database;
    const char *database =
        given != NULL && given[0] != '\0' ? given : continuous->database;
    struct iql_statement *select = continuous->select;
    const struct database_catalog *catalog = iql_catalog_databases(query);

    if (catalog != NULL) {
        if (database_find(catalog, continuous->database) == NULL) {
            iql_fail(query, "database not found: %.80s", continuous->database);
        }
        complete_sources(query, catalog, select->target, database);
        complete_sources(query, catalog, select->sources, database);
    }
}

static void print_definition(struct iql_printer *printer,
                             const struct iql_continuous *continuous) {
    iql_print(printer, "CREATE CONTINUOUS QUERY ");
    iql_print_name(printer, continuous->name);
    iql_print(printer, " ON ");
    iql_print_name(printer, qres_cell_of(continuous->database));
    if (continuous->every_ns != 0) {
        iql_print(printer, " RESAMPLE EVERY ");
        iql_print_duration(printer, continuous->every_ns);
    }
    if (continuous->for_ns != 0) {
        iql_print(printer,
                  continuous->every_ns != 0 ? " FOR " : " RESAMPLE FOR ");
        iql_print_duration(printer, continuous->for_ns);
    }
    iql_print(printer, " BEGIN ");
    iql_print_select(printer, continuous->select);
    iql_print(printer, " END");
}

/* InfluxDB accepts a query that cannot run, and setup scripts rely on that. */
static void try_definition(struct iql_query *query, const char *text) {
    struct iql_query trial;
    const struct iql_continuous *continuous;

    iql_query_open(&trial, query->request);
    continuous = iql_read_continuous(&trial, text);
    if (continuous == NULL || strchr(text, '\n') != NULL) {
        iql_fail(query, "the continuous query cannot be stored as a line of "
                        "text; check its names and parameters");
    } else if (continuous->buckets.interval_ns == 0) {
        iql_warn(query,
                 "a continuous query without GROUP BY time() never runs");
    } else {
        iql_set_time_range(&trial, continuous->select, (struct ns_range){0, 0});
        if (iql_plan(&trial, continuous->select) == NULL) {
            iql_warn(query, "the continuous query will fail: %s",
                     trial.control.fault.reason);
        }
    }
    iql_query_close(&trial);
}

static void add_continuous(struct iql_query *query,
                           struct continuous_list *list,
                           const struct iql_continuous *continuous,
                           const char *text) {
    struct continuous_query added = {.created_ns = query->request->now_ns,
                                     .text = text};

    for (size_t i = 0; i < list->queries.count; i++) {
        const char *other = list->queries.items[i].text;

        if (strcmp(other, text) == 0) {
            return;
        }
        if (is_definition_of(query, other, continuous->database,
                             (const char *)continuous->name.text)) {
            iql_fail(query, "continuous query already exists");
        }
        /* The statements of one request have the same time. */
        added.created_ns +=
            list->queries.items[i].created_ns == added.created_ns;
    }
    if (list->queries.count >= CONTINUOUS_COUNT_MAX) {
        iql_fail(query,
                 "reached the limit of %d continuous queries; one with "
                 ":MEASUREMENT can serve many measurements",
                 CONTINUOUS_COUNT_MAX);
    }
    (void)iql_check(query, ARRAY_PUSH(&list->queries, added));
}

/* Returns the lock for end_list_change(), or an error. */
static int begin_list_change(struct iql_query *query,
                             struct continuous_list *list) {
    const char *state = query->request->state;
    int lock =
        state_file_lock(STATE_PATH(CONTINUOUS_QUERIES_PATH ".lock", state),
                        NULL, &query->control.fault);

    if (lock >= 0) {
        (void)continuous_list_read(list, state, &query->control.fault);
    }
    return lock;
}

/* An unchanged list is written too: an earlier try may not have synced it. */
static void end_list_change(struct iql_query *query,
                            struct continuous_list *list, int lock) {
    if (iql_is_ok(query)) {
        (void)continuous_list_write(list, query->request->state,
                                    &query->control.fault);
    }
    continuous_list_free(list);
    if (lock >= 0) {
        (void)close(lock);
    }
}

void iql_create_continuous(struct iql_query *query,
                           struct iql_statement *statement,
                           struct iql_output *output) {
    const struct iql_continuous *continuous = statement->details;
    struct iql_printer printer = {.query = query};
    struct continuous_list list = {0};
    int lock = begin_list_change(query, &list);

    (void)output;
    if (iql_is_ok(query)) {
        complete_definition(query, continuous);
    }
    if (iql_is_ok(query)) {
        print_definition(&printer, continuous);
    }
    if (printer.text.data != NULL && iql_is_ok(query)) {
        try_definition(query, (const char *)printer.text.data);
        add_continuous(query, &list, continuous,
                       (const char *)printer.text.data);
    }
    end_list_change(query, &list, lock);
    qres_buffer_free(&printer.text);
}

/* ---- DROP and SHOW ------------------------------------------------------ */

void iql_remove_continuous(struct iql_query *query, const char *database,
                           const char *name) {
    const char *state = query->request->state;
    struct continuous_list list = {0};
    int lock;

    if (continuous_list_version(state) == 0) {
        return;
    }
    lock = begin_list_change(query, &list);
    for (size_t i = list.queries.count; i-- > 0;) {
        if (is_definition_of(query, list.queries.items[i].text, database,
                             name)) {
            ARRAY_REMOVE(&list.queries, i, 1);
        }
    }
    end_list_change(query, &list, lock);
    /* A run in progress must not refill a target that is dropped next. */
    lock = state_file_lock(STATE_PATH(CONTINUOUS_RUNS_PATH ".lock", state),
                           NULL, &query->control.fault);
    if (lock >= 0) {
        (void)close(lock);
    }
}

void iql_drop_continuous(struct iql_query *query,
                         struct iql_statement *statement,
                         struct iql_output *output) {
    const struct iql_continuous *continuous = statement->details;

    (void)output;
    iql_remove_continuous(query, continuous->database,
                          (const char *)continuous->name.text);
}

static void show_definitions(struct iql_output *output,
                             const struct continuous_list *list,
                             const char *database) {
    struct iql_query *query = output->query;
    struct iql_node columns[] = {
        {.alias = qres_cell_of("name"), .next = &columns[1]},
        {.alias = qres_cell_of("query")}};

    iql_output_begin_table(
        output,
        (struct iql_table){.name = qres_cell_of(database), .columns = columns});
    for (size_t i = 0; i < list->queries.count; i++) {
        const char *text = list->queries.items[i].text;

        if (is_definition_of(query, text, database, NULL)) {
            const struct series_value values[] = {
                value_of_text(iql_identify_continuous(query, text).name),
                value_of_text(qres_cell_of(text))};

            (void)iql_check(query,
                            output->sink.put_row(&output->sink, 0, values));
        }
    }
    iql_output_keep_table(output);
}

void iql_show_continuous(struct iql_query *query,
                         struct iql_statement *statement,
                         struct iql_output *output) {
    struct fault *fault = &query->control.fault;
    const struct database_catalog *catalog = iql_catalog_databases(query);
    struct continuous_list list = {0};

    (void)statement;
    if (catalog == NULL) {
        return;
    }
    (void)continuous_list_read(&list, query->request->state, fault);
    for (size_t i = 0; i < catalog->databases.count && iql_is_ok(query); i++) {
        if (!catalog->databases.items[i].is_dropped) {
            show_definitions(output, &list, catalog->databases.items[i].name);
        }
    }
    continuous_list_free(&list);
}
