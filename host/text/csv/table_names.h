/*
 * table_names.h: the column names of a text table, as stored and in UTF-8.
 *
 * Module: text/csv. Spec: spec/table.md 6.
 */
#ifndef QRES_TABLE_NAMES_H
#define QRES_TABLE_NAMES_H

#include "qres/file.h"
#include "table.h"
#include "text_encoding.h"

/* The names in UTF-8, as options and readers have them. Zeroed: none. */
struct table_names {
    struct qres_schema schema; /* only its columns' names are set */
    struct qres_column *columns;
    struct qres_buffer texts;
    struct qres_buffer listed; /* from name_list.h; each name ends in 0 */
};

/* `dialect` must outlive the names. Returns 0 or QRES_E_MEMORY. */
int table_names_open(struct table_names *names,
                     const struct qres_dialect *dialect,
                     const struct text_encoding *encoding);
void table_names_close(struct table_names *names);

/* Sets the stored names of `columns`, which point into the other arguments. */
void table_names_store(const struct table_names *names,
                       const struct qres_dialect *dialect,
                       struct qres_column *columns);
/* Describes the column of side data; its note points into `encoding`. */
void table_side_column(const struct text_encoding *encoding,
                       struct qres_column *column);

/*
 * Converts the names of `count` columns. Those that change then point into
 * `names`, which is emptied first. Returns 0 or QRES_E_MEMORY.
 */
int column_names_to_utf8(struct text_converter *converter,
                         struct qres_column *columns, uint32_t count,
                         struct qres_buffer *names);
/* Converts the preamble of a dialect; on error the dialect must be freed. */
int dialect_to_utf8(struct text_converter *converter,
                    struct qres_dialect *dialect);

#endif
