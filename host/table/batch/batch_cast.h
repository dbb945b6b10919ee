/*
 * batch_cast.h: converts columns from one type to another.
 *
 * Module: table/batch.
 */
#ifndef QRES_BATCH_CAST_H
#define QRES_BATCH_CAST_H

#include "batch_column.h"

/* The first `count` rows of a column. */
struct batch_view {
    struct batch_type type;
    const struct qres_cells *cells;
    size_t count;
};

/*
 * Appends the rows to `out`, whose kind is that of `to`, if `to` can hold each
 * value exactly. Strings are parsed, and any value can become a string.
 *
 * Returns 0, QRES_E_MEMORY, or QRES_E_RANGE with the first row that does not
 * fit in *row. After an error, `out` has some of the rows.
 */
int batch_cast(const struct batch_view *from, const struct batch_type *to,
               struct batch_column *out, size_t *row);

/* Whether a value compares as equal to its cast (see struct qres_scalar). */
bool batch_cast_keeps_scalars(const struct batch_type *from,
                              const struct batch_type *to);

/*
 * Appends the nearest float64 values: timestamps as seconds since 1970, and
 * null for strings that are not numbers. Returns 0 or QRES_E_MEMORY.
 */
int batch_cast_real(const struct batch_view *from, struct batch_column *out);

#endif
