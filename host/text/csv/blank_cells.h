/*
 * blank_cells.h: cells that are separated by runs of spaces and tabs.
 *
 * Module: text/csv.
 */
#ifndef QRES_BLANK_CELLS_H
#define QRES_BLANK_CELLS_H

#include "buffer.h"

/*
 * qres_row_next_cell for such a row, whose text is not NULL. A date and the
 * time of day after it are one cell.
 */
struct qres_cell qres_blank_cells_next(struct qres_cell *row);

#endif
