/*
 * query_influxql_private.h: declarations that only this module uses.
 *
 * Module: query/influxql. Other modules include query_influxql.h.
 */
#ifndef QRES_HOST_QUERY_INFLUXQL_PRIVATE_H
#define QRES_HOST_QUERY_INFLUXQL_PRIVATE_H

#include "iql_syntax.h"
#include "query_influxql.h"
#include "segment_file.h"
#include "value_math.h"

struct database_catalog;
struct stream_snapshot;

/* ==== InfluxQL evaluate (iql_evaluate.c) ================================== */

/* Computes the value of a planned expression. */

/* The values of the slots. */
struct iql_scope {
    struct iql_query *query;
    const struct series_value *fields;
    const struct series_value *tags;
    const struct series_value *results;
    bool is_condition; /* the quotient of integers is then an integer */
};

struct series_value iql_evaluate(const struct iql_scope *scope,
                                 const struct iql_node *node);
/* A NULL condition is true. */
bool iql_holds(struct iql_scope scope, const struct iql_node *condition);
/* Null unless both are numbers. Integers wrap, and division by 0 yields 0. */
struct series_value iql_calculate(enum iql_operator operation,
                                  const struct series_value *a,
                                  const struct series_value *b);
/* Numbers convert to other numeric types; other values become null. */
struct series_value iql_convert(struct series_value value,
                                enum series_type type);

/* ==== InfluxQL functions (iql_functions.c) ================================ */

/* The table of functions. */

enum iql_function_id {
    /* Aggregates reduce the values of a bucket. */
    FN_COUNT,
    FN_SUM,
    FN_MEAN,
    FN_SPREAD,
    FN_STDDEV,
    FN_INTEGRAL,
    FN_MEDIAN,
    FN_MODE,
    FN_DISTINCT,
    /* Selectors are aggregates that return rows. */
    FN_PERCENTILE,
    FN_TOP,
    FN_BOTTOM,
    FN_MIN,
    FN_MAX,
    FN_FIRST,
    FN_LAST,
    /* Transformations work on consecutive values. */
    FN_DERIVATIVE,
    FN_DIFFERENCE,
    FN_ELAPSED,
    FN_MOVING_AVERAGE,
    FN_CUMULATIVE_SUM,
    /* Scalar functions work on the values of one row. */
    FN_SCALAR
};

/* The argument after the first. */
enum iql_parameter {
    PARAMETER_NONE,
    PARAMETER_UNIT, /* an optional duration */
    PARAMETER_NUMBER,
    PARAMETER_COUNT,
    PARAMETER_TAGS_AND_COUNT,
    PARAMETER_EXPRESSION
};

struct iql_function {
    const char *name;
    enum iql_function_id id;
    enum series_type result; /* SERIES_NULL: the type of the argument */
    enum iql_parameter parameter;
    unsigned other_types;  /* that it accepts besides numbers, a bit each */
    unsigned rollup_parts; /* that can replace the rows; or 0 */
    bool drops_negative;
    double (*unary)(double);
    double (*binary)(double, double);
};

static inline bool iql_is_aggregate(const struct iql_function *function) {
    return function->id <= FN_LAST;
}

static inline bool iql_is_selector(const struct iql_function *function) {
    return function->id >= FN_PERCENTILE && function->id <= FN_LAST;
}

/* Whether it also reads the bucket before the time range. */
static inline bool iql_looks_back(const struct iql_function *function) {
    return function->id >= FN_DERIVATIVE && function->id <= FN_MOVING_AVERAGE;
}

static inline bool iql_accepts(const struct iql_function *function,
                               enum series_type type) {
    return ((NUMERIC_TYPES | function->other_types) >> type & 1) != 0;
}

/*
 * Sets the function of a call and checks its arguments. False after an error.
 */
bool iql_resolve_call(struct iql_query *query, struct iql_node *call);
/* The last argument of a call; null if it has only one. */
struct series_value iql_parameter(const struct iql_node *call);
const char *iql_type_name(enum series_type type);

