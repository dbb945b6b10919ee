/*
 * query_time.h: time ranges that are relative to the present.
 *
 * Module: query.
 */
#ifndef QRES_QUERY_TIME_H
#define QRES_QUERY_TIME_H

#include <stdbool.h>

#include "buffer.h"

#define QUERY_TIME_SIZE 32

/* The seconds of "5m" or "90 s"; 0 if the text is not a duration. */
int64_t query_time_duration(const char *text);
/*
 * The timestamp of a stream's last row, as it is stored. Days after tomorrow
 * come from a wrong clock and are ignored. False if there is no row.
 */
bool query_time_latest(const char *state, const char *stream,
                       struct qres_buffer *text);
/*
 * The start of the last `duration_s` seconds. Timestamps with a zone, or in
 * seconds since 1970, count back from now. Others belong to a clock that only
 * the stream knows, and count back from its last row.
 */
void query_time_since(const char *state, const char *stream, int64_t duration_s,
                      char out[QUERY_TIME_SIZE]);

#endif
