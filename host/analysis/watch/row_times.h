/*
 * row_times.h: reads the timestamp of each row of a table.
 *
 * Module: analysis/watch.
 */
#ifndef QRES_ROW_TIMES_H
#define QRES_ROW_TIMES_H

#include "files_text.h"

#define ROW_TIME_NONE INT64_MIN

/*
 * Returns the timestamp columns of a text table, or else the typed timestamp
 * column with this name or index (NULL: the first). `count` is 0 if it has
 * none.
 */
struct time_key row_times_key(const struct qres_file *file, const char *name);

/* Receives a time since 1970 UTC, or ROW_TIME_NONE. `moment` has its zone. */
typedef int row_time_put(void *context, int64_t time_ns,
                         const struct qres_moment *moment);

/*
 * Returns 0, an error of reading, or the first error of `put`. Malformed rows
 * are reported as a notice.
 */
int row_times_read(const struct qres_file *file, const struct time_key *key,
                   row_time_put *put, void *context, struct qres_error *error);
/* The same for a table without timestamps: row N has the time N seconds. */
int row_times_number(const struct qres_file *file, row_time_put *put,
                     void *context, struct qres_error *error);

#endif