/* ==== InfluxQL plan (iql_plan.c) ========================================== */

/* A checked statement whose names are bound to its sources. */

#define IQL_TRANSFORM_MAX 8    /* around one field */
#define IQL_COLUMN_MAX    8192 /* of a statement */
#define IQL_TAG_HINT_MAX  8

/* The slot of `value` in SHOW TAG VALUES has a name that no tag can have. */
#define IQL_LISTED_VALUE ((struct qres_cell){(const uint8_t *)"", 1})

/*
 * An aggregate of a field, transformations of it, or the one inside the others.
 */
struct iql_call {
    const struct iql_node *argument;
    const struct iql_node *aggregate;                     /* or NULL */
    const struct iql_node *transforms[IQL_TRANSFORM_MAX]; /* innermost first */
    unsigned transform_count;
    bool counts_distinct;
    unsigned lookback;       /* buckets before the time range that it reads */
    unsigned accepted_types; /* of the argument, a bit each */
    enum series_type aggregate_type;
    enum series_type type;
    size_t offset; /* of its state in a bucket */
};

struct iql_plan {
    struct iql_query *query;
    struct iql_statement *statement;
    const struct iql_plan *parent; /* of a subquery */
    struct ns_range range;         /* of its own condition */
    struct ns_range widest_range;  /* that it reads */
    struct ns_range
        outer_range; /* of the outermost query; nothing beyond is read */
    struct iql_buckets buckets;
    bool inherits_buckets;
    bool is_descending;
    enum iql_fill fill;

    struct name_table measurements; /* those of subqueries included; sorted */
    struct segment_summary schema;  /* of the sources */
    bool has_time_field;            /* see iql_find_time_field() */
    bool has_subquery;
    bool has_pattern; /* the number of measurements depends on the data */
    struct name_table dimensions; /* the tags of GROUP BY, sorted */

    struct iql_node *columns; /* a list; each has its name in `alias` */
    uint32_t column_count;
    struct qres_cell time_name;
    struct name_table fields; /* number the slots */
    struct name_table tags;
    uint32_t selected_count; /* the later fields are only in the condition */
    ARRAY(struct iql_call) call_list; /* by slot */
    bool has_aggregates;
    bool has_bare_names; /* outside the arguments of calls */
    bool is_selector; /* the only call is a selector, so a row has its time */
    size_t bucket_size;

    struct iql_node *key_condition; /* the terms that use only tags */
    struct iql_node *row_condition;
    struct series_tag tag_hints[IQL_TAG_HINT_MAX]; /* see struct row_request */
    size_t tag_hint_count;
};

static inline size_t iql_call_count(const struct iql_plan *plan) {
    return plan->call_list.count;
}

static inline struct iql_call *iql_calls(const struct iql_plan *plan) {
    return plan->call_list.items;
}

static inline bool iql_has_many_measurements(const struct iql_plan *plan) {
    return plan->has_pattern || plan->measurements.count > 1;
}

/* ---- iql_plan.c --------------------------------------------------------- */

/* Consumes the statement. Returns an allocation of the query, or NULL. */
struct iql_plan *iql_plan(struct iql_query *query,
                          struct iql_statement *statement);
/* Extends a range by some buckets, against the direction of the result. */
struct ns_range iql_look_back(const struct iql_plan *plan,
                              struct ns_range range, unsigned count);
/* The part of an outer query's range that a statement selects. */
struct ns_range iql_own_range(const struct iql_plan *plan,
                              struct ns_range outer);
/* Adds the tags and fields that a measurement has in the range of a plan. */
void iql_add_schema(const struct iql_plan *plan, struct qres_cell measurement,
                    struct segment_summary *schema);
/*
 * The type of a table's timestamp column with that name, or SERIES_NULL. It is
 * not in the schema, so wildcards omit it.
 */
