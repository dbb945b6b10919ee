/*
 * typed_packer.h: column batches to the chunks of a typed table.
 *
 * Module: file/write. Spec: spec/table.md 10.
 */
#ifndef QRES_TYPED_PACKER_H
#define QRES_TYPED_PACKER_H

#include "packer.h"
#include "quantum.h"
#include "typed_page.h"

/* Zeroed before it is opened. After an error it can only be closed. */
struct typed_packer {
    struct pack_job job;
    const struct batch_schema *schema;
    struct packer packer;          /* opened with the first row group */
    struct qres_column *columns;   /* [count + 1] */
    struct typed_storage *storage; /* [count] */
    struct qres_quantum *quanta;   /* [count]; step 0: the column is exact */
    struct bounds bounds;
    struct time_key
        time; /* to be noted, if the job names columns or a format */
    uint32_t group_rows;
    bool has_strings;
    struct batch_columns pending; /* rows that do not fill a row group yet */
    size_t pending_size;          /* bytes of their strings */
    struct typed_page_work work;
    struct qres_buffer side;
    uint64_t rows; /* encoded so far */
};

/*
 * Uses out, level, group, crew, absolute bounds, time, prior, progress and tail
 * of the job. The schema must outlive the packer; when appending it has the
 * file's columns, with the same or wider types.
 */
int typed_packer_open(struct typed_packer *packer, const struct pack_job *job,
                      const struct batch_schema *schema, struct fault *fault);
/* The rows must have passed batch_check_cells with TYPED_STRINGS_MAX. */
int typed_packer_push(struct typed_packer *packer,
                      const struct qres_batch *batch, struct fault *fault);
/* Ends the row group with the rows pushed so far, or put into `pending`. */
int typed_packer_flush(struct typed_packer *packer, struct fault *fault);
int typed_packer_finish(struct typed_packer *packer, struct pack_counts *counts,
                        struct fault *fault);
void typed_packer_close(struct typed_packer *packer);

#endif
