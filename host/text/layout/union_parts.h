/*
 * union_parts.h: what union.c and union_rows.c share.
 *
 * Module: text/layout.
 */
#ifndef QRES_UNION_PARTS_H
#define QRES_UNION_PARTS_H

#include "layout_guard.h"
#include "union.h"

/* The units in a sample of a column's cells. */
struct unit_tally {
    uint64_t same;  /* cells with `unit` */
    uint64_t other; /* cells with another one */
    uint8_t unit;
};

/* One reading of a table. Checking and joining classify its lines alike. */
struct union_rows {
    struct qres_row_reader reader;
    struct qres_union_part part;
    struct fault *fault;
    struct qres_dialect
        dialect; /* borrowed; `header`: later ones are matched */
    struct qres_layout_guard guard;
    struct qres_union_feed *feed; /* NULL while the table is checked */
    ARRAY(struct unit_tally) tallies;
    size_t detected_head_size;    /* before lines of it were left to the rows */
    struct qres_buffer kept_head; /* the text up to part.kept_head_end */
    size_t repeated_size;         /* bytes of it that the latest lines repeat */
    bool is_wider;                /* a row has more cells than the dialect */
    bool has_full_row;            /* one has at least as many */
    bool has_point;               /* 1.5 */
    bool has_comma;               /* 1,5 */
};

/* Reads all rows after part.head_size, and completes the part. */
QRES_MUST_CHECK int union_rows_check(struct union_rows *rows,
                                     const struct qres_dialect *dialect,
                                     bool has_header);
void union_rows_free(struct union_rows *rows);

/* Whether rows of this layout may stay as they are. */
bool union_is_plain(const struct qres_union *table,
                    const struct qres_union_layout *layout);
/* Appends the cell at a position of a row, and the delimiter or line ending. */
QRES_MUST_CHECK int union_put_cell(const struct qres_union *table,
                                   size_t position, struct qres_cell cell,
                                   struct qres_buffer *out);

#endif
