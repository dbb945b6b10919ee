/*
 * iql_syntax.h: the request state, tokens, syntax tree and parser of InfluxQL.
 *
 * Module: query/influxql. Other modules include query_influxql.h.
 *
 * Private to this module.
 */
#ifndef QRES_HOST_IQL_SYNTAX_H
#define QRES_HOST_IQL_SYNTAX_H

#include "query_influxql.h"
#include "row_sink.h"

struct time_zone;

/* ==== InfluxQL query (iql_query.c) ======================================== */

/*
 * The memory, limits and first error of a request. Functions of this module
 * record an error here, and later steps do nothing once there is one.
 */

/* So many bytes of strings or rows in memory count as one point. */
#define IQL_POINT_SIZE 48

/* The arguments of "%.*s" for a name in a message. */
#define IQL_SHOWN(name)                                                        \
    ((name).size < 48 ? (int)(name).size : 48), (const char *)(name).text

struct iql_query {
    const struct influxql_request *request;
    struct query_control control;
    struct iql_block *blocks; /* the latest allocation */
    struct iql_catalog *catalog;
    uint64_t point_count; /* of the current statement */
    unsigned regex_count;
    bool is_storing; /* the sources being planned are those of INTO */
    struct name_table warnings; /* of the current statement */
};

void iql_query_open(struct iql_query *query,
                    const struct influxql_request *request);
/* Frees all of its memory. Its error remains. */
void iql_query_close(struct iql_query *query);

static inline bool iql_is_ok(const struct iql_query *query) {
    return query->control.fault.result == QRES_OK;
}

static inline int iql_result(const struct iql_query *query) {
    return query->control.fault.result;
}

/* Records a result code. Returns whether there has been no error. */
static inline bool iql_check(struct iql_query *query, int result) {
    if (result != QRES_OK) {
        (void)fault_code(&query->control.fault, result);
        return false;
    }
    return iql_is_ok(query);
}

/* Records that the statement is invalid. */
void iql_fail(struct iql_query *query, const char *format, ...)
    PRINTF_LIKE(2, 3);
/* Adds a warning to the result of the statement, unless it has it or many. */
void iql_warn(struct iql_query *query, const char *format, ...)
    PRINTF_LIKE(2, 3);
/* Counts points against the limit. Returns whether there has been no error. */
bool iql_add_points(struct iql_query *query, uint64_t count);

/* Zeroed memory, or NULL. `release`, if not NULL, runs before it is freed. */
void *iql_allocate(struct iql_query *query, size_t size,
                   void (*release)(void *memory));
/* Frees all allocations since `blocks` had the value `mark`. */
void iql_release(struct iql_query *query, const struct iql_block *mark);
/* A copy with a NUL byte after it; empty without memory. */
struct qres_cell iql_copy(struct iql_query *query, struct qres_cell text);

/* Both record a lack of memory. They return NULL or NAME_NONE then. */
void *iql_append_zeros(struct iql_query *query, struct qres_buffer *buffer,
                       size_t size);
uint32_t iql_add_name(struct iql_query *query, struct name_table *table,
                      struct qres_cell name);
void iql_add_names(struct iql_query *query, struct name_table *to,
                   const struct name_table *from);
/* The numbers of the names in sorted order, from iql_allocate(); or NULL. */
uint32_t *iql_order_names(struct iql_query *query,
                          const struct name_table *table);
/* Renumbers a table in that order. */
void iql_sort_names(struct iql_query *query, struct name_table *table);

/* InfluxDB drops a field of this name. QRES stores it, but does not list it. */
static inline bool iql_is_time_name(struct qres_cell name) {
    return qres_cell_compare(name, qres_cell_of("time")) == 0;
}

static inline struct qres_cell
iql_buffer_text(const struct qres_buffer *buffer) {
    return buffer->size == 0 ? qres_cell_of("")
                             : (struct qres_cell){buffer->data, buffer->size};
}

/* ==== InfluxQL regex (iql_regex.c) ======================================== */

/* Regular expressions, with a limit on the work of a match. */

struct iql_regex;

/* It lives as an allocation of the query. NULL after an error. */
struct iql_regex *iql_regex_compile(struct iql_query *query,
                                    struct qres_cell pattern);
/* False also after an error. */
bool iql_regex_match(struct iql_query *query, const struct iql_regex *regex,
                     struct qres_cell text);
/* The only text that a pattern such as /^TEXT$/ matches; or "". */
struct qres_cell iql_regex_literal(const struct iql_regex *regex);

/* ==== InfluxQL syntax ===================================================== */

/*
 * The syntax tree of InfluxQL. The limits below bound every recursion over it.
 */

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
    struct qres_cell text;       /* empty there */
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

/* ==== InfluxQL time (iql_time.c) ========================================== */

/* Time conditions, and the buckets of GROUP BY time(). */

struct iql_buckets {
    int64_t interval_ns; /* 0: there is one bucket for all times */
    int64_t offset_ns;
    const struct time_zone *zone;
};

/*
 * Removes the comparisons of `time` from the condition, and returns their
 * range.
 */
struct ns_range iql_take_time_range(struct iql_query *query,
                                    struct iql_statement *statement);
/* Replaces those comparisons. */
void iql_set_time_range(struct iql_query *query,
                        struct iql_statement *statement, struct ns_range range);
/* Applies the arguments of time(). */
void iql_set_buckets(struct iql_query *query, struct iql_buckets *buckets,
                     const struct iql_node *call);
/* The bucket that contains a time. */
struct ns_range iql_bucket(const struct iql_buckets *buckets, int64_t time_ns);
/* Whether all buckets in a finite range consist of complete UTC hours. */
bool iql_buckets_are_hourly(const struct iql_buckets *buckets,
                            struct ns_range range);

