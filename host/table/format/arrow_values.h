/*
 * arrow_values.h: values as their bytes, and an ordered set of distinct ones.
 *
 * Module: table/format. A value is a qres_cell with the bytes of a number or a
 * string; its text is NULL for null. Unlike a series_value, it keeps every bit
 * of a NaN. Functions return 0 or QRES_E_MEMORY.
 */
#ifndef QRES_ARROW_VALUES_H
#define QRES_ARROW_VALUES_H

#include "batch_column.h"
#include "hash_table.h"

/* One row of a column whose values have that width; 0 for strings. */
struct qres_cell arrow_value_at(const struct qres_cells *cells, unsigned width,
                                uint64_t row);
int arrow_value_put(struct batch_column *column, struct qres_cell value);

/* Zeroed, and then its column is reset. */
struct arrow_dictionary {
    struct batch_column values; /* in the order of their first appearance */
    struct hash_table index;
};

static inline size_t
arrow_dictionary_count(const struct arrow_dictionary *dictionary) {
    return batch_column_rows(&dictionary->values);
}
/* Valid until the next addition. */
struct qres_cells
arrow_dictionary_cells(const struct arrow_dictionary *dictionary);
/* Adds a value that is not null, unless it is there, and returns its index. */
int arrow_dictionary_add(struct arrow_dictionary *dictionary,
                         struct qres_cell value, uint32_t *index);
void arrow_dictionary_free(struct arrow_dictionary *dictionary);

#endif
