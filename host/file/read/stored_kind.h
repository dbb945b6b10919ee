/*
 * stored_kind.h: the operations on each kind of data that a .qres file stores.
 *
 * Module: file/read. stored_array.c, stored_text.c and stored_typed.c define
 * the tables. Spec: spec/table.md 5, 6 and 10.
 */
#ifndef QRES_HOST_STORED_KIND_H
#define QRES_HOST_STORED_KIND_H

#include <stdbool.h>
#include <stdint.h>

#include "source_format.h"

struct file_chunk;
struct file_reader;
struct qres_column;
struct qres_table_decoder;
struct restorer;
struct table_restorer;
struct typed_table;

/* The state of a walk over the chunks. The caller owns and closes all of it. */
struct stored_walk {
    struct file_reader *reader;
    const struct file_chunk *chunk;
    struct table_restorer *table;     /* of a text table */
    struct qres_table_decoder **text; /* likewise; opened by verify_group */
    struct typed_table *typed;        /* of the other kinds */
};

struct stored_kind {
    const char *origin; /* as in struct qres_details */
    const char *words;  /* likewise */
    bool is_table;      /* its last column is side data */
    /* Reads the error bound in a column's note, which is not empty. */
    int (*read_bound)(const struct qres_column *column, double *bound);
    /* Adopts the reader's SCHEMA. */
    int (*adopt_schema)(const struct stored_walk *walk, struct fault *fault);
    /* Makes the `wanted` columns of a GROUP readable; NULL: all. */
    int (*load_group)(const struct stored_walk *walk, const bool *wanted,
                      uint32_t *row_count, struct fault *fault);
    /* Tables only: checks the side data of the loaded row group. */
    int (*verify_group)(const struct stored_walk *walk, struct fault *fault);
    /* The steps of unpack(). The first and the last may be NULL. */
    int (*restore_begin)(struct restorer *restorer, struct fault *fault);
    int (*restore_group)(struct restorer *restorer, struct fault *fault);
    int (*restore_end)(struct restorer *restorer, struct fault *fault);
};

extern const struct stored_kind stored_raw;
extern const struct stored_kind stored_npy;
extern const struct stored_kind stored_text;
extern const struct stored_kind stored_typed;

const struct stored_kind *stored_kind_of(enum source_kind kind);
/* The error bound of a column; 0 if it is exact, or its note is invalid. */
double stored_kind_bound(enum source_kind kind,
                         const struct qres_column *column);

/* Operations of typed tables that arrays share. */
int stored_typed_adopt(const struct stored_walk *walk, struct fault *fault);
int stored_typed_load(const struct stored_walk *walk, const bool *wanted,
                      uint32_t *row_count, struct fault *fault);

#endif
