/*
 * table_hours.h: the rows of a table's STREAM.hours.
 *
 * Module: query/engine. Spec: spec/deletion.md 3.
 */
#ifndef QRES_HOST_TABLE_HOURS_H
#define QRES_HOST_TABLE_HOURS_H

#include "analysis_hourly.h"

struct day_file;

/*
 * Appends a row without a line ending. `heading` is the column's cell of the
 * header row. Returns 0, QRES_E_MEMORY, or QRES_E_LIMIT without a change if a
 * table cannot hold the row.
 */
int table_hour_print(struct qres_buffer *out, int64_t time_s,
                     struct qres_cell heading,
                     const struct hour_summary *summary);

/* Summarises stored rows. The caller zeroes it and sets `times`. */
struct table_hour {
    struct ns_range times; /* one hour */
    struct name_table headings;
    ARRAY(struct summarised_column) columns;
};

/* Errors become the damage of the file. */
void table_hour_add_file(struct table_hour *hour, struct day_file *file);
/* Adds its rows to `lines` and frees it. Returns 0 or QRES_E_MEMORY. */
int table_hour_finish(struct table_hour *hour, struct string_array *lines);

#endif
