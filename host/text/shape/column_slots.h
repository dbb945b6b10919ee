/*
 * column_slots.h: prints a block of a column's cells into slots.
 *
 * Module: text/shape. Spec: spec/table.md 3, 4.
 */
#ifndef QRES_HOST_COLUMN_SLOTS_H
#define QRES_HOST_COLUMN_SLOTS_H

#include "text_shape.h"

/* The size of a slot whose cell has no bytes. */
#define COLUMN_SLOT_EMPTY (QRES_CELL_SLOT_TEXT_MAX + 1u)

/* Recently printed floats of all columns. Zero it first; free `entries`. */
struct slot_cache {
    struct slot_cache_entries *entries;
};

/*
 * Prints `count` rows from the next one, `row`, of which none is odd. Cells
 * whose slots get the size 0 must still be taken. QRES_CELL_SLOT_SLACK applies.
 */
void column_slots_fill(struct qres_column_cells *cells,
                       struct slot_cache *cache, uint32_t row, uint32_t count,
                       struct qres_cell_slot *slots);

#endif
