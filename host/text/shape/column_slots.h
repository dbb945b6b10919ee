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

#define PIECE_SIZE 8

/* Short cells with their separators, which take one store each to join. */
struct cell_pieces {
    uint8_t *texts; /* [count][PIECE_SIZE] */
    uint8_t *sizes; /* [count][PIECE_SIZE], of which only the first is set */
    uint8_t separator;
};

/* Like column_slots_fill, but prints either all the cells or returns false. */
bool column_pieces_fill(struct qres_column_cells *cells, uint32_t row,
                        uint32_t count, const struct cell_pieces *pieces);

#endif
