/*
 * iql_time.c: time conditions, and the buckets of GROUP BY time().
 *
 * Module: query/influxql.
 */
#include "query_influxql_private.h"

#include <math.h>

#include "row_time.h"

static int64_t offset_ns(const struct time_zone *zone, int64_t time_ns) {
    return zone == NULL ? 0
                        : time_zone_offset(zone, series_seconds(time_ns)) *
                              SERIES_SECOND_NS;
}

/* A local time that occurs twice is the earlier instant. */
static int64_t to_utc(const struct time_zone *zone, int64_t local_ns) {
    const struct qres_moment local = {.clock_ns = local_ns};

    return row_time_utc(&local, zone,
                        series_seconds(local_ns) - DAY_NS / SERIES_SECOND_NS);
}

/* ---- conditions --------------------------------------------------------- */

static int64_t parse_time(struct iql_query *query, const struct time_zone *zone,
                          struct qres_cell text) {
    struct qres_moment moment;

    if (!qres_moment_read_iso(text, &moment)) {
        iql_fail(query,
                 "invalid time '%.*s': expected a form such as "
                 "'2026-06-01T12:00:00Z'",
                 IQL_SHOWN(text));
        return 0;
    }
    return moment.has_zone ? qres_moment_utc(&moment)
                           : to_utc(zone, moment.clock_ns);
}

static bool is_time(const struct iql_node *node) {
    return node->kind == IQL_NAME && scalar_is_word(node->name, "time");
}

/* NOLINTBEGIN(misc-no-recursion): bounded by IQL_HEIGHT_MAX */

/* A number of nanoseconds, or a factor of one. */
static struct series_value fold(struct iql_query *query,
                                const struct time_zone *zone,
                                const struct iql_node *node) {
    if (node->kind == IQL_BINARY && node->operation >= IQL_ADD &&
        node->operation <= IQL_DIVIDE) {
        const struct series_value a = fold(query, zone, node->left);
        const struct series_value b = fold(query, zone, node->right);
        const struct series_value real = iql_convert(a, SERIES_FLOAT);
        struct series_value result = iql_calculate(node->operation, &real, &b);

        if (result.type == SERIES_NULL || fabs(result.real) >= 0x1p63) {
            iql_fail(query, "a time or duration is out of range; times must be "
                            "between the years 1678 and 2261");
        }
        return iql_convert(iql_calculate(node->operation, &a, &b),
                           SERIES_INTEGER);
    }
    if (node->kind == IQL_CALL && node->left == NULL &&
        scalar_is_word(node->name, "now")) {
        return value_of_integer(query->request->now_ns);
    }
    if (node->value.type == SERIES_STRING) {
        return value_of_integer(parse_time(query, zone, node->value.text));
    }
    return node->value;
}

static int64_t evaluate_time(struct iql_query *query,
                             const struct time_zone *zone,
                             const struct iql_node *node) {
    struct series_value value =
        iql_convert(fold(query, zone, node), SERIES_INTEGER);

    if (value.type != SERIES_INTEGER) {
        iql_fail(query, "invalid time expression: expected now(), a duration, "
                        "nanoseconds since 1970 or a time in single quotes");
        return 0;
    }
    return value.integer;
}

static struct ns_range compare_time(struct iql_query *query,
                                    const struct time_zone *zone,
                                    const struct iql_node *node) {
    enum iql_operator operation = node->operation;
    bool is_reversed = !is_time(node->left);
    int64_t margin = operation == IQL_LESS || operation == IQL_GREATER;
    int64_t time_ns;

    if (operation == IQL_UNEQUAL || operation > IQL_GREATER_EQUAL) {
        iql_fail(query,
                 "unsupported operator on time: expected =, <, <=, > or >=");
    }
    time_ns =
        evaluate_time(query, zone, is_reversed ? node->left : node->right);
    if (operation == IQL_EQUAL) {
        return (struct ns_range){time_ns, time_ns};
    }
    return (operation >= IQL_GREATER) != is_reversed
               ? (struct ns_range){ns_add(time_ns, margin), INT64_MAX}
               : (struct ns_range){INT64_MIN, ns_add(time_ns, -margin)};
}

static bool is_bounded(struct ns_range range) {
    return range.first != INT64_MIN || range.last != INT64_MAX;
}

/*
 * As in InfluxDB, a time range applies to the whole condition: dashboards rely
 * on it in `a OR b AND time > t`.
 */
static struct ns_range take_times(struct iql_query *query,
                                  const struct time_zone *zone,
                                  struct iql_node **link) {
    struct iql_node *node = *link;
    struct ns_range left;
    struct ns_range right;

    if (node == NULL || node->value.type == SERIES_BOOLEAN) {
        return ALL_TIME;
    }
    if (node->kind != IQL_BINARY || node->operation >= IQL_ADD) {
        iql_fail(query, "invalid condition in WHERE: expected a comparison");
        return ALL_TIME;
    }
    if (node->operation > IQL_AND) {
        *link = is_time(node->left) || is_time(node->right) ? NULL : node;
        return *link == NULL ? compare_time(query, zone, node) : ALL_TIME;
    }
    left = take_times(query, zone, &node->left);
    right = take_times(query, zone, &node->right);
    if (node->operation == IQL_OR && is_bounded(left) && is_bounded(right) &&
        (left.first != right.first || left.last != right.last)) {
        iql_fail(
            query,
            "unsupported OR of time ranges; use one statement for each range");
    }
    *link = node->left == NULL    ? node->right
            : node->right == NULL ? node->left
                                  : node;
    return ns_range_clip(left, right);
}

