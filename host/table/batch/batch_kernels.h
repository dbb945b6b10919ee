/*
 * batch_kernels.h: loops over whole columns that compile to vector code.
 *
 * Module: table/batch.
 */
#ifndef QRES_BATCH_KERNELS_H
#define QRES_BATCH_KERNELS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The keys from low to high, inclusive, or all others. */
struct key_range {
    int64_t low;
    int64_t high;
    bool is_inverted;
};

/* Sets each mark to 0 if its cell is `null`, and to 1 otherwise. */
void kernel_mark_present(const int64_t *cells, size_t count, int64_t null,
                         uint8_t *marks);
/* Sets matches[i] to 1 if marks[i] is 1 and keys[i] is in the range. */
void kernel_mark_range(const int64_t *keys, const uint8_t *marks, size_t count,
                       struct key_range range, uint8_t *matches);
/* The least and greatest cell other than INT64_MIN; low > high if none. */
void kernel_find_range(const int64_t *cells, size_t count,
                       struct key_range *range);
/* Replaces each cell by cell * factor + offset, modulo 2^64. */
void kernel_scale(int64_t *cells, size_t count, int64_t factor, int64_t offset);
/*
 * Replaces the bits of floats by their keys of qres_type_order, and NaNs by
 * infinity + 1. `magnitude` masks the bits other than the sign.
 */
void kernel_order_floats(int64_t *cells, size_t count, int64_t magnitude,
                         int64_t infinity);
/* The number of marks that are 1. The others must be 0. */
uint32_t kernel_count_marks(const uint8_t *marks, size_t count);

#endif
