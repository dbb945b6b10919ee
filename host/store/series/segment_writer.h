/*
 * segment_writer.h: writes sorted runs to a new segment.
 *
 * Module: store/series. Spec: spec/series.md 3.
 */
#ifndef QRES_SEGMENT_WRITER_H
#define QRES_SEGMENT_WRITER_H

#include "series_cursor.h"

struct segment_writer;

/*
 * `outline` numbers the fields, has a count above 0 for each type that they
 * will have, and estimates the number of rows. If it `is_quick`, the encoder
 * does no search. Close the writer also after an error.
 */
int segment_writer_open(struct segment_writer **writer, const char *path,
                        const struct segment_summary *outline,
                        struct fault *fault);
/* Adds merged rows with sequences, which follow all earlier rows. */
int segment_writer_put(struct segment_writer *writer,
                       const struct series_run *run, struct fault *fault);
/* The file appears, durably, only if this succeeds. */
int segment_writer_finish(struct segment_writer *writer, uint64_t *size,
                          struct fault *fault);
/* Accepts NULL. */
void segment_writer_close(struct segment_writer *writer);

/* Writes all rows of some sources to a file. */
int segment_write_file(const char *path, const struct series_sources *sources,
                       const struct segment_summary *outline, uint64_t *size,
                       struct fault *fault);
/* The same as `segment`, whose size it sets. */
int segment_write(const struct segment_list *list, struct segment *segment,
                  const struct series_sources *sources,
                  const struct segment_summary *outline, struct fault *fault);

#endif
