/*
 * table_groups.h: single groups of a table in a .qres file, in any order.
 *
 * Module: file/container. For what looks into a table before it is printed.
 */
#ifndef QRES_FILE_TABLE_GROUPS_H
#define QRES_FILE_TABLE_GROUPS_H

#include "group_index.h"
#include "table_encoding.h"
#include "table_restorer.h"
#include "file_reader.h"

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
    void *context; /* of `load` */
};

/* A file made from a table, else QRES_E_ARG. */
int table_groups_open(struct table_groups *groups, const struct input *in,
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
