/*
 * column_cells.h: the cells of a column of a group, each as its text.
 *
 * Module: text/shape. Spec: spec/table.md 3, 4.
 */
#ifndef QRES_COLUMN_CELLS_H
#define QRES_COLUMN_CELLS_H

#include "cell_writer.h"
#include "text_coder.h"

struct qres_column_cells {
    const struct qres_table_column *column;
    const struct qres_buffer *text; /* has all texts below */
    struct qres_roll texts;         /* words, or the cells of free text */
    struct qres_roll escapes;
    struct qres_buffer ulp_offsets; /* int8_t [rows], of nudged columns */
    struct qres_cell_writer writer; /* of numbers */
    int64_t missing;                /* the cell without a number */
    bool is_plain; /* numbers without offsets, and no cell is escaped */
};

/*
 * `text` gets the column's texts, behind those of others; `odd` has the rows
 * that are no cells. What was opened, also in vain, is to be closed.
 */
QRES_MUST_CHECK int
qres_column_cells_open(struct qres_column_cells *cells,
                       const struct qres_table_column *column, uint32_t rows,
                       const struct qres_roll *odd, struct qres_buffer *text);
/*
 * The text of the next row that is not odd: in `room` or elsewhere, valid until
 * the next call. QRES_E_DATA if it has none.
 */
QRES_MUST_CHECK int qres_column_cells_take(struct qres_column_cells *cells,
                                           uint32_t row,
                                           uint8_t room[QRES_SHAPE_CELL_MAX],
                                           struct qres_cell *cell);
/*
 * Prints `count` rows from the next one, `row`, of which none is odd. Cells
 * whose slots get the size 0 must still be taken. QRES_CELL_SLOT_SLACK applies.
 */
void qres_column_cells_fill(struct qres_column_cells *cells, uint32_t row,
                            uint32_t count, struct qres_cell_slot *slots);
void qres_column_cells_close(struct qres_column_cells *cells);

/* A cell of a row that is not odd, as the encoder of the group read it. */
static inline struct qres_cell
qres_group_source_cell(const struct qres_table_group *group, size_t row,
                       uint32_t column) {
    struct qres_span span = group->spans[row * group->columns + column];

    return (struct qres_cell){group->text + span.from, span.size};
}

/* Reads the cells of a column in any order, and without decoding its pages. */
struct qres_cell_seeker {
    const struct qres_table_group *group;
    uint32_t column;
    bool has_source; /* the cells are in the group's text */
    bool strips_cr;
    struct qres_cell_writer writer;
    uint8_t room[QRES_SHAPE_CELL_MAX];
};

/* False if the column can only be read by qres_table_decoder_tell. */
bool qres_cell_seeker_open(struct qres_cell_seeker *seeker,
                           const struct qres_dialect *dialect,
                           const struct qres_table_group *group,
                           uint32_t column);
/* The cell as that function gives it. QRES_E_DATA if it has no text. */
QRES_MUST_CHECK int qres_cell_seeker_get(struct qres_cell_seeker *seeker,
                                         uint32_t row, struct qres_cell *cell);

/* Opens only cells->escapes and, if `with_page`, cells->texts. */
QRES_MUST_CHECK int qres_column_texts_open(
    struct qres_column_cells *cells, const struct qres_table_column *column,
    uint32_t rows, size_t odd_count, bool with_page, struct qres_buffer *text);

/* Opens the malformed rows of a group, which follow a byte of flags. */
QRES_MUST_CHECK int qres_odd_rows_open(struct qres_roll *odd,
                                       const struct qres_table_group *group,
                                       struct qres_buffer *text);

#endif
