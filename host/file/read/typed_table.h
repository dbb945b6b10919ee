/*
 * typed_table.h: decodes the row groups of a typed table or an array into
 * columns.
 *
 * Module: file/read. Spec: spec/table.md 5 and 10.
 */
#ifndef QRES_TYPED_TABLE_H
#define QRES_TYPED_TABLE_H

#include "file_reader.h"
#include "group_index.h"
#include "source_format.h"
#include "typed_schema.h"

/* Where the parts of a column are in the current row group. */
struct typed_parts {
    struct file_page page;
    struct qres_cell presence;   /* empty: missing cells are nulls */
    struct qres_cell dictionary; /* of strings */
};

/* Zeroed before its first schema. */
struct typed_table {
    struct batch_schema schema;    /* the types that columns are returned in */
    struct typed_storage *storage; /* [schema.count] of the SCHEMA in force */
    struct typed_parts *parts;     /* [schema.count] */
    bool is_array;                 /* samples, without a logical schema */
    bool is_final; /* `schema` is the file's last; else it follows `storage` */
    uint64_t first_offset; /* of the only SCHEMA adopted so far, or 0 */
    struct file_group group;
    uint32_t rows;
    struct qres_buffer cells;   /* int64_t [rows] of the column in work */
    struct qres_buffer words;   /* its dictionary */
    struct u32_array ends;      /* [words] */
    struct batch_column stored; /* its values, if they must be widened */
};

/* Adopts the SCHEMA in force, which must not be that of a text table. */
int typed_table_schema(struct typed_table *table,
                       const struct file_reader *reader, struct fault *fault);
/*
 * Replaces the schema by the file's last one, with its note and categories, so
 * that all rows are returned in one type. `index` is from group_index_read.
 */
int typed_table_finalize(struct typed_table *table, const struct input *in,
                         const struct group_index *index, struct fault *fault);
/* Locates the pages of a GROUP; decodes nothing. */
int typed_table_group(struct typed_table *table, struct file_reader *reader,
                      const struct file_chunk *chunk, struct fault *fault);
/*
 * Appends the rows of a column to `out`, which has the column's kind.
 *
 *   mask  in  [table->rows]  0: the row is skipped; NULL: all rows
 */
int typed_table_read(struct typed_table *table, struct file_reader *reader,
                     uint32_t column, const uint8_t *mask,
                     struct batch_column *out, struct fault *fault);
void typed_table_close(struct typed_table *table);

#endif
