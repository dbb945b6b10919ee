/*
 * series_scan.h: reads the series of a stream in time order.
 *
 * Module: store/series.
 */
#ifndef QRES_HOST_SERIES_SCAN_H
#define QRES_HOST_SERIES_SCAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "series_snapshot.h"
#include "table_batch.h"

/* ==== Series scan (series_scan.c) ========================================= */

/*
 * Reads the series of a stream in time order. Spec: spec/series.md 4. A scan
 * includes the rows of the write-ahead logs, works while a recorder writes, and
 * uses bounded memory.
 */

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
    struct series_snapshot *snapshot;

    struct series_snapshot own_snapshot;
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
 * The same for a snapshot that was opened with `request`. The scan reopens it
 * if a segment is replaced. The fields of the schema are in the order of the
 * whole stream, and its first time is no later than the first segment's.
 */
int series_scan_attach(struct series_scan **scan,
                       struct series_snapshot *snapshot,
                       const struct snapshot_request *request,
                       const struct series_filter *filter, struct fault *fault);
/*
 * Sets `*row` to the next row, valid until the next call, or to NULL at the
 * end. Ties are in order of arrival, and rows that can merge are merged. A row
 * has no null fields, and only tags and fields of the schema.
 */
int series_scan_next(struct series_scan *scan, const struct series_row **row,
                     struct fault *fault);
/* Accepts NULL. */
void series_scan_close(struct series_scan *scan);

/* ==== Series table (series_table.c) ======================================= */

/* A time range of a stream as columns, for language bindings. */

struct series_request {
    const char *state;
    const char *stream;
    int64_t from_ns; /* as in struct series_filter */
    int64_t to_ns;
};

struct series_column {
    const char *name;
    uint32_t role; /* enum series_role */
    uint32_t kind; /* enum qres_kind; QRES_U8 is Boolean */
};

struct series_table {
    struct series_column *columns; /* these four from series_table_plan */
    uint32_t column_count;
    const int64_t *cuts_ns; /* unsorted times at which to split the stream */
    size_t cut_count;
    struct qres_batch batch; /* from series_table_read */
    struct series_scan *scan;
    ARRAY(int64_t) cuts;
    struct batch_columns values;
};

/*
 * Lists the columns. A field with several types has strings if one of them is a
 * string, and floats otherwise. Close `*table` also after an error.
 */
int series_table_plan(struct series_table **table,
                      const struct series_request *request,
                      struct qres_error *error);
/* Reads some of these columns. QRES_E_DATA: a field has gained another type. */
int series_table_read(struct series_table **table,
                      const struct series_request *request,
                      const struct series_column *columns, uint32_t count,
                      struct qres_error *error);
void series_table_close(struct series_table *table);

#endif
