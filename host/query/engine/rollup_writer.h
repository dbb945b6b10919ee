/*
 * rollup_writer.h: computes and writes the rollup of one source.
 *
 * Module: query/engine. Spec: spec/rollups.md 2.
 */
#ifndef QRES_ROLLUP_WRITER_H
#define QRES_ROLLUP_WRITER_H

#include "segment_list.h"
#include "time_zone.h"

/*
 * Both create `path` durably. Unless the rollup `is_required`, the file is
 * empty if the source has few rows per hour. QRES_E_FOUND: a source has been
 * replaced.
 */
int rollup_write_segment(const char *path, const struct segment_list *list,
                         size_t index, bool is_required, struct fault *fault);
int rollup_write_day(const char *path, const char *source,
                     const struct time_zone *zone, bool is_required,
                     struct fault *fault);

#endif
