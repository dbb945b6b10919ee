/*
 * table_layout.h: tables with repeated header rows and optional cells.
 *
 * Module: text/codec.
 */
#ifndef QRES_HOST_TABLE_LAYOUT_H
#define QRES_HOST_TABLE_LAYOUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "text_csv.h"

/* ==== Layout format (layout_format.c) ===================================== */

/*
 * The stored form of a table whose rows differ in layout. Spec: spec/table.md
 * 8.4.
 *
 * The stored table has every column in every row, and one more column that
 * records which cells the row had, in which order, and the lines before it.
 */

/* Parsed layout cell. */
struct qres_row_layout {
    uint32_t cells;          /* in the original row */
    struct u32_array order;  /* the column of each cell */
    struct qres_cell before; /* escaped text that precedes the row */
};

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

/* ==== Layout columns (layout_columns.c) =================================== */

/* The union of the columns that a text's header rows name. */

/* A line and its cells. */
struct qres_split_line {
    struct qres_cell text; /* with its ending */
    struct qres_row row;
    uint32_t filled; /* cells up to the last one that is not empty */
    struct span_array spans;
};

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
    uint32_t name_count;  /* its cells, up to the last that is not empty */
    uint32_t cell_count;  /* all of its cells */
    bool has_units;       /* a units row follows the first header row */
    bool has_values;      /* a column contains numbers or timestamps */
    /*
     * A column, and one that replaces it in a later header row but differs only
     * in case, spacing or the form of its letters. Both 0: none.
     */
    uint32_t similar[2];
};

/*
 * The dialect of the table that has all the columns and, if `record` is not
 * NULL, the layout column. The caller frees both, also after an error.
 */
QRES_MUST_CHECK int
qres_layout_columns_dialect(const struct qres_layout_columns *columns,
                            struct qres_dialect *dialect,
                            struct qres_layout_record *record);
void qres_layout_columns_free(struct qres_layout_columns *columns);

/* ==== Layout tracker (layout_tracker.c) =================================== */

/*
 * Classifies the lines below a table's first header row.
 *
 * A line without values is held until the next data row shows whether it was
 * part of a repeated header. Every line is reported once, in order.
 */

enum qres_tracked_kind {
    QRES_TRACKED_ROW,   /* `line` has its cells, and `order` their columns */
    QRES_TRACKED_EXTRA, /* a blank line, a footer or the like */
    QRES_TRACKED_HEAD,  /* a repeated header row, its preamble or units */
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
    bool has_only_rows; /* the text was generated, so ",," is a row of nulls */

    struct qres_split_line line;
    struct u32_array order; /* the column of each cell */
    uint32_t headers;       /* repeated header rows so far */
    uint32_t key;           /* position of a cell that has a value in rows */
    bool is_unmatched;      /* `order` is incomplete */
    bool follows_extra;     /* the line that was reported last is one */

    struct qres_buffer held;  /* per line: uint32_t size, text */
    struct qres_buffer names; /* the best header row among them; or empty */
    struct qres_buffer units; /* the line below it; or empty */
    bool is_certain; /* it has enough known names to need no confirmation */
    struct qres_split_line split_names;
    struct qres_split_line split_units;

    /* Size of the last cell of the latest row with so many cells, plus 1. */
    struct qres_buffer last_sizes;
};

/* ==== Extra lines (layout_extras.c) ======================================= */

/*
 * Whether a line that is stored among the malformed rows is an ordinary extra
 * of an export, such as a blank row, a repeated header row, a footer or an
 * unfinished last line. The line includes its ending, if it has one.
 */
bool qres_line_is_extra(const struct qres_dialect *dialect,
                        struct qres_cell line);
/* Whether a line is a separator row, a comment or a footer, by its label. */
bool qres_line_is_footer(const struct qres_dialect *dialect,
                         struct qres_cell line);
/* Whether a stored malformed row is a footer only because it ended its text. */
bool qres_line_is_final_footer(const struct qres_dialect *dialect,
                               struct qres_cell line);

/* ==== Layout guard (layout_guard.c) ======================================= */

/*
 * Notices repeated header rows and short rows in row groups.
 *
 * It reads one cell of each ordinary row, so that a table with one layout
 * needs no pass of its own.
 */

/* Zeroed before it is opened. */
struct qres_layout_guard {
    struct qres_layout_tracker tracker;
    bool is_sampled;
    bool differs;       /* a header row repeats, or a row has other cells */
    uint64_t misplaced; /* rows whose cells are not in the first order */
    uint64_t first_misplaced; /* its row number, from 1 */
    uint64_t ragged;    /* rows that lack last cells or end in delimiters */
    uint64_t malformed; /* other rows that do not fit, without extras */
    bool is_truncated;  /* the last line lacks cells and a line ending */
    bool is_exposed;    /* readers would split one of them all the same */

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
/* Keeps the group's header lines, extras and misplaced rows as whole lines. */
QRES_MUST_CHECK int qres_layout_guard_check(struct qres_layout_guard *guard,
                                            struct qres_row_reader *group);
/* Checks a whole text, including its preamble. */
QRES_MUST_CHECK int qres_layout_guard_scan(struct qres_layout_guard *guard,
                                           qres_table_read *read,
                                           void *context);
void qres_layout_guard_close(struct qres_layout_guard *guard);

/* ==== Layout converter (layout_converter.c) =============================== */

/*
 * Puts the cells of each row under the names of a union. Spec: spec/table.md
 * 8.4.
 */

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
