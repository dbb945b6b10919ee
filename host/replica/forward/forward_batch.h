/*
 * forward_batch.h: compresses the rows of a batch, column by column.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 3.
 */
#ifndef QRES_FORWARD_BATCH_H
#define QRES_FORWARD_BATCH_H

#include "forward_rows.h"

#define FORWARD_BATCH_ROWS_MAX 8192 /* part of the format */

/*
 * Appends the rows, which have values and should be grouped by key. Returns 0,
 * QRES_E_LIMIT if there are too many rows or columns, or QRES_E_MEMORY.
 */
int forward_batch_encode(const struct forward_rows *rows,
                         struct qres_buffer *out);
/*
 * Fills empty rows, which the caller frees in any case. Their keys and names
 * are checked by forward_rows_tagged(). Returns 0, QRES_E_DATA or
 * QRES_E_MEMORY.
 */
int forward_batch_decode(struct qres_cell bytes, struct forward_rows *rows);

#endif
