/*
 * stream_snapshot.h: the files and logged rows of a stream at one moment.
 *
 * Module: engine. A snapshot takes no lock, so it never delays the recorder. It
 * keeps the newest files open, which protects them from compaction.
 */
#ifndef QRES_STREAM_SNAPSHOT_H
#define QRES_STREAM_SNAPSHOT_H

#include "archive.h"
#include "segment_scan.h"
#include "time_zone.h"

struct snapshot_day {
    const char *path;
    struct ns_range times;        /* includes those of its rows */
    struct segment_reader rollup; /* without a path if there is none */
};

struct stream_snapshot {
    struct segment_summary schema; /* tags, and fields with their types */
    struct time_ranges times;      /* includes those of all rows */
    struct series_sources series;
    struct time_ranges logged_hours; /* that have rows in the log */
    struct segment_reader *rollups;  /* [series.count], as in snapshot_day */
    struct snapshot_day *days;       /* [day_count] */
    size_t day_count;
    struct segment_reader *retained; /* [retained_count] rollups without rows */
    size_t retained_count;
    struct time_zone *zone;
    struct stream_contents contents;
    struct archive_list paths;
    unsigned pinned_count;
    size_t loaded_size; /* bytes of the summaries of those files */
    /*
     * Set by a read whose range has rollups of deleted rows that it cannot use.
     */
    bool omits_expired;
};

/*
 * Opens the files that overlap a time range. A missing stream is empty. The
 * snapshot must not move. Close it in any case.
 */
int stream_snapshot_open(struct stream_snapshot *snapshot, const char *state,
                         const char *stream, struct ns_range range,
                         struct query_control *control);
/* Reads all or part of that range. Only ROWS_UNORDERED can use rollups. */
int stream_snapshot_read(struct stream_snapshot *snapshot,
                         struct ns_range range, enum read_order order,
                         const struct row_request *request);
/* Includes the times of all rows and rollups. */
struct ns_range stream_snapshot_span(const struct stream_snapshot *snapshot);
void stream_snapshot_close(struct stream_snapshot *snapshot);

#endif
