/*
 * iql_parser.c: parses statements.
 *
 * Module: influxql.
 */
#include "iql_expression.h"

static void release_statement(void *memory) {
    time_zone_close(((struct iql_statement *)memory)->zone);
}

static struct iql_statement *make_statement(struct iql_query *query) {
    return iql_allocate(query, sizeof(struct iql_statement), release_statement);
}

/* Names the statement that begins at `start`, up to the current token. */
static void refuse_statement(struct iql_lexer *lexer, size_t start) {
    const struct qres_cell text = {lexer->source.text + start,
                                   lexer->end - start};

    iql_fail(lexer->query,
             "unsupported statement %.*s; expected SELECT, or SHOW with "
             "DATABASES, RETENTION POLICIES, "
             "MEASUREMENTS, SERIES, FIELD KEYS, TAG KEYS or TAG VALUES",
             IQL_SHOWN(text));
}

/* ---- clauses ------------------------------------------------------------ */

/* A database and a retention policy before the name are ignored. */
static struct iql_node *parse_measurement(struct iql_lexer *lexer) {
    struct iql_node node = {.kind = IQL_NAME};

    for (unsigned part = 0; part == 0 || (part < 3 && iql_accept(lexer, "."));
         part++) {
        if (iql_is_at(lexer, "/")) {
            return iql_parse_regex(lexer);
        }
        if (part != 1 || !iql_is_at(lexer, ".")) {
            node.name = iql_identifier(lexer);
        }
    }
    return iql_make_node(lexer->query, node);
}

static void parse_fill(struct iql_lexer *lexer,
                       struct iql_statement *statement) {
    static const char *const names[FILL_NUMBER] = {"null", "none", "previous",
                                                   "linear"};

    iql_expect(lexer, "(");
    while (statement->fill != FILL_NUMBER &&
           !iql_accept(lexer, names[statement->fill])) {
        statement->fill++;
    }
    if (statement->fill == FILL_NUMBER) {
        const struct iql_node *number = iql_parse_expression(lexer);

        if (number != NULL && number->kind == IQL_LITERAL &&
            value_is_number(&number->value)) {
            statement->fill_value = number->value;
        } else {
            iql_fail(lexer->query, "error parsing query: fill() requires null, "
                                   "none, previous, linear or a number");
        }
    }
    iql_expect(lexer, ")");
}

static void parse_order(struct iql_lexer *lexer,
                        struct iql_statement *statement) {
    iql_expect(lexer, "BY");
    if (!iql_is_at(lexer, "ASC") && !iql_is_at(lexer, "DESC")) {
        struct qres_cell name = iql_identifier(lexer);

        if (!iql_is_word(name, "time")) {
            iql_fail(lexer->query,
                     "unsupported clause ORDER BY %.*s; only ORDER BY time is "
                     "supported",
                     IQL_SHOWN(name));
        }
    }
    statement->has_order = true;
    statement->is_descending =
        !iql_accept(lexer, "ASC") && iql_accept(lexer, "DESC");
}

/* 0 without the keyword. */
static uint64_t parse_count(struct iql_lexer *lexer, const char *keyword) {
    uint64_t count;

    if (!iql_accept(lexer, keyword)) {
        return 0;
    }
    if (lexer->token != IQL_TOKEN_NUMBER ||
        lexer->value.type != SERIES_INTEGER) {
        iql_unexpected(lexer, "an integer");
    }
    count = lexer->value.natural;
    iql_next(lexer);
    return count;
}

static void parse_zone(struct iql_lexer *lexer,
                       struct iql_statement *statement) {
    struct fault fault = {0};

    iql_expect(lexer, "(");
    if (lexer->token != IQL_TOKEN_STRING) {
        iql_unexpected(lexer, "a time zone in single quotes");
    } else if (lexer->text.size != 0 &&
               time_zone_open(&statement->zone,
                              iql_is_word(lexer->text, "local")
                                  ? "local"
                                  : (const char *)lexer->text.text,
                              &fault) != QRES_OK) {
        iql_fail(lexer->query, "tz(): %s", fault.reason);
    }
    iql_next(lexer);
    iql_expect(lexer, ")");
}

