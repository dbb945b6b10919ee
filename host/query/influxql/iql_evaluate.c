/*
 * iql_evaluate.c: computes the value of a planned expression.
 *
 * Module: query/influxql.
 */
#include "query_influxql_private.h"
#include "series_run.h"

#include <math.h>

struct series_value iql_convert(struct series_value value,
                                enum series_type type) {
    if (value.type == type) {
        return value;
    }
    if (!value_is_number(&value) || (NUMERIC_TYPES >> type & 1) == 0) {
        return NULL_VALUE;
    }
    if (type == SERIES_FLOAT) {
        return value_of_real(value_to_real(&value));
    }
    return value.type == SERIES_FLOAT
               ? wide_sum_integer(&(struct wide_sum){trunc(value.real), 0})
               : value;
}

static double calculate_reals(enum iql_operator operation, double a, double b) {
    return operation == IQL_ADD        ? a + b
           : operation == IQL_SUBTRACT ? a - b
           : operation == IQL_MULTIPLY ? a * b
           : operation == IQL_DIVIDE   ? (b == 0 ? 0 : a / b)
           : operation == IQL_MODULO   ? fmod(a, b)
                                       : (double)NAN;
}

static uint64_t calculate_bits(enum iql_operator operation, uint64_t a,
                               uint64_t b) {
    return operation == IQL_ADD        ? a + b
           : operation == IQL_SUBTRACT ? a - b
           : operation == IQL_MULTIPLY ? a * b
           : operation == IQL_DIVIDE   ? (b == 0 ? 0 : a / b)
           : operation == IQL_MODULO   ? (b == 0 ? 0 : a % b)
           : operation == IQL_BIT_AND  ? a & b
           : operation == IQL_BIT_OR   ? a | b
                                       : a ^ b;
}

static bool is_negative(const struct series_value *integer) {
    return integer->type == SERIES_INTEGER && integer->integer < 0;
}

static uint64_t magnitude(const struct series_value *integer) {
    return is_negative(integer) ? 0 - integer->natural : integer->natural;
}

struct series_value iql_calculate(enum iql_operator operation,
                                  const struct series_value *a,
                                  const struct series_value *b) {
    struct series_value result = {.type = SERIES_INTEGER};
    double estimate;

    if (!value_is_number(a) || !value_is_number(b)) {
        return NULL_VALUE;
    }
    estimate = calculate_reals(operation, value_to_real(a), value_to_real(b));
    if (a->type == SERIES_FLOAT || b->type == SERIES_FLOAT) {
        return value_of_real(estimate);
    }
    if (operation == IQL_DIVIDE || operation == IQL_MODULO) {
        result.natural = calculate_bits(operation, magnitude(a), magnitude(b));
        if (is_negative(a) != (operation == IQL_DIVIDE && is_negative(b))) {
            result.natural = 0 - result.natural;
        }
    } else {
        result.natural = calculate_bits(operation, a->natural, b->natural);
    }
    /* The difference of unsigned counters may be negative. */
    if ((a->type == SERIES_UNSIGNED || b->type == SERIES_UNSIGNED) &&
        !(estimate < 0x1p62)) {
        result.type = SERIES_UNSIGNED;
    }
    return result;
}

static bool is_true(struct series_value value) {
    return value.type == SERIES_BOOLEAN && value.integer != 0;
}

/*
 * Strings and Booleans have no order, and values of different kinds no
 * relation.
 */
static bool compare(enum iql_operator operation, const struct series_value *a,
                    const struct series_value *b) {
    int order = value_compare(a, b);

    if (!(value_is_number(a) && value_is_number(b)) &&
        (a->type != b->type || a->type == SERIES_NULL ||
         operation > IQL_UNEQUAL)) {
        return false;
    }
    return operation == IQL_EQUAL        ? order == 0
           : operation == IQL_UNEQUAL    ? order != 0
           : operation == IQL_LESS       ? order < 0
           : operation == IQL_LESS_EQUAL ? order <= 0
           : operation == IQL_GREATER    ? order > 0
                                         : order >= 0;
}

static struct series_value combine(const struct iql_scope *scope,
                                   enum iql_operator operation,
                                   struct series_value a,
                                   struct series_value b) {
    if (operation < IQL_ADD) {
        return value_of_boolean(compare(operation, &a, &b));
    }
    if (operation >= IQL_BIT_AND &&
        (a.type == SERIES_BOOLEAN || b.type == SERIES_BOOLEAN)) {
        return value_of_boolean(
            calculate_bits(operation, is_true(a), is_true(b)) != 0);
    }
    if (operation == IQL_DIVIDE && !scope->is_condition) {
        a = iql_convert(a, SERIES_FLOAT);
    }
    return iql_calculate(operation, &a, &b);
}

/* NOLINTBEGIN(misc-no-recursion): bounded by IQL_HEIGHT_MAX */

static struct series_value evaluate_binary(const struct iql_scope *scope,
                                           const struct iql_node *node) {
    struct series_value left = iql_evaluate(scope, node->left);

    if (node->operation == IQL_OR || node->operation == IQL_AND) {
        return is_true(left) == (node->operation == IQL_OR)
                   ? left
                   : iql_evaluate(scope, node->right);
    }
    if (node->operation == IQL_MATCH || node->operation == IQL_MISMATCH) {
        return value_of_boolean(
            left.type == SERIES_STRING &&
            iql_regex_match(scope->query, node->right->regex, left.text) ==
                (node->operation == IQL_MATCH));
    }
    return combine(scope, node->operation, left,
                   iql_evaluate(scope, node->right));
}

static struct series_value evaluate_scalar(const struct iql_scope *scope,
                                           const struct iql_node *node) {
    const struct iql_function *function = node->function;
    struct series_value first = iql_evaluate(scope, node->left);
    struct series_value second = function->binary == NULL
                                     ? first
                                     : iql_evaluate(scope, node->left->next);

    if (!value_is_number(&first) || !value_is_number(&second)) {
        return NULL_VALUE;
    }
    if (function->binary != NULL) {
        return value_of_real(
            function->binary(value_to_real(&first), value_to_real(&second)));
    }
    if (first.type == SERIES_FLOAT || function->result == SERIES_FLOAT) {
        return value_of_real(function->unary(value_to_real(&first)));
    }
    /* Integers stay exact: rounding keeps them, and abs() drops the sign. */
    if (function->unary(-1) > 0) {
        first.natural = magnitude(&first);
    }
    return first;
}

struct series_value iql_evaluate(const struct iql_scope *scope,
                                 const struct iql_node *node) {
    switch (node->kind) {
    case IQL_FIELD:
        return node->cast == 0
                   ? scope->fields[node->slot]
                   : iql_convert(scope->fields[node->slot], node->type);
    case IQL_TAG:
        return scope->tags[node->slot];
    case IQL_SELECTED_TAG:
        return scope->tags[node->slot].text.size == 0 ? NULL_VALUE
                                                      : scope->tags[node->slot];
    case IQL_RESULT:
        return scope->results[node->slot];
    case IQL_BINARY:
        return evaluate_binary(scope, node);
    case IQL_CALL:
        return evaluate_scalar(scope, node);
    case IQL_LITERAL:
    case IQL_DURATION:
    case IQL_NAME:
    case IQL_WILDCARD:
    case IQL_REGEX:
    default:
        return node->value;
    }
}

/* NOLINTEND(misc-no-recursion) */

bool iql_holds(struct iql_scope scope, const struct iql_node *condition) {
    scope.is_condition = true;
    return condition == NULL || is_true(iql_evaluate(&scope, condition));
}
