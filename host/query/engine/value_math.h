/*
 * value_math.h: comparisons and sums of field values.
 *
 * Module: query/engine. Spec: spec/rollups.md 3.
 */
#ifndef QRES_HOST_VALUE_MATH_H
#define QRES_HOST_VALUE_MATH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"

struct run_column;

/* Orders null, then numbers of any type, then Booleans, then strings. */
int value_compare(const struct series_value *a, const struct series_value *b);

/* Bytes that the values take with their strings. */
size_t values_size(const struct series_value *values, size_t count);
/* Copies them to so many bytes. */
void values_copy(const struct series_value *values, size_t count,
                 struct series_value *out);

/* A sum with its accumulated rounding error. Zeroed is 0. */
struct wide_sum {
    double high;
    double low;
};

/* Knuth's TwoSum yields the exact error of the addition. */
static inline void wide_sum_add_real(struct wide_sum *sum, double term) {
    double total = sum->high + term;
    double applied = total - sum->high;

    sum->low += (sum->high - (total - applied)) + (term - applied);
    sum->high = total;
}

static inline void wide_sum_add(struct wide_sum *sum,
                                const struct series_value *number) {
    struct series_value upper;

    if (number->type == SERIES_FLOAT) {
        wide_sum_add_real(sum, number->real);
        return;
    }
    upper = *number;
    upper.natural &= ~(uint64_t)UINT32_MAX;
    wide_sum_add_real(sum, value_to_real(&upper));
    wide_sum_add_real(sum, (double)(uint32_t)number->natural);
}

/* NaN if the sum has overflowed. */
static inline double wide_sum_real(const struct wide_sum *sum) {
    return sum->high + sum->low;
}

/* A sum of integers: exact if 64 bits hold it, and otherwise a float. */
struct series_value wide_sum_integer(const struct wide_sum *sum);

/* Counts the values in some rows of a column, and adds numbers to any `sum`. */
uint64_t cells_total(const struct run_column *column, size_t first, size_t end,
                     struct wide_sum *sum);
/*
 * The row with the lowest or highest number, of which there must be one. Among
 * equal ones it is the earliest, or the first if `times_ns` is NULL.
 */
size_t cells_extreme(const struct run_column *column, const int64_t *times_ns,
                     size_t first, size_t end, bool is_highest);

#endif
