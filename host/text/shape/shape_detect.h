/*
 * shape_detect.h: the parts of finding a shape.
 *
 * Module: text/shape. Spec: spec/table.md 3.6.
 */
#ifndef QRES_SHAPE_DETECT_H
#define QRES_SHAPE_DETECT_H

#include "table.h"

#define QRES_PROBES       5
#define QRES_SAMPLE_LEAST 24 /* cells; fewer are too few to go by */

/*
 * As qres_shape_detect_for, without a copy. Here and below, the cells are parts
 * of one text, in its order, and QRES_CELL_RUN_SLACK bytes follow that text.
 */
QRES_MUST_CHECK int qres_shape_detect_in_text(struct qres_shape *shape,
                                              const struct qres_cell *cells,
                                              size_t count, unsigned format);

/* One of the first cells with a digit of each fifth; text NULL: none. */
struct qres_cell qres_shape_probe(const struct qres_cell *cells, size_t count,
                                  unsigned probe);
void qres_affix_set(struct qres_affix *affix, const uint8_t *text, size_t size);

/* How many of some 256 cells the shape reads. */
size_t qres_shape_fits(const struct qres_shape *shape,
                       const struct qres_cell *cells, size_t count);
/* Makes the first short text that the shape does not read the missing one. */
void qres_shape_find_missing(struct qres_shape *shape,
                             const struct qres_cell *cells, size_t count);

/* The shape of dates and times, if most cells are such. */
bool qres_shape_find_time(struct qres_shape *shape,
                          const struct qres_cell *cells, size_t count,
                          unsigned format);
/* Makes a time of decimals that count from 1970, or that are its digits. */
void qres_shape_find_epoch(struct qres_shape *shape,
                           const struct qres_cell *cells, size_t count,
                           unsigned format);

#endif
