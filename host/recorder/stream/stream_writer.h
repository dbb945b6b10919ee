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
void stream_writer_commit(struct commit_batch *batch);
/* Whether rows wait for a commit of the log that has failed. */
bool stream_writer_has_staged(const struct stream *stream);

/* ---- stream_archives.c -------------------------------------------------- */

/* The archive for rows of a day, of this stream alone. It may be closed. */
struct stream_archive *stream_archive_for(struct stream *stream,
                                          enum stream_content content,
                                          const char *day);
/* The archives of this stream alone, from 0; NULL after the last. */
struct stream_archive *stream_archive_at(struct stream *stream, size_t index);
/* Whether it has rows to compress or files to close. */
bool stream_needs_upkeep(struct stream *stream, uint64_t now_ms);
/* Whether it has table rows that are only in the log. */
bool stream_has_logged_rows(struct stream *stream);
/* Worker: does the upkeep, and with `checkpoints` saves the logged rows too. */
int stream_upkeep(struct stream *stream, uint64_t now_ms, bool checkpoints,
                  struct fault *fault);

#endif
