/*
 * iql_parameters.c: the bound parameters of a request.
 *
 * Module: query/influxql.
 */
#include "iql_syntax.h"

#include <math.h>
#include <stdlib.h>

#include "base_json.h"
#include "series_run.h"

struct iql_parameters {
    struct name_table names;
    ARRAY(struct iql_bound_value) values; /* by the number of the name */
};

static void release_parameters(void *memory) {
    struct iql_parameters *parameters = memory;

    name_table_free(&parameters->names);
    ARRAY_FREE(&parameters->values);
}

static struct qres_cell decode_bound_text(struct iql_query *query,
                                          struct qres_cell quoted) {
    const struct qres_cell body = {quoted.text + 1, quoted.size - 2};
    uint8_t *text = iql_allocate(query, body.size + 1, NULL);

    return text == NULL
               ? qres_cell_of("")
               : (struct qres_cell){text, json_token_unescape(body, text)};
}

/* Null if it is out of range. */
static struct series_value decode_bound_number(const char *text) {
    struct series_value value = {.type = SERIES_UNSIGNED};

    if (strpbrk(text, ".eE") != NULL) {
        double real = strtod(text, NULL);

        return isfinite(real) ? value_of_real(real) : NULL_VALUE;
    }
    if (scalar_read_signed(qres_cell_of(text), &value.integer)) {
        return value_of_integer(value.integer);
    }
    return scalar_read_unsigned(qres_cell_of(text), &value.natural)
               ? value
               : NULL_VALUE;
}

static struct iql_bound_value decode_bound(struct iql_query *query,
                                           struct json_token json) {
    struct iql_bound_value bound = {.text = json.span};

    if (json.kind == JSON_TOKEN_STRING) {
        bound.text = decode_bound_text(query, json.span);
        if (memchr(bound.text.text, 0, bound.text.size) == NULL) {
            bound.token = IQL_TOKEN_STRING;
        }
    } else if (scalar_is_word(json.span, "true") ||
               scalar_is_word(json.span, "false")) {
        bound.token = IQL_TOKEN_WORD;
    } else if (json_is_number(json.span.text, json.span.size)) {
        bound.value =
            decode_bound_number((const char *)iql_copy(query, json.span).text);
        if (bound.value.type != SERIES_NULL) {
            bound.token = IQL_TOKEN_NUMBER;
        }
    }
    return bound;
}

static void read_bound_values(struct iql_query *query,
                              struct iql_parameters *parameters) {
    struct json_scanner scanner = {
        .input = qres_cell_of(query->request->parameters)};
    struct json_token_member member;

    while (iql_is_ok(query) && json_token_member(&scanner, &member)) {
        uint32_t index = iql_add_name(query, &parameters->names,
                                      decode_bound_text(query, member.key));

        if (iql_check(query, ARRAY_PAD(&parameters->values,
                                       parameters->names.count))) {
            parameters->values.items[index] = decode_bound(query, member.value);
        }
    }
    if ((scanner.at == 0 &&
         json_token_next(&scanner).kind != JSON_TOKEN_OBJECT) ||
        json_token_next(&scanner).kind != JSON_TOKEN_OBJECT_END ||
        json_token_next(&scanner).kind != JSON_TOKEN_END) {
        iql_fail(query,
                 "error parsing query parameters: expected a JSON object");
    }
}

const struct iql_bound_value *iql_find_bound(struct iql_lexer *lexer,
                                             struct qres_cell name) {
    struct iql_query *query = lexer->query;
    const char *text = query->request->parameters;
    uint32_t index;

    if (text == NULL || text[0] == '\0') {
        return NULL;
    }
    if (lexer->parameters == NULL) {
        lexer->parameters =
            iql_allocate(query, sizeof *lexer->parameters, release_parameters);
        if (lexer->parameters == NULL) {
            return NULL;
        }
        read_bound_values(query, lexer->parameters);
    }
    index = name_table_find(&lexer->parameters->names, name);
    return index != NAME_NONE && iql_is_ok(query)
               ? &lexer->parameters->values.items[index]
               : NULL;
}
