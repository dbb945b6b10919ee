/*
 * query_columns.h: the columns of a query's result.
 *
 * Module: query/engine. Day files and series contribute columns, which are
 * matched by name. Column 0 is the timestamp, whatever they call it.
 */
#ifndef QRES_QUERY_COLUMNS_H
#define QRES_QUERY_COLUMNS_H

#include <string.h>

#include "column_union.h"
#include "series_row.h"

#define QUERY_NO_COLUMN UINT32_MAX
#define QUERY_TIME_TYPE (1u << SERIES_TYPE_COUNT) /* beside enum series_type */

struct day_file;

/* What a column is in the sources that have it. */
enum query_role {
    QUERY_TAG = 1,
    QUERY_STORED = 2, /* a column of a day file */
    QUERY_FIELD = 4
};

struct query_column {
    uint32_t position; /* in the output, or QUERY_NO_COLUMN */
    uint8_t roles;     /* of enum query_role */
    uint8_t types;     /* bit 1 << enum series_type, or QUERY_TIME_TYPE */
    bool is_needed;    /* for the output or a condition */
    bool has_title;
    struct qres_buffer heading; /* CSV as in a day file; empty: the title */
    struct qres_buffer title;   /* unique UTF-8, with a NUL byte after `size` */
};

struct query_columns {
    struct query_column *of; /* [count] */
    uint32_t count;
    struct qres_buffer memory;
    struct column_union names; /* of the columns from 1 on */
    struct qres_buffer time_name;
    bool has_time_name;
    struct name_table titles;
    uint32_t *output; /* [output_count] columns */
    uint32_t output_count;
    bool is_selection; /* the output is not simply all columns */
    bool has_values;   /* it has a column that is neither the time nor a tag */
    bool lacks_memory; /* query_columns_finish() reports it */
};

/* Adds column 0. Returns 0 or QRES_E_MEMORY. */
int query_columns_open(struct query_columns *columns);
/* The columns that follow belong to one source, and are therefore distinct. */
static inline void query_columns_next_source(struct query_columns *columns) {
    column_union_next_table(&columns->names);
}
/*
 * The first column of that name which the source does not have yet, or a new
 * one. A field never shares the column of a tag, so add all tags first.
 * `heading` may be empty. Returns 0 without memory.
 */
uint32_t query_columns_add(struct query_columns *columns, struct qres_cell name,
                           struct qres_cell heading, enum query_role role,
                           unsigned types);
/* Column 0 is called `time` unless all sources give it one other name. */
void query_columns_name_time(struct query_columns *columns,
                             struct qres_cell name, struct qres_cell heading);
/* Adds the columns of a described file, and sets their `column`. */
void query_columns_add_day(struct query_columns *columns,
                           struct day_file *file);
/* The first column after the timestamp with that name, or QUERY_NO_COLUMN. */
uint32_t query_columns_find(const struct query_columns *columns,
                            struct qres_cell name);
/*
 * Makes the titles, and selects the output by a list of titles or indices such
 * as "temp,3"; NULL selects all. Returns 0, QRES_E_MEMORY, or QRES_E_ARG with a
 * reason that begins with `option`.
 */
int query_columns_finish(struct query_columns *columns, const char *list,
                         const char *option, struct fault *fault);
void query_columns_free(struct query_columns *columns);

/* Rows that have none of the selected values are left out. */
static inline bool
query_columns_need_value(const struct query_columns *columns) {
    return columns->is_selection && columns->has_values;
}
static inline bool query_columns_is_value(const struct query_columns *columns,
                                          uint32_t column) {
    return column != 0 && columns->of[column].position != QUERY_NO_COLUMN &&
           (columns->of[column].roles & QUERY_TAG) == 0;
}

#endif
