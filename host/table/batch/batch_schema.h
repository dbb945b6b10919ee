/*
 * batch_schema.h: the fields and logical types of a table.
 *
 * Module: table/batch.
 */
#ifndef QRES_BATCH_SCHEMA_H
#define QRES_BATCH_SCHEMA_H

#include "batch_column.h"
#include "fault.h"

#define BATCH_COLUMNS_MAX (QRES_COLUMNS_MAX - 1)

/* Owns everything that its fields and types point to. Zeroed: empty. */
struct batch_schema {
    struct qres_field *fields;  /* [count] */
    struct qres_logical *types; /* [count] */
    uint32_t count;
    const char *note;                /* of the program that wrote it; or NULL */
    struct batch_columns categories; /* allocated with the first list */
    struct string_array strings;
    bool lacks_memory; /* batch_schema_keep failed */
};

/* Allocates zeroed fields and types. Returns 0 or QRES_E_MEMORY. */
int batch_schema_open(struct batch_schema *schema, uint32_t count);
/* A terminated copy that the schema owns; NULL for NULL or without memory. */
const char *batch_schema_keep(struct batch_schema *schema, const void *text,
                              size_t size);
/* Copies the categories of a column. Returns 0 or QRES_E_MEMORY. */
int batch_schema_categories(struct batch_schema *schema, uint32_t column,
                            const struct qres_cells *values, size_t count);
/*
 * Validates and copies a caller's fields; `types` and `note` may be NULL.
 * Returns 0, QRES_E_ARG or QRES_E_MEMORY. Free the schema in any case.
 */
int batch_schema_copy(struct batch_schema *schema,
                      const struct qres_field *fields,
                      const struct qres_logical *types, uint64_t count,
                      const char *note, struct fault *fault);
void batch_schema_free(struct batch_schema *schema);

static inline struct batch_type
batch_schema_type(const struct batch_schema *schema, uint32_t column) {
    return batch_type_of(&schema->fields[column], &schema->types[column]);
}

/* Whether a column of this kind can have the logical type. */
bool batch_logical_is_valid(uint64_t kind, const struct qres_logical *logical);

/*
 * Validates a caller's rows: values and offsets, and at most `row_max` bytes of
 * strings in a row. Messages count rows from `first_row` + 1.
 */
int batch_check_cells(const struct batch_schema *schema,
                      const struct qres_batch *batch, uint64_t first_row,
                      size_t row_max, struct fault *fault);

#endif