/* ---- SELECT ------------------------------------------------------------- */

/* NOLINTBEGIN(misc-no-recursion): bounded by IQL_SUBQUERY_MAX */

static void parse_select(struct iql_lexer *lexer,
                         struct iql_statement *statement, unsigned depth);

static void parse_sources(struct iql_lexer *lexer,
                          struct iql_statement *statement, unsigned depth) {
    struct iql_source **link = &statement->sources;

    do {
        struct iql_source *source =
            iql_allocate(lexer->query, sizeof *source, NULL);

        if (source == NULL) {
            return;
        }
        if (statement->kind != IQL_SELECT || !iql_accept(lexer, "(")) {
            source->measurement = parse_measurement(lexer);
        } else if (depth == IQL_SUBQUERY_MAX) {
            iql_fail(lexer->query,
                     "subqueries exceed the nesting limit of %d levels",
                     IQL_SUBQUERY_MAX);
        } else if ((source->subquery = make_statement(lexer->query)) != NULL) {
            iql_expect(lexer, "SELECT");
            parse_select(lexer, source->subquery, depth + 1);
            iql_expect(lexer, ")");
        }
        *link = source;
        link = &source->next;
    } while (iql_accept(lexer, ","));
}

static void parse_select(struct iql_lexer *lexer,
                         struct iql_statement *statement, unsigned depth) {
    statement->fields = iql_parse_list(lexer, true);
    if (iql_is_at(lexer, "INTO")) {
        iql_fail(lexer->query,
                 "unsupported clause INTO; queries are read-only");
    }
    iql_expect(lexer, "FROM");
    parse_sources(lexer, statement, depth);
    if (iql_accept(lexer, "WHERE")) {
        statement->condition = iql_parse_expression(lexer);
    }
    if (iql_accept(lexer, "GROUP")) {
        iql_expect(lexer, "BY");
        statement->dimensions = iql_parse_list(lexer, false);
    }
    if (iql_accept(lexer, "FILL")) {
        parse_fill(lexer, statement);
    }
    if (iql_accept(lexer, "ORDER")) {
        parse_order(lexer, statement);
    }
    statement->rows.count = parse_count(lexer, "LIMIT");
    statement->rows.offset = parse_count(lexer, "OFFSET");
    statement->series.count = parse_count(lexer, "SLIMIT");
    statement->series.offset = parse_count(lexer, "SOFFSET");
    if (iql_accept(lexer, "TZ")) {
        parse_zone(lexer, statement);
    }
}

/* NOLINTEND(misc-no-recursion) */

/* ---- other statements --------------------------------------------------- */

static void parse_keys(struct iql_lexer *lexer,
                       struct iql_statement *statement) {
    struct iql_node **link = &statement->fields;

    iql_expect(lexer, "WITH");
    iql_expect(lexer, "KEY");
    statement->excludes_keys = iql_is_at(lexer, "!=") ||
                               iql_is_at(lexer, "<>") || iql_is_at(lexer, "!~");
    if (iql_accept(lexer, "=~") || iql_accept(lexer, "!~")) {
        *link = iql_parse_regex(lexer);
    } else if (iql_accept(lexer, "=") || iql_accept(lexer, "!=") ||
               iql_accept(lexer, "<>")) {
        *link = iql_parse_name(lexer);
    } else if (iql_accept(lexer, "IN")) {
        iql_expect(lexer, "(");
        while ((*link = iql_parse_name(lexer)) != NULL &&
               iql_accept(lexer, ",")) {
            link = &(*link)->next;
        }
        iql_expect(lexer, ")");
    } else {
        iql_unexpected(lexer, "=, !=, =~, !~ or IN");
    }
}

/* IQL_SELECT if the subject is not supported. */
static enum iql_statement_kind parse_subject(struct iql_lexer *lexer) {
    static const struct {
        const char *first;
        const char *second;
        enum iql_statement_kind kind;
    } subjects[] = {{"DATABASES", NULL, IQL_SHOW_DATABASES},
                    {"RETENTION", "POLICIES", IQL_SHOW_RETENTION_POLICIES},
                    {"MEASUREMENTS", NULL, IQL_SHOW_MEASUREMENTS},
                    {"SERIES", NULL, IQL_SHOW_SERIES},
                    {"FIELD", "KEYS", IQL_SHOW_FIELD_KEYS},
                    {"TAG", "KEYS", IQL_SHOW_TAG_KEYS},
                    {"TAG", "VALUES", IQL_SHOW_TAG_VALUES}};

