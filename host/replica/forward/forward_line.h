/*
 * forward_line.h: writes a row as InfluxDB line protocol.
 *
 * Module: replica/forward.
 */
#ifndef QRES_FORWARD_LINE_H
#define QRES_FORWARD_LINE_H

#include "forward_rows.h"
#include "forward_target.h"

/* Why a kind of target cannot get a value, as a sentence; NULL if it can. */
const char *forward_line_obstacle(enum forward_kind kind,
                                  const struct series_field *field);
/* Returns 0, or QRES_E_DATA if it would misread the measurement or a tag. */
int forward_line_check(enum forward_kind kind, struct qres_cell measurement,
                       struct qres_cell key, struct fault *fault);
/*
 * Appends a line with a timestamp in nanoseconds. Values with an obstacle are
 * left out. Unsigned ones are signed if they fit, as InfluxDB 1 has none.
 *
 * Returns 0, QRES_E_MEMORY, or QRES_E_DATA if the check fails or no value
 * remains. On an error `out` is unchanged.
 */
int forward_line_put_for(enum forward_kind kind, struct qres_cell measurement,
                         const struct series_row *row, struct qres_buffer *out,
                         struct fault *fault);
/* The same for line_protocol.c. */
int forward_line_put(struct qres_cell measurement, const struct series_row *row,
                     struct qres_buffer *out, struct fault *fault);

#endif
