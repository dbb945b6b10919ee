/*
 * typed_append.h: converts new rows to the columns and types of a typed table.
 *
 * Module: file/append. Spec: spec/table.md 10.3.
 */
#ifndef QRES_TYPED_APPEND_H
#define QRES_TYPED_APPEND_H

#include "append_job.h"
#include "batch_cast.h"
#include "batch_schema.h"

/* New rows. */
struct typed_rows {
    const struct qres_field *fields; /* [count]; their names and units */
    const struct batch_view *views;  /* [count]; all of one length */
    uint32_t count;
    uint64_t first_row; /* for messages */
};

/* Compares names without case, surrounding spaces and a leading '#'. */
bool typed_append_is_named(struct qres_cell name, const char *other);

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
