/*
 * formula_escape.h: keeps a spreadsheet from evaluating the text of a cell.
 *
 * Module: query/engine. Text that starts with =, +, - or @, after any spaces
 * and quotes, gets an apostrophe in front unless it is a number. The same holds
 * after each semicolon, tab and line break, where a spreadsheet with another
 * delimiter starts a new cell.
 */
#ifndef QRES_FORMULA_ESCAPE_H
#define QRES_FORMULA_ESCAPE_H

#include "buffer.h"

/* Appends the unquoted `text` with its apostrophes. 0 or QRES_E_MEMORY. */
int formula_escape(struct qres_cell text, struct qres_buffer *out);

#endif
