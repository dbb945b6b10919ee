/*
 * layout_columns.h: the union of the columns that a text's header rows name.
 *
 * Module: text/layout.
 */
#ifndef QRES_LAYOUT_COLUMNS_H
#define QRES_LAYOUT_COLUMNS_H

#include "cell_form.h"
#include "column_union.h"
#include "fault.h"
#include "layout_format.h"

/* A line and its cells. */
struct qres_split_line {
    struct qres_cell text; /* with its ending */
    struct qres_row row;
    uint32_t filled; /* cells up to the last one that is not empty */
    struct span_array spans;
};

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

struct qres_layout_column {
    uint32_t unit;    /* in `units` */
    uint8_t form;     /* enum qres_cell_form of most cells; EMPTY: unknown */
    uint8_t decimals; /* that every sampled number has, or 0 */
    uint8_t size;     /* of the shortest sampled timestamp, or 0 */
};

struct qres_layout_columns {
    const struct qres_dialect *dialect;
    struct column_union names;
    ARRAY(struct qres_layout_column) list;
    struct name_table units;
    uint32_t first_count; /* columns of the first header row */
    uint32_t limit;       /* no column is added beyond this count */
    bool has_units;       /* a units row follows the first header row */
    bool has_values;      /* a column contains numbers or timestamps */
    /*
     * A column, and one that replaces it in a later header row but differs only
     * in case, spacing or the form of its letters. Both 0: none.
     */
    uint32_t similar[2];
};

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
/*
 * The dialect of the table that has all the columns and, if `record` is not
 * NULL, the layout column. The caller frees both, also after an error.
 */
QRES_MUST_CHECK int
qres_layout_columns_dialect(const struct qres_layout_columns *columns,
                            struct qres_dialect *dialect,
                            struct qres_layout_record *record);
void qres_layout_columns_free(struct qres_layout_columns *columns);

/* Digits after the decimal mark at the end of a cell. */
uint8_t qres_cell_count_decimals(struct qres_cell cell);

#endif
