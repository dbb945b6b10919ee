/*
 * iql_transform.h: functions of consecutive values.
 *
 * Module: query/influxql. A zeroed state is empty.
 */
#ifndef QRES_IQL_TRANSFORM_H
#define QRES_IQL_TRANSFORM_H

#include "iql_aggregate.h"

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

#endif
