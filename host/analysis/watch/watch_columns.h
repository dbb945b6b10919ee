/*
 * watch_columns.h: which cells of the tables belong to which sensor.
 *
 * Module: analysis/watch. The functions return 0 or an error code, and do not
 * set `fault` for QRES_E_MEMORY.
 */
#ifndef QRES_WATCH_COLUMNS_H
#define QRES_WATCH_COLUMNS_H

#include "watch_tables.h"

/* Chooses the table's fields that hold readings, after its label fields. */
int watch_columns_choose(struct watch_table *table);
/* Makes a column for each field and label, and maps the cells to them. */
int watch_columns_add(struct watch_tables *all, struct watch_table *table,
                      struct fault *fault);
/*
 * After the readings have been surveyed: drops the columns of long tables that
 * are not sensors, and makes the watcher's sensors from the others.
 */
int watch_columns_finish(struct watch_tables *all, struct fault *fault);
/* Reports that the table has too many sensors; returns QRES_E_LIMIT. */
int watch_columns_refuse(const struct watch_table *table, struct fault *fault);
void watch_columns_free(struct watch_tables *all);

#endif
