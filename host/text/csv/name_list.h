/*
 * name_list.h: column names that a preamble lists, one in each line.
 *
 * Module: text/csv. Spec: spec/table.md 6. Examples are "Field1: Depth (m)" and
 * "# name 0 = prDM: Pressure". A header row takes precedence over a list.
 */
#ifndef QRES_NAME_LIST_H
#define QRES_NAME_LIST_H

#include "row_reader.h"

/* The preamble from a list of all columns on; empty if there is no list. */
struct qres_cell qres_name_list_find(const struct qres_dialect *dialect);
/* The name in the line at *at, which advances to the next line. */
struct qres_cell qres_name_list_next(struct qres_cell list, size_t *at);
/* Whether both tables have a list, and their names or orders differ. */
bool qres_name_lists_conflict(const struct qres_dialect *a,
                              const struct qres_dialect *b);

#endif
