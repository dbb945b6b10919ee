/*
 * layout_format.h: the stored form of a table whose rows differ in layout.
 *
 * Module: text/layout. Spec: spec/table.md 8.4.
 *
 * The stored table has every column in every row, and one more column that
 * records which cells the row had, in which order, and the lines before it.
 */
#ifndef QRES_LAYOUT_FORMAT_H
#define QRES_LAYOUT_FORMAT_H

#include "row_reader.h"

/* The first byte of a stored line that is not a row. */
#define QRES_LAYOUT_MALFORMED '!'
#define QRES_LAYOUT_PIECE     '+'  /* the line ending is not in the original */
#define QRES_LAYOUT_HEAD      0x1d /* blank lines and lines of a header */

#define QRES_LAYOUT_CELLS_MAX 8191

/* Parsed layout cell. */
struct qres_row_layout {
    uint32_t cells;          /* in the original row */
    struct u32_array order;  /* the column of each cell */
    struct qres_cell before; /* escaped text that precedes the row */
};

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

/* The parameters of the rewrite. */
struct qres_layout_record {
    uint8_t separator;
    uint32_t columns; /* without the layout column */
    /* uint32_t: bytes of the stored preamble to copy and to skip, in turn */
    struct u32_array edits;
};

QRES_MUST_CHECK int
qres_layout_record_pack(const struct qres_layout_record *record,
                        struct qres_buffer *out);
QRES_MUST_CHECK int qres_layout_record_unpack(struct qres_layout_record *record,
                                              struct qres_reader *reader);

/* Zeroed before the first call. */
struct qres_layout_restorer {
    size_t edit;   /* index of the current edit of the preamble */
    uint32_t done; /* bytes of it */
    struct span_array spans;
    struct qres_row_layout layout;
};

/*
 * Removes the complete rows from `stored` and appends their original text to
 * `out`. With `is_end`, no more text follows. QRES_E_DATA for an invalid row.
 */
QRES_MUST_CHECK int qres_layout_restore(struct qres_layout_restorer *restorer,
                                        const struct qres_layout_record *record,
                                        struct qres_buffer *stored, bool is_end,
                                        struct qres_buffer *out);
void qres_layout_restorer_free(struct qres_layout_restorer *restorer);

#endif
