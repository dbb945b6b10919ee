/*
 * iql_plan.c: finds the sources, range and buckets of a statement, and checks
 * it.
 *
 * Module: query/influxql.
 */
#include "query_influxql_private.h"
#include "stream_snapshot.h"

static void release_plan(void *memory) {
    struct iql_plan *plan = memory;

    name_table_free(&plan->measurements);
    summary_free(&plan->schema);
    name_table_free(&plan->dimensions);
    name_table_free(&plan->fields);
    name_table_free(&plan->tags);
    ARRAY_FREE(&plan->call_list);
}

enum series_type iql_field_type(const struct segment_summary *schema,
                                struct qres_cell name) {
    uint32_t field = name_table_find(&schema->fields, name);

    for (unsigned type = SERIES_FLOAT;
         field != NAME_NONE && type < SERIES_TYPE_COUNT; type++) {
        if (summary_field(schema, field)->counts[type] != 0) {
            return (enum series_type)type;
        }
    }
    return SERIES_NULL;
}

struct ns_range iql_look_back(const struct iql_plan *plan,
                              struct ns_range range, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        if (plan->is_descending) {
            range.last = ns_add(range.last, plan->buckets.interval_ns);
        } else {
            range.first = ns_add(range.first, -plan->buckets.interval_ns);
        }
    }
    return range;
}

struct ns_range iql_own_range(const struct iql_plan *plan,
                              struct ns_range outer) {
    struct ns_range range = ns_range_clip(plan->range, outer);

    if (plan->buckets.interval_ns != 0 && range.last == INT64_MAX) {
        range.last = plan->query->request->now_ns;
    }
    return range;
}

static void plan_buckets(struct iql_plan *plan) {
    plan->buckets.zone = plan->statement->zone;
    for (const struct iql_node *node = plan->statement->dimensions;
         node != NULL; node = node->next) {
        bool is_time = (node->kind == IQL_CALL || node->kind == IQL_NAME) &&
                       scalar_is_word(node->name, "time");

        if (is_time) {
            iql_set_buckets(plan->query, &plan->buckets, node);
        } else if (node->kind != IQL_NAME && node->kind != IQL_WILDCARD &&
                   node->kind != IQL_REGEX) {
            iql_fail(plan->query, "GROUP BY accepts only tags and time()");
        }
    }
    if (plan->parent != NULL && plan->buckets.interval_ns == 0) {
        plan->inherits_buckets = true;
        plan->buckets.interval_ns = plan->parent->buckets.interval_ns;
        plan->buckets.offset_ns = plan->parent->buckets.offset_ns;
    }
}

static void plan_order(struct iql_plan *plan) {
    const struct iql_statement *statement = plan->statement;

    plan->fill = statement->fill;
    plan->is_descending = statement->is_descending;
    if (plan->parent == NULL) {
        return;
    }
    plan->fill = plan->fill == FILL_NULL ? FILL_NONE : plan->fill;
    plan->is_descending = plan->parent->is_descending;
    if (statement->has_order &&
        statement->is_descending != plan->is_descending) {
        iql_fail(plan->query,
                 "a subquery must have the same ORDER BY as the outer query");
    }
    if (statement->series.count != 0 || statement->series.offset != 0) {
        iql_fail(plan->query,
                 "unsupported clause SLIMIT or SOFFSET in a subquery");
    }
}

static void check_call(struct iql_plan *plan, const struct iql_call *call) {
    const struct iql_function *function =
        (call->aggregate != NULL ? call->aggregate : call->transforms[0])
            ->function;
    bool has_buckets = plan->buckets.interval_ns != 0;
    bool has_many_rows =
        function->id == FN_TOP || function->id == FN_BOTTOM ||
        (function->id == FN_DISTINCT && !call->counts_distinct);

    if (call->aggregate == NULL &&
        (plan->has_aggregates || (has_buckets && !plan->inherits_buckets))) {
        iql_fail(plan->query,
                 "%s() requires an aggregate here, as in %s(mean(value))",
                 function->name, function->name);
    } else if (call->aggregate != NULL && call->transform_count != 0 &&
               !has_buckets) {
        iql_fail(plan->query, "%s() of an aggregate requires GROUP BY time()",
                 call->transforms[0]->function->name);
    } else if (has_many_rows &&
               (iql_call_count(plan) > 1 || call->transform_count != 0)) {
        iql_fail(plan->query, "%s() cannot be combined with other functions",
                 function->name);
    }
}

