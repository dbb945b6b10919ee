/*
 * iql_bind.c: gives slots and types to the names and calls of a statement.
 *
 * Module: query/influxql.
 */
#include "query_influxql_private.h"

/* What an expression refers to. */
enum { USES_TAG = 1, USES_FIELD = 2, USES_RESULT = 4 };

static bool is_listed_value(const struct iql_plan *plan,
                            const struct iql_node *node) {
    return plan->statement->kind == IQL_SHOW_TAG_VALUES && node->cast == 0 &&
           qres_cell_same(node->name, qres_cell_of("value"));
}

/*
 * A field takes precedence over a tag. In a condition, an unknown name is a
 * tag.
 */
static unsigned bind_name(struct iql_plan *plan, struct iql_node *node,
                          bool is_condition) {
    bool is_field =
        name_table_find(&plan->schema.fields, node->name) != NAME_NONE;
    bool is_tag = name_table_find(&plan->schema.tags, node->name) != NAME_NONE;
    enum series_type type = iql_field_type(&plan->schema, node->name);

    if (!is_field && !is_tag && plan->statement->kind == IQL_SELECT &&
        iql_is_ok(plan->query)) {
        type = iql_find_time_field(plan, node->name);
        is_field = type != SERIES_NULL;
    }
    if (node->cast == IQL_CAST_TAG
            ? is_tag || !is_field || !plan->has_subquery
            : node->cast == 0 && !is_field && (is_tag || is_condition)) {
        node->kind = is_condition ? IQL_TAG : IQL_SELECTED_TAG;
        node->type = is_tag ? SERIES_STRING : SERIES_NULL;
        node->slot = iql_add_name(plan->query, &plan->tags,
                                  is_listed_value(plan, node) ? IQL_LISTED_VALUE
                                                              : node->name);
        return USES_TAG;
    }
    node->kind = IQL_FIELD;
    node->cast = node->cast >= IQL_CAST_FIELD ? 0 : node->cast;
    node->type = node->cast != 0 ? (enum series_type)node->cast : type;
    node->slot = iql_add_name(plan->query, &plan->fields, node->name);
    return USES_FIELD;
}

/* Checks the type of an argument, and returns that of the result. */
static enum series_type apply_type(struct iql_plan *plan,
                                   const struct iql_function *function,
                                   enum series_type type) {
    if (type != SERIES_NULL && !iql_accepts(function, type)) {
        iql_fail(plan->query, "%s() does not accept %s values", function->name,
                 iql_type_name(type));
    }
    return function->result != SERIES_NULL ? function->result : type;
}

static void bind_argument(struct iql_plan *plan, struct iql_call *call,
                          struct iql_node *innermost) {
    const struct iql_function *function = innermost->function;
    struct iql_node *argument = innermost->left;

    /* Only a subquery turns tags into values. */
    if (!plan->has_subquery &&
        (argument->cast == 0 || argument->cast == IQL_CAST_TAG)) {
        argument->cast = IQL_CAST_FIELD;
    }
    (void)bind_name(plan, argument, false);
    for (struct iql_node *tag = argument->next;
         tag != NULL && tag->kind == IQL_NAME; tag = tag->next) {
        (void)bind_name(plan, tag, false);
        plan->has_bare_names = true;
    }
    call->argument = argument;
    call->accepted_types = NUMERIC_TYPES | function->other_types;
    if ((function->id == FN_MIN || function->id == FN_MAX) &&
        argument->type != SERIES_BOOLEAN) {
        call->accepted_types = NUMERIC_TYPES;
    }
    call->type = argument->type;
    if (iql_is_aggregate(function)) {
        call->aggregate = innermost;
        call->type = call->counts_distinct
                         ? SERIES_INTEGER
                         : apply_type(plan, function, call->type);
        plan->has_aggregates = true;
    }
    call->aggregate_type = call->type;
}

static void bind_call(struct iql_plan *plan, struct iql_node *node) {
    struct iql_call call = {0};
    struct iql_node *inner = node;

    for (;; inner = inner->left) {
        const struct iql_function *next = inner->left->function;

        if (iql_is_aggregate(inner->function)) {
            call.counts_distinct = inner->function->id == FN_COUNT &&
                                   next != NULL && next->id == FN_DISTINCT;
            inner = call.counts_distinct ? inner->left : inner;
            break;
        }
        for (unsigned i = call.transform_count++; i != 0; i--) {
            call.transforms[i] = call.transforms[i - 1];
        }
        call.transforms[0] = inner;
        call.lookback += iql_looks_back(inner->function);
        if (next == NULL || next->id == FN_SCALAR ||
            call.transform_count == IQL_TRANSFORM_MAX) {
            break;
        }
    }
    if (inner->left->kind != IQL_NAME) {
        iql_fail(plan->query,
                 "expected a field as the argument of %s(); compute other "
                 "expressions in a subquery",
                 inner->function->name);
        return;
    }
    bind_argument(plan, &call, inner);
    for (unsigned i = 0; i < call.transform_count; i++) {
        call.type = apply_type(plan, call.transforms[i]->function, call.type);
    }
    node->kind = IQL_RESULT;
    node->type = call.type;
    node->slot = (uint32_t)iql_call_count(plan);
    (void)iql_check(plan->query, ARRAY_PUSH(&plan->call_list, call));
}

