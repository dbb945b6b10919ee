/*
 * value_scans.h: single passes over arrays of 1 to QRES_ROWS_MAX values.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 */
#ifndef QRES_VALUE_SCANS_H
#define QRES_VALUE_SCANS_H

#include "sequence.h"

typedef struct {
    int64_t least;
    uint64_t span; /* the greatest value minus the least */
} value_bounds;

value_bounds qres_scan_bounds(const int64_t *values, size_t count);

/* Returns the index of the first value that equals `value`, or `count`. */
size_t qres_scan_find(const int64_t *values, size_t count, int64_t value);

static inline int qres_scan_contains(const int64_t *values, size_t count,
                                     int64_t value) {
    return qres_scan_find(values, count, value) < count;
}

size_t qres_scan_equal(const int64_t *values, size_t count, int64_t value);

/* Lists where stretches of values other than `usual` begin and end, except an
 * end at `count`. Returns their number. `edges` has `count` entries. */
size_t qres_scan_edges(const int64_t *values, size_t count, int64_t usual,
                       uint16_t *edges);

/* Replaces binary64 ordinals by the integers k that they are k / 10^places of.
 * Stops at one that has none below 2^50, and returns how many it replaced. */
size_t qres_scan_decimals(int64_t *values, size_t count, unsigned places);

/* Subtracts its predecessor from each value but the first. */
void qres_scan_subtract(int64_t *values, size_t count);

/* Counts the wrapped differences whose magnitude exceeds `limit` < 2^63. */
size_t qres_scan_leaps(const int64_t *values, size_t count, uint64_t limit);

/* Sums the difference_bits of neighbours. */
uint32_t qres_scan_step_bits(const int64_t *values, size_t count);

/* Lists the starts of runs of equal values, and returns their number. It may
 * stop once they exceed `limit`. `starts` has `count` entries. */
size_t qres_scan_runs(const int64_t *values, size_t count, size_t limit,
                      uint16_t *starts);

/* The span of values below which a table by value is faster than sorting. */
#define DENSE_SPAN(count) ((size_t)(count)*8 + 16384)

/* Lists the distinct values in ascending order, and returns their number.
 * Returns 0 if they are not dense. All builds must agree on that, because
 * hashing, the alternative, can fail. */
size_t qres_scan_dense(struct scratch scratch, const int64_t *values,
                       size_t count, int64_t *sorted);

#endif
