/*
 * layout_tracker.h: classifies the lines below a table's first header row.
 *
 * Module: text/layout.
 *
 * A line without values is held until the next data row shows whether it was
 * part of a repeated header. Every line is reported once, in order.
 */
#ifndef QRES_LAYOUT_TRACKER_H
#define QRES_LAYOUT_TRACKER_H

#include "layout_columns.h"

enum qres_tracked_kind {
    QRES_TRACKED_ROW, /* `line` has its cells, and `order` their columns */
    QRES_TRACKED_BLANK,
    QRES_TRACKED_HEAD,      /* a repeated header row, its preamble or units */
    QRES_TRACKED_UNMATCHED, /* below a header row with too many columns */
    QRES_TRACKED_MALFORMED
};

typedef int qres_tracked_report(void *context, enum qres_tracked_kind kind,
                                struct qres_cell text);

/* The caller zeroes it, opens and samples `columns`, and sets `report`. */
struct qres_layout_tracker {
    struct qres_layout_columns columns;
    qres_tracked_report *report;
    void *context;
    bool expects_units; /* so unknown words are not a header row */

    struct qres_split_line line;
    struct u32_array order; /* the column of each cell */
    uint32_t headers;       /* repeated header rows so far */
    uint32_t key;           /* position of a cell that has a value in rows */
    bool is_unmatched;      /* `order` is incomplete */

    struct qres_buffer held;  /* per line: uint32_t size, text */
    struct qres_buffer names; /* the best header row among them; or empty */
    struct qres_buffer units; /* the line below it; or empty */
    bool is_certain; /* it has enough known names to need no confirmation */
    struct qres_split_line split_names;
    struct qres_split_line split_units;

    /* Size of the last cell of the latest row with so many cells, plus 1. */
    struct qres_buffer last_sizes;
};

/* Starts with this order of columns; NULL: that of the first header row. */
QRES_MUST_CHECK int
qres_layout_tracker_begin(struct qres_layout_tracker *tracker,
                          const struct u32_array *order);
/* The next line with its ending. Only the last line of a text may lack it. */
QRES_MUST_CHECK int qres_layout_tracker_put(struct qres_layout_tracker *tracker,
                                            struct qres_cell text,
                                            bool is_last);
/* Reports the lines that are still held. */
QRES_MUST_CHECK int
qres_layout_tracker_end(struct qres_layout_tracker *tracker);
/* Whether a complete row with this cell at position `key` is a data row. */
bool qres_layout_tracker_is_data(const struct qres_layout_tracker *tracker,
                                 struct qres_cell key);
/* Whether the cells are in the order of the first header row. */
bool qres_layout_tracker_is_in_order(const struct qres_layout_tracker *tracker);
void qres_layout_tracker_free(struct qres_layout_tracker *tracker);

/* Whether a malformed row is blank or repeats a header, and so has no data. */
bool qres_layout_is_filler(const struct qres_dialect *dialect,
                           struct qres_cell line);

#endif