enum series_type iql_find_time_field(struct iql_plan *plan,
                                     struct qres_cell name);
/* The type of a field with values of several types is the first of them. */
enum series_type iql_field_type(const struct segment_summary *schema,
                                struct qres_cell name);

/* ---- iql_columns.c ------------------------------------------------------ */

/* Expands wildcards, and sets `dimensions` and `columns` with their names. */
void iql_plan_columns(struct iql_plan *plan);

/* ---- iql_bind.c --------------------------------------------------------- */

/*
 * Gives slots and types to the columns and the condition, and lists the calls.
 */
void iql_bind(struct iql_plan *plan);

/* ==== InfluxQL aggregate (iql_aggregate.c) ================================ */

/*
 * Reduces the values of one bucket. The result does not depend on the order of
 * the values. A zeroed state is empty. integral() depends on it, and is in
 * "InfluxQL transform".
 */

/* A copy of an input row, with its strings. */
struct iql_row {
    const struct series_value *tags;
    size_t point_count;
    struct series_value fields[];
};

/* Returns NULL after an error. */
struct iql_row *iql_row_copy(const struct iql_plan *plan,
                             const struct iql_scope *scope);
/* Accepts NULL. */
void iql_row_free(struct iql_query *query, struct iql_row *row);

struct iql_point {
    int64_t time_ns;
    struct series_value value;
    struct iql_row *row; /* if the value is a string or its row is selected */
};

ARRAY_STRUCT(iql_points, struct iql_point);

/* A call, and the row that it receives. */
struct iql_input {
    const struct iql_plan *plan;
    const struct iql_call *call;
    const struct iql_scope *scope;
};

/* The state of count(), sum() and mean(). */
struct iql_total {
    uint64_t count;
    struct wide_sum sum;
};

size_t iql_state_size(const struct iql_call *call);
/* The value has one of the accepted types. */
void iql_aggregate_add(const struct iql_input *input, void *state,
                       int64_t time_ns, const struct series_value *value);
/* The same for the rows of a run, where the column has at least one value. */
void iql_aggregate_add_cells(const struct iql_input *input, void *state,
                             const struct series_run *run,
                             const struct run_column *column);
void iql_aggregate_merge(const struct iql_input *input, void *state,
                         const struct hour_rollup *rollup);
/*
 * Appends a struct iql_point for each result, which is valid as long as the
 * state. Only those of selectors have a time.
 */
void iql_aggregate_finish(const struct iql_input *input, void *state,
                          struct iql_points *points);
void iql_aggregate_free(const struct iql_input *input, void *state);

/* ==== InfluxQL catalog (iql_catalog.c) ==================================== */

/*
 * Finds the streams of measurements, and opens them. A measurement is the union
 * of the streams that a statement sees: those of its databases and policies,
 * and the shared one.
 */

struct iql_snapshots {
    struct stream_snapshot *items;
    size_t count;
};

/* Valid until iql_catalog_close(); NULL after an error. */
const struct database_catalog *iql_catalog_databases(struct iql_query *query);
/* That of ON, or else that of the request; "" if there is none. */
const char *iql_catalog_database(const struct iql_query *query,
                                 const struct iql_statement *statement);
bool iql_catalog_is_dropped(const struct database_catalog *databases,
                            const char *name);

/*
 * Finds the streams of the statement's own sources, and adds their measurements
 * to `names`. The functions below require this step of iql_plan(). A statement
 * that deletes fails if it would reach a database that it may not have meant.
 */
void iql_catalog_find(struct iql_query *query, struct iql_statement *statement,
                      struct name_table *names);
/* Adds the stored names of the streams of one measurement. */
void iql_catalog_streams(struct iql_query *query,
                         const struct iql_statement *statement,
                         struct qres_cell measurement,
                         struct name_table *streams);
