/*
 * layout_guard.h: notices repeated header rows and short rows in row groups.
 *
 * Module: text/layout.
 *
 * It reads one cell of each ordinary row, so that a table with one layout
 * needs no pass of its own.
 */
#ifndef QRES_LAYOUT_GUARD_H
#define QRES_LAYOUT_GUARD_H

#include "layout_tracker.h"

/* Zeroed before it is opened. */
struct qres_layout_guard {
    struct qres_layout_tracker tracker;
    bool is_sampled;
    bool differs;       /* a header row repeats, or a row has other cells */
    uint64_t misplaced; /* rows whose cells are not in the first order */
    uint64_t first_misplaced; /* its row number, from 1 */
    uint64_t ragged;   /* rows that lack last cells or end in delimiters */
    bool is_truncated; /* the last line lacks cells and a line ending */
    bool is_exposed;   /* readers would split one of them all the same */

    /* Unless NULL, receives every line; `line` is not split for a header. */
    int (*visit)(void *context, enum qres_tracked_kind kind,
                 const struct qres_split_line *line);
    void *context;
    uint64_t offset; /* of that line; the caller sets that of the first */
    struct qres_cell tracked; /* the line that the tracker reported last */

    struct qres_row_reader *group;
    uint64_t group_start; /* rows in earlier groups */
    uint64_t next;        /* the row that is reported next */
};

/* The dialect must outlive the guard, and the guard must not move. */
QRES_MUST_CHECK int qres_layout_guard_open(struct qres_layout_guard *guard,
                                           const struct qres_dialect *dialect);
/* Marks the group's header lines and misplaced rows as malformed rows. */
QRES_MUST_CHECK int qres_layout_guard_check(struct qres_layout_guard *guard,
                                            struct qres_row_reader *group);
/* Checks a whole text, including its preamble. */
QRES_MUST_CHECK int qres_layout_guard_scan(struct qres_layout_guard *guard,
                                           qres_table_read *read,
                                           void *context);
void qres_layout_guard_close(struct qres_layout_guard *guard);

/* Passes a row of a group to a tracker. */
QRES_MUST_CHECK int qres_layout_track_row(struct qres_layout_tracker *tracker,
                                          const struct qres_row_reader *group,
                                          uint32_t columns, uint32_t row);
/* Prepares a zeroed reader, whose first `skip` bytes are not rows. */
QRES_MUST_CHECK int qres_layout_rows_begin(struct qres_row_reader *rows,
                                           size_t skip);

#endif
