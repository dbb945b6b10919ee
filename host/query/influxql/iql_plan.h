/*
 * iql_plan.h: a checked statement whose names are bound to its sources.
 *
 * Module: query/influxql.
 */
#ifndef QRES_IQL_PLAN_H
#define QRES_IQL_PLAN_H

#include "iql_functions.h"
#include "iql_time.h"
#include "segment_summary.h"

#define IQL_TRANSFORM_MAX 8    /* around one field */
#define IQL_COLUMN_MAX    8192 /* of a statement */
#define IQL_TAG_HINT_MAX  8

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

#endif
