/*
 * table_restorer.h: decodes the row groups of a text table.
 *
 * Module: file/container.
 */
#ifndef QRES_HOST_TABLE_RESTORER_H
#define QRES_HOST_TABLE_RESTORER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "file_reader.h"
#include "group_index.h"
#include "input.h"
#include "table_encoding.h"

/* ==== Side data (side.c) ================================================== */

/*
 * The last column of a table's group: what is text in it. Spec: spec/table.md
 * 6.
 */

/* Appends the side data of a group. */
QRES_MUST_CHECK int side_pack(const struct qres_table_group *group,
                              struct qres_buffer *out);
/*
 * Puts it in place; `text` of columns of QRES_TYPE_BYTES is left alone.
 * QRES_E_DATA, QRES_E_END, QRES_E_MEMORY.
 */
QRES_MUST_CHECK int side_unpack(struct qres_table_group *group,
                                const uint8_t *bytes, size_t size);

/* The column of core that holds a table's column. */
QRES_MUST_CHECK int side_column(const struct qres_table_column *column,
                                struct qres_column *core,
                                struct qres_buffer *note);

/* ==== Table restorer (table_restorer.c) =================================== */

/*
 * The groups of a .qres file back to groups of a table. Spec: spec/table.md 6.
 */

struct table_restorer {
    struct qres_dialect dialect;
    struct qres_table_group group;
    uint32_t room;         /* rows that the columns' cells hold */
    uint32_t room_columns; /* that have cells of their own */
    int64_t *cells;        /* of all columns */
    bool begun;            /* the dialect is known */
};

/* A SCHEMA: the dialect of the first, the shapes of each. */
int table_restorer_schema(struct table_restorer *table,
                          const struct file_reader *reader,
                          struct fault *fault);
/*
 * A GROUP; the result is table->group. `wanted` (may be NULL) says which of
 * the table's columns are decoded.
 */
int table_restorer_group(struct table_restorer *table,
                         struct file_reader *reader,
                         const struct file_chunk *chunk, const bool *wanted,
                         struct fault *fault);
/* The text of that group, all of it: nothing is held back. */
int table_restorer_write(const struct table_restorer *table,
                         struct qres_table_decoder *decoder,
                         const struct file_chunk *chunk, struct fault *fault);
/* Frees the cells until the next row group is read. */
void table_restorer_drop_cells(struct table_restorer *table);
void table_restorer_close(struct table_restorer *table);

/* ==== Table groups (table_groups.c) ======================================= */

/*
 * Single groups of a table in a .qres file, in any order. For what looks into a
 * table before it is printed.
 */

struct table_groups {
    struct input in; /* with a position of its own */
    struct file_reader reader;
    struct table_restorer table;
    struct table_encoding encoding;
    struct group_index index;
    uint32_t column_count; /* of the table */
    /* For row groups that are not in a file yet: replaces the decoding in
     * table_groups_read and fills in table.group. Or NULL. */
    int (*load)(struct table_groups *groups, size_t index);
    void *context;              /* of `load` */
    struct time_trials *trials; /* on a borrowed row group; or NULL */
};

/* A file made from a table, else QRES_E_ARG. */
int table_groups_open(struct table_groups *groups, const struct input *in,
                      const struct qres_prior *prior, struct fault *fault);
/* The same, but `index` is left to a caller who has read it already. */
int table_groups_start(struct table_groups *groups, const struct input *in,
                       const struct qres_prior *prior, struct fault *fault);
/* Presents a first row group that is not in a file yet. Needs no closing. */
void table_groups_borrow(struct table_groups *groups,
                         const struct qres_dialect *dialect,
                         const struct qres_schema *names,
                         const struct qres_table_group *first);
/* The shapes that hold for the group are in groups->table.group. */
int table_groups_schema(struct table_groups *groups, size_t index,
                        struct fault *fault);
/* Decodes the wanted columns; NULL: all. */
int table_groups_read(struct table_groups *groups, size_t index,
                      const bool *wanted, struct fault *fault);
void table_groups_close(struct table_groups *groups);

#endif
