/*
 * files_types.h: times of day and declared types in text tables.
 *
 * Module: file/library. Rules: docs/reference/text-tables.md.
 */
#ifndef QRES_FILES_TYPES_H
#define QRES_FILES_TYPES_H

#include <stdbool.h>

#include "qres-schema.h"

struct time_span;

/*
 * Makes a time of day or a duration of a timestamp field whose cells have no
 * date. `span` is NULL if the column has no time format.
 */
void files_types_find_clock(struct qres_file *file, uint32_t index,
                            const struct time_span *span);
/* Whether the cells of a timestamp field have no date. */
bool files_types_lacks_date(const struct qres_file *file, uint32_t index);
/* Nanoseconds in the unit of such a type; INT64_MIN if they do not fit. */
int64_t files_types_count(const struct qres_logical *type, int64_t time_ns);

/*
 * Keeps times of day and durations as timestamps since 1970-01-01, for callers
 * that need only a time axis. Call it before the file is first used.
 */
void files_types_keep_timestamps(struct qres_file *file);

/*
 * Reads the columns of a .qres file that have a declared type, so that `notice`
 * receives the cells that do not fit. Errors are left to later readers.
 */
void files_types_check(const char *path, const struct qres_options *options);

#endif
