/*
 * typed_stored.h: the stored rows of a typed table that is being appended to.
 *
 * Module: file/write. Spec: spec/table.md 10.3.
 */
#ifndef QRES_TYPED_STORED_H
#define QRES_TYPED_STORED_H

#include "append_job.h"
#include "batch_schema.h"

/*
 * Decodes a column of the whole file; QRES_E_RANGE if a value does not fit.
 * Without a `type`, only nulls fit.
 */
int typed_stored_fit(const struct append_job *job, uint32_t column,
                     const struct batch_type *type, struct fault *fault);

#endif
