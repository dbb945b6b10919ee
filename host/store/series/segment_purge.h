/*
 * segment_purge.h: removes deleted rows from segments.
 *
 * Module: store/series. Spec: spec/deletion.md 2.2.
 */
#ifndef QRES_SEGMENT_PURGE_H
#define QRES_SEGMENT_PURGE_H

#include "series_cursor.h"

/*
 * Durably replaces the reader's file with one that lacks the rows that its
 * tombstones hide. If no row remains, it only sets `is_empty`.
 */
int segment_purge(struct segment_reader *reader, bool *is_empty,
                  struct fault *fault);
/*
 * Purges the segments of a stream, and then removes its tombstones. It takes
 * the locks itself. Returns QRES_E_LIMIT if it has stopped because
 * monotonic_ms() passed `end_ms`. After any error the rows stay hidden.
 */
int segment_purge_stream(const char *state, const char *stream, uint64_t end_ms,
                         struct fault *fault);
/*
 * Makes a replaced file newer than `before_s`. Rollups and backups identify its
 * content by size and modification time.
 */
void purge_advance_mtime(const char *path, int64_t before_s);

#endif
