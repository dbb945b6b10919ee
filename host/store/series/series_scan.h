/*
 * series_scan.h: reads the series of a stream in time order.
 *
 * Module: store/series. Spec: spec/series.md 4. A scan includes the rows of the
 * write-ahead logs, works while a recorder writes, and uses bounded memory.
 */
#ifndef QRES_SERIES_SCAN_H
#define QRES_SERIES_SCAN_H

#include "row_set.h"
#include "series_snapshot.h"

/* What it points to must outlive the scan. */
struct series_filter {
    int64_t from_ns;               /* inclusive; INT64_MIN: open */
    int64_t to_ns;                 /* exclusive; INT64_MAX: open */
    const struct series_tag *tags; /* [tag_count]; see series_key_matches */
    size_t tag_count;
    /* Other fields are not decoded. Rows are returned even without a field. */
    const struct name_table *fields; /* NULL: all */
    /* A segment is unreadable. Returns whether to go on; NULL: no. */
    bool (*on_damage)(void *context, const char *reason);
    void *context;
    size_t memory_max; /* bytes of rows that are sorted at a time; 0: 24 MB */
    const struct series_log *log; /* as in struct snapshot_request */
};

struct series_scan {
    /* The caller may narrow it until the first row is read. */
    struct series_filter filter;
    /*
     * The columns of the logged rows and of the segments in the time range, or
     * of the latest ones if there are none, with the tags sorted by name. Its
     * times are those of the whole stream.
     */
    struct segment_summary schema;
    struct series_snapshot snapshot;

    struct snapshot_request request;
    uint64_t end_sequence; /* of the first snapshot */
    bool has_started;
    struct name_table selected; /* the fields that are decoded */
    struct u32_array types;     /* of those; see summary_types() */
    struct ns_range rest;       /* the times after the window */
    uint64_t width;             /* of the next window, at most */
    struct row_set set;
    size_t next; /* row of the window */
    struct series_row row;
    ARRAY(struct series_field) fields;
};

/* The names must outlive the scan. After an error, `*scan` is NULL. */
int series_scan_open(struct series_scan **scan, const char *state,
                     const char *stream, const struct series_filter *filter,
                     struct fault *fault);
/*
 * Sets `*row` to the next row, valid until the next call, or to NULL at the
 * end. Ties are in order of arrival, and rows that can merge are merged. A row
 * has no null fields, and only tags and fields of the schema.
 */
int series_scan_next(struct series_scan *scan, const struct series_row **row,
                     struct fault *fault);
/* Accepts NULL. */
void series_scan_close(struct series_scan *scan);

#endif
