/*
 * arrow_array.h: builds Arrow arrays from cells.
 *
 * Module: table/format. An array owns copies of its values, because the
 * consumer may keep it as long as it likes. Children and dictionaries can be
 * moved out and released alone, from any thread. After an error `out` must
 * still be released unless its `release` is NULL.
 */
#ifndef QRES_ARROW_ARRAY_H
#define QRES_ARROW_ARRAY_H

#include "arrow_abi.h"
#include "arrow_type.h"

/* Returns 0, QRES_E_MEMORY, or QRES_E_RANGE if a value does not fit. */
int arrow_array_make(const struct arrow_type *type,
                     const struct qres_cells *cells, uint64_t count,
                     struct ArrowArray *out);
/* Like arrow_array_make for a verbatim type, but takes over the values. */
int arrow_array_adopt(struct qres_buffer *values, const uint8_t *present,
                      uint64_t count, struct ArrowArray *out);
/* A record batch whose children are yet to be made. */
int arrow_array_make_batch(uint64_t row_count, size_t column_count,
                           struct ArrowArray *out);
/* Gives `indices` a dictionary that shares the buffers of `values`. */
int arrow_array_attach(struct ArrowArray *indices,
                       const struct ArrowArray *values);
void arrow_array_release(struct ArrowArray *array);

int64_t arrow_array_count_nulls(const uint8_t *present, uint64_t count);

#endif
