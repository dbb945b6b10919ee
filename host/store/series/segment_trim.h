/*
 * segment_trim.h: lets retention remove part of a segment.
 *
 * Module: store/series. Spec: spec/series.md 3.6. Both functions are in
 * segment_purge.c, and skip the rows that the reader's tombstones hide.
 */
#ifndef QRES_HOST_SEGMENT_TRIM_H
#define QRES_HOST_SEGMENT_TRIM_H

#include "segment_file.h"

/*
 * Durably writes the rows to `path`, which may be the reader's own. Without
 * rows, it writes nothing and sets `*size` to 0.
 */
int segment_copy(struct segment_reader *reader, const char *path,
                 uint64_t *size, struct fault *fault);
/* Whether rows of two segments merge. Also true if either is unreadable. */
bool segments_share_rows(struct segment_reader pair[2]);

#endif
