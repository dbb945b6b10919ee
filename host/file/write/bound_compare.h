/*
 * bound_compare.h: a bound of the error never makes a file larger.
 *
 * Module: file/write.
 */
#ifndef QRES_FILE_BOUND_COMPARE_H
#define QRES_FILE_BOUND_COMPARE_H

#include "packer.h"

/* Codes a job by its kind, as it is. */
typedef int pack_once(const struct pack_job *job, struct pack_counts *counts,
                      struct fault *fault);
/* For a job with a bound: rounded, or exactly if that is smaller. */
int bound_compare(const struct pack_job *job, pack_once *code,
                  struct pack_counts *counts, struct fault *fault);

#endif
