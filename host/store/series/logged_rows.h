/*
 * logged_rows.h: the logged rows that no segment has, sorted for the cursor.
 *
 * Module: store/series. Spec: spec/series.md 3.1. Values stay encoded in the
 * log, which must outlive the rows.
 */
#ifndef QRES_LOGGED_ROWS_H
#define QRES_LOGGED_ROWS_H

#include "segment_list.h"
#include "segment_summary.h"
#include "series_log.h"

/* Zeroed is empty. */
struct logged_rows {
    const struct logged_stream *stream;
    ARRAY(struct logged_row) rows; /* in the order of a segment */
    struct key_spans spans;        /* one per key, with the stream's numbers */
    struct segment_summary summary;
    uint64_t first_sequence;
};

static inline const struct logged_layout *
logged_rows_layout(const struct logged_rows *rows,
                   const struct logged_row *row) {
    return &rows->stream->layouts.items[row->layout];
}

/* As logged_stream_rows(), without the rows that the segments cover. */
int logged_rows_visit(const struct logged_stream *stream,
                      struct logged_range range,
                      const struct segment_list *stored, logged_row_put *put,
                      void *context, struct fault *fault);
/* Sorts those rows into a zeroed struct. Free it in any case. */
int logged_rows_sort(struct logged_rows *rows,
                     const struct logged_stream *stream,
                     struct logged_range range,
                     const struct segment_list *stored, struct fault *fault);
void logged_rows_free(struct logged_rows *rows);

#endif
