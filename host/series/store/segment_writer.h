/*
 * segment_writer.h: writes sorted rows to a new segment.
 *
 * Module: series/store. Spec: spec/series.md 3.
 */
#ifndef QRES_SEGMENT_WRITER_H
#define QRES_SEGMENT_WRITER_H

#include "row_set.h"
#include "segment_summary.h"

struct segment_writer;

/*
 * `summary` describes all rows to come and numbers their fields. The writer
 * adds the columns and row groups to it. Close the writer also after an error.
 */
int segment_writer_open(struct segment_writer **writer, const char *path,
                        struct segment_summary *summary, struct fault *fault);
/* Adds `count` rows of a merged set, which follow all earlier rows. */
int segment_writer_put(struct segment_writer *writer, const struct row_set *set,
                       size_t first, size_t count, struct fault *fault);
/* The file appears, durably, only if this succeeds. */
int segment_writer_finish(struct segment_writer *writer, uint64_t *size,
                          struct fault *fault);
/* Accepts NULL. */
void segment_writer_close(struct segment_writer *writer);

#endif
