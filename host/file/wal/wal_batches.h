/*
 * wal_batches.h: column batches as lines of a write-ahead log.
 *
 * Module: file/wal. Spec: spec/table.md 10.4.
 */
#ifndef QRES_WAL_BATCHES_H
#define QRES_WAL_BATCHES_H

#include "append_job.h"
#include "batch_schema.h"

/* Each appends whole lines, and returns 0 or QRES_E_MEMORY. */
int wal_batches_put_schema(const struct batch_schema *schema, bool has_extras,
                           struct qres_buffer *out);
int wal_batches_put_rows(const struct batch_schema *schema,
                         const struct qres_batch *batch,
                         struct qres_buffer *out);

/* Encodes such lines as a new file, or as rows of the file of `job`. */
int wal_batches_pack(struct qres_cell lines, struct append_job *job,
                     struct pack_job *next, struct fault *fault);

#endif
