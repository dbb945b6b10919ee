/*
 * layout_packer.h: compresses text whose header repeats or whose rows vary.
 *
 * Module: file/write. Spec: spec/table.md 8.4.
 *
 * Compression assumes one layout and watches the rows. When a row differs, it
 * scans the input for all columns and starts again with a layout column.
 */
#ifndef QRES_LAYOUT_PACKER_H
#define QRES_LAYOUT_PACKER_H

#include "packer.h"

/* pack_table() for a job that may have job->watches_layout set. */
int layout_pack(const struct pack_job *job, struct pack_counts *counts,
                struct fault *fault);

#endif
