/*
 * iql_time.h: time conditions, and the buckets of GROUP BY time().
 *
 * Module: query/influxql.
 */
#ifndef QRES_IQL_TIME_H
#define QRES_IQL_TIME_H

#include "iql_syntax.h"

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

#endif
