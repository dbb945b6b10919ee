/*
 * series_cursor.h: the merged rows of segments and the log, by key and time.
 *
 * Module: store/series. Spec: spec/series.md 4. Queries, exports, checkpoints,
 * compaction, rollups and forwarding all read through this cursor. Rows that
 * overlap no other source are returned as they were decoded, without a copy.
 * Its memory is one row group for each segment that it is in the middle of.
 */
#ifndef QRES_SERIES_CURSOR_H
#define QRES_SERIES_CURSOR_H

#include "logged_rows.h"
#include "segment_reader.h"

struct series_sources {
    struct segment_reader *readers; /* [count] */
    size_t count;
    const struct logged_rows *logged; /* or NULL */
};

/* What it points to must outlive the cursor. */
struct series_selection {
    struct series_sources sources;
    struct ns_range range;
    const struct name_table *fields; /* numbers them; others are not decoded */
    const struct series_tag *tags;   /* [tag_count]; see series_key_matches */
    size_t tag_count;
    /* Without sequences, a run may have additional rows that lack values. */
    bool has_sequences;
    /* Only the values of the first segment that no other one replaces. */
    bool is_first_only;
    /* So many rows are unreadable. Returns whether to go on; NULL: no. */
    bool (*on_damage)(void *context, struct segment_reader *reader,
                      const struct fault *damage, uint64_t row_count);
    void *context;
};

/* Known from the key tables alone. */
struct series_key {
    struct qres_cell text;
    struct ns_range times; /* includes those of its selected rows */
    uint64_t row_count;    /* at least their number */
};

struct series_cursor;

/*
 * All errors of a cursor go to `fault`. QRES_E_FOUND means that a segment has
 * been replaced or deleted. Close the cursor in any case.
 */
int series_cursor_open(struct series_cursor **cursor,
                       const struct series_selection *selection,
                       struct fault *fault);
/* Moves to the next key. Returns NULL at the end and after an error. */
const struct series_key *series_cursor_key(struct series_cursor *cursor);
/* Reads only these times of the key, which may precede those read so far. */
void series_cursor_seek(struct series_cursor *cursor, struct ns_range range);
/* The next rows of the key, valid until the next call; or NULL, as above. */
const struct series_run *series_cursor_run(struct series_cursor *cursor);
/* The same, but it continues with the following keys. */
const struct series_run *series_cursor_next(struct series_cursor *cursor);
/* Accepts NULL. */
void series_cursor_close(struct series_cursor *cursor);

/*
 * Removes a period that overlaps few segments from one end of `rest`. With one
 * cursor per period, memory does not grow with the length of the history.
 */
struct ns_range series_take_period(const struct series_sources *sources,
                                   struct ns_range *rest, bool is_descending);

#endif