/* Whether a measurement has rows outside the log. It opens no file. */
bool iql_catalog_has_files(const struct iql_query *query,
                           const struct iql_statement *statement,
                           struct qres_cell measurement);
/* They are valid until the next call. After an error there are none. */
struct iql_snapshots iql_catalog_open(struct iql_query *query,
                                      const struct iql_statement *statement,
                                      struct qres_cell measurement,
                                      struct ns_range range);
void iql_catalog_close(struct iql_query *query);

/* ==== InfluxQL output (iql_output.c) ====================================== */

/* Writes results as InfluxDB's JSON, as CSV or as JSON Lines. */

/* The result of a statement for one measurement. */
struct iql_table {
    struct qres_cell name;          /* may be empty */
    const struct iql_node *columns; /* a list with the names in `alias` */
    const struct iql_plan *plan; /* NULL: the rows have no time and no tags */
    bool is_one_of_many;         /* each line needs the name */
};

/* Zeroed but for the query. */
struct iql_output {
    struct row_sink sink; /* receives the rows of a table, series by series */
    struct iql_query *query;
    struct iql_table table;
    unsigned statement_count;
    bool has_series; /* in this statement */
    bool has_any_series;
    bool is_new_key;       /* no row has followed it yet */
    bool is_skipping;      /* the current series, because of SLIMIT */
    uint64_t series_count; /* of the table */
    struct qres_buffer key;
    struct u32_array types;  /* in the series, by column: a bit for each */
    struct qres_buffer text; /* not yet written */
    size_t statement_start;  /* in `text`; SIZE_MAX once it has been written */
};

void iql_output_begin_statement(struct iql_output *output);
void iql_output_begin_table(struct iql_output *output, struct iql_table table);
/* Ends a table that JSON lists even if it has no rows. */
void iql_output_keep_table(struct iql_output *output);
/* Adds any error. Rows that have not been written yet are dropped then. */
void iql_output_end_statement(struct iql_output *output);
/* Writes the rest, unless there was no statement. */
void iql_output_close(struct iql_output *output);

/* ==== InfluxQL continuous (iql_continuous.c) ============================== */

/* The statements that define continuous queries. Spec: spec/continuous.md 2. */

/* The details of CREATE CONTINUOUS QUERY. DROP has only the first two. */
struct iql_continuous {
    struct qres_cell name;
    const char *database;
    int64_t every_ns; /* 0 if it is not given, as is the next */
    int64_t for_ns;
    struct iql_statement *select;
    struct iql_buckets buckets;
};

/* Parses a stored definition into memory of the query; NULL after an error. */
struct iql_continuous *iql_read_continuous(struct iql_query *query,
                                           const char *text);
/* Reads only its name and database. */
struct iql_continuous iql_identify_continuous(struct iql_query *query,
                                              const char *text);
/* Drops one, or without a name all of a database, and waits for their run. */
void iql_remove_continuous(struct iql_query *query, const char *database,
                           const char *name);

/* For the table of statements. */
void iql_parse_continuous_name(struct iql_lexer *lexer,
                               struct iql_statement *statement);
void iql_parse_continuous(struct iql_lexer *lexer,
                          struct iql_statement *statement);
void iql_create_continuous(struct iql_query *query,
                           struct iql_statement *statement,
                           struct iql_output *output);
void iql_drop_continuous(struct iql_query *query,
                         struct iql_statement *statement,
                         struct iql_output *output);
void iql_show_continuous(struct iql_query *query,
                         struct iql_statement *statement,
                         struct iql_output *output);

/* ==== InfluxQL database (iql_database.c) ================================== */

/*
 * The statements that change databases and retention policies. These are the
 * functions of their rows of struct iql_form.
 */

void iql_parse_create_database(struct iql_lexer *lexer,
                               struct iql_statement *statement);
void iql_parse_drop_database(struct iql_lexer *lexer,
                             struct iql_statement *statement);
void iql_parse_create_policy(struct iql_lexer *lexer,
                             struct iql_statement *statement);
