/*
 * day_delete.h: deletes rows from the day files of a stream.
 *
 * Module: query/engine. Spec: spec/deletion.md 3.
 */
#ifndef QRES_DAY_DELETE_H
#define QRES_DAY_DELETE_H

#include "time_ranges.h"

/*
 * Under the deletion lock. It includes STREAM.hours and, with ALL_TIME,
 * STREAM.text. Each file changes atomically, and sets `has_deleted`.
 */
int day_delete(const char *state, const char *stream, struct ns_range range,
               bool *has_deleted, struct fault *fault);

/* Must succeed before a damaged file is replaced. */
typedef int day_salvage_notice(void *context, uint64_t kept_count, bool is_loss,
                               struct fault *fault);
/*
 * Under the deletion lock: removes the unreadable rows of a day file, or the
 * file if it has no others. The rows of its tail stay.
 */
int day_salvage(const char *state, const char *stream, const char *path,
                day_salvage_notice *notice, void *context, struct fault *fault);

#endif
