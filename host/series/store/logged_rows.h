/*
 * logged_rows.h: the series rows in the write-ahead logs that no segment has.
 *
 * Module: series/store. Spec: spec/series.md 2. Read the logs before listing
 * the segments: a row then appears in at least one of them, whatever a
 * checkpoint does in between.
 */
#ifndef QRES_LOGGED_ROWS_H
#define QRES_LOGGED_ROWS_H

#include "segment_reader.h"
#include "series_log.h"

/* Zeroed is empty. */
struct logged_rows {
    uint64_t limit; /* in: rows from this sequence on are ignored; 0: none */
    struct row_set set; /* in the order of the logs, with their months */
    struct segment_summary summary;
    uint64_t end_sequence; /* of all records, stored rows included */
    struct fault damage;   /* set by logged_rows_read() */
};

/* Decodes the records of one stream. */
int logged_rows_decode(struct logged_rows *rows, const struct series_log *log,
                       const char *stream, const struct segment_list *stored,
                       struct fault *fault);
/* Reads the logs and then the list. Free both in any case. */
int logged_rows_read(struct logged_rows *rows, struct segment_list *stored,
                     const char *state, const char *stream,
                     struct fault *fault);
/* Adds the selected rows to `set`. Returns 0 or QRES_E_MEMORY. */
int logged_rows_copy(const struct logged_rows *rows,
                     const struct segment_selection *selection,
                     struct row_set *set);
void logged_rows_free(struct logged_rows *rows);

#endif