void iql_parse_alter_policy(struct iql_lexer *lexer,
                            struct iql_statement *statement);
void iql_parse_drop_policy(struct iql_lexer *lexer,
                           struct iql_statement *statement);
void iql_change_database(struct iql_query *query,
                         struct iql_statement *statement,
                         struct iql_output *output);

/* ==== InfluxQL delete (iql_delete.c) ====================================== */

/*
 * DELETE, DROP SERIES and DROP MEASUREMENT. These are the functions of struct
 * iql_form.
 */

/* Also for DROP SERIES. */
void iql_parse_delete(struct iql_lexer *lexer, struct iql_statement *statement);
void iql_parse_drop_measurement(struct iql_lexer *lexer,
                                struct iql_statement *statement);
void iql_delete(struct iql_query *query, struct iql_statement *statement,
                struct iql_output *output);
/* The same, but it refuses a condition on time. */
void iql_drop_series(struct iql_query *query, struct iql_statement *statement,
                     struct iql_output *output);

/* ==== InfluxQL transform (iql_transform.c) ================================ */

/* Functions of consecutive values. A zeroed state is empty. */

struct iql_history {
    uint64_t count;
    struct iql_point previous;
    struct wide_sum sum;
    struct ns_range bucket;  /* of integral() */
    struct iql_points areas; /* of integral() */
    ARRAY(double) window;    /* of moving_average() */
};

/*
 * Applies the transformations of a call, with a history for each. Returns false
 * if the point yields no result.
 */
bool iql_transform(const struct iql_input *input, struct iql_history *histories,
                   struct iql_point *point);

/* Points come in ascending order. */
void iql_integral_add(const struct iql_input *input,
                      struct iql_history *history,
                      const struct iql_point *point);
/* Completes history->areas, which has a point for each bucket. */
void iql_integral_finish(const struct iql_input *input,
                         struct iql_history *history);

/* ==== InfluxQL groups (iql_groups.c) ====================================== */

/* Assigns keys to the groups of GROUP BY, and times to buckets. */

/* The state of one call in one group. */
struct iql_progress {
    uint64_t result_count;
    struct series_value previous; /* for fill(previous) */
    struct iql_history
        *histories; /* one per transformation, then the integral */
};

struct iql_group {
    struct qres_cell key; /* with the tags of GROUP BY */
    uint64_t row_count;
    struct iql_row *previous; /* for fill(previous) */
    struct qres_buffer
        buckets; /* each has its range, then the states of the calls */
    size_t bucket_count;
    size_t sorted_count;        /* the first buckets, which are in time order */
    struct name_table unsorted; /* the times of the others */
    size_t current;
    struct ns_range needed; /* set once the buckets suffice for LIMIT */
    struct iql_progress calls[];
};

struct iql_key {
    struct iql_group *group; /* NULL: the condition excludes the key */
    struct series_value *tags;
};

/* Zeroed but for the plan. Part of its memory is allocated from the query. */
struct iql_groups {
    const struct iql_plan *plan;
    struct name_table keys;
    ARRAY(struct iql_key) key_list;
    struct name_table group_keys;
    ARRAY(struct iql_key) group_list; /* the first key of each group */
};

static inline struct iql_group *iql_group_at(const struct iql_groups *groups,
                                             size_t index) {
    return groups->group_list.items[index].group;
}

static inline uint8_t *iql_bucket_at(const struct iql_plan *plan,
                                     const struct iql_group *group,
                                     size_t index) {
    return group->buckets.data + index * plan->bucket_size;
}

static inline struct ns_range iql_bucket_range(const void *bucket) {
    return *(const struct ns_range *)bucket;
}

static inline int64_t iql_bucket_time(const void *bucket) {
    return *(const int64_t *)bucket;
}

