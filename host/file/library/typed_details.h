/*
 * typed_details.h: what qres_file_details reports of a typed table.
 *
 * Module: file/library.
 */
#ifndef QRES_TYPED_DETAILS_H
#define QRES_TYPED_DETAILS_H

#include "describe.h"
#include "files_door.h"
#include "time_span.h"

/* Sets meaning, unit, max_error and `spelled`, the column's logical type. */
void typed_details_column(const struct typed_table *table, uint32_t column,
                          struct qres_stored_column *out,
                          char spelled[DESCRIBE_SIZE]);
/* Finds the time key and its range, and adds the categories to `table`. */
int typed_details_times(const struct qres_file *file, struct input *in,
                        struct typed_table *table, struct time_columns *times,
                        struct time_span *span, struct fault *fault);

#endif
