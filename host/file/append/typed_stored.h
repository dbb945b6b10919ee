/*
 * typed_stored.h: the stored rows of a typed table that is being appended to.
 *
 * Module: file/append. Spec: spec/table.md 10.3.
 */
#ifndef QRES_TYPED_STORED_H
#define QRES_TYPED_STORED_H

#include "append_job.h"
#include "batch_schema.h"

/* Decodes a column of the whole file; QRES_E_RANGE if a value does not fit. */
int typed_stored_fit(const struct append_job *job, uint32_t column,
                     const struct batch_type *type, struct fault *fault);
/* Likewise; QRES_E_RANGE unless the column is null in every row. */
int typed_stored_are_null(const struct append_job *job, uint32_t column,
                          struct fault *fault);

/*
 * Writes a new file with the stored rows, which is the only way to give a
 * column without values an unrelated type. No value is rounded, and the error
 * bounds and the choice of the timestamp column are kept.
 *
 *   schema  in  the file's columns, in types that hold their values
 *   wish    in  its output, level, row group size and threads apply
 *   more    in  rows to add, in the types of `schema`; or NULL
 */
int typed_stored_rewrite(const struct append_job *job,
                         const struct batch_schema *schema,
                         const struct pack_job *wish,
                         const struct qres_batch *more, struct fault *fault);

#endif
