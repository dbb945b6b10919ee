/*
 * stream_writer.h: writes the buffered rows of streams on a worker thread.
 *
 * Module: recorder/stream. Internal to the module. Each function covers a
 * stream and, if it is a table, all of its parts.
 */
#ifndef QRESD_STREAM_WRITER_H
#define QRESD_STREAM_WRITER_H

#include "group_commit.h"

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

#endif
