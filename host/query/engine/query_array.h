/*
 * query_array.h: writes the rows of a query as a NumPy array.
 *
 * Module: query/engine. The header of an array depends on all of its rows, so
 * they go to a temporary file first. Functions return 0 or an error in `fault`.
 */
#ifndef QRES_QUERY_ARRAY_H
#define QRES_QUERY_ARRAY_H

#include "output.h"
#include "query_cell.h"
#include "query_columns.h"

struct query_array;

/* `columns` and `fault` must outlive the array. Close it in any case. */
int query_array_open(struct query_array **array,
                     const struct query_columns *columns, struct fault *fault);
/* See query_writer_row(). */
int query_array_add(struct query_array *array, int64_t time_ns,
                    const struct query_cell *cells, size_t count);
int query_array_write(struct query_array *array, output_sink *write,
                      void *context);
/* Accepts NULL. */
void query_array_close(struct query_array *array);

#endif