/* NOLINTEND(misc-no-recursion) */

struct ns_range iql_take_time_range(struct iql_query *query,
                                    struct iql_statement *statement) {
    return take_times(query, statement->zone, &statement->condition);
}

static void add_time_bound(struct iql_query *query, struct iql_node **condition,
                           enum iql_operator operation, int64_t time_ns) {
    const struct iql_node name = {.kind = IQL_NAME,
                                  .name = qres_cell_of("time")};
    const struct iql_node value = {.value = value_of_integer(time_ns)};
    struct iql_node *bound =
        iql_make_binary(query, operation, iql_make_node(query, name),
                        iql_make_node(query, value));

    *condition = *condition == NULL
                     ? bound
                     : iql_make_binary(query, IQL_AND, *condition, bound);
}

void iql_set_time_range(struct iql_query *query,
                        struct iql_statement *statement,
                        struct ns_range range) {
    (void)iql_take_time_range(query, statement);
    add_time_bound(query, &statement->condition, IQL_GREATER_EQUAL,
                   range.first);
    add_time_bound(query, &statement->condition, IQL_LESS_EQUAL, range.last);
}

/* ---- buckets ------------------------------------------------------------ */

void iql_set_buckets(struct iql_query *query, struct iql_buckets *buckets,
                     const struct iql_node *call) {
    const struct iql_node *interval = call->left;

    if (buckets->interval_ns != 0) {
        iql_fail(query, "GROUP BY accepts only one time()");
    } else if (interval == NULL ||
               (interval->kind != IQL_DURATION &&
                interval->kind != IQL_BINARY) ||
               (interval->next != NULL && interval->next->next != NULL) ||
               (buckets->interval_ns =
                    evaluate_time(query, buckets->zone, interval)) < 0) {
        iql_fail(query, "invalid arguments for time(): expected a duration "
                        "such as 1h, and optionally an offset");
    } else if (interval->next != NULL && buckets->interval_ns != 0) {
        buckets->offset_ns =
            evaluate_time(query, buckets->zone, interval->next) %
            buckets->interval_ns;
    }
}

/* Buckets of more than an hour follow the local clock when it changes. */
static struct ns_range follow_clock(const struct iql_buckets *buckets,
                                    int64_t local_ns, int64_t time_ns) {
    int64_t interval = buckets->interval_ns;

    if (to_utc(buckets->zone, local_ns) > time_ns) {
        local_ns = ns_add(local_ns, -interval);
    } else if (to_utc(buckets->zone, ns_add(local_ns, interval)) <= time_ns) {
        local_ns = ns_add(local_ns, interval);
    }
    return (struct ns_range){
        to_utc(buckets->zone, local_ns),
        ns_add(to_utc(buckets->zone, ns_add(local_ns, interval)), -1)};
}

/* A change of the clock also ends a bucket of an hour or less. */
static struct ns_range split_at_change(const struct iql_buckets *buckets,
                                       struct ns_range bucket,
                                       int64_t time_ns) {
    int64_t shift = -buckets->offset_ns;
    int64_t before = offset_ns(buckets->zone, ns_add(bucket.first, shift));
    int64_t after = offset_ns(buckets->zone, ns_add(bucket.last, shift));
    struct ns_range change = bucket;

    if ((after - before) % buckets->interval_ns == 0) {
        return bucket;
    }
    while (change.last - change.first > 1) {
        int64_t middle = change.first + (change.last - change.first) / 2;

        *(offset_ns(buckets->zone, ns_add(middle, shift)) == before
              ? &change.first
              : &change.last) = middle;
    }
    return time_ns <= change.first
               ? (struct ns_range){bucket.first, change.first}
               : (struct ns_range){change.last, bucket.last};
}

struct ns_range iql_bucket(const struct iql_buckets *buckets, int64_t time_ns) {
    int64_t interval = buckets->interval_ns;
    int64_t shifted = ns_add(time_ns, -buckets->offset_ns);
    int64_t local = ns_add(shifted, offset_ns(buckets->zone, shifted));
    struct ns_range fixed;
    int64_t elapsed;

    if (interval == 0) {
        return ALL_TIME;
    }
    elapsed = ns_modulo(local, interval);
    if (buckets->zone != NULL && interval > HOUR_NS) {
        struct ns_range bucket =
            follow_clock(buckets, ns_add(local, -elapsed), shifted);

        bucket.first = ns_add(bucket.first, buckets->offset_ns);
        bucket.last = ns_add(bucket.last, buckets->offset_ns);
        if (ns_range_has(bucket, time_ns)) {
            return bucket;
        }
    }
    fixed = (struct ns_range){ns_add(time_ns, -elapsed),
                              ns_add(time_ns, interval - 1 - elapsed)};
    return buckets->zone == NULL ? fixed
                                 : split_at_change(buckets, fixed, time_ns);
}

bool iql_buckets_are_hourly(const struct iql_buckets *buckets,
                            struct ns_range range) {
    int64_t time_ns = range.first;

    if (buckets->interval_ns == 0 || buckets->interval_ns % HOUR_NS != 0 ||
        buckets->offset_ns % HOUR_NS != 0) {
        return buckets->interval_ns == 0;
    }
    while (offset_ns(buckets->zone, time_ns) % HOUR_NS == 0) {
        if (time_ns >= range.last || buckets->zone == NULL) {
            return true;
        }
        time_ns = ns_add(time_ns, DAY_NS);
    }
    return false;
}
