/*
 * row_buffer.h: rows of one header and day that wait for the disk.
 *
 * Module: recorder/stream. Internal to the module.
 */
#ifndef QRESD_ROW_BUFFER_H
#define QRESD_ROW_BUFFER_H

#include "stream.h"

struct row_buffer {
    struct row_buffer *next;
    struct qres_buffer header;
    struct qres_buffer rows; /* each with its line ending */
    uint64_t count;
    uint64_t *count_by_part; /* [part_count] of a table; or NULL */
    char day[ARCHIVE_DAY_SIZE];
    enum stream_content content;
    bool quotes_strings; /* see struct stream_row */
    /* One record, in `block`; there is no header or day. */
    bool is_series;
    struct numbered_block block;
    /* With STREAM_JOURNAL, `rows` has records and `count` their messages. */
    bool replaces_journal;
};

/* Adds a row to stream->pending. Returns its buffer, or NULL without memory. */
struct row_buffer *row_buffer_add(struct stream *stream,
                                  enum stream_content content,
                                  const struct stream_row *row);
/* The same for series. Returns 0 or QRES_E_MEMORY. */
int row_buffer_add_series(struct stream *stream, const struct series_row *row,
                          struct row_memo *memo);
/* The same for a whole record. Returns as stream_put_batch(). */
int row_buffer_add_batch(struct stream *stream, const struct row_batch *batch,
                         struct qres_cell note);
/* Frees a list of written buffers, but may keep one as stream->spare. */
void row_buffer_recycle(struct stream *stream, struct row_buffer *list);
void row_buffer_free(struct row_buffer *list);

#endif
