/*
 * time_warning.h: warnings about timestamps that may be misread.
 *
 * Module: file/read. Rules: docs/reference/text-tables.md. `option` is the
 * caller's name for the time format: "--time-format" or "time_format".
 */
#ifndef QRES_FILE_TIME_WARNING_H
#define QRES_FILE_TIME_WARNING_H

#include "time_columns.h"

#define TIME_GUESS_WARNING "is read as Unix time, but may be a counter"
#define TIME_WARNING_SIZE  400

/* For the column `name`, which is parsed as `format` but also fits `other`. */
void time_warning_ambiguous(const char *name, const char *format,
                            const char *other, const char *option,
                            char out[TIME_WARNING_SIZE]);
/* For `count` cells that are neither null nor timestamps. */
void time_warning_invalid(const char *name, const char *format, uint64_t count,
                          const char *option, char out[TIME_WARNING_SIZE]);

/* Whether a row group appears to have dates such as 06/11/25. Very cheap. */
bool time_warning_may_apply(const struct qres_table_group *group);
/*
 * Examines a text table that was just written. Returns false if its timestamps
 * need no warning, or if the file cannot be read.
 */
bool time_warning_of_file(const char *path, const struct qres_prior *prior,
                          const char *option, char out[TIME_WARNING_SIZE]);

#endif
