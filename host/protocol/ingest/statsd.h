/*
 * statsd.h: parses StatsD lines, with the tags of DogStatsD and Telegraf.
 *
 * Module: protocol/ingest. Each value is a row; nothing is aggregated.
 */
#ifndef QRES_STATSD_H
#define QRES_STATSD_H

#include "series_builder.h"

/* Whether the line has the form NAME:VALUE|TYPE[|...]. */
bool statsd_detect(struct qres_cell line);
/*
 * Passes a row to `put` for each value of a detected line, and none if it is
 * malformed. Returns 0, QRES_E_DATA, QRES_E_LIMIT, QRES_E_MEMORY or the first
 * error of `put`.
 */
int statsd_parse(struct series_builder *builder, struct qres_cell line,
                 int64_t now_ns, series_row_put *put, void *context,
                 struct fault *fault);

#endif
