/*
 * layout_columns.h: the union of the columns that a text's header rows name.
 *
 * Module: text/layout.
 */
#ifndef QRES_LAYOUT_COLUMNS_H
#define QRES_LAYOUT_COLUMNS_H

#include "cell_form.h"
#include "layout_format.h"

#define QRES_NO_COLUMN UINT32_MAX

/* A line and its cells. */
struct qres_split_line {
    struct qres_cell text; /* with its ending */
    struct qres_row row;
    uint32_t filled; /* cells up to the last one that is not empty */
    struct span_array spans;
};

QRES_MUST_CHECK int qres_split_line(struct qres_split_line *line,
                                    struct qres_cell text, uint8_t separator);
/* A cell without quotes and spaces; empty beyond the last cell. */
struct qres_cell qres_split_cell(const struct qres_split_line *line,
                                 uint32_t index);
/* The same for a header row, whose first cell may follow a BOM or '#'. */
struct qres_cell qres_split_name(const struct qres_split_line *line,
                                 uint32_t index);

struct qres_layout_column {
    struct qres_span name; /* in `texts` */
    struct qres_span unit;
    uint8_t form;     /* enum qres_cell_form of most cells; EMPTY: unknown */
    uint8_t decimals; /* that every sampled number has, or 0 */
    uint8_t size;     /* of the shortest sampled timestamp, or 0 */
    bool is_taken;    /* by the header row that is being matched */
};

struct qres_layout_columns {
    const struct qres_dialect *dialect;
    struct qres_buffer list; /* struct qres_layout_column */
    struct qres_buffer texts;
    uint32_t count;
    uint32_t first_count; /* columns of the first header row */
    uint32_t limit;       /* no column is added beyond this count */
    bool has_units;       /* a units row follows the first header row */
    bool has_values;      /* a column contains numbers or timestamps */
    /*
     * In `texts`: a name, and one that replaces it in a later header row but
     * differs only in case, spacing or the form of its letters. Size 0: none.
     */
    struct qres_span similar[2];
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
struct qres_layout_column *
qres_layout_column(const struct qres_layout_columns *columns, uint32_t index);
/* The first column with this name, or QRES_NO_COLUMN. */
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

static inline bool qres_form_is_value(unsigned form) {
    return form == QRES_CELL_NUMBER || form == QRES_CELL_TIME;
}

/* Digits after the decimal mark at the end of a cell. */
uint8_t qres_cell_count_decimals(struct qres_cell cell);

#endif