/* ==== InfluxQL lexer (iql_lexer.c) ======================================== */

/*
 * Splits InfluxQL into tokens. After an error, the only token is IQL_TOKEN_END.
 */

enum iql_token {
    IQL_TOKEN_END,
    IQL_TOKEN_WORD,   /* a keyword or an identifier */
    IQL_TOKEN_QUOTED, /* an identifier */
    IQL_TOKEN_STRING,
    IQL_TOKEN_NUMBER,
    IQL_TOKEN_DURATION,
    IQL_TOKEN_SYMBOL
};

struct iql_lexer {
    struct iql_query *query;
    struct qres_cell source;
    size_t start; /* of the token */
    size_t end;
    enum iql_token token;
    struct qres_cell text;     /* without quotes and escapes */
    struct series_value value; /* of a number or a duration */
    unsigned nesting;
    struct iql_parameters *parameters; /* NULL until one is used */
};

void iql_next(struct iql_lexer *lexer);
/* Whether the token is a keyword or a symbol. */
bool iql_is_at(const struct iql_lexer *lexer, const char *text);
/* Both skip such a token. */
bool iql_accept(struct iql_lexer *lexer, const char *text);
void iql_expect(struct iql_lexer *lexer, const char *text);
/* Reports the token, its position, and what should be there. */
void iql_unexpected(struct iql_lexer *lexer, const char *expected);
/* Returns a copy of an identifier, and skips it. */
struct qres_cell iql_identifier(struct iql_lexer *lexer);
/* Reads /PATTERN/, which only the parser can tell from a division. */
struct qres_cell iql_pattern(struct iql_lexer *lexer);

/* ==== InfluxQL expression (iql_expression.c) ============================== */

/* Parses expressions. All functions return NULL after an error. */

struct iql_node *iql_parse_expression(struct iql_lexer *lexer);
/* Expressions with commas between them, and with AS if they `have_aliases`. */
struct iql_node *iql_parse_list(struct iql_lexer *lexer, bool have_aliases);
struct iql_node *iql_parse_regex(struct iql_lexer *lexer);
struct iql_node *iql_parse_name(struct iql_lexer *lexer);

const char *iql_operator_text(enum iql_operator operation);

/* ==== InfluxQL parser (iql_parser.c) ====================================== */

/* Parses statements, and the clauses that several of them have. */

struct iql_output;

/* A row of the table of statements in influxql.c. */
struct iql_form {
    const char *keywords; /* separated by spaces; NULL ends the table */
    /* Reads what follows the keywords; NULL if nothing does. */
    void (*parse)(struct iql_lexer *lexer, struct iql_statement *statement);
    void (*run)(struct iql_query *query, struct iql_statement *statement,
                struct iql_output *output);
    enum iql_access access;
    enum iql_statement_kind kind;
};

/*
 * The statements of the request, each in the first form that matches. They are
 * valid only if the query has no error.
 */
struct iql_statement *iql_parse(struct iql_query *query,
                                const struct iql_form *forms);

/* An empty statement, or NULL. */
struct iql_statement *iql_make_statement(struct iql_query *query);
/* Each reads what follows its keywords: SELECT, SHOW and a subject, or FROM. */
void iql_parse_select(struct iql_lexer *lexer, struct iql_statement *statement);
void iql_parse_show(struct iql_lexer *lexer, struct iql_statement *statement);
void iql_parse_from(struct iql_lexer *lexer, struct iql_statement *statement);
/* As iql_parse_show(), but requires [EXACT] CARDINALITY. */
void iql_parse_cardinality(struct iql_lexer *lexer,
                           struct iql_statement *statement);
/* Whether the statement has no further token. */
bool iql_is_at_end(const struct iql_lexer *lexer);

/* ==== InfluxQL access (iql_access.c) ====================================== */

/* Fails the query if `only_adds` forbids any statement of the list. */
void iql_check_additions(struct iql_query *query,
                         const struct iql_statement *statement);
/* Fails the query if it names a database outside its scope. "" passes. */
void iql_check_database(struct iql_query *query, const char *database);
/* Fails the query and returns false if its scope forbids a statement. */
bool iql_check_scope(struct iql_query *query,
                     const struct iql_statement *statement);
/* Runs a statement, and calls log_change() of the request if that applies. */
void iql_run_logged(struct iql_query *query, struct iql_statement *statement,
                    struct iql_output *output);

/* ==== InfluxQL parameters (iql_parameters.c) ============================== */

/*
 * The bound parameters of a request. A value becomes one token and is never
 * read as InfluxQL.
 */

/* The members are those of struct iql_lexer. */
struct iql_bound_value {
    enum iql_token token; /* IQL_TOKEN_END: the value is not supported */
    struct qres_cell text;
    struct series_value value;
};

/* The value of $NAME, or NULL. The first call parses the parameters. */
const struct iql_bound_value *iql_find_bound(struct iql_lexer *lexer,
                                             struct qres_cell name);

/* ==== InfluxQL print (iql_print.c) ======================================== */

/*
 * Turns a syntax tree into text, in InfluxDB's normal form. All functions
 * append, and record errors in the query.
 */

struct iql_printer {
    struct iql_query *query;
    struct qres_buffer text; /* the caller frees it */
};

void iql_print(struct iql_printer *printer, const char *text);
/* With quotes if it requires them. */
void iql_print_name(struct iql_printer *printer, struct qres_cell name);
void iql_print_duration(struct iql_printer *printer, int64_t duration_ns);
/* It must not be planned yet, and must name all databases and policies. */
void iql_print_select(struct iql_printer *printer,
                      const struct iql_statement *statement);

#endif
