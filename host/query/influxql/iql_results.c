/*
 * iql_results.c: turns the buckets of each group into rows.
 *
 * Module: query/influxql. Each call yields a list of points, which is filled,
 * transformed and limited. The lists are then joined by time.
 */
#include "query_influxql_private.h"
#include "series_run.h"

struct result_list {
    struct iql_points points;
    size_t next;
};

/* Lists the points of the buckets that have any, in ascending order. */
static void collect(const struct iql_stage *stage, size_t index,
                    struct iql_points *points) {
    const struct iql_plan *plan = stage->plan;
    const struct iql_input input = {.plan = plan,
                                    .call = &iql_calls(plan)[index]};
    enum iql_function_id id = input.call->aggregate->function->id;
    bool has_buckets = plan->buckets.interval_ns != 0;
    bool keeps_time =
        id == FN_TOP || id == FN_BOTTOM || (plan->is_selector && !has_buckets);
    int64_t start_ns = stage->range.first == INT64_MIN ? 0 : stage->range.first;

    if (id == FN_INTEGRAL) {
        struct iql_history *history =
            &stage->group->calls[index].histories[input.call->transform_count];

        iql_integral_finish(&input, history);
        /* InfluxDB gives the integral of floats the time 0. */
        if (!has_buckets && history->areas.count != 0) {
            history->areas.items->time_ns =
                input.call->argument->type == SERIES_FLOAT ? 0 : start_ns;
        }
        (void)iql_check(plan->query, ARRAY_APPEND(points, history->areas.items,
                                                  history->areas.count));
        return;
    }
    for (size_t i = 0; i < stage->group->bucket_count; i++) {
        uint8_t *bucket = iql_bucket_at(plan, stage->group, i);
        size_t at = points->count;

        iql_aggregate_finish(&input, bucket + input.call->offset, points);
        for (; !keeps_time && at < points->count; at++) {
            points->items[at].time_ns =
                has_buckets ? iql_bucket_time(bucket) : start_ns;
        }
    }
}

/* ---- fill() ------------------------------------------------------------- */

static bool is_filled(const struct iql_plan *plan,
                      const struct iql_call *call) {
    enum iql_function_id id = call->aggregate->function->id;

    return plan->buckets.interval_ns != 0 && plan->fill != FILL_NONE &&
           id != FN_INTEGRAL && id != FN_TOP && id != FN_BOTTOM &&
           (id != FN_DISTINCT || call->counts_distinct);
}

/* Interpolates by the numbers of the buckets, whatever their lengths. */
static struct series_value interpolate(const struct iql_input *input,
                                       const struct iql_point *from,
                                       const struct iql_point *to,
                                       int64_t time_ns) {
    int64_t interval = input->plan->buckets.interval_ns;
    int64_t first = from->time_ns / interval;
    int64_t width = ns_add(to->time_ns / interval, -first);
    int64_t position = ns_add(time_ns / interval, -first);
    double start = value_to_real(&from->value);

    if (!value_is_number(&from->value) || !value_is_number(&to->value) ||
        width == 0) {
        return NULL_VALUE;
    }
    return iql_convert(value_of_real((value_to_real(&to->value) - start) /
                                         (double)width * (double)position +
                                     start),
                       input->call->aggregate_type);
}

/* The value of an empty bucket before the point `next`. */
static struct series_value fill_value(const struct iql_input *input,
                                      const struct iql_points *points,
                                      size_t next, int64_t time_ns) {
    const struct iql_plan *plan = input->plan;
    const struct iql_point *earlier =
        next == 0 ? NULL : &points->items[next - 1];
    const struct iql_point *later =
        next == points->count ? NULL : &points->items[next];
    const struct iql_point *previous = plan->is_descending ? later : earlier;

    switch (plan->fill) {
    case FILL_NUMBER:
        return iql_fill_constant(plan, input->call->aggregate_type);
    case FILL_PREVIOUS:
        return previous == NULL ? NULL_VALUE : previous->value;
    case FILL_LINEAR:
        return earlier == NULL || later == NULL
                   ? NULL_VALUE
                   : interpolate(input, previous,
                                 plan->is_descending ? earlier : later,
                                 time_ns);
    case FILL_NULL:
    case FILL_NONE:
    default:
        return input->call->aggregate->function->id == FN_COUNT ||
                       input->call->counts_distinct
                   ? value_of_integer(0)
                   : NULL_VALUE;
    }
}

