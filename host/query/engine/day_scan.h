/*
 * day_scan.h: the rows of a daily file as typed values.
 *
 * Module: query/engine. The rows have no tags. Numbers are floats, except
 * integers that a float cannot hold. QRES_E_FOUND: the file has been deleted.
 */
#ifndef QRES_DAY_SCAN_H
#define QRES_DAY_SCAN_H

#include "row_sink.h"
#include "segment_summary.h"
#include "time_zone.h"

/* Adds the columns after the timestamp, with a count of 1 for their type. */
int day_scan_fields(const char *path, struct segment_summary *schema,
                    struct fault *fault);
/* Reads the rows at the given times, in any order. */
int day_scan(const char *path, const struct time_zone *zone,
             const struct time_ranges *times,
             const struct row_request *request);

#endif
