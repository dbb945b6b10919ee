/*
 * series_cursor.h: merges the rows of segments and the write-ahead log.
 *
 * Module: store/series.
 */
#ifndef QRES_HOST_SERIES_CURSOR_H
#define QRES_HOST_SERIES_CURSOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store_row.h"

struct logged_rows;
struct segment_reader;
struct series_run;

/* ==== Series cursor (series_cursor.c) ===================================== */

/*
 * The merged rows of segments and the log, by key and time. Spec:
 * spec/series.md 4. Queries, exports, checkpoints, compaction, rollups and
 * forwarding all read through this cursor. Rows that overlap no other source
 * are returned as they were decoded, without a copy. Its memory is one row
 * group for each segment that it is in the middle of.
 */

struct series_sources {
    struct segment_reader *readers; /* [count] */
    size_t count;
    struct logged_rows *logged; /* or NULL */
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
    /*
     * Readings lose only their retries, and merge no further. How they merge
     * depends on earlier rows, which the sources may lack.
     */
    bool is_for_storage;
    /* Only the values of the first segment that no other one replaces. */
    bool is_first_only;
    /* So many rows are unreadable. Returns whether to go on; NULL: no. */
    bool (*on_damage)(void *context, struct segment_reader *reader,
                      const struct fault *damage, uint64_t row_count);
    /*
     * A row merges into the one with this index among those of its key and
     * time, or NAME_NONE: it is a retry. Not called for index 0. May be NULL.
     */
    void (*on_repeat)(void *context, uint64_t sequence, uint32_t index);
    void *context;
    /* Another stream, whose rows merge as if they arrived first; or NULL. */
    const struct series_sources *older;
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

/* ==== Row window (row_window.c) =========================================== */

/*
 * Orders the rows of a cursor across keys, in bounded memory. A window keeps
 * the rows with the lowest positions that fit. The next window decodes the
 * others again, so no temporary file is written to the gateway's flash.
 */

struct row_window {
    struct row_set *set;
    bool is_by_revision;       /* otherwise a position is a time */
    struct ns_range positions; /* the end is lowered until the rows fit */
    size_t size_max;           /* bytes; rows at one position may exceed it */
};

/* Adds the selected rows at the window's positions. */
int row_window_read(struct row_window *window,
                    struct series_selection selection, struct fault *fault);
/* Call it after adding rows to the set directly. */
void row_window_shrink(struct row_window *window);
/* Sorts by position, and then by sequence. */
void row_window_sort(const struct row_window *window);

#endif
