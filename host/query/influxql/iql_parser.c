/*
 * iql_parser.c: parses statements.
 *
 * Module: query/influxql.
 */
#include "iql_syntax.h"
#include "row_time.h"

static void release_statement(void *memory) {
    time_zone_close(((struct iql_statement *)memory)->zone);
}

struct iql_statement *iql_make_statement(struct iql_query *query) {
    return iql_allocate(query, sizeof(struct iql_statement), release_statement);
}

/* Names the statement that begins at `start`, up to the current token. */
static void refuse_statement(struct iql_lexer *lexer, size_t start) {
    const struct qres_cell text = {lexer->source.text + start,
                                   lexer->end - start};

    iql_fail(lexer->query,
             "unsupported statement %.*s; the InfluxQL reference of "
             "QRES lists the supported ones",
             IQL_SHOWN(text));
}

/* ---- clauses ------------------------------------------------------------ */

/* [[DATABASE.][POLICY].]NAME, with :MEASUREMENT or a pattern as the name. */
static void parse_measurement(struct iql_lexer *lexer, bool is_target,
                              struct iql_source *source) {
    for (unsigned part = 0; iql_is_ok(lexer->query); part++) {
        struct iql_node node = {.kind = IQL_NAME};

        if (!is_target && iql_is_at(lexer, "/")) {
            source->measurement = iql_parse_regex(lexer);
            return;
        }
        if (is_target && part != 0 && iql_accept(lexer, ":")) {
            iql_expect(lexer, "MEASUREMENT");
            return;
        }
        if (part != 1 || !iql_is_at(lexer, ".")) {
            node.name = iql_identifier(lexer);
        }
        if (part == 2 || !iql_accept(lexer, ".")) {
            source->measurement = iql_make_node(lexer->query, node);
            return;
        }
        source->database = source->policy;
        source->policy =
            node.name.size != 0 ? (const char *)node.name.text : NULL;
    }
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

        if (!scalar_is_word(name, "time")) {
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
        lexer->value.type != SERIES_INTEGER || lexer->value.integer < 0) {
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
                              scalar_is_word(lexer->text, "local")
                                  ? "local"
                                  : (const char *)lexer->text.text,
                              &fault) != QRES_OK) {
        iql_fail(lexer->query, "tz(): %s", fault.reason);
    }
    statement->zone_name = lexer->text;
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
            parse_measurement(lexer, false, source);
        } else if (depth == IQL_SUBQUERY_MAX) {
            iql_fail(lexer->query,
                     "subqueries exceed the nesting limit of %d levels",
                     IQL_SUBQUERY_MAX);
        } else if ((source->subquery = iql_make_statement(lexer->query)) !=
                   NULL) {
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
    statement->kind = IQL_SELECT;
    statement->fields = iql_parse_list(lexer, true);
    if (depth == 0 && iql_accept(lexer, "INTO")) {
        statement->access = IQL_CHANGES;
        statement->target =
            iql_allocate(lexer->query, sizeof *statement->target, NULL);
        if (statement->target != NULL) {
            parse_measurement(lexer, true, statement->target);
        }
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

void iql_parse_select(struct iql_lexer *lexer,
                      struct iql_statement *statement) {
    parse_select(lexer, statement, 0);
}

void iql_parse_from(struct iql_lexer *lexer, struct iql_statement *statement) {
    parse_sources(lexer, statement, 0);
}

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

void iql_parse_show(struct iql_lexer *lexer, struct iql_statement *statement) {
    bool is_exact = iql_is_at(lexer, "EXACT");

    if (statement->kind >= IQL_SHOW_MEASUREMENTS &&
        (iql_accept(lexer, "EXACT") || iql_is_at(lexer, "CARDINALITY"))) {
        iql_expect(lexer, "CARDINALITY");
        statement->cardinality = CARDINALITY_EXACT;
    }
    if (iql_accept(lexer, "ON")) {
        statement->database = (const char *)iql_identifier(lexer).text;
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
    if (statement->cardinality == CARDINALITY_EXACT && !is_exact &&
        statement->kind <= IQL_SHOW_SERIES && statement->sources == NULL &&
        statement->condition == NULL) {
        statement->cardinality = CARDINALITY_TOTAL;
    }
}

void iql_parse_cardinality(struct iql_lexer *lexer,
                           struct iql_statement *statement) {
    if (!iql_is_at(lexer, "EXACT") && !iql_is_at(lexer, "CARDINALITY")) {
        iql_unexpected(lexer, "EXACT or CARDINALITY");
    }
    iql_parse_show(lexer, statement);
}

bool iql_is_at_end(const struct iql_lexer *lexer) {
    return lexer->token == IQL_TOKEN_END || iql_is_at(lexer, ";");
}

/* Skips all of the keywords, or none. */
static bool accept_keywords(struct iql_lexer *lexer, const char *keywords) {
    struct iql_lexer ahead = *lexer;

    while (*keywords != '\0') {
        char word[16] = "";
        size_t size = strcspn(keywords, " ");

        QRES_ASSERT(size < sizeof word);
        if (!iql_accept(&ahead, memcpy(word, keywords, size))) {
            return false;
        }
        keywords += size + (keywords[size] == ' ');
    }
    *lexer = ahead;
    return true;
}

static void parse_statement(struct iql_lexer *lexer,
                            const struct iql_form *form,
                            struct iql_statement *statement) {
    const struct influxql_request *request = lexer->query->request;
    size_t start = lexer->start;

    while (form->keywords != NULL && !accept_keywords(lexer, form->keywords)) {
        form++;
    }
    if (form->keywords == NULL) {
        while (!iql_is_at_end(lexer)) {
            iql_next(lexer);
        }
        refuse_statement(lexer, start);
        return;
    }
    statement->form = form;
    statement->kind = form->kind;
    statement->access = form->access;
    if (form->parse != NULL) {
        form->parse(lexer, statement);
    }
    if (iql_is_ok(lexer->query)) {
        statement->text = (struct qres_cell){lexer->source.text + start,
                                             lexer->start - start};
    }
    if (statement->access != IQL_READS && request->is_read_only &&
        (statement->access != IQL_CREATES || !request->skips_creation)) {
        (void)fault_set(&lexer->query->control.fault, QRES_E_STATE,
                        "%s%s requires %swrite access", form->keywords,
                        form->access == IQL_READS ? " INTO" : "",
                        request->skips_creation ? "POST and " : "");
    }
}

struct iql_statement *iql_parse(struct iql_query *query,
                                const struct iql_form *forms) {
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
            (*link = iql_make_statement(query)) == NULL) {
            continue;
        }
        parse_statement(&lexer, forms, *link);
        link = &(*link)->next;
        if (!iql_is_at_end(&lexer)) {
            iql_unexpected(&lexer, "; or the end");
        }
    }
    if (first == NULL) {
        iql_unexpected(&lexer, "SELECT or SHOW");
    }
    if (query->request->only_adds) {
        iql_check_additions(query, first);
    }
    return first;
}
