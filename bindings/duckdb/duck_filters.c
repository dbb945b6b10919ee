/*
 * duck_filters.c: translates a WHERE clause into filters of the library.
 *
 * Module: duckdb.
 *
 * Each add_* function appends clauses, which are runs of filters joined by OR.
 * Every clause holds if the expression is true, so omitting one is always safe,
 * and an unsupported expression adds none. DuckDB evaluates the WHERE clause
 * again. Collations arrive as function calls, which are unsupported.
 */
#include <string.h>

#include "duck_extension.h"

#define EXPRESSION_DEPTH_MAX 32
#define IN_LIST_MAX          32
#define DISJUNCTION_MAX      64 /* filters; each costs a pass over its column */

struct translator {
    const struct duck_table *table;
    struct duck_filters *filters;
    duck_info info;
    struct duck_call call;
};

static const struct {
    uint32_t node;
    enum qres_comparison negated;
    enum qres_comparison swapped;
} comparisons[QRES_IS_NULL] = {
    [QRES_EQUAL] = {DUCK_NODE_COMPARE_EQUAL, QRES_NOT_EQUAL, QRES_EQUAL},
    [QRES_NOT_EQUAL] = {DUCK_NODE_COMPARE_NOTEQUAL, QRES_EQUAL, QRES_NOT_EQUAL},
    [QRES_LESS] = {DUCK_NODE_COMPARE_LESSTHAN, QRES_GREATER_EQUAL,
                   QRES_GREATER},
    [QRES_LESS_EQUAL] = {DUCK_NODE_COMPARE_LESSTHANOREQUALTO, QRES_GREATER,
                         QRES_GREATER_EQUAL},
    [QRES_GREATER] = {DUCK_NODE_COMPARE_GREATERTHAN, QRES_LESS_EQUAL,
                      QRES_LESS},
    [QRES_GREATER_EQUAL] = {DUCK_NODE_COMPARE_GREATERTHANOREQUALTO, QRES_LESS,
                            QRES_LESS_EQUAL}};

/* ---- expressions --------------------------------------------------------- */

static uint32_t node_type(duck_expression node) {
    uint32_t type = 0;

    duck.expression_get_type(node, &type, NULL);
    return type;
}

static uint64_t node_child_count(duck_expression node) {
    uint64_t count = 0;

    duck.expression_get_child_count(node, &count, NULL);
    return count;
}

static duck_expression node_child(duck_expression node, uint64_t index) {
    duck_expression child = NULL;

    duck.expression_get_child(node, index, &child, NULL);
    return child;
}

/* Returns NULL unless the node is a stored column. */
static const struct duck_column *
find_column(const struct translator *translator, duck_expression node) {
    uint64_t index;

    if (node_type(node) != DUCK_NODE_BOUND_COLUMN_REF ||
        duck.expression_column_ref_get_index(node, &index, NULL) != 0 ||
        duck.filter_pushdown_get_column_index(translator->info, index, &index,
                                              NULL) != 0 ||
        index >= translator->table->column_count) {
        return NULL;
    }
    return &translator->table->columns[index];
}

/* ---- clauses ------------------------------------------------------------- */

static void add_filter(struct duck_filters *filters,
                       const struct duck_column *column,
                       enum qres_comparison comparison,
                       struct qres_scalar value) {
    char *copy = filters->text + filters->text_size;

    if (column == NULL || filters->count == DUCK_FILTERS_MAX ||
        value.size > sizeof filters->text - filters->text_size) {
        return;
    }
    if (value.size != 0) {
        memcpy(copy, value.text, (size_t)value.size);
        filters->text_size += (size_t)value.size;
    }
    value.text = copy;
    filters->list[filters->count++] =
        (struct qres_filter){column->name, comparison, value, 0};
}

static size_t clause_size(const struct duck_filters *filters, size_t first) {
    size_t end = first + 1;

    while (end < filters->count && filters->list[end].is_alternative) {
        end++;
    }
    return end - first;
}

