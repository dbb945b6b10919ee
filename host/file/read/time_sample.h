/*
 * time_sample.h: finds the timestamp columns in a few lines of a table.
 *
 * Module: file/read. For rows that are not in a file. The rules are those of
 * time_columns.h.
 */
#ifndef QRES_HOST_TIME_SAMPLE_H
#define QRES_HOST_TIME_SAMPLE_H

#include "time_columns.h"

/*
 * Chooses the columns and the format as for a file with these lines.
 *
 *   times   out  has no key if there are no timestamps, and after an error
 *   lines   in   a header row and data rows: CSV in UTF-8, each ending in LF
 *   choice  in   the columns or the format, if they were specified
 *
 * Returns 0, QRES_E_MEMORY, or another error if the choice names no column or
 * the lines exceed the limits of a table.
 */
int time_sample_guess(struct time_columns *times, struct qres_cell lines,
                      const struct time_choice *choice, struct fault *fault);

#endif