/* Whether a call selects the same row as the first one. */
static bool repeats_selector(const struct iql_call *call,
                             const struct iql_call *first) {
    return call->transform_count == 0 &&
           iql_is_selector(call->aggregate->function) &&
           (call == first ||
            (call->aggregate->function == first->aggregate->function &&
             call->argument->next == NULL &&
             call->argument->kind == first->argument->kind &&
             call->argument->slot == first->argument->slot));
}

static void plan_calls(struct iql_plan *plan) {
    enum iql_fill fill = plan->statement->fill;

    plan->bucket_size = sizeof(struct ns_range);
    for (size_t i = 0; i < iql_call_count(plan); i++) {
        struct iql_call *call = &iql_calls(plan)[i];

        check_call(plan, call);
        plan->is_selector = (i == 0 || plan->is_selector) &&
                            repeats_selector(call, iql_calls(plan));
        call->offset = plan->bucket_size;
        plan->bucket_size += call->aggregate == NULL ? 0 : iql_state_size(call);
    }
    if (iql_call_count(plan) != 0) {
        if (plan->has_bare_names && !plan->is_selector) {
            iql_fail(plan->query, "mixing aggregate and non-aggregate queries "
                                  "is not supported; only a single "
                                  "selector, such as last(), can be combined "
                                  "with fields and tags");
        }
    } else if (plan->column_count == 0) {
        return;
    } else if (plan->buckets.interval_ns != 0 && !plan->inherits_buckets) {
        iql_fail(plan->query,
                 "GROUP BY time() requires an aggregate, such as mean()");
    } else if (fill == FILL_NONE || fill == FILL_LINEAR) {
        iql_fail(plan->query, "fill(%s) requires an aggregate, such as mean()",
                 fill == FILL_NONE ? "none" : "linear");
    }
}

/* ---- sources ------------------------------------------------------------ */

static void add_subquery(struct iql_plan *plan,
                         const struct iql_plan *subquery) {
    plan->has_subquery = true;
    plan->has_pattern |= subquery->has_pattern;
    iql_add_names(plan->query, &plan->measurements, &subquery->measurements);
    iql_add_names(plan->query, &plan->schema.tags, &subquery->dimensions);
    for (const struct iql_node *column = subquery->columns; column != NULL;
         column = column->next) {
        uint32_t field = summary_add_field(&plan->schema, column->alias);

        if (iql_check(plan->query,
                      field == NAME_NONE ? QRES_E_MEMORY : QRES_OK)) {
            summary_field(&plan->schema, field)->counts[column->type]++;
        }
    }
}

void iql_add_schema(const struct iql_plan *plan, struct qres_cell measurement,
                    struct segment_summary *schema) {
    const struct iql_snapshots snapshots = iql_catalog_open(
        plan->query, plan->statement, measurement, plan->widest_range);

    for (size_t i = 0; i < snapshots.count; i++) {
        (void)iql_check(plan->query, summary_add_summary(
                                         schema, &snapshots.items[i].schema));
    }
}

enum series_type iql_find_time_field(struct iql_plan *plan,
                                     struct qres_cell name) {
    enum series_type type = SERIES_NULL;

    for (uint32_t i = 0; i < plan->measurements.count && type == SERIES_NULL;
         i++) {
        const struct iql_snapshots snapshots = iql_catalog_open(
            plan->query, plan->statement, name_table_at(&plan->measurements, i),
            plan->widest_range);

        for (size_t k = 0; k < snapshots.count && type == SERIES_NULL; k++) {
            type = stream_snapshot_time_type(&snapshots.items[k], name);
        }
    }
    plan->has_time_field |= type != SERIES_NULL;
    return type;
}

