/*
 * layout_converter.h: puts the cells of each row under the names of a union.
 *
 * Module: text/layout. Spec: spec/table.md 8.4.
 */
#ifndef QRES_LAYOUT_CONVERTER_H
#define QRES_LAYOUT_CONVERTER_H

#include "layout_guard.h"

/* The caller zeroes it and sets rows.read and rows.context. */
struct qres_layout_converter {
    struct qres_row_reader rows;
    struct qres_layout_tracker tracker;
    uint64_t row_count;
    uint64_t malformed; /* lines, without the next */
    uint64_t unmatched; /* lines below a header row with an unknown column */

    bool may_drop;             /* a header that changes nothing */
    struct u32_array initial;  /* the order that it would have */
    struct qres_buffer before; /* lines that precede the next row */
    struct qres_buffer runs;   /* the tracker's order, as stored */
    uint32_t runs_header;      /* tracker.headers + 1 when it was made */
    struct u32_array places;   /* the position of each column */
    struct qres_buffer out;
    size_t used;       /* bytes of `out` that were returned */
    bool is_last_line; /* of the current group */
    bool is_ended;
};

/*
 * For the text that a guard has scanned. Skips the preamble, and returns
 * `head` in its place unless that is NULL.
 */
QRES_MUST_CHECK int
qres_layout_converter_open(struct qres_layout_converter *converter,
                           const struct qres_layout_columns *columns,
                           const struct qres_buffer *head);
/*
 * For text that continues a stored table, whose final text is `last`. The text
 * may have a header after its first `skip` bytes.
 */
QRES_MUST_CHECK int
qres_layout_converter_resume(struct qres_layout_converter *converter,
                             const struct qres_dialect *stored,
                             struct qres_cell last, size_t skip);
/* A qres_table_read whose context is the converter. */
int qres_layout_converter_read(void *context, uint8_t *out, size_t size,
                               size_t *got);
void qres_layout_converter_close(struct qres_layout_converter *converter);

#endif
