/*
 * text_layout_private.h: declarations that only this module uses.
 *
 * Module: text/layout. Other modules include text_layout.h.
 */
#ifndef QRES_HOST_TEXT_LAYOUT_PRIVATE_H
#define QRES_HOST_TEXT_LAYOUT_PRIVATE_H

#include "text_layout.h"

/* ==== Layout format (layout_format.c) ===================================== */

/* The first byte of a stored line that is not a row. */
#define QRES_LAYOUT_MALFORMED '!'
#define QRES_LAYOUT_PIECE     '+'  /* the line ending is not in the original */
#define QRES_LAYOUT_HEAD      0x1d /* blank lines and lines of a header */

#define QRES_LAYOUT_CELLS_MAX 8191

/* Appends a number as letters. */
QRES_MUST_CHECK int qres_layout_put_number(struct qres_buffer *out,
                                           uint32_t number);
/* Appends a list of columns, uint32_t each, as runs. */
QRES_MUST_CHECK int qres_layout_put_order(struct qres_buffer *out,
                                          const struct u32_array *order);
/* Appends text so that it contains no delimiter, quote or line ending. */
QRES_MUST_CHECK int qres_layout_put_escaped(struct qres_buffer *out,
                                            struct qres_cell text,
                                            uint8_t separator);
/* QRES_E_DATA if the cell is not a layout of that many columns. */
QRES_MUST_CHECK int qres_layout_parse(struct qres_row_layout *layout,
                                      struct qres_cell cell, uint32_t columns);

/* ==== Layout columns (layout_columns.c) =================================== */

QRES_MUST_CHECK int qres_split_line(struct qres_split_line *line,
                                    struct qres_cell text, uint8_t separator);
static inline struct qres_cell
qres_split_raw(const struct qres_split_line *line, uint32_t index) {
    struct qres_span span = line->spans.items[index];

    return (struct qres_cell){line->text.text + span.from, span.size};
}

/* A cell without quotes and spaces; empty beyond the last cell. */
struct qres_cell qres_split_cell(const struct qres_split_line *line,
                                 uint32_t index);
/* The same for a header row, whose first cell may follow a BOM or '#'. */
struct qres_cell qres_split_name(const struct qres_split_line *line,
                                 uint32_t index);
struct qres_cell qres_first_name(struct qres_cell name);

/*
 * Starts with the columns of a dialect, which must outlive the list. `count`
 * limits them to the first so many, and allows no others; 0: no limit.
 */
QRES_MUST_CHECK int
qres_layout_columns_open(struct qres_layout_columns *columns,
                         const struct qres_dialect *dialect, uint32_t count);
/* Learns what the columns contain from rows that have them in order. */
QRES_MUST_CHECK int
qres_layout_columns_sample(struct qres_layout_columns *columns,
                           struct qres_cell rows);
/* Copies the columns to a list that allows no others. */
QRES_MUST_CHECK int
qres_layout_columns_copy(struct qres_layout_columns *copy,
                         const struct qres_layout_columns *columns);
/* The first column with this name, or COLUMN_NONE. */
uint32_t qres_layout_columns_find(const struct qres_layout_columns *columns,
                                  struct qres_cell name);
/*
 * Fills `order` with the column of each cell of a header row, and adds those
 * that are new. A column with another unit is another column. Returns
 * QRES_E_RANGE if that would exceed the limit.
 */
QRES_MUST_CHECK int qres_layout_columns_match(
    struct qres_layout_columns *columns, const struct qres_split_line *names,
    const struct qres_split_line *units, struct u32_array *order);

/* Digits after the decimal mark at the end of a cell. */
uint8_t qres_cell_count_decimals(struct qres_cell cell);

/* ==== Layout tracker (layout_tracker.c) =================================== */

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

/* ==== Layout guard (layout_guard.c) ======================================= */

/* Passes a row of a group to a tracker. */
QRES_MUST_CHECK int qres_layout_track_row(struct qres_layout_tracker *tracker,
                                          const struct qres_row_reader *group,
                                          uint32_t columns, uint32_t row);
/* Prepares a zeroed reader, whose first `skip` bytes are not rows. */
QRES_MUST_CHECK int qres_layout_rows_begin(struct qres_row_reader *rows,
                                           size_t skip);

/* ==== Union parts ========================================================= */

/* What union.c and union_rows.c share. */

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
