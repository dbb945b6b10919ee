/*
 * column_cells.h: the cells of a column of a group, each as its text.
 *
 * Room: host/table, inner header. Spec: spec/table.md 3, 4.
 */
#ifndef QRES_COLUMN_CELLS_H
#define QRES_COLUMN_CELLS_H

#include "cell_writer.h"
#include "text_coder.h"

struct qres_column_cells {
    const struct qres_table_column *column;
    const struct qres_buffer *text; /* has all texts below */
    struct qres_roll texts;         /* words, or the cells of free text */
    struct qres_roll escapes;
    struct qres_buffer ulp_offsets; /* int8_t [rows], of nudged columns */
    struct qres_cell_writer writer; /* of numbers */
    int64_t missing;                /* the cell without a number */
    bool is_plain; /* numbers without offsets, and no cell is escaped */
};

/*
 * `text` gets the column's texts, behind those of others; `odd` has the rows
 * that are no cells. What was opened, also in vain, is to be closed.
 */
QRES_MUST_CHECK int
qres_column_cells_open(struct qres_column_cells *cells,
                       const struct qres_table_column *column, uint32_t rows,
                       const struct qres_roll *odd, struct qres_buffer *text);
/*
 * The text of the next row that is not odd: in `room` or elsewhere, valid until
 * the next call. QRES_E_DATA if it has none.
 */
QRES_MUST_CHECK int qres_column_cells_take(struct qres_column_cells *cells,
                                           uint32_t row,
                                           uint8_t room[QRES_SHAPE_CELL_MAX],
                                           struct qres_cell *cell);
void qres_column_cells_close(struct qres_column_cells *cells);

#endif
