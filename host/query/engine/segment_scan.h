/*
 * segment_scan.h: passes the rows of segments and the log to a stage.
 *
 * Module: query/engine.
 */
#ifndef QRES_SEGMENT_SCAN_H
#define QRES_SEGMENT_SCAN_H

#include "row_sink.h"
#include "series_cursor.h"

/*
 * Reads the rows at the given times, unsorted. A stage with find_needed() gets
 * each key in growing steps from its oldest or its newest row on.
 */
int segment_scan(const struct series_sources *sources,
                 const struct time_ranges *times, bool is_newest_first,
                 const struct row_request *request);

#endif
