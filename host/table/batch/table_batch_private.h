/*
 * table_batch_private.h: declarations that only this module uses.
 *
 * Module: table/batch. Other modules include table_batch.h.
 */
#ifndef QRES_HOST_TABLE_BATCH_PRIVATE_H
#define QRES_HOST_TABLE_BATCH_PRIVATE_H

#include "table_batch.h"

/* ==== Batch type (batch_type.c) =========================================== */

/* Decimal digits of a second that one unit of the values stands for. */
unsigned batch_time_digits(const struct batch_type *type);

/* ==== Batch kernels (batch_kernels.c) ===================================== */

/* Sets matches[i] to 1 if marks[i] is 1 and keys[i] is in the range. */
void kernel_mark_range(const int64_t *keys, const uint8_t *marks, size_t count,
                       struct key_range range, uint8_t *matches);
/*
 * Replaces the bits of floats by their keys of qres_type_order, and NaNs by
 * infinity + 1. `magnitude` masks the bits other than the sign.
 */
void kernel_order_floats(int64_t *cells, size_t count, int64_t magnitude,
                         int64_t infinity);

#endif
