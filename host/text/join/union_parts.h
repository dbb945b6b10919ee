/*
 * union_parts.h: what the parts of a union share among themselves.
 *
 * Room: host/table, inner header.
 */
#ifndef QRES_UNION_PARTS_H
#define QRES_UNION_PARTS_H

#include "row_reader.h"
#include "union.h"

/* ---- rows as they are cut ----------------------------------------------- */

enum qres_union_kind {
    QRES_UNION_ROW,   /* cells for the columns */
    QRES_UNION_BLANK, /* a blank line, or the header line again */
    QRES_UNION_OTHER, /* another header line */
    QRES_UNION_BROKEN /* quotes that do not close, or cells too many */
};

struct qres_union_row {
    enum qres_union_kind kind;
    bool is_regular; /* as the dialect has it, its ending too */
    struct qres_span *spans;
    uint32_t cells;  /* may be fewer than there are columns */
    uint64_t offset; /* in the table's text, bytes */
};

/* The rows of one table, one after the other. */
struct qres_union_rows {
    struct qres_row_reader rows_in;
    const struct qres_dialect *dialect;
    struct qres_buffer again; /* spans of a row that was cut again */
    uint32_t next;            /* in the row reader's group */
    uint64_t offset;          /* of that group */
    bool is_generated;        /* by a program: no row is a repeated header */
};

/* Leaves out the head; the row reader has its source. */
QRES_MUST_CHECK int qres_union_rows_begin(struct qres_union_rows *rows,
                                          const struct qres_dialect *dialect,
                                          size_t head_size);
/* *row = the next; false at the end or on an error, which *result has. */
bool qres_union_rows_next(struct qres_union_rows *rows,
                          struct qres_union_row *row, int *result);
void qres_union_rows_free(struct qres_union_rows *rows);

/* ---- a table that is looked at ------------------------------------------ */

#define QRES_UNION_NEW UINT32_MAX /* a column that the union does not have */

struct qres_union_candidate {
    struct qres_union *table;
    struct qres_union_rows rows;
    struct qres_union_part *part;
    struct qres_union_problem *problem;
    struct qres_union_layout layout;  /* its own; or zeroed */
    bool is_known;                    /* part->layout has it */
    bool gives_names;                 /* to columns that had none */
    bool has_point;                   /* 1.5 */
    bool has_comma;                   /* 1,5 */
    struct qres_union_tally *tallies; /* [columns] of units; or NULL */
};

/* union_numbers.c: sees each row, then compares and keeps the units. */
QRES_MUST_CHECK int qres_union_tally_row(struct qres_union_candidate *candidate,
                                         const struct qres_union_row *row);
QRES_MUST_CHECK int
qres_union_check_units(const struct qres_union_candidate *candidate);
void qres_union_keep_units(const struct qres_union_candidate *candidate);

/* Writes the reason down and returns QRES_E_DATA. */
#if defined(__GNUC__) || defined(__clang__)
__attribute__((format(printf, 3, 4)))
#endif
int qres_union_refuse(struct qres_union_problem *problem, uint64_t offset,
                      const char *format, ...);

/* Finds or makes the layout of the text that the row reader holds. */
QRES_MUST_CHECK int qres_union_match(struct qres_union_candidate *candidate);
/* Puts its layout and its new columns into the union. */
QRES_MUST_CHECK int qres_union_take(struct qres_union_candidate *candidate);

void qres_union_free_layout(struct qres_union_layout *layout);

/* Whether rows of this layout may stay as they are. */
bool qres_union_is_plain(const struct qres_union *table,
                         const struct qres_union_layout *layout);
/* Appends a row of cells [column_count], by place. */
QRES_MUST_CHECK int qres_union_put_row(const struct qres_union *table,
                                       const struct qres_cell *cells,
                                       struct qres_buffer *out);
/* Appends a text as a cell with quotes around it. */
QRES_MUST_CHECK int qres_union_quote(struct qres_cell cell,
                                     struct qres_buffer *out);
/* Appends the end of a row. */
QRES_MUST_CHECK int qres_union_end_row(const struct qres_union *table,
                                       struct qres_buffer *out);

/* Finds the lines below the names that have a cell for each: units, mostly. */
QRES_MUST_CHECK int qres_union_find_units(struct qres_union_layout *layout);
/* The cell in one of these lines; empty beyond the last. */
struct qres_cell qres_union_unit(const struct qres_union_layout *layout,
                                 uint32_t line, uint32_t column);
uint32_t qres_union_unit_lines(const struct qres_union_layout *layout);

/* A column's name, without blanks around it. */
struct qres_cell qres_union_name(const struct qres_dialect *dialect,
                                 uint32_t column);
/* How often the header says that name before. */
uint32_t qres_union_copy(const struct qres_dialect *dialect, uint32_t column);
/* The union's column of that name; QRES_UNION_NEW: none. */
uint32_t qres_union_find(const struct qres_union *table, struct qres_cell name,
                         uint32_t copy);
/* Blanks and quotes make no other name. */
bool qres_union_same(struct qres_cell a, struct qres_cell b);

#endif