/* Without a lower bound, the buckets begin with the first point. */
static void fill(const struct iql_input *input, struct ns_range range,
                 struct iql_points *points) {
    const struct iql_plan *plan = input->plan;
    const struct iql_point *known = points->items;
    struct ns_range bucket =
        iql_bucket(&plan->buckets,
                   range.first == INT64_MIN ? known->time_ns : range.first);
    bool has_bucket = bucket.first <= range.last;
    uint64_t total = has_bucket
                         ? ((uint64_t)range.last - (uint64_t)bucket.first) /
                               (uint64_t)plan->buckets.interval_ns
                         : 0;
    size_t count = points->count;
    struct iql_points filled = {0};
    size_t next = 0;

    (void)iql_add_points(plan->query, total > count ? total - count : 0);
    while ((has_bucket || next < count) && iql_is_ok(plan->query)) {
        struct iql_point point = {.time_ns = bucket.first};

        if (next < count &&
            (!has_bucket || known[next].time_ns <= bucket.first)) {
            point = known[next++];
        } else {
            point.value = fill_value(input, points, next, bucket.first);
        }
        (void)iql_check(plan->query, ARRAY_PUSH(&filled, point));
        if (has_bucket && point.time_ns == bucket.first) {
            has_bucket = bucket.last < range.last;
            bucket = iql_bucket(&plan->buckets, ns_add(bucket.last, 1));
        }
    }
    ARRAY_FREE(points);
    *points = filled;
}

/* ---- rows --------------------------------------------------------------- */

static void reverse(struct iql_point *points, size_t count) {
    for (size_t i = 0; i < count / 2; i++) {
        struct iql_point first = points[i];

        points[i] = points[count - 1 - i];
        points[count - 1 - i] = first;
    }
}

static void compute_list(const struct iql_stage *stage, size_t index,
                         struct iql_points *points) {
    const struct iql_plan *plan = stage->plan;
    const struct iql_input input = {.plan = plan,
                                    .call = &iql_calls(plan)[index]};
    struct iql_progress *progress = &stage->group->calls[index];
    size_t kept = 0;

    points->count = 0;
    collect(stage, index, points);
    if (points->count != 0 && is_filled(plan, input.call)) {
        fill(&input, iql_look_back(plan, stage->range, input.call->lookback),
             points);
    }
    if (plan->is_descending) {
        reverse(points->items, points->count);
    }
    for (size_t i = 0; i < points->count; i++) {
        struct iql_point *point = &points->items[i];

        if (iql_transform(&input, progress->histories, point) &&
            iql_limit_has(plan->statement->rows, progress->result_count++)) {
            points->items[kept++] = *point;
        }
    }
    points->count = kept;
}

static const struct iql_point *peek(const struct result_list *list) {
    return list->next < list->points.count ? &list->points.items[list->next]
                                           : NULL;
}

/* `nulls` stands for the fields and tags of a bucket that selected no row. */
static bool emit_next(struct iql_stage *stage, struct result_list *lists,
                      const struct series_value *nulls) {
    const struct iql_plan *plan = stage->plan;
    const struct iql_point *first = NULL;

    for (size_t i = 0; i < iql_call_count(plan); i++) {
        const struct iql_point *point = peek(&lists[i]);

        if (point != NULL &&
            (first == NULL ||
             (point->time_ns > first->time_ns) == plan->is_descending)) {
            first = point;
        }
    }
    if (first == NULL) {
        return false;
    }
    for (size_t i = 0; i < iql_call_count(plan); i++) {
        const struct iql_point *point = peek(&lists[i]);
        bool is_due = point != NULL && point->time_ns == first->time_ns;

        iql_stage_set_result(stage, i, is_due ? &point->value : NULL);
        lists[i].next += is_due;
    }
    stage->scope.fields = first->row == NULL ? nulls : first->row->fields;
    stage->scope.tags = first->row != NULL ? first->row->tags
                        : stage->group->previous != NULL
                            ? stage->group->previous->tags
                            : nulls;
    iql_stage_emit(stage, first->time_ns);
    return iql_check(plan->query, query_control_step(&plan->query->control));
}

void iql_stage_finish(struct iql_stage *stage) {
    const struct iql_plan *plan = stage->plan;
    struct iql_query *query = plan->query;
    size_t count = iql_call_count(plan);
    const uint32_t *order = iql_order_series(plan, &stage->groups.group_keys);
    struct result_list *lists =
        iql_allocate(query, count * sizeof *lists, NULL);
    const struct series_value *nulls = iql_allocate(
        query, ((size_t)plan->fields.count + plan->tags.count) * sizeof *nulls,
        NULL);

    if (order == NULL || lists == NULL) {
        return;
    }
    for (uint32_t i = 0; i < stage->groups.group_keys.count && iql_is_ok(query);
         i++) {
        bool has_more = false;

        stage->group = iql_group_at(&stage->groups, order[i]);
        iql_group_sort(plan, stage->group);
        (void)iql_check(query, stage->output->select_key(stage->output,
                                                         stage->group->key,
                                                         &has_more));
        for (size_t k = 0; has_more && k < count; k++) {
            lists[k].next = 0;
            compute_list(stage, k, &lists[k].points);
        }
        while (has_more && iql_is_ok(query)) {
            has_more = emit_next(stage, lists, nulls);
        }
    }
    for (size_t i = 0; i < count; i++) {
        ARRAY_FREE(&lists[i].points);
    }
}
