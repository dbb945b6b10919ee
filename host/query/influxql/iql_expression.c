/*
 * iql_expression.c: parses expressions by precedence climbing.
 *
 * Module: query/influxql.
 */
#include "iql_syntax.h"

static const struct binary_operator {
    const char *text;
    enum iql_operator operation;
    unsigned precedence;
} operators[] = {{"OR", IQL_OR, 1},
                 {"AND", IQL_AND, 2},
                 {"=", IQL_EQUAL, 3},
                 {"!=", IQL_UNEQUAL, 3},
                 {"<>", IQL_UNEQUAL, 3},
                 {"<", IQL_LESS, 3},
                 {"<=", IQL_LESS_EQUAL, 3},
                 {">", IQL_GREATER, 3},
                 {">=", IQL_GREATER_EQUAL, 3},
                 {"=~", IQL_MATCH, 3},
                 {"!~", IQL_MISMATCH, 3},
                 {"+", IQL_ADD, 4},
                 {"-", IQL_SUBTRACT, 4},
                 {"|", IQL_BIT_OR, 4},
                 {"^", IQL_BIT_XOR, 4},
                 {"*", IQL_MULTIPLY, 5},
                 {"/", IQL_DIVIDE, 5},
                 {"%", IQL_MODULO, 5},
                 {"&", IQL_BIT_AND, 5}};

const char *iql_operator_text(enum iql_operator operation) {
    const struct binary_operator *found = operators;

    while (found->operation != operation) {
        found++;
    }
    return found->text;
}

struct iql_node *iql_make_node(struct iql_query *query, struct iql_node node) {
    struct iql_node *made = iql_allocate(query, sizeof node, NULL);

    node.height = node.right == NULL ? 0 : node.right->height;
    for (const struct iql_node *child = node.left; child != NULL;
         child = child->next) {
        node.height = child->height > node.height ? child->height : node.height;
    }
    if (++node.height > IQL_HEIGHT_MAX) {
        iql_fail(query,
                 "an expression exceeds the limit of %d terms; use a regular "
                 "expression to list tag values",
                 IQL_HEIGHT_MAX);
    }
    if (made == NULL || !iql_is_ok(query)) {
        return NULL;
    }
    *made = node;
    return made;
}

struct iql_node *iql_make_binary(struct iql_query *query,
                                 enum iql_operator operation,
                                 struct iql_node *left,
                                 struct iql_node *right) {
    return iql_make_node(query, (struct iql_node){.kind = IQL_BINARY,
                                                  .operation = operation,
                                                  .left = left,
                                                  .right = right});
}

bool iql_selects(struct iql_query *query, const struct iql_node *node,
                 struct qres_cell text) {
    return node->kind == IQL_REGEX
               ? iql_regex_match(query, node->regex, text)
               : node->kind == IQL_WILDCARD ||
                     qres_cell_compare(node->name, text) == 0;
}

struct iql_node *iql_parse_regex(struct iql_lexer *lexer) {
    struct iql_node node = {.kind = IQL_REGEX, .name = iql_pattern(lexer)};

    node.regex = iql_regex_compile(lexer->query, node.name);
    return iql_make_node(lexer->query, node);
}

static unsigned parse_cast(struct iql_lexer *lexer) {
    static const char *const casts[] = {
        "float", "integer", "unsigned", "boolean", "string", "field", "tag"};

    if (!iql_accept(lexer, "::")) {
        return 0;
    }
    for (unsigned cast = SERIES_FLOAT; cast <= IQL_CAST_TAG; cast++) {
        if (iql_accept(lexer, casts[cast - SERIES_FLOAT])) {
            return cast;
        }
    }
    iql_unexpected(lexer,
                   "float, integer, unsigned, boolean, string, field or tag");
    return 0;
}

/* The parts of a.b form one name. */
struct iql_node *iql_parse_name(struct iql_lexer *lexer) {
    struct iql_node node = {.kind = IQL_NAME};
    struct qres_buffer name = {0};
    bool has_more = true;

    while (has_more) {
        struct qres_cell part = iql_identifier(lexer);

        has_more = iql_accept(lexer, ".");
        (void)iql_check(lexer->query,
                        qres_buffer_put(&name, part.text, part.size));
        (void)iql_check(lexer->query, qres_buffer_put(&name, ".", has_more));
    }
    node.name = iql_copy(lexer->query, iql_buffer_text(&name));
    node.cast = parse_cast(lexer);
    qres_buffer_free(&name);
    return iql_make_node(lexer->query, node);
}

static struct iql_node *negate(struct iql_query *query, struct iql_node *node) {
    if (node != NULL && node->value.type == SERIES_FLOAT) {
        node->value.real = -node->value.real;
    } else if (node != NULL && value_is_number(&node->value) &&
               node->value.natural <= (uint64_t)INT64_MAX + 1) {
        node->value.type = SERIES_INTEGER;
        node->value.natural = 0 - node->value.natural;
    } else {
        return iql_make_binary(
            query, IQL_MULTIPLY,
            iql_make_node(query,
                          (struct iql_node){.value = value_of_integer(-1)}),
            node);
    }
    return node;
}

