/*
 * value_spans.h: the periods for which the values of a series held.
 *
 * Module: query/engine. Spec: spec/recorder.md 6.1. Times are in milliseconds.
 */
#ifndef QRES_HOST_VALUE_SPANS_H
#define QRES_HOST_VALUE_SPANS_H

#include <stdint.h>

#include "stream_snapshot.h"

#define SPAN_TIME_MAX_MS INT64_C(9000000000000) /* fits 64 bits in ns */

/* One period, or the summary of short ones that start in the same step. */
struct value_span {
    int64_t start_ms;
    int64_t end_ms;
    int64_t held_ms; /* without the gaps and other states in between */
    uint64_t count;  /* of readings in the range */
    /* A time-weighted mean, a Boolean or a text. Null: various other states. */
    struct series_value value;
    double min; /* of numbers */
    double max;
};

/* No time or duration exceeds SPAN_TIME_MAX_MS in magnitude. */
struct span_request {
    const char *field;
    const char *key;
    int64_t from_ms;
    int64_t to_ms; /* exclusive */
    int64_t step_ms;
    int64_t hold_ms; /* 0: a value holds until the next one, however late */
    int64_t now_ms;
    /* Receives the spans in the order of their starts. */
    void (*put)(void *context, const struct value_span *span);
    void *context;
};

/*
 * The snapshot must include the time before the range. Memory does not grow
 * with the range. Returns as stream_snapshot_read().
 */
int value_spans_read(struct stream_snapshot *snapshot,
                     const struct span_request *request,
                     struct query_control *control);

#endif