/*
 * Replaces the clauses from `first` and those from `second` with their
 * disjunction: (a AND b) OR c becomes (a OR c) AND (b OR c).
 */
static void join_by_or(struct duck_filters *filters, size_t first,
                       size_t second) {
    struct qres_filter joined[DISJUNCTION_MAX];
    size_t count = 0;

    for (size_t a = first; a < second; a += clause_size(filters, a)) {
        for (size_t b = second; b < filters->count;
             b += clause_size(filters, b)) {
            size_t middle = count + clause_size(filters, a);
            size_t end = middle + clause_size(filters, b);

            if (end <= DISJUNCTION_MAX && first + end <= DUCK_FILTERS_MAX) {
                memcpy(joined + count, filters->list + a,
                       (middle - count) * sizeof *joined);
                memcpy(joined + middle, filters->list + b,
                       (end - middle) * sizeof *joined);
                joined[middle].is_alternative = 1;
                count = end;
            }
        }
    }
    for (size_t i = 0; i < count; i++) {
        filters->list[first + i] = joined[i];
    }
    filters->count = first + count;
}

/* ---- predicates ---------------------------------------------------------- */

static void add_bounds(struct duck_filters *filters,
                       const struct duck_column *column,
                       enum qres_comparison comparison,
                       const struct duck_constant *constant) {
    if (constant->is_exact) {
        add_filter(filters, column, comparison, constant->low);
        return;
    }
    if (comparison == QRES_EQUAL || comparison == QRES_GREATER ||
        comparison == QRES_GREATER_EQUAL) {
        add_filter(filters, column, QRES_GREATER_EQUAL, constant->low);
    }
    if (comparison == QRES_EQUAL || comparison == QRES_LESS ||
        comparison == QRES_LESS_EQUAL) {
        add_filter(filters, column, QRES_LESS_EQUAL, constant->high);
    }
}

/* Compares the first child of `node` with the child at `index`. */
static void add_comparison(const struct translator *translator,
                           duck_expression node,
                           enum qres_comparison comparison, uint64_t index) {
    bool is_swapped =
        node_type(node_child(node, 0)) == DUCK_NODE_VALUE_CONSTANT;
    duck_expression left = node_child(node, is_swapped ? index : 0);
    duck_expression right = node_child(node, is_swapped ? 0 : index);
    bool is_cast = node_type(left) == DUCK_NODE_OPERATOR_CAST;
    const struct duck_column *column =
        find_column(translator, is_cast ? node_child(left, 0) : left);
    struct duck_constant constant;
    duck_value value;

    if (column == NULL || node_type(right) != DUCK_NODE_VALUE_CONSTANT ||
        duck.expression_constant_get_value(right, &value, NULL) != 0) {
        return;
    }
    if (duck_constant_convert(column, translator->call, value, is_cast,
                              &constant)) {
        add_bounds(translator->filters, column,
                   is_swapped ? comparisons[comparison].swapped : comparison,
                   &constant);
    }
    duck.value_destroy(&value);
}

/* The interface hides whether the ends are inclusive, so they are kept. */
static void add_between(const struct translator *translator,
                        duck_expression node, bool is_negated) {
    size_t first = translator->filters->count;
    size_t second;

    add_comparison(translator, node, QRES_GREATER_EQUAL, is_negated ? 2 : 1);
    second = translator->filters->count;
    add_comparison(translator, node, QRES_LESS_EQUAL, is_negated ? 1 : 2);
    if (is_negated) {
        join_by_or(translator->filters, first, second);
    }
}

