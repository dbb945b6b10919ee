/*
 * long_table.h: finds the columns that name the sensor in each row.
 *
 * Module: analysis/watch. A long table has one row per sensor and timestamp; a
 * wide table has one column per sensor.
 */
#ifndef QRES_LONG_TABLE_H
#define QRES_LONG_TABLE_H

#include "watch_tables.h"

/*
 * Sets table->label_fields; none if the table is wide. The rows must have been
 * ordered. Returns 0, QRES_E_MEMORY, or an error of reading.
 */
int long_table_detect(struct watch_table *table, struct fault *fault);

/*
 * Sets table->label_fields from names or indices that are separated by commas,
 * or from "none". Returns 0 or QRES_E_ARG.
 */
int long_table_choose(struct watch_table *table, const char *columns,
                      struct fault *fault);

/* Adopts the label columns of `other` if they are more and all present. */
void long_table_imitate(struct watch_table *table,
                        const struct watch_table *other);

/* Whether a column is part of the timestamp or of the label. */
bool long_table_is_key(const struct watch_table *table, uint32_t field);

#endif
