/*
 * watch_fill.h: a table whose missing cells are what the neighbours say.
 *
 * Module: analysis/watch.
 */
#ifndef QRES_SENSORS_WATCH_FILL_H
#define QRES_SENSORS_WATCH_FILL_H

#include "output.h"
#include "watch_tables.h"

/*
 * Writes all rows and columns of the only table, and beside each watched column
 * NAME.status: exact, estimated, unknown. As CSV, which the caller commits:
 */
int watch_fill_csv(const struct watch_tables *all, struct output *out,
                   struct qres_error *error);
/* As a .qres file; `force`: it may replace another. */
int watch_fill_qres(const struct watch_tables *all, const char *path,
                    bool force, struct qres_error *error);

#endif