static void add_in_list(const struct translator *translator,
                        duck_expression node, bool is_negated) {
    size_t first = translator->filters->count;
    uint64_t count = node_child_count(node);

    if (count > IN_LIST_MAX + 1) {
        return;
    }
    for (uint64_t i = 1; i < count; i++) {
        size_t second = translator->filters->count;

        add_comparison(translator, node,
                       is_negated ? QRES_NOT_EQUAL : QRES_EQUAL, i);
        if (i > 1 && !is_negated) {
            join_by_or(translator->filters, first, second);
        }
    }
}

static void add_predicate(const struct translator *translator,
                          duck_expression node, bool is_negated) {
    const struct qres_scalar zero = {.kind = QRES_U8};
    uint32_t type = node_type(node);

    if (type == DUCK_NODE_BOUND_COLUMN_REF) { /* a Boolean */
        add_filter(translator->filters, find_column(translator, node),
                   is_negated ? QRES_EQUAL : QRES_NOT_EQUAL, zero);
    } else if (type == DUCK_NODE_OPERATOR_IS_NULL ||
               type == DUCK_NODE_OPERATOR_IS_NOT_NULL) {
        bool is_null = (type == DUCK_NODE_OPERATOR_IS_NULL) != is_negated;

        add_filter(translator->filters,
                   find_column(translator, node_child(node, 0)),
                   is_null ? QRES_IS_NULL : QRES_IS_NOT_NULL, zero);
    } else if (type == DUCK_NODE_COMPARE_BETWEEN) {
        add_between(translator, node, is_negated);
    } else if (type == DUCK_NODE_COMPARE_IN ||
               type == DUCK_NODE_COMPARE_NOT_IN) {
        add_in_list(translator, node,
                    (type == DUCK_NODE_COMPARE_NOT_IN) != is_negated);
    } else if (type == DUCK_NODE_COMPARE_NOT_DISTINCT_FROM && !is_negated) {
        add_comparison(translator, node, QRES_EQUAL, 1);
    }
    for (enum qres_comparison i = QRES_EQUAL; i < QRES_IS_NULL; i++) {
        if (type == comparisons[i].node) {
            add_comparison(translator, node,
                           is_negated ? comparisons[i].negated : i, 1);
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by EXPRESSION_DEPTH_MAX */
static void add_expression(const struct translator *translator,
                           duck_expression node, bool is_negated,
                           unsigned depth) {
    size_t first = translator->filters->count;
    uint64_t count = node_child_count(node);
    uint32_t type = node_type(node);

    if (depth == EXPRESSION_DEPTH_MAX || count > DUCK_FILTERS_MAX) {
        return;
    }
    if (type == DUCK_NODE_OPERATOR_NOT) {
        add_expression(translator, node_child(node, 0), !is_negated, depth + 1);
        return;
    }
    if (type != DUCK_NODE_CONJUNCTION_AND && type != DUCK_NODE_CONJUNCTION_OR) {
        add_predicate(translator, node, is_negated);
        return;
    }
    for (uint64_t i = 0; i < count; i++) {
        size_t second = translator->filters->count;

        add_expression(translator, node_child(node, i), is_negated, depth + 1);
        if (i != 0 && (type == DUCK_NODE_CONJUNCTION_OR) != is_negated) {
            join_by_or(translator->filters, first, second);
        }
    }
}

void duck_on_filters(duck_info info, duck_context context, duck_error *error) {
    struct translator translator;
    struct duck_table *table;
    uint64_t count;
    void *state;

    if (duck.filter_pushdown_get_bind_data(info, &state, error) != 0 ||
        duck.filter_pushdown_get_filter_count(info, &count, error) != 0) {
        return;
    }
    table = state;
    translator = (struct translator){table, &table->filters, info,
                                     duck_call_of(context, error)};
    /* No predicate is accepted, so a later call offers them all again. */
    table->filters.count = 0;
    table->filters.text_size = 0;
    for (uint64_t i = 0; i < count; i++) {
        duck_expression node;

        if (duck.filter_pushdown_get_filter(info, i, &node, error) == 0) {
            add_expression(&translator, node, false, 0);
        }
    }
}
