/*
 * iql_aggregate.c: reduces the values of one bucket.
 *
 * Module: query/influxql.
 */
#include "hour_rollup.h"
#include "query_influxql_private.h"
#include "series_run.h"

#include <math.h>
#include <stdlib.h>

#define COMPACTION_MIN 64 /* points */

/* stddev(), by Welford's method. */
struct moments {
    uint64_t count;
    double mean;
    double squares;
};

/* spread(). */
struct extremes {
    struct series_value min;
    struct series_value max;
};

/* The functions from median() to bottom(). Other selectors have one point. */
struct point_list {
    struct iql_points points;
    uint64_t compacted_count;
};

static enum iql_function_id id_of(const struct iql_call *call) {
    return call->aggregate->function->id;
}

static bool has_list(const struct iql_call *call) {
    return id_of(call) >= FN_MEDIAN && id_of(call) <= FN_BOTTOM;
}

size_t iql_state_size(const struct iql_call *call) {
    enum iql_function_id id = id_of(call);

    return id <= FN_MEAN       ? sizeof(struct iql_total)
           : id == FN_SPREAD   ? sizeof(struct extremes)
           : id == FN_STDDEV   ? sizeof(struct moments)
           : id == FN_INTEGRAL ? 0
           : has_list(call)    ? sizeof(struct point_list)
                               : sizeof(struct iql_point);
}

/* ---- points ------------------------------------------------------------- */

struct iql_row *iql_row_copy(const struct iql_plan *plan,
                             const struct iql_scope *scope) {
    size_t size = sizeof(struct iql_row) +
                  values_size(scope->fields, plan->selected_count);
    size_t point_count = size / IQL_POINT_SIZE + 1;
    struct iql_row *row =
        iql_add_points(plan->query, point_count) ? malloc(size) : NULL;

    if (row == NULL) {
        (void)iql_check(plan->query, QRES_E_MEMORY);
        return NULL;
    }
    row->tags = scope->tags;
    row->point_count = point_count;
    values_copy(scope->fields, plan->selected_count, row->fields);
    return row;
}

void iql_row_free(struct iql_query *query, struct iql_row *row) {
    if (row != NULL) {
        query->point_count -= row->point_count;
        free(row);
    }
}

static struct series_value evaluate_in(const struct iql_row *row,
                                       const struct iql_node *name) {
    return iql_evaluate(
        &(struct iql_scope){.fields = row->fields, .tags = row->tags}, name);
}

/* Replaces a point with one that outlives the input row. */
static void keep_point(const struct iql_input *input, struct iql_point *kept,
                       const struct iql_point *point) {
    iql_row_free(input->plan->query, kept->row);
    *kept = *point;
    if (input->plan->has_bare_names || point->value.type == SERIES_STRING) {
        kept->row = iql_row_copy(input->plan, input->scope);
        kept->value = kept->row == NULL
                          ? NULL_VALUE
                          : evaluate_in(kept->row, input->call->argument);
    }
}

static int compare_times(const struct iql_point *a, const struct iql_point *b) {
    return (a->time_ns > b->time_ns) - (a->time_ns < b->time_ns);
}

static int lowest_first(const void *left, const void *right) {
    const struct iql_point *a = left;
    const struct iql_point *b = right;
    int order = value_compare(&a->value, &b->value);

    return order != 0 ? order : compare_times(a, b);
}

static int earliest_first(const void *left, const void *right) {
    int order = compare_times(left, right);

    return order != 0 ? order : lowest_first(left, right);
}

static int earliest_and_highest_first(const void *left, const void *right) {
    int order = compare_times(left, right);

    return order != 0 ? order : -lowest_first(left, right);
}

/* Whether a selector prefers `a`. Ties are broken as in InfluxDB. */
static bool is_preferred(enum iql_function_id id, const struct iql_point *a,
                         const struct iql_point *b) {
    int times = compare_times(a, b);
    int values;

    if (id >= FN_FIRST && times != 0) {
        return (times < 0) == (id == FN_FIRST);
    }
    values = value_compare(&a->value, &b->value);
    if (id == FN_MIN || id == FN_BOTTOM ||
        (id == FN_FIRST && a->value.type == SERIES_BOOLEAN)) {
        values = -values;
    }
    return values > 0 || (values == 0 && times < 0);
}

/* ---- lists -------------------------------------------------------------- */

static struct iql_point *add_point(struct iql_query *query,
                                   struct point_list *list) {
    return iql_add_points(query, 1) &&
                   iql_check(query,
                             ARRAY_PUSH(&list->points, (struct iql_point){0}))
               ? &list->points.items[list->points.count - 1]
               : NULL;
}

/* Keeps the earliest point with each value. */
static void remove_repeats(struct iql_query *query, struct point_list *list) {
    struct iql_point *points = list->points.items;
    size_t kept = 1;

    qsort(points, list->points.count, sizeof *points, lowest_first);
    for (size_t i = 1; i < list->points.count; i++) {
        if (value_compare(&points[i].value, &points[kept - 1].value) != 0) {
            points[kept++] = points[i];
        } else {
            iql_row_free(query, points[i].row);
            query->point_count--;
        }
    }
    list->points.count = kept;
    list->compacted_count = kept;
}

