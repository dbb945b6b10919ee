/*
 * table_restorer.h: the groups of a .qres file back to groups of a table.
 *
 * Module: file/container. Spec: spec/table.md 6.
 */
#ifndef QRES_FILE_TABLE_RESTORER_H
#define QRES_FILE_TABLE_RESTORER_H

#include "source_format.h"
#include "side.h"
#include "file_reader.h"

struct table_restorer {
    struct qres_dialect dialect;
    struct qres_table_group group;
    uint32_t room; /* rows that the columns' cells hold */
    bool begun;    /* the dialect is known */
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
void table_restorer_close(struct table_restorer *table);

#endif
