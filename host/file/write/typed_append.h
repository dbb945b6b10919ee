/*
 * typed_append.h: converts new rows to the columns and types of a typed table.
 *
 * Module: file/write. Spec: spec/table.md 10.3.
 */
#ifndef QRES_TYPED_APPEND_H
#define QRES_TYPED_APPEND_H

#include "append_job.h"
#include "batch_cast.h"
#include "batch_schema.h"
#include "column_union.h"

#define WIDER_TYPES_MAX 4

/* New rows. */
struct typed_rows {
    const struct qres_field *fields; /* [count]; their names and units */
    const struct batch_view *views;  /* [count]; all of one length */
    uint32_t count;
    uint64_t first_row; /* for messages */
};

/*
 * What an append of text leaves, with QRES_E_STATE, if columns without values
 * require unrelated types. The caller rewrites the file (merge_job.h), appends
 * `text` and frees both members.
 */
struct typed_retry {
    struct batch_schema columns;
    struct qres_buffer
        text; /* the input in UTF-8, which may have been a pipe */
};

/* Adds the names of stored fields. Returns 0 or QRES_E_MEMORY, as the next. */
int typed_append_index(struct column_union *names,
                       const struct qres_field *fields, uint32_t count);
/* Fills `places` [count] with the column of each new field, or COLUMN_NONE. */
int typed_append_match(struct column_union *names,
                       const struct qres_field *fields, uint32_t count,
                       uint32_t *places);
/* QRES_E_DATA if both have a unit, and not the same. */
int typed_append_check_unit(const struct qres_field *stored,
                            const struct qres_field *given,
                            struct fault *fault);
/* Lists the types that a column may widen to, narrowest first. */
size_t typed_append_wider_types(const struct batch_type *type,
                                struct batch_type wider[WIDER_TYPES_MAX]);
/* Returns QRES_E_RANGE with a message about a value that does not fit. */
int typed_append_reject(const struct batch_schema *schema, uint32_t column,
                        const struct batch_view *view, size_t row,
                        uint64_t first_row, struct fault *fault);

/* The last schema of the job's file, with its categories; to be freed. */
int typed_append_schema(const struct append_job *job,
                        struct batch_schema *schema, struct fault *fault);
/*
 * Puts the rows into the columns of their names, in the types of `schema`.
 * Columns that they lack are null.
 *
 *   job  in  NULL: a value that does not fit is QRES_E_RANGE. Otherwise its
 *            column in `schema` is widened, if the file's values survive that.
 *   out  out lent, in the order of `schema`
 *
 * After an error, `schema` may have been widened in part and must be discarded.
 */
int typed_append_conform(const struct append_job *job,
                         struct batch_schema *schema,
                         const struct typed_rows *rows,
                         struct batch_columns *out, struct fault *fault);

#endif