/* Whether the input has the same values as a row for the tags of top(). */
static bool has_same_tags(const struct iql_input *input,
                          const struct iql_row *row) {
    for (const struct iql_node *tag = input->call->argument->next;
         tag->next != NULL; tag = tag->next) {
        const struct series_value a = iql_evaluate(input->scope, tag);
        const struct series_value b = evaluate_in(row, tag);

        if (value_compare(&a, &b) != 0) {
            return false;
        }
    }
    return true;
}

/*
 * The list has the best points, best first, and one at most for each tag value.
 */
static void add_ranked(const struct iql_input *input, struct point_list *list,
                       const struct iql_point *point) {
    enum iql_function_id id = id_of(input->call);
    size_t count = list->points.count;
    bool is_full = count == iql_parameter(input->call->aggregate).natural;
    size_t at = input->call->argument->next->next != NULL ? 0 : count;
    struct iql_point *points = list->points.items;
    struct iql_point kept;

    if (is_full && !is_preferred(id, point, &points[count - 1])) {
        return;
    }
    while (at < count && !has_same_tags(input, points[at].row)) {
        at++;
    }
    at -= at == count && is_full;
    if (at < count ? !is_preferred(id, point, &points[at])
                   : add_point(input->plan->query, list) == NULL) {
        return;
    }
    points = list->points.items;
    kept = points[at];
    keep_point(input, &kept, point);
    for (; at != 0 && is_preferred(id, &kept, &points[at - 1]); at--) {
        points[at] = points[at - 1];
    }
    points[at] = kept;
}

static void add_listed(const struct iql_input *input, struct point_list *list,
                       const struct iql_point *point) {
    struct iql_point *added = add_point(input->plan->query, list);

    if (added == NULL) {
        return;
    }
    keep_point(input, added, point);
    if (id_of(input->call) == FN_DISTINCT &&
        list->points.count > 2 * list->compacted_count + COMPACTION_MIN) {
        remove_repeats(input->plan->query, list);
    }
}

/*
 * The most frequent value of a sorted list. Among repeated ones, the earliest.
 */
static size_t find_mode(const struct iql_point *points, size_t count) {
    size_t best = 0;
    size_t best_count = 1;

    for (size_t first = 0, end = 1; first < count; first = end++) {
        while (end < count &&
               value_compare(&points[first].value, &points[end].value) == 0) {
            end++;
        }
        if (end - first > best_count ||
            (end - first == best_count && best_count > 1 &&
             points[first].time_ns < points[best].time_ns)) {
            best = first;
            best_count = end - first;
        }
    }
    return best;
}

/* Returns how many results are at the start of a list that is not empty. */
static size_t finish_list(const struct iql_input *input,
                          struct point_list *list, struct iql_point *result) {
    const struct series_value parameter = iql_parameter(input->call->aggregate);
    enum iql_function_id id = id_of(input->call);
    struct iql_point *points = list->points.items;
    size_t count = list->points.count;

    if (id == FN_DISTINCT) {
        remove_repeats(input->plan->query, list);
        count = list->points.count;
    }
    if (input->call->counts_distinct) {
        result->value = value_of_integer((int64_t)count);
        return 0;
    }
    if (id == FN_DISTINCT || id == FN_TOP || id == FN_BOTTOM) {
        qsort(points, count, sizeof *points,
              id == FN_TOP ? earliest_and_highest_first : earliest_first);
        return count;
    }
    qsort(points, count, sizeof *points, lowest_first);
    if (id == FN_MEDIAN) {
        double low = value_to_real(&points[(count - 1) / 2].value);

        result->value = value_of_real(
            low + (value_to_real(&points[count / 2].value) - low) / 2);
    } else if (id == FN_MODE) {
        *result = points[find_mode(points, count)];
    } else {
        double rank =
            floor((double)count * value_to_real(&parameter) / 100 + 0.5);

        if (rank >= 1 && rank <= (double)count) {
            *result = points[(size_t)rank - 1];
        }
    }
    return 0;
}

/* ---- all aggregates ----------------------------------------------------- */

static void add_moment(struct moments *moments, double value) {
    double deviation = value - moments->mean;

    moments->mean += deviation / (double)++moments->count;
    moments->squares += deviation * (value - moments->mean);
}

static void add_extreme(struct extremes *extremes,
                        const struct series_value *value) {
    if (extremes->min.type == SERIES_NULL ||
        value_compare(value, &extremes->min) < 0) {
        extremes->min = *value;
    }
    if (value_compare(value, &extremes->max) > 0) {
        extremes->max = *value;
    }
}

