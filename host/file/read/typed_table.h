/*
 * typed_table.h: decodes the schema, rows and times of a typed table.
 *
 * Module: file/read.
 */
#ifndef QRES_HOST_TYPED_TABLE_H
#define QRES_HOST_TYPED_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "file_reader.h"
#include "table_batch.h"
#include "time_rows.h"

struct group_index;

/* ==== Typed schema (typed_schema.c) ======================================= */

/* The logical schema of a typed table as bytes. Spec: spec/table.md 10. */

#define TYPED_FORMAT QRES_FORMAT(1, 2)

/* Bytes of the strings of a row group, and so of one row. */
#define TYPED_STRINGS_MAX (((size_t)1 << 24) - 64)
/* Bytes of the note and the categories. */
#define TYPED_EXTRAS_MAX ((size_t)1 << 24)

/* How the values of a column are stored under one SCHEMA chunk. */
struct typed_storage {
    struct batch_type type;
    int64_t phase; /* of timestamps, 0 or more: value = cell + phase */
    double bound;  /* of the error; 0: exact */
};

/* The part of a name that a column record of the core holds. */
size_t typed_short_name(const char *name);

/* Appends the field record of a column. Returns 0 or QRES_E_MEMORY. */
int typed_field_pack(const struct batch_schema *schema, uint32_t column,
                     const struct typed_storage *storage,
                     struct qres_buffer *out);
/*
 * Parses the note of `record` into `storage`, and into a column of `schema`
 * unless that is NULL. Returns 0, QRES_E_MEMORY or an error of the format.
 */
int typed_field_unpack(const struct qres_column *record,
                       struct typed_storage *storage,
                       struct batch_schema *schema, uint32_t column);

/*
 * Appends the payload of the META chunk with the note and the categories;
 * nothing if there are none. Returns 0, QRES_E_LIMIT or QRES_E_MEMORY.
 */
int typed_extras_pack(const struct batch_schema *schema,
                      struct qres_buffer *out);
int typed_extras_unpack(struct batch_schema *schema, struct qres_cell payload);

/* Whether a file can hold the schema; otherwise says which limit it exceeds. */
int typed_schema_check(const struct batch_schema *schema, struct fault *fault);

/* ==== Typed table (typed_table.c) ========================================= */

/*
 * Decodes the row groups of a typed table or an array into columns. Spec:
 * spec/table.md 5 and 10.
 */

struct typed_parts;

/* Zeroed before its first schema. */
struct typed_table {
    struct batch_schema schema;    /* the types that columns are returned in */
    struct typed_storage *storage; /* [schema.count] of the SCHEMA in force */
    struct typed_parts *parts;     /* [schema.count] */
    bool is_array;                 /* samples, without a logical schema */
    bool is_final; /* `schema` is the file's last; else it follows `storage` */
    bool omits_float_nulls; /* a null of a float column may be just a NaN */
    uint64_t first_offset;  /* of the only SCHEMA adopted so far, or 0 */
    struct file_group group;
    uint32_t rows;
    struct qres_buffer cells;   /* int64_t [rows] of the column in work */
    struct batch_column words;  /* its dictionary */
    struct u32_array ends;      /* [words]; later the codes of the rows */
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

/* ==== Typed times (typed_times.c) ========================================= */

/* The time of each row of a typed table. Spec: spec/table.md 10.5. */

/* Zeroed before the key is found. */
struct typed_times {
    struct time_key key; /* count 0: rows have no time */
    bool is_timestamp;   /* the key is one column of timestamps or dates */
    bool is_given;       /* by a user, now or when the file was written */
    struct batch_column columns[TIME_COLUMNS_MAX];
    struct qres_cells cells[TIME_COLUMNS_MAX];
    struct batch_type types[TIME_COLUMNS_MAX];
};

/* The key of a table that stores none: its first timestamp column, if any. */
struct time_key typed_first_time(const struct batch_schema *schema);
/* Whether the types alone tell how to combine the two columns of a key. */
bool typed_is_date_and_clock(const struct batch_schema *schema,
                             const struct time_key *key);
bool typed_is_midnight(const struct batch_type *type, int64_t timestamp);

/*
 * The time of a row of any `count` typed columns. All but a single column of
 * timestamps are printed, and parsed by `format`.
 */
enum time_state typed_cells_time(const char *format,
                                 const struct batch_type *types,
                                 const struct qres_cells *cells, uint32_t count,
                                 size_t row, struct qres_moment *moment);

#endif
