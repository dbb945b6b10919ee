/*
 * iql_syntax.h: the syntax tree of InfluxQL.
 *
 * Module: query/influxql. The limits below bound every recursion over it.
 */
#ifndef QRES_IQL_SYNTAX_H
#define QRES_IQL_SYNTAX_H

#include "iql_regex.h"
#include "time_zone.h"

#define IQL_NESTING_MAX  64   /* of parentheses, calls and signs */
#define IQL_HEIGHT_MAX   1000 /* of an expression; a chain of n terms has n */
#define IQL_SUBQUERY_MAX 8    /* levels */

enum iql_node_kind {
    IQL_LITERAL,
    IQL_DURATION, /* nanoseconds in `value` */
    IQL_NAME,
    IQL_WILDCARD,
    IQL_REGEX, /* the pattern is in `name` */
    IQL_CALL,
    IQL_BINARY,
    /* Planning replaces names and most calls with these, which have a slot. */
    IQL_FIELD,
    IQL_TAG,          /* empty if a row lacks it */
    IQL_SELECTED_TAG, /* null if a row lacks it */
    IQL_RESULT
};

enum iql_operator {
    IQL_OR,
    IQL_AND,
    IQL_EQUAL,
    IQL_UNEQUAL,
    IQL_LESS,
    IQL_LESS_EQUAL,
    IQL_GREATER,
    IQL_GREATER_EQUAL,
    IQL_MATCH,
    IQL_MISMATCH,
    IQL_ADD,
    IQL_SUBTRACT,
    IQL_MULTIPLY,
    IQL_DIVIDE,
    IQL_MODULO,
    IQL_BIT_AND,
    IQL_BIT_OR,
    IQL_BIT_XOR
};

/* What follows `::`. The lower values are those of enum series_type. */
enum { IQL_CAST_FIELD = SERIES_TYPE_COUNT, IQL_CAST_TAG };

struct iql_node {
    enum iql_node_kind kind;
    enum iql_operator operation;
    unsigned cast; /* 0: none */
    unsigned height;
    unsigned parentheses;  /* around it in the text */
    struct qres_cell name; /* with a NUL byte after it */
    struct qres_cell alias;
    struct series_value value;
    const struct iql_regex *regex;
    struct iql_node *left; /* also the first argument of a call */
    struct iql_node *right;
    struct iql_node *next; /* in a list */
    /* Set by planning. */
    const struct iql_function *function;
    enum series_type type; /* SERIES_NULL: unknown */
    uint32_t slot;
};

struct iql_source {
    const char *database; /* NULL if the text names none, as is `policy` */
    const char *policy;
    struct iql_node *measurement; /* a name or a regular expression; or NULL */
    struct iql_statement *subquery;
    struct iql_plan *plan; /* of the subquery; set by planning */
    struct iql_source *next;
};

enum iql_statement_kind {
    IQL_OTHER,
    IQL_SELECT,
    IQL_SHOW_DATABASES,
    IQL_SHOW_RETENTION_POLICIES,
    IQL_SHOW_MEASUREMENTS,
    IQL_SHOW_SERIES,
    IQL_SHOW_FIELD_KEYS,
    IQL_SHOW_TAG_KEYS,
    IQL_SHOW_TAG_VALUES
};

enum iql_access {
    IQL_READS,
    IQL_CREATES, /* see `skips_creation` of the request */
    IQL_CHANGES
};

enum iql_cardinality {
    CARDINALITY_NONE,  /* SHOW lists the items */
    CARDINALITY_TOTAL, /* one number, which InfluxDB only estimates */
    CARDINALITY_EXACT
};

enum iql_fill { FILL_NULL, FILL_NONE, FILL_PREVIOUS, FILL_LINEAR, FILL_NUMBER };

/* LIMIT and OFFSET, or SLIMIT and SOFFSET. Both are below 2^63. */
struct iql_limit {
    uint64_t count; /* 0: all */
    uint64_t offset;
};

static inline bool iql_limit_is_reached(struct iql_limit limit,
                                        uint64_t index) {
    return limit.count != 0 && index >= limit.offset + limit.count;
}

static inline bool iql_limit_has(struct iql_limit limit, uint64_t index) {
    return index >= limit.offset && !iql_limit_is_reached(limit, index);
}

struct iql_statement {
    const struct iql_form *form; /* NULL inside another statement */
    enum iql_statement_kind kind;
    enum iql_access access;
    const char *database; /* of ON; or NULL */
    void *details;        /* what only its form needs; from iql_allocate() */
    /* Of INTO; or NULL. It has no `measurement` for :MEASUREMENT. */
    struct iql_source *target;
    struct iql_node *fields; /* also the keys of WITH KEY */
    bool excludes_keys;      /* WITH KEY != or !~ */
    enum iql_cardinality cardinality;
    struct iql_source *sources;
    struct iql_streams *streams; /* of the sources; set by planning */
    struct iql_node *condition;
    struct iql_node *dimensions;
    enum iql_fill fill;
    struct series_value fill_value;
    bool has_order;
    bool is_descending;
    struct iql_limit rows;
    struct iql_limit series;
    struct time_zone *zone; /* NULL: UTC */
    struct qres_cell zone_name;
    struct iql_statement *next;
};

/* Both return NULL after any error. */
struct iql_node *iql_make_node(struct iql_query *query, struct iql_node node);
struct iql_node *iql_make_binary(struct iql_query *query,
                                 enum iql_operator operation,
                                 struct iql_node *left, struct iql_node *right);
/* Whether a name or a regular expression selects a text. */
bool iql_selects(struct iql_query *query, const struct iql_node *node,
                 struct qres_cell text);

#endif
