/*
 * recorder_stream_private.h: declarations that only this module uses.
 *
 * Module: recorder/stream. Other modules include recorder_stream.h.
 */
#ifndef QRES_HOST_RECORDER_STREAM_PRIVATE_H
#define QRES_HOST_RECORDER_STREAM_PRIVATE_H

#include "recorder_stream.h"

/* ==== Group commit (group_commit.c) ======================================= */

/* For the module: so many bytes were added to stream->pending. */
void group_commit_note(struct stream *stream, size_t size);

/* ==== Row buffer (row_buffer.c) =========================================== */

/* Rows of one header and day that wait for the disk. Internal to the module. */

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

/* ==== Stream writer (stream_writer.c) ===================================== */

/*
 * Writes the buffered rows of streams on a worker thread. Internal to the
 * module. Each function covers a stream and, if it is a table, all of its
 * parts.
 */

/* ---- stream_writer.c ---------------------------------------------------- */

/* Worker: makes the queues of the batch durable, or sets writer.fault. */
void stream_writer_commit(struct commit_batch *batch, const char *state);
/* Whether rows wait for a commit of the log that has failed. */
bool stream_writer_has_staged(const struct stream *stream);

/* ---- stream_archives.c -------------------------------------------------- */

struct stream_archive {
    struct stream_archive *next;
    struct stream *stream;
    enum stream_content content;
    bool is_other_day;      /* the latest rows of that content went elsewhere */
    bool is_idle;           /* for so long that it is to be closed */
    uint64_t commit_number; /* in which it was last used */
    uint64_t used_ms;
    struct archive archive;
};

/* The archive for rows of a day, which may be closed; NULL without memory. */
struct stream_archive *stream_archive_for(struct stream *stream,
                                          enum stream_content content,
                                          const char *day);
/* Reports what a worker did to the files. Returns whether rows are due. */
bool stream_collect_archives(struct stream *stream, uint64_t now_ms);
/* Worker: compresses the rows that are due, or sets writer.fault. */
void stream_compress(struct stream *stream);

/* ==== Damage watch (damage_watch.c) ======================================= */

/*
 * For maintenance. Without a recorder that `is_watching`, it logs the result.
 */
void damage_audit(const char *state, bool is_watching);

#endif
