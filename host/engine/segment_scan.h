/*
 * segment_scan.h: the merged rows of segments and the log, in any order.
 *
 * Module: engine. Spec: spec/series.md 4. Rows can merge only at times that
 * several sources cover. Only those rows are sorted; all others go straight
 * from the decoded columns to the sink.
 */
#ifndef QRES_SEGMENT_SCAN_H
#define QRES_SEGMENT_SCAN_H

#include "logged_rows.h"
#include "row_sink.h"

struct segment_sources {
    struct segment_reader *readers; /* [count] */
    size_t count;
    const struct logged_rows *logged; /* or NULL */
    struct time_ranges logged_times;  /* includes the times of those rows */
};

static inline struct ns_range
segment_times(const struct segment_reader *reader) {
    return (struct ns_range){reader->summary.first_ns, reader->summary.last_ns};
}

/* Reads the rows at the given times. */
int segment_scan(const struct segment_sources *sources,
                 const struct time_ranges *times,
                 const struct row_request *request);

#endif
