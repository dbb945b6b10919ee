/*
 * decimal_vector.h: parses and prints decimals with AVX2 or NEON.
 *
 * Module: text/shape. Spec: spec/table.md 3.1.
 *
 * Each function handles a prefix of its cells and returns the prefix's length,
 * which is 0 on other processors. The scalar code in cell_run.c and
 * cell_writer.c continues from there, and is the reference.
 */
#ifndef QRES_DECIMAL_VECTOR_H
#define QRES_DECIMAL_VECTOR_H

#include "cell_run.h"
#include "cell_writer.h"

/*
 * Parses cells as the shape's scale, least, width and comma prescribe. A cell
 * that the shape would print differently becomes INT64_MIN and sets *has_gaps.
 * The width must not be 0.
 */
size_t qres_decimal_vector_parse(const struct qres_shape *shape,
                                 const struct qres_cell_column *column,
                                 int64_t *cells, bool *has_gaps);

/* The inverse. The slot of INT64_MIN gets the size 0. */
size_t qres_decimal_vector_print(const struct qres_shape *shape,
                                 const int64_t *cells, size_t count,
                                 struct qres_cell_slot *slots);

#endif
