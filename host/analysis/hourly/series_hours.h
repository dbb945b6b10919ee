/*
 * series_hours.h: hourly summaries of series, computed from the stored rows.
 *
 * Module: analysis/hourly. Stored summaries would be larger than the rows of a
 * device that reports hourly. Computed ones also count a late row in its own
 * hour, and a retry once.
 */
#ifndef QRES_SERIES_HOURS_H
#define QRES_SERIES_HOURS_H

#include "hour_summary.h"
#include "series_index.h"
#include "series_scan.h"

/*
 * Passes `put` an untagged row for each series and hour that has a number, in
 * time order, for the hours that start in the time range of `filter`. Its
 * fields are HOURS_FIELDS: a string and then integers.
 *
 * Returns 0, an error of series_scan.h, or the result of `put`.
 */
int series_hours_read(const char *state, const char *stream,
                      const struct series_filter *filter, series_row_put *put,
                      void *context, struct fault *fault);

#endif
