/*
 * written.h: times by a format that says how each field is spelled.
 *
 * Module: text/time. Spec: spec/table.md 3.3.
 *
 * "%-m/%-d/%y %I:%M %p" is to the byte what it reads: one number, one text.
 * moment.h reads formats as people mean them; here they are spelled exactly.
 */
#ifndef QRES_WRITTEN_H
#define QRES_WRITTEN_H

#include "table.h"

/* Whether a format has known fields only, and tells a time. */
bool qres_written_check(const char *format);
/* Whether its texts count from a day of the calendar, and its first field. */
uint8_t qres_written_order(const char *format);

/* A text to 10^-scale s since 1970 (or midnight, or nothing); QRES_E_RANGE if
 * that time is spelled otherwise. */
int qres_written_read(const struct qres_shape *shape, struct qres_cell cell,
                      int64_t *time);
/* And back; 0 if the format has no text for it. */
size_t qres_written_write(const struct qres_shape *shape, int64_t time,
                          uint8_t out[QRES_SHAPE_CELL_MAX]);

/*
 * The shapes that a cell suggests, without what only other cells can tell:
 * "10/12" does not say how 9 is written. Returns how many.
 */
#define QRES_WRITTEN_GUESSES 8
size_t qres_written_guess(struct qres_cell cell,
                          struct qres_shape shapes[QRES_WRITTEN_GUESSES]);
/* The `variant`th way to spell the shape's fields, which others cells may
 * have; false if there is none. */
bool qres_written_vary(const struct qres_shape *shape, unsigned variant,
                       struct qres_shape *out);
#define QRES_WRITTEN_VARIANTS 24

#endif
