/*
 * iql_print.c: turns a syntax tree into text, in InfluxDB's normal form.
 *
 * Module: query/influxql. The text is parsed again for each run of a continuous
 * query, so it departs from that form where InfluxDB changes the meaning.
 */
#include "query_influxql_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "series_run.h"
#include "state_file.h"

#define FLOAT_DECIMALS_MAX 340 /* suffice for the smallest number */

#define PRINT_FORMATTED(printer, ...)                                          \
    (void)iql_check((printer)->query,                                          \
                    state_file_print(&(printer)->text, __VA_ARGS__))

void iql_print(struct iql_printer *printer, const char *text) {
    PRINT_FORMATTED(printer, "%s", text);
}

static void print_in_quotes(struct iql_printer *printer, struct qres_cell text,
                            uint8_t quote) {
    PRINT_FORMATTED(printer, "%c", quote);
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.text[i];

        PRINT_FORMATTED(printer, "%s%c",
                        byte == quote || is_byte_in(byte, "\\\n") ? "\\" : "",
                        byte == '\n' ? 'n' : byte);
    }
    PRINT_FORMATTED(printer, "%c", quote);
}

static uint8_t lower_case_of(uint8_t byte) {
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte | 0x20) : byte;
}

static bool is_bare_name(struct qres_cell name) {
    static const char keywords[] =
        " all alter analyze and any as asc begin by cardinality continuous "
        "create database databases default delete desc destinations "
        "diagnostics distinct drop duration end every exact explain false "
        "field for from grant grants group groups in inf insert into key keys "
        "kill limit measurement measurements name offset on or order password "
        "policies policy privileges queries query read replication resample "
        "retention revoke select series set shard shards show slimit soffset "
        "stats subscription subscriptions tag to true user users values where "
        "with write ";
    char word[24] = " ";

    for (size_t i = 0; i < name.size; i++) {
        uint8_t byte = lower_case_of(name.text[i]);

        if ((byte < 'a' || byte > 'z') && byte != '_' &&
            (i == 0 || !is_ascii_digit(byte))) {
            return false;
        }
        if (i + 3 < sizeof word) {
            word[i + 1] = (char)byte;
            word[i + 2] = ' ';
        }
    }
    return strstr(keywords, word) == NULL;
}

void iql_print_name(struct iql_printer *printer, struct qres_cell name) {
    if (is_bare_name(name)) {
        PRINT_FORMATTED(printer, "%.*s", (int)name.size,
                        (const char *)name.text);
    } else {
        print_in_quotes(printer, name, '"');
    }
}

void iql_print_duration(struct iql_printer *printer, int64_t duration_ns) {
    static const char *const units[] = {"w", "d",  "h", "m",
                                        "s", "ms", "u", "ns"};

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        int64_t unit_ns = influxql_unit(qres_cell_of(units[i]));

        if (duration_ns % unit_ns == 0) {
            PRINT_FORMATTED(printer, "%" PRId64 "%s", duration_ns / unit_ns,
                            duration_ns == 0 ? "s" : units[i]);
            return;
        }
    }
}

/* A float has at least so many decimals, and as many as it needs. */
static void print_literal(struct iql_printer *printer,
                          struct series_value value, int decimals) {
    char text[2 * FLOAT_DECIMALS_MAX];

    if (value.type == SERIES_STRING) {
        print_in_quotes(printer, value.text, '\'');
    } else if (value.type == SERIES_BOOLEAN) {
        iql_print(printer, value.integer != 0 ? "true" : "false");
    } else if (value.type == SERIES_INTEGER) {
        PRINT_FORMATTED(printer, "%" PRId64, value.integer);
    } else if (value.type == SERIES_UNSIGNED) {
        PRINT_FORMATTED(printer, "%" PRIu64, value.natural);
    } else {
        do {
            (void)snprintf(text, sizeof text, "%.*f", decimals, value.real);
        } while (value_of_real(strtod(text, NULL)).natural != value.natural &&
                 ++decimals <= FLOAT_DECIMALS_MAX);
        iql_print(printer, text);
    }
}

static void print_call_name(struct iql_printer *printer,
                            struct qres_cell name) {
    if (!is_bare_name(name) && !scalar_is_word(name, "distinct")) {
        print_in_quotes(printer, name, '"');
        return;
    }
    for (size_t i = 0; i < name.size; i++) {
        PRINT_FORMATTED(printer, "%c", lower_case_of(name.text[i]));
    }
}

static void print_leaf(struct iql_printer *printer,
                       const struct iql_node *node) {
    if (node->kind == IQL_LITERAL) {
        print_literal(printer, node->value, 3);
    } else if (node->kind == IQL_DURATION) {
        iql_print_duration(printer, node->value.integer);
    } else if (node->kind == IQL_REGEX) {
        PRINT_FORMATTED(printer, "/%s/", (const char *)node->name.text);
    } else if (node->kind == IQL_WILDCARD) {
        iql_print(printer, "*");
    } else {
        iql_print_name(printer, node->name);
    }
    if (node->cast != 0) {
        PRINT_FORMATTED(printer, "::%s",
                        node->cast == IQL_CAST_TAG ? "tag"
                        : node->cast == IQL_CAST_FIELD
                            ? "field"
                            : iql_type_name((enum series_type)node->cast));
    }
}