static void set_binary_type(struct iql_plan *plan, struct iql_node *node) {
    enum series_type left = node->left->type;
    enum series_type right = node->right->type;
    unsigned types = (1u << left | 1u << right) & ~(1u << SERIES_NULL);
    bool has_float = (types >> SERIES_FLOAT & 1) != 0;
    bool is_bitwise = node->operation >= IQL_BIT_AND;

    if (node->operation < IQL_ADD) {
        iql_fail(
            plan->query,
            "comparisons and logical operators are supported only in WHERE");
    } else if (is_bitwise && types == 1u << SERIES_BOOLEAN) {
        node->type = SERIES_BOOLEAN;
    } else if ((types & ~NUMERIC_TYPES) != 0 || (is_bitwise && has_float)) {
        iql_fail(plan->query, "incompatible types for %s operator: %s and %s",
                 is_bitwise ? "a bitwise" : "an arithmetic",
                 iql_type_name(left), iql_type_name(right));
    } else {
        node->type = has_float || node->operation == IQL_DIVIDE
                         ? SERIES_FLOAT
                         : SERIES_INTEGER;
    }
}

/* ---- conditions --------------------------------------------------------- */

static void add_tag_hint(struct iql_plan *plan, const struct iql_node *term) {
    struct qres_cell value = {0};

    if (term->kind != IQL_BINARY || term->left->kind != IQL_TAG ||
        is_listed_value(plan, term->left) ||
        plan->tag_hint_count == IQL_TAG_HINT_MAX) {
        return;
    }
    if (term->operation == IQL_MATCH) {
        value = iql_regex_literal(term->right->regex);
    } else if (term->operation == IQL_EQUAL &&
               term->right->value.type == SERIES_STRING) {
        value = term->right->value.text;
    }
    if (value.size != 0) {
        plan->tag_hints[plan->tag_hint_count++] =
            (struct series_tag){term->left->name, value};
    }
}

/* NOLINTBEGIN(misc-no-recursion): bounded by IQL_HEIGHT_MAX */

static unsigned bind_expression(struct iql_plan *plan, struct iql_node *node,
                                bool is_condition) {
    unsigned uses = 0;

    if (node->kind == IQL_NAME) {
        if (node->cast == 0 &&
            qres_cell_compare(node->name, qres_cell_of("time")) == 0 &&
            name_table_find(&plan->schema.fields, node->name) == NAME_NONE) {
            iql_fail(plan->query, "unsupported use of time in an expression; "
                                  "it can only be compared with a constant");
        }
        if (is_condition && node->cast == 0 &&
            qres_cell_compare(node->name, qres_cell_of("_name")) == 0) {
            iql_fail(
                plan->query,
                "unsupported condition on _name; select measurements in FROM");
        }
        return bind_name(plan, node, is_condition);
    }
    if (node->kind == IQL_WILDCARD || node->kind == IQL_REGEX) {
        iql_fail(plan->query,
                 "unsupported wildcard or regular expression as an operand");
    } else if (node->kind == IQL_BINARY) {
        uses = bind_expression(plan, node->left, is_condition);
        if (node->operation != IQL_MATCH && node->operation != IQL_MISMATCH) {
            uses |= bind_expression(plan, node->right, is_condition);
        }
        if (!is_condition) {
            set_binary_type(plan, node);
        }
    } else if (node->kind != IQL_CALL) {
        node->type = node->value.type;
    } else if (node->function->id == FN_SCALAR) {
        for (struct iql_node *argument = node->left; argument != NULL;
             argument = argument->next) {
            uses |= bind_expression(plan, argument, is_condition);
            node->type = apply_type(plan, node->function, argument->type);
        }
    } else if (is_condition) {
        iql_fail(plan->query,
                 "%s() is not supported in WHERE; compute it in a subquery",
                 node->function->name);
    } else {
        bind_call(plan, node);
        uses = USES_RESULT;
    }
    if (uses == 0 && node->left != NULL && iql_is_ok(plan->query)) {
        node->value =
            iql_evaluate(&(struct iql_scope){.query = plan->query}, node);
        node->kind = IQL_LITERAL;
    }
    return uses;
}

/* Terms that use only tags are evaluated once for each key. */
static void bind_terms(struct iql_plan *plan, struct iql_node *node) {
    struct iql_node **terms;

    if (node->kind == IQL_BINARY && node->operation == IQL_AND) {
        bind_terms(plan, node->left);
        bind_terms(plan, node->right);
        return;
    }
    /* SHOW ignores `tag = true` in InfluxDB, and some dashboards rely on it. */
    if (plan->statement->kind > IQL_SELECT && node->kind == IQL_BINARY &&
        node->left->kind == IQL_NAME &&
        node->right->value.type == SERIES_BOOLEAN) {
        return;
    }
    terms = (bind_expression(plan, node, true) & USES_FIELD) != 0
                ? &plan->row_condition
                : &plan->key_condition;
    *terms = *terms == NULL
                 ? node
                 : iql_make_binary(plan->query, IQL_AND, *terms, node);
    add_tag_hint(plan, node);
}

/* NOLINTEND(misc-no-recursion) */

void iql_bind(struct iql_plan *plan) {
    for (struct iql_node *column = plan->columns;
         column != NULL && iql_is_ok(plan->query); column = column->next) {
        unsigned uses = bind_expression(plan, column, false);

        plan->has_bare_names |= (uses & (USES_FIELD | USES_TAG)) != 0;
        if (uses == 0) {
            iql_fail(plan->query,
                     "each column of SELECT must contain a field; names "
                     "require double quotes, not single ones");
        }
    }
    plan->selected_count = plan->fields.count;
    if (plan->statement->condition != NULL && iql_is_ok(plan->query)) {
        bind_terms(plan, plan->statement->condition);
    }
}
