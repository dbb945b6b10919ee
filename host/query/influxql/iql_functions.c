/*
 * iql_functions.c: the table of functions.
 *
 * Module: query/influxql.
 */
#include "query_influxql_private.h"

#include <math.h>

#include "base_cli.h"
#include "hour_rollup.h"

#define BOOLEANS   .other_types = 1u << SERIES_BOOLEAN
#define ANY_TYPE   .other_types = (1u << SERIES_BOOLEAN | 1u << SERIES_STRING)
#define PART(name) (1u << ROLLUP_##name)
#define SUM_PARTS  .rollup_parts = (PART(COUNT) | PART(SUM) | PART(REST))

static double log_base(double value, double base) {
    return log(value) / log(base);
}

static const struct iql_function functions[] = {
    {"count", FN_COUNT, SERIES_INTEGER, ANY_TYPE,
     .rollup_parts = PART(COUNT) | PART(BOOLEANS) | PART(STRINGS)},
    {"sum", FN_SUM, SUM_PARTS},
    {"mean", FN_MEAN, SERIES_FLOAT, SUM_PARTS},
    {"spread", FN_SPREAD, .rollup_parts = PART(MIN) | PART(MAX)},
    {"stddev", FN_STDDEV, .result = SERIES_FLOAT},
    {"integral", FN_INTEGRAL, SERIES_FLOAT, .parameter = PARAMETER_UNIT},
    {"median", FN_MEDIAN, .result = SERIES_FLOAT},
    {"mode", FN_MODE, ANY_TYPE},
    {"distinct", FN_DISTINCT, ANY_TYPE},
    {"percentile", FN_PERCENTILE, .parameter = PARAMETER_NUMBER},
    {"top", FN_TOP, .parameter = PARAMETER_TAGS_AND_COUNT},
    {"bottom", FN_BOTTOM, .parameter = PARAMETER_TAGS_AND_COUNT},
    {"min", FN_MIN, BOOLEANS, .rollup_parts = PART(MIN)},
    {"max", FN_MAX, BOOLEANS, .rollup_parts = PART(MAX)},
    {"first", FN_FIRST, ANY_TYPE},
    {"last", FN_LAST, ANY_TYPE},
    {"derivative", FN_DERIVATIVE, SERIES_FLOAT, .parameter = PARAMETER_UNIT},
    {"non_negative_derivative", FN_DERIVATIVE, SERIES_FLOAT, PARAMETER_UNIT,
     .drops_negative = true},
    {"difference", FN_DIFFERENCE, .drops_negative = false},
    {"non_negative_difference", FN_DIFFERENCE, .drops_negative = true},
    {"elapsed", FN_ELAPSED, SERIES_INTEGER, PARAMETER_UNIT, ANY_TYPE},
    {"moving_average", FN_MOVING_AVERAGE, SERIES_FLOAT,
     .parameter = PARAMETER_COUNT},
    {"cumulative_sum", .id = FN_CUMULATIVE_SUM},
    {"abs", FN_SCALAR, .unary = fabs},
    {"ceil", FN_SCALAR, .unary = ceil},
    {"floor", FN_SCALAR, .unary = floor},
    {"round", FN_SCALAR, .unary = round},
    {"sqrt", FN_SCALAR, SERIES_FLOAT, .unary = sqrt},
    {"exp", FN_SCALAR, SERIES_FLOAT, .unary = exp},
    {"ln", FN_SCALAR, SERIES_FLOAT, .unary = log},
    {"log2", FN_SCALAR, SERIES_FLOAT, .unary = log2},
    {"log10", FN_SCALAR, SERIES_FLOAT, .unary = log10},
    {"sin", FN_SCALAR, SERIES_FLOAT, .unary = sin},
    {"cos", FN_SCALAR, SERIES_FLOAT, .unary = cos},
    {"tan", FN_SCALAR, SERIES_FLOAT, .unary = tan},
    {"asin", FN_SCALAR, SERIES_FLOAT, .unary = asin},
    {"acos", FN_SCALAR, SERIES_FLOAT, .unary = acos},
    {"atan", FN_SCALAR, SERIES_FLOAT, .unary = atan},
    {"atan2", FN_SCALAR, SERIES_FLOAT, PARAMETER_EXPRESSION, .binary = atan2},
    {"log", FN_SCALAR, SERIES_FLOAT, PARAMETER_EXPRESSION, .binary = log_base},
    {"pow", FN_SCALAR, SERIES_FLOAT, PARAMETER_EXPRESSION, .binary = pow}};

static bool is_valid_parameter(enum iql_parameter parameter,
                               const struct iql_node *node) {
    while (parameter == PARAMETER_TAGS_AND_COUNT && node != NULL &&
           node->kind == IQL_NAME) {
        node = node->next;
    }
    if (node == NULL || node->next != NULL) {
        return node == NULL && parameter <= PARAMETER_UNIT;
    }
    switch (parameter) {
    case PARAMETER_UNIT:
        return node->kind == IQL_DURATION && node->value.integer > 0;
    case PARAMETER_NUMBER:
        return node->kind == IQL_LITERAL && value_is_number(&node->value);
    case PARAMETER_COUNT:
    case PARAMETER_TAGS_AND_COUNT:
        return node->kind == IQL_LITERAL &&
               node->value.type == SERIES_INTEGER &&
               node->value.integer >= (parameter == PARAMETER_COUNT ? 2 : 1);
    case PARAMETER_NONE:
    case PARAMETER_EXPRESSION:
    default:
        return parameter == PARAMETER_EXPRESSION;
    }
}

bool iql_resolve_call(struct iql_query *query, struct iql_node *call) {
    static const char *const usages[] = {
        "one argument",
        "a field and optionally a positive duration",
        "a field and a number",
        "a field and an integer greater than 1",
        "a field, optionally tags, and a positive integer",
        "two arguments"};
    struct near_word meant = {.typed = (const char *)call->name.text,
                              .size = call->name.size};

    for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
        const struct iql_function *function = &functions[i];

        near_word_try(&meant, function->name);
        if (!scalar_is_word(call->name, function->name)) {
            continue;
        }
        call->function = function;
        call->name = qres_cell_of(function->name);
        if (call->left == NULL ||
            !is_valid_parameter(function->parameter, call->left->next)) {
            iql_fail(query, "invalid arguments for %s(): expected %s",
                     function->name, usages[function->parameter]);
        }
        return iql_is_ok(query);
    }
    iql_fail(query, "unsupported function %.*s()%s", IQL_SHOWN(call->name),
             meant.hint);
    return false;
}

struct series_value iql_parameter(const struct iql_node *call) {
    const struct iql_node *last = call->left;

    while (last->next != NULL) {
        last = last->next;
    }
    return last == call->left ? NULL_VALUE : last->value;
}

const char *iql_type_name(enum series_type type) {
    static const char *const names[SERIES_TYPE_COUNT] = {
        "unknown", "float", "integer", "unsigned", "boolean", "string"};

    return names[type];
}
