/*
 * array_columns.h: rows of a group on their way into a NumPy array.
 *
 * Host room: file. The group's rows are put together in memory, by the column
 * where that is possible, and written at once.
 */
#ifndef QRES_FILE_ARRAY_COLUMNS_H
#define QRES_FILE_ARRAY_COLUMNS_H

#include "printer.h"

/*
 * Of a table: takes whole columns, and clears printer->is_chosen of those that
 * need no texts; array_row() sees the others. A dry run looks at integers.
 */
int array_columns(struct printer *printer);
/* Of samples: the cells that printer->mask chooses. */
int array_samples(struct printer *printer, uint32_t rows);
/* Writes the rows of the group. */
int array_flush(struct printer *printer);

#endif