    for (size_t i = 0; i < sizeof subjects / sizeof subjects[0]; i++) {
        struct iql_lexer ahead = *lexer;

        if (iql_accept(&ahead, subjects[i].first) &&
            (subjects[i].second == NULL ||
             iql_accept(&ahead, subjects[i].second)) &&
            !iql_is_at(&ahead, "EXACT") && !iql_is_at(&ahead, "CARDINALITY")) {
            *lexer = ahead;
            return subjects[i].kind;
        }
    }
    return IQL_SELECT;
}

static void parse_show(struct iql_lexer *lexer,
                       struct iql_statement *statement) {
    if (iql_accept(lexer, "ON")) {
        (void)iql_identifier(lexer);
    }
    if (statement->kind < IQL_SHOW_MEASUREMENTS) {
        return;
    }
    if (statement->kind == IQL_SHOW_MEASUREMENTS && iql_accept(lexer, "WITH")) {
        iql_expect(lexer, "MEASUREMENT");
        if (!iql_accept(lexer, "=~")) {
            iql_expect(lexer, "=");
        }
        parse_sources(lexer, statement, 0);
    } else if (iql_accept(lexer, "FROM")) {
        parse_sources(lexer, statement, 0);
    }
    if (statement->kind == IQL_SHOW_TAG_VALUES) {
        parse_keys(lexer, statement);
    }
    if (statement->kind != IQL_SHOW_FIELD_KEYS && iql_accept(lexer, "WHERE")) {
        statement->condition = iql_parse_expression(lexer);
    }
    statement->rows.count = parse_count(lexer, "LIMIT");
    statement->rows.offset = parse_count(lexer, "OFFSET");
}

static bool is_at_end(const struct iql_lexer *lexer) {
    return lexer->token == IQL_TOKEN_END || iql_is_at(lexer, ";");
}

static void parse_statement(struct iql_lexer *lexer,
                            struct iql_statement *statement) {
    size_t start = lexer->start;

    if (iql_accept(lexer, "SELECT")) {
        parse_select(lexer, statement, 0);
        return;
    }
    if (iql_accept(lexer, "SHOW")) {
        statement->kind = parse_subject(lexer);
    } else if (iql_accept(lexer, "CREATE") && iql_accept(lexer, "DATABASE") &&
               !is_at_end(lexer)) {
        statement->kind = IQL_CREATE_DATABASE;
    }
    if (statement->kind >= IQL_SHOW_DATABASES) {
        parse_show(lexer, statement);
        return;
    }
    while (!is_at_end(lexer)) {
        iql_next(lexer);
    }
    if (statement->kind != IQL_CREATE_DATABASE) {
        refuse_statement(lexer, start);
    } else if (lexer->query->request->is_read_only) {
        (void)fault_set(&lexer->query->control.fault, QRES_E_STATE,
                        "CREATE DATABASE requires write access");
    }
}

struct iql_statement *iql_parse(struct iql_query *query) {
    struct iql_lexer lexer = {.query = query, .source = query->request->text};
    struct iql_statement *first = NULL;
    struct iql_statement **link = &first;

    if (lexer.source.size > INFLUXQL_TEXT_MAX) {
        iql_fail(query, "the query exceeds the length limit of %d bytes",
                 INFLUXQL_TEXT_MAX);
        return NULL;
    }
    iql_next(&lexer);
    while (lexer.token != IQL_TOKEN_END && iql_is_ok(query)) {
        if (iql_accept(&lexer, ";") ||
            (*link = make_statement(query)) == NULL) {
            continue;
        }
        parse_statement(&lexer, *link);
        link = &(*link)->next;
        if (!is_at_end(&lexer)) {
            iql_unexpected(&lexer, "; or the end");
        }
    }
    if (first == NULL) {
        iql_unexpected(&lexer, "SELECT or SHOW");
    }
    return first;
}