static void print_source_name(struct iql_printer *printer,
                              const struct iql_source *source) {
    iql_print_name(printer, qres_cell_of(source->database));
    iql_print(printer, ".");
    iql_print_name(printer, qres_cell_of(source->policy));
    iql_print(printer, ".");
    if (source->measurement == NULL) {
        iql_print(printer, ":MEASUREMENT");
    } else {
        print_leaf(printer, source->measurement);
    }
}

static void print_limit(struct iql_printer *printer, const char *prefix,
                        struct iql_limit limit) {
    if (limit.count != 0) {
        PRINT_FORMATTED(printer, " %sLIMIT %" PRIu64, prefix, limit.count);
    }
    if (limit.offset != 0) {
        PRINT_FORMATTED(printer, " %sOFFSET %" PRIu64, prefix, limit.offset);
    }
}

static void print_last_clauses(struct iql_printer *printer,
                               const struct iql_statement *statement) {
    static const char *const fills[] = {"", " fill(none)", " fill(previous)",
                                        " fill(linear)", " fill("};

    iql_print(printer, fills[statement->fill]);
    if (statement->fill == FILL_NUMBER) {
        const struct series_value value = statement->fill_value;
        /* Only a small integer means the same without its decimal point. */
        bool needs_point =
            value.type == SERIES_FLOAT &&
            (fabs(value.real) > 0x1p53 || value.integer == INT64_MIN);

        print_literal(printer, value, needs_point);
        iql_print(printer, ")");
    }
    if (statement->has_order) {
        PRINT_FORMATTED(printer, " ORDER BY time %s",
                        statement->is_descending ? "DESC" : "ASC");
    }
    print_limit(printer, "", statement->rows);
    print_limit(printer, "S", statement->series);
    if (statement->zone_name.size != 0) {
        iql_print(printer, " TZ(");
        print_in_quotes(printer, statement->zone_name, '\'');
        iql_print(printer, ")");
    }
}

/* NOLINTBEGIN(misc-no-recursion): bounded by the limits of iql_syntax.h */

static void print_node_list(struct iql_printer *printer, const char *keyword,
                            const struct iql_node *node);

/* A sign is parsed as a product, which may need parentheses, as in a / -b. */
static void print_expression(struct iql_printer *printer,
                             const struct iql_node *node, bool is_factor) {
    unsigned depth = node->parentheses != 0
                         ? node->parentheses
                         : is_factor && node->kind == IQL_BINARY;

    for (unsigned i = 0; i < depth; i++) {
        iql_print(printer, "(");
    }
    if (node->kind == IQL_BINARY) {
        print_expression(printer, node->left, false);
        PRINT_FORMATTED(printer, " %s ", iql_operator_text(node->operation));
        print_expression(printer, node->right,
                         node->operation >= IQL_MULTIPLY &&
                             node->operation <= IQL_BIT_AND);
    } else if (node->kind == IQL_CALL) {
        print_call_name(printer, node->name);
        iql_print(printer, "(");
        print_node_list(printer, "", node->left);
        iql_print(printer, ")");
    } else {
        print_leaf(printer, node);
    }
    for (unsigned i = 0; i < depth; i++) {
        iql_print(printer, ")");
    }
}

static void print_node_list(struct iql_printer *printer, const char *keyword,
                            const struct iql_node *node) {
    for (; node != NULL; node = node->next) {
        iql_print(printer, keyword);
        print_expression(printer, node, false);
        if (node->alias.size != 0) {
            iql_print(printer, " AS ");
            iql_print_name(printer, node->alias);
        }
        keyword = ", ";
    }
}

void iql_print_select(struct iql_printer *printer,
                      const struct iql_statement *statement) {
    print_node_list(printer, "SELECT ", statement->fields);
    if (statement->target != NULL) {
        iql_print(printer, " INTO ");
        print_source_name(printer, statement->target);
    }
    for (const struct iql_source *source = statement->sources; source != NULL;
         source = source->next) {
        iql_print(printer, source == statement->sources ? " FROM " : ", ");
        if (source->subquery == NULL) {
            print_source_name(printer, source);
        } else {
            iql_print(printer, "(");
            iql_print_select(printer, source->subquery);
            iql_print(printer, ")");
        }
    }
    print_node_list(printer, " WHERE ", statement->condition);
    print_node_list(printer, " GROUP BY ", statement->dimensions);
    print_last_clauses(printer, statement);
}

/* NOLINTEND(misc-no-recursion) */
