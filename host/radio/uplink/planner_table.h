/*
 * planner_table.h: the numeric columns of a file, as a sensor would sample
 * them.
 *
 * Module: radio/uplink.
 */
#ifndef QRES_PLANNER_TABLE_H
#define QRES_PLANNER_TABLE_H

#include "number_table.h"
#include "uplink_decoder.h"

struct planner_column {
    const char *title;              /* as in the file */
    char name[UPLINK_NAME_MAX + 1]; /* valid in a schema, and unique */
    double *values;                 /* [row_count]; NaN: missing */
};

struct planner_table {
    struct number_table data; /* owns the titles and the values */
    struct planner_column *columns;
    size_t column_count;
    size_t row_count;
    const char *time_title; /* of the timestamp column */
    int64_t *times_ns;      /* [row_count]; NULL: no column */
    double *clock_s;        /* the values of a clock column, or NULL */
    int64_t period_ns;      /* the usual interval; 0: unknown */
    size_t irregular_count; /* intervals that are half a period off, or more */
    size_t timeless_rows;   /* omitted */
    struct qres_buffer skipped; /* titles of columns without numbers: "a, b" */
};

/*
 * `columns` lists titles, names or indices from 0, with commas; NULL: all.
 * Returns 0 or an error of number_table.h. Free the table in either case.
 */
int planner_table_read(struct planner_table *table, const char *path,
                       const char *columns, const struct qres_options *options,
                       struct fault *fault);
void planner_table_free(struct planner_table *table);

/* Whether the `size` bytes of `word` are the column's title or name. */
bool planner_column_is(const struct planner_column *column, const char *word,
                       size_t size);

/*
 * Keeps the columns of a schema, in its order. They are matched by name, or by
 * position if that fails and their number is the same. A clock column gets the
 * timestamps. Returns 0, QRES_E_ARG or QRES_E_MEMORY.
 */
int planner_table_match(struct planner_table *table,
                        const struct uplink_schema *schema,
                        struct fault *fault);

#endif
