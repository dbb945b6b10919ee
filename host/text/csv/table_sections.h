/*
 * table_sections.h: reports that consist of several sections.
 *
 * Module: text/csv. Rules: docs/reference/text-tables.md.
 */
#ifndef QRES_TABLE_SECTIONS_H
#define QRES_TABLE_SECTIONS_H

#include "preamble.h"

/* Whether a long run has no row with the detected number of cells. */
bool qres_sections_is_later_width(const struct qres_dialect *dialect,
                                  struct qres_cell text,
                                  const struct qres_data_run *run);

/* Sets the doubt if a table with a preamble precedes one of another kind. */
void qres_sections_doubt(struct qres_preamble_choice *found,
                         struct qres_cell text,
                         const struct qres_data_run *run);

#endif