/* Returns false if the token is not a literal. */
static bool parse_literal(struct iql_lexer *lexer, struct iql_node *node) {
    if (lexer->token == IQL_TOKEN_NUMBER ||
        lexer->token == IQL_TOKEN_DURATION) {
        node->kind =
            lexer->token == IQL_TOKEN_NUMBER ? IQL_LITERAL : IQL_DURATION;
        node->value = lexer->value;
    } else if (lexer->token == IQL_TOKEN_STRING) {
        node->value = value_of_text(lexer->text);
    } else if (iql_is_at(lexer, "TRUE") || iql_is_at(lexer, "FALSE")) {
        node->value = value_of_boolean(iql_is_at(lexer, "TRUE"));
    } else {
        return false;
    }
    iql_next(lexer);
    return true;
}

/* NOLINTBEGIN(misc-no-recursion): bounded by IQL_NESTING_MAX */

static struct iql_node *parse_name_or_call(struct iql_lexer *lexer) {
    bool is_distinct = iql_is_at(lexer, "DISTINCT");
    struct iql_node *node = iql_parse_name(lexer);
    struct iql_node call = {.kind = IQL_CALL};

    if (node == NULL) {
        return NULL;
    }
    if (iql_accept(lexer, "(")) {
        call.left = iql_is_at(lexer, ")") ? NULL : iql_parse_list(lexer, false);
        iql_expect(lexer, ")");
    } else if (is_distinct) {
        call.left = iql_parse_name(lexer);
    } else {
        return node;
    }
    call.name = node->name;
    return iql_make_node(lexer->query, call);
}

static struct iql_node *parse_operand(struct iql_lexer *lexer) {
    struct iql_node leaf = {.kind = IQL_LITERAL};
    struct iql_node *node = NULL;

    if (++lexer->nesting > IQL_NESTING_MAX) {
        iql_fail(lexer->query,
                 "an expression exceeds the nesting limit of %d levels",
                 IQL_NESTING_MAX);
    } else if (iql_accept(lexer, "(")) {
        node = iql_parse_expression(lexer);
        if (node != NULL) {
            node->parentheses++;
        }
        iql_expect(lexer, ")");
    } else if (iql_accept(lexer, "-")) {
        node = negate(lexer->query, parse_operand(lexer));
    } else if (iql_accept(lexer, "+")) {
        node = parse_operand(lexer);
    } else if (iql_is_at(lexer, "/")) {
        node = iql_parse_regex(lexer);
    } else if (iql_accept(lexer, "*")) {
        node = iql_make_node(
            lexer->query,
            (struct iql_node){.kind = IQL_WILDCARD, .cast = parse_cast(lexer)});
    } else if (parse_literal(lexer, &leaf)) {
        node = iql_make_node(lexer->query, leaf);
    } else if (lexer->token == IQL_TOKEN_WORD ||
               lexer->token == IQL_TOKEN_QUOTED) {
        node = parse_name_or_call(lexer);
    } else {
        iql_unexpected(lexer, "an expression");
    }
    lexer->nesting--;
    return iql_is_ok(lexer->query) ? node : NULL;
}

static const struct binary_operator *accept_operator(struct iql_lexer *lexer,
                                                     unsigned precedence) {
    for (size_t i = 0; i < sizeof operators / sizeof operators[0]; i++) {
        if (operators[i].precedence > precedence &&
            iql_accept(lexer, operators[i].text)) {
            return &operators[i];
        }
    }
    return NULL;
}

/* Stops at an operator whose precedence is not higher than `precedence`. */
static struct iql_node *parse_binary(struct iql_lexer *lexer,
                                     unsigned precedence) {
    struct iql_node *left = parse_operand(lexer);
    const struct binary_operator *found;

    while ((found = accept_operator(lexer, precedence)) != NULL) {
        bool is_match =
            found->operation == IQL_MATCH || found->operation == IQL_MISMATCH;

        left =
            iql_make_binary(lexer->query, found->operation, left,
                            is_match ? iql_parse_regex(lexer)
                                     : parse_binary(lexer, found->precedence));
    }
    return left;
}

struct iql_node *iql_parse_expression(struct iql_lexer *lexer) {
    return parse_binary(lexer, 0);
}

struct iql_node *iql_parse_list(struct iql_lexer *lexer, bool have_aliases) {
    struct iql_node *first = NULL;
    struct iql_node **link = &first;

    do {
        *link = iql_parse_expression(lexer);
        if (*link == NULL) {
            return NULL;
        }
        if (have_aliases && iql_accept(lexer, "AS")) {
            (*link)->alias = iql_identifier(lexer);
        }
        link = &(*link)->next;
    } while (iql_accept(lexer, ","));
    return first;
}

/* NOLINTEND(misc-no-recursion) */