static void select_point(const struct iql_input *input, void *state,
                         const struct iql_point *point) {
    enum iql_function_id id = id_of(input->call);
    struct iql_point *selected = state;

    if (id == FN_TOP || id == FN_BOTTOM) {
        add_ranked(input, state, point);
    } else if (has_list(input->call)) {
        add_listed(input, state, point);
    } else if (selected->value.type == SERIES_NULL ||
               is_preferred(id, point, selected)) {
        keep_point(input, selected, point);
    }
}

void iql_aggregate_add(const struct iql_input *input, void *state,
                       int64_t time_ns, const struct series_value *value) {
    enum iql_function_id id = id_of(input->call);

    if (id <= FN_MEAN) {
        struct iql_total *total = state;

        total->count++;
        if (id != FN_COUNT) {
            wide_sum_add(&total->sum, value);
        }
    } else if (id == FN_SPREAD) {
        add_extreme(state, value);
    } else if (id == FN_STDDEV) {
        add_moment(state, value_to_real(value));
    } else {
        select_point(input, state, &(struct iql_point){time_ns, *value, NULL});
    }
}

void iql_aggregate_add_cells(const struct iql_input *input, void *state,
                             const struct series_run *run,
                             const struct run_column *column) {
    enum iql_function_id id = id_of(input->call);
    size_t row = run->first;
    size_t end = run->end;

    if (id <= FN_MEAN) {
        struct iql_total *total = state;

        total->count +=
            cells_total(column, row, end, id == FN_COUNT ? NULL : &total->sum);
        return;
    }
    if ((id == FN_MIN || id == FN_MAX) && column->type != SERIES_BOOLEAN) {
        row = cells_extreme(column, run->times_ns, row, end, id == FN_MAX);
        end = row + 1;
    }
    for (; row < end && iql_is_ok(input->plan->query); row++) {
        if (column->marks[row] != 0) {
            const struct series_value value = run_value(column, row);

            iql_aggregate_add(input, state, run->times_ns[row], &value);
        }
    }
}

void iql_aggregate_merge(const struct iql_input *input, void *state,
                         const struct hour_rollup *rollup) {
    enum iql_function_id id = id_of(input->call);

    if (id <= FN_MEAN) {
        struct iql_total *total = state;

        total->count +=
            rollup->count +
            (id == FN_COUNT ? rollup->boolean_count + rollup->string_count : 0);
        wide_sum_add_real(&total->sum, rollup->sum.high);
        wide_sum_add_real(&total->sum, rollup->sum.low);
        return;
    }
    if (id != FN_MAX && rollup->min.type != SERIES_NULL) {
        iql_aggregate_add(input, state, 0, &rollup->min);
    }
    if (id != FN_MIN && rollup->max.type != SERIES_NULL) {
        iql_aggregate_add(input, state, 0, &rollup->max);
    }
}

static struct series_value finish_total(const struct iql_call *call,
                                        const struct iql_total *total) {
    if (id_of(call) == FN_COUNT) {
        return value_of_integer((int64_t)total->count);
    }
    if (id_of(call) == FN_MEAN) {
        return value_of_real(wide_sum_real(&total->sum) / (double)total->count);
    }
    return call->aggregate_type == SERIES_INTEGER ||
                   call->aggregate_type == SERIES_UNSIGNED
               ? wide_sum_integer(&total->sum)
               : value_of_real(wide_sum_real(&total->sum));
}

void iql_aggregate_finish(const struct iql_input *input, void *state,
                          struct iql_points *points) {
    enum iql_function_id id = id_of(input->call);
    struct iql_point result = {0};
    const struct iql_point *results = &result;
    size_t count = 0;

    if (id <= FN_MEAN) {
        count = ((struct iql_total *)state)->count != 0;
        result.value =
            count == 0 ? NULL_VALUE : finish_total(input->call, state);
    } else if (id == FN_SPREAD) {
        const struct extremes *extremes = state;

        result.value =
            iql_calculate(IQL_SUBTRACT, &extremes->max, &extremes->min);
    } else if (id == FN_STDDEV) {
        const struct moments *moments = state;

        count = moments->count != 0;
        if (moments->count > 1) {
            result.value = value_of_real(
                sqrt(moments->squares / (double)(moments->count - 1)));
        }
    } else if (!has_list(input->call)) {
        result = *(struct iql_point *)state;
    } else {
        struct point_list *list = state;

        count = list->points.count != 0 ? finish_list(input, list, &result) : 0;
        results = count != 0 ? list->points.items : &result;
    }
    count = result.value.type != SERIES_NULL ? 1 : count;
    (void)iql_check(input->plan->query, ARRAY_APPEND(points, results, count));
}

void iql_aggregate_free(const struct iql_input *input, void *state) {
    if (has_list(input->call)) {
        struct point_list *list = state;

        for (size_t i = 0; i < list->points.count; i++) {
            iql_row_free(input->plan->query, list->points.items[i].row);
        }
        ARRAY_FREE(&list->points);
    } else if (id_of(input->call) >= FN_MIN) {
        iql_row_free(input->plan->query, ((struct iql_point *)state)->row);
    }
}
