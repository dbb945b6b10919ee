/*
 * cell_text.h: trims and quotes the text of cells.
 *
 * Module: base/collections.
 */
#ifndef QRES_CELL_TEXT_H
#define QRES_CELL_TEXT_H

#include "buffer.h"

/* Without the bytes of `leading` at its start, and of `trailing` at its end. */
struct qres_cell qres_cell_trim(struct qres_cell cell, const char *leading,
                                const char *trailing);
/* Appends the text in quotes, with its own quotes doubled. QRES_E_MEMORY. */
int qres_cell_put_quoted(struct qres_buffer *out, struct qres_cell text);
/* Decodes %XX in place, except %00. In a query, '+' becomes a space. */
void qres_percent_decode(char *text, bool is_query);

#endif