static void add_measurements(struct iql_plan *plan) {
    struct iql_statement *statement = plan->statement;

    plan->has_pattern = statement->sources == NULL;
    for (const struct iql_source *source = statement->sources; source != NULL;
         source = source->next) {
        plan->has_pattern |= source->measurement != NULL &&
                             source->measurement->kind == IQL_REGEX;
    }
    iql_catalog_find(plan->query, statement, &plan->measurements);
    for (uint32_t i = 0;
         i < plan->measurements.count && statement->kind == IQL_SELECT; i++) {
        iql_add_schema(plan, name_table_at(&plan->measurements, i),
                       &plan->schema);
    }
}

static unsigned larger(unsigned a, unsigned b) {
    return a > b ? a : b;
}

/* NOLINTBEGIN(misc-no-recursion): bounded by the limits of iql_syntax.h */

/*
 * Resolves the calls in a list, and returns the most buckets that one reads
 * back.
 */
static unsigned resolve_calls(struct iql_query *query, struct iql_node *node) {
    unsigned most = 0;

    for (; node != NULL; node = node->next) {
        unsigned left = resolve_calls(query, node->left);
        unsigned right = resolve_calls(query, node->right);

        if (node->kind == IQL_CALL && iql_resolve_call(query, node)) {
            left += iql_looks_back(node->function);
        }
        most = larger(most, larger(left, right));
    }
    return most;
}

/* InfluxDB allows one earlier bucket, or as many as a moving average has. */
static unsigned count_allowed_buckets(const struct iql_node *node) {
    unsigned most = 0;

    for (; node != NULL; node = node->next) {
        enum iql_function_id id =
            node->kind == IQL_CALL ? node->function->id : FN_SCALAR;
        uint64_t own = id == FN_MOVING_AVERAGE
                           ? iql_parameter(node).natural
                           : id > FN_LAST && id != FN_SCALAR;

        most = larger(most, own < IQL_TRANSFORM_MAX ? (unsigned)own
                                                    : IQL_TRANSFORM_MAX);
        most = larger(most, count_allowed_buckets(node->left));
        most = larger(most, count_allowed_buckets(node->right));
    }
    return most;
}

static void plan_ranges(struct iql_plan *plan, unsigned lookback) {
    const struct iql_plan *parent = plan->parent;
    struct ns_range own =
        iql_own_range(plan, parent == NULL ? ALL_TIME : parent->widest_range);

    plan->outer_range =
        parent != NULL
            ? parent->outer_range
            : iql_look_back(plan, own,
                            count_allowed_buckets(plan->statement->fields));
    plan->widest_range =
        ns_range_clip(iql_look_back(plan, own, lookback), plan->outer_range);
}

static struct iql_plan *plan_statement(struct iql_query *query,
                                       struct iql_statement *statement,
                                       const struct iql_plan *parent) {
    struct iql_plan *plan = iql_allocate(query, sizeof *plan, release_plan);
    unsigned lookback = resolve_calls(query, statement->fields);

    if (plan == NULL) {
        return NULL;
    }
    *plan = (struct iql_plan){.query = query,
                              .statement = statement,
                              .parent = parent,
                              .range = iql_take_time_range(query, statement)};
    (void)resolve_calls(query, statement->condition);
    plan_order(plan);
    plan_buckets(plan);
    if (!iql_is_ok(query)) {
        return NULL;
    }
    plan_ranges(plan, lookback);
    add_measurements(plan);
    for (struct iql_source *source = statement->sources; source != NULL;
         source = source->next) {
        if (source->subquery != NULL &&
            (source->plan = plan_statement(query, source->subquery, plan)) !=
                NULL) {
            add_subquery(plan, source->plan);
        }
    }
    iql_sort_names(query, &plan->measurements);
    if (statement->kind == IQL_SELECT && iql_is_ok(query)) {
        iql_plan_columns(plan);
    }
    iql_bind(plan);
    if (iql_is_ok(query)) {
        plan_calls(plan);
    }
    return iql_is_ok(query) ? plan : NULL;
}

/* NOLINTEND(misc-no-recursion) */

struct iql_plan *iql_plan(struct iql_query *query,
                          struct iql_statement *statement) {
    return plan_statement(query, statement, NULL);
}
