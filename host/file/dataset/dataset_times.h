/*
 * dataset_times.h: warnings about appended timestamps and about time ranges.
 *
 * Module: file/dataset. The command, datasets and the Python package share
 * them.
 */
#ifndef QRES_DATASET_TIMES_H
#define QRES_DATASET_TIMES_H

#include <stdbool.h>

#include "qres-files.h"

#define DATASET_TIMES_TEXT_SIZE 400

/* Each is a complete warning, or "". */
struct append_warnings {
    char timeless[DATASET_TIMES_TEXT_SIZE]; /* new rows lack a timestamp */
    char overlap[DATASET_TIMES_TEXT_SIZE];  /* old rows lie in their range */
};

/*
 * Compares the rows from `first_row` on, which were just appended, with the
 * earlier ones. A file that has no timestamps or cannot be read gives no
 * warning. `prior` is as in qres_options.
 */
void dataset_check_append(const char *path, const char *prior,
                          uint64_t first_row, struct append_warnings *warnings);

/* The column that a time range applies to in a typed table; otherwise NULL. */
const struct qres_field *dataset_time_field(const struct qres_file *file);

/* Whether it is neither NULL, UTC nor an offset such as "+02:00". */
bool dataset_zone_is_named(const char *zone);

/*
 * A bound without a zone means UTC in a column with a named zone, where pandas
 * would use local time. Returns false if that cannot matter. `zone`, `start`
 * and `stop` may be NULL.
 */
bool dataset_zone_warning(const char *column, const char *zone,
                          const char *start, const char *stop,
                          char out[DATASET_TIMES_TEXT_SIZE]);

#endif
