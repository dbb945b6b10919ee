/*
 * forward_line.h: writes a row as InfluxDB line protocol.
 *
 * Module: forward/wire.
 */
#ifndef QRES_FORWARD_LINE_H
#define QRES_FORWARD_LINE_H

#include "forward_rows.h"

/*
 * Appends a line with a timestamp in nanoseconds. Infinite values are left out,
 * and unsigned ones are signed if they fit, as InfluxDB 1 has neither.
 *
 * Returns 0, QRES_E_MEMORY, or QRES_E_DATA if line protocol cannot express the
 * row. On an error `out` is unchanged.
 */
int forward_line_put(struct qres_cell measurement, const struct series_row *row,
                     struct qres_buffer *out, struct fault *fault);

#endif
