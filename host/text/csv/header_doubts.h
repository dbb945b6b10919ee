/*
 * header_doubts.h: signs in a preamble that names or timestamps are misread.
 *
 * Module: text/csv. Rules: spec/inference.md 1.
 */
#ifndef QRES_HOST_HEADER_DOUBTS_H
#define QRES_HOST_HEADER_DOUBTS_H

#include "text_table.h"

/*
 * Returns the problem and its remedy, as the words that follow "line N", and
 * sets *number to N. NULL if there is no doubt.
 */
const char *qres_header_doubt(const struct qres_dialect *dialect,
                              uint32_t *number);

/* The delimiter of the header row if it is not that of the rows; else 0. */
uint8_t qres_header_other_separator(const struct qres_dialect *dialect);
/* The same for a line of words above rows with so many cells. */
uint8_t qres_line_other_separator(struct qres_cell line, uint8_t separator,
                                  uint32_t columns);

/*
 * Whether `rows` begin with a cell that the header row does not name, as R's
 * write.table writes them.
 */
bool qres_rows_have_names(const struct qres_dialect *dialect,
                          struct qres_cell rows);
/* Moves each name to the next column, and leaves the first one unnamed. */
void qres_dialect_shift_names(struct qres_dialect *dialect);
bool qres_dialect_is_shifted(const struct qres_dialect *dialect);

#endif
