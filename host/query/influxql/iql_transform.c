/*
 * iql_transform.c: functions of consecutive values.
 *
 * Module: query/influxql.
 */
#include "query_influxql_private.h"
#include "series_run.h"

static int64_t unit_of(const struct iql_node *call, int64_t default_ns) {
    return call->left->next != NULL ? call->left->next->value.integer
                                    : default_ns;
}

static uint64_t distance_ns(int64_t a, int64_t b) {
    return a < b ? (uint64_t)b - (uint64_t)a : (uint64_t)a - (uint64_t)b;
}

static bool average(const struct iql_plan *plan, const struct iql_node *call,
                    struct iql_history *history, struct iql_point *point) {
    uint64_t width = iql_parameter(call).natural;
    double *oldest;

    if (history->count < width &&
        (!iql_add_points(plan->query, 1) ||
         !iql_check(plan->query, ARRAY_PUSH(&history->window, 0)))) {
        return false;
    }
    oldest = history->window.items + history->count++ % width;
    wide_sum_add_real(&history->sum, -*oldest);
    *oldest = value_to_real(&point->value);
    wide_sum_add_real(&history->sum, *oldest);
    point->value = value_of_real(wide_sum_real(&history->sum) / (double)width);
    return history->count >= width;
}

/* derivative(), difference() and elapsed(). */
static bool subtract(const struct iql_plan *plan, const struct iql_node *call,
                     struct iql_history *history, struct iql_point *point) {
    const struct iql_function *function = call->function;
    const struct iql_point previous = history->previous;
    uint64_t elapsed = distance_ns(previous.time_ns, point->time_ns);

    if (history->count != 0 && elapsed == 0 && function->id != FN_ELAPSED) {
        return false;
    }
    history->previous = *point;
    if (history->count++ == 0) {
        return false;
    }
    if (function->id == FN_ELAPSED) {
        elapsed /= (uint64_t)unit_of(call, 1);
        point->value = value_of_integer(
            (int64_t)(plan->is_descending ? 0 - elapsed : elapsed));
        return true;
    }
    point->value = iql_calculate(IQL_SUBTRACT, &point->value, &previous.value);
    if (function->id == FN_DERIVATIVE && point->value.type != SERIES_NULL) {
        int64_t interval = plan->buckets.interval_ns;
        int64_t unit =
            unit_of(call, interval != 0 ? interval : SERIES_SECOND_NS);

        point->value = value_of_real(value_to_real(&point->value) /
                                     ((double)elapsed / (double)unit));
    }
    return !function->drops_negative || value_to_real(&point->value) >= 0;
}

static bool accumulate(struct iql_history *history, struct iql_point *point) {
    if (history->count++ != 0) {
        point->value =
            iql_calculate(IQL_ADD, &history->previous.value, &point->value);
    }
    history->previous = *point;
    return true;
}

bool iql_transform(const struct iql_input *input, struct iql_history *histories,
                   struct iql_point *point) {
    bool has_result = true;

    for (unsigned i = 0; i < input->call->transform_count && has_result; i++) {
        const struct iql_node *call = input->call->transforms[i];
        enum iql_function_id id = call->function->id;

        has_result = iql_accepts(call->function, point->value.type) &&
                     (id == FN_MOVING_AVERAGE
                          ? average(input->plan, call, &histories[i], point)
                      : id == FN_CUMULATIVE_SUM
                          ? accumulate(&histories[i], point)
                          : subtract(input->plan, call, &histories[i], point));
    }
    return has_result;
}

/* ---- integrals ---------------------------------------------------------- */

static void add_trapezoid(const struct iql_input *input,
                          struct iql_history *history,
                          const struct iql_point *point) {
    double width =
        (double)distance_ns(history->previous.time_ns, point->time_ns) /
        (double)unit_of(input->call->aggregate, SERIES_SECOND_NS);

    wide_sum_add_real(&history->sum, (value_to_real(&history->previous.value) +
                                      value_to_real(&point->value)) /
                                         2 * width);
    history->previous = *point;
}

static void end_bucket(struct iql_query *query, struct iql_history *history) {
    const struct iql_point area = {history->bucket.first,
                                   value_of_real(wide_sum_real(&history->sum)),
                                   NULL};

    if (iql_add_points(query, 1)) {
        (void)iql_check(query, ARRAY_PUSH(&history->areas, area));
    }
    history->sum = (struct wide_sum){0};
}

/*
 * As in InfluxDB, the area of empty buckets goes to the next one with a point.
 */
void iql_integral_add(const struct iql_input *input,
                      struct iql_history *history,
                      const struct iql_point *point) {
    if (history->count++ == 0) {
        history->previous = *point;
        history->bucket = iql_bucket(&input->plan->buckets, point->time_ns);
    } else if (point->time_ns > history->bucket.last) {
        struct iql_point edge = {.time_ns = history->bucket.last + 1};
        int64_t start_ns = history->previous.time_ns;
        double start = value_to_real(&history->previous.value);
        double share = (double)distance_ns(start_ns, edge.time_ns) /
                       (double)distance_ns(start_ns, point->time_ns);

        edge.value = value_of_real(
            start + share * (value_to_real(&point->value) - start));
        add_trapezoid(input, history, &edge);
        end_bucket(input->plan->query, history);
        history->bucket = iql_bucket(&input->plan->buckets, point->time_ns);
    }
    add_trapezoid(input, history, point);
}

void iql_integral_finish(const struct iql_input *input,
                         struct iql_history *history) {
    if (history->count != 0 &&
        history->previous.time_ns != history->bucket.first) {
        end_bucket(input->plan->query, history);
    }
}
