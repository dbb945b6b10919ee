/*
 * typed_import.h: appends CSV text to a typed table.
 *
 * Module: file/write. Spec: spec/table.md 10.3.
 */
#ifndef QRES_TYPED_IMPORT_H
#define QRES_TYPED_IMPORT_H

#include "append_job.h"

/*
 * Reads all of next->in into memory, since its last row may widen a column. A
 * header row is optional unless job->by_name is set; without that flag, columns
 * must be in the order of the file.
 */
int typed_import(struct append_job *job, const struct pack_job *next,
                 struct pack_counts *counts, struct fault *fault);

#endif