/* The group is NULL also after an error. */
struct iql_key iql_groups_find(struct iql_groups *groups, struct qres_cell key);
/* Finds or adds a bucket, which is valid until the next call; or NULL. */
uint8_t *iql_group_bucket(const struct iql_plan *plan, struct iql_group *group,
                          struct ns_range range);
/* Sorts the buckets by time. No more can be added. */
void iql_group_sort(const struct iql_plan *plan, struct iql_group *group);
void iql_groups_free(struct iql_groups *groups);

/* The numbers of some keys in the order of the result's series; or NULL. */
uint32_t *iql_order_series(const struct iql_plan *plan,
                           const struct name_table *keys);

/* ==== InfluxQL into (iql_into.c) ========================================== */

/*
 * Stores the result of a SELECT in a measurement. Spec: spec/continuous.md 1.
 */

/* Sets a missing database and policy to their defaults. Both must exist. */
void iql_complete_place(struct iql_query *query,
                        const struct database_catalog *catalog,
                        struct iql_source *place, const char *database);

/* Returns the number of rows, which are durable unless there is an error. */
uint64_t iql_store_result(struct iql_query *query,
                          struct iql_statement *statement, bool is_continuous);
/* The same, with that number as the answer. */
void iql_select_into(struct iql_query *query, struct iql_statement *statement,
                     struct iql_output *output);

/* ==== InfluxQL select (iql_select.c) ====================================== */

/* Executes a SELECT statement. */

void iql_select(struct iql_query *query, struct iql_statement *statement,
                struct iql_output *output);
/* Passes on the rows of one measurement, in any order unless `is_ordered`. */
void iql_select_rows(const struct iql_plan *plan, struct qres_cell name,
                     struct row_sink *sink, bool is_ordered);

/* ==== InfluxQL show (iql_show.c) ========================================== */

/* Executes the SHOW statements. */

void iql_show(struct iql_query *query, struct iql_statement *statement,
              struct iql_output *output);

/* ==== InfluxQL stage (iql_stage.c) ======================================== */

/*
 * The stage that executes one SELECT for one measurement. Without aggregates,
 * rows pass through it. With them, it collects buckets and emits the result at
 * the end.
 */

struct iql_stage {
    struct row_sink sink;
    const struct iql_plan *plan;
    struct ns_range range;
    unsigned lookback; /* of the aggregates that receive the current pass */
    bool has_one_group;
    bool stops_at_first_row; /* of the periods that it reads */
    struct iql_groups groups;
    struct iql_group *group; /* of the current key */
    struct iql_scope scope;
    uint8_t *bucket; /* of the last row; or NULL */

    struct row_sink *output;
    const struct iql_node **columns; /* [column_count]; NULL yields null */
    uint32_t column_count;
    struct series_value *values;  /* [column_count] */
    struct series_value *results; /* [calls] */
    struct series_value *filled;  /* [fields] */
};

/* ---- iql_stage.c -------------------------------------------------------- */

/*
 * A subquery outputs the columns that `output` requests. False after an error.
 */
bool iql_stage_open(struct iql_stage *stage, const struct iql_plan *plan,
                    const struct row_request *output);
/* Both serve as find_needed(): for first() or last(), and for LIMIT. */
struct ns_range iql_stage_beyond_selected(struct row_sink *sink);
struct ns_range iql_stage_latest_buckets(struct row_sink *sink);
/* The number of fill() in a type; null for any other kind of fill. */
struct series_value iql_fill_constant(const struct iql_plan *plan,
                                      enum series_type type);
/* Sets a result of the next row. NULL means that the call has none. */
void iql_stage_set_result(struct iql_stage *stage, size_t call,
                          const struct series_value *value);
/* Evaluates the columns in the stage's scope, and outputs the row. */
void iql_stage_emit(struct iql_stage *stage, int64_t time_ns);

/* ---- iql_results.c ------------------------------------------------------ */

/* Outputs the aggregates, one group after another. */
void iql_stage_finish(struct iql_stage *stage);

#endif
