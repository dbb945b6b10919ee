/*
 * append_head.h: what a text that goes on a table has on top.
 *
 * Module: text/csv.
 */
#ifndef QRES_APPEND_HEAD_H
#define QRES_APPEND_HEAD_H

#include "table.h"

/* What a text that is to go on a table has on top. */
struct qres_append_head {
    size_t skip;             /* bytes that are no rows */
    uint32_t lines;          /* the same in lines */
    uint32_t strange;        /* the first of them that the table lacks; or 0 */
    uint32_t units;          /* a line below the names that is another; or 0 */
    uint32_t columns;        /* that most rows have */
    uint32_t other;          /* the first column whose name is another */
    struct qres_cell name;   /* that one in the text */
    uint8_t other_separator; /* that the text evidently uses; or 0 */
    bool has_other_list;     /* see qres_name_lists_conflict */
};

/*
 * Finds the rows of a text that goes on a table, below a head that comes again.
 *
 *   dialect  in   of the table
 *   choice   in   what the user knows of the text; or NULL
 *   last     in   the table's last rows: what its columns hold; may be empty
 *   text     in   the first bytes, which must outlive `follow`
 *   follow   out  `other` is UINT32_MAX if all names are the same
 *
 * It is for the caller to refuse other columns, names and units.
 */
QRES_MUST_CHECK int qres_dialect_append(const struct qres_dialect *dialect,
                                        const struct qres_head_choice *choice,
                                        struct qres_cell last,
                                        struct qres_cell text,
                                        struct qres_append_head *follow);

/*
 * Shortens the head of a text that goes on a table where it may have rows: only
 * names, what stands above them, and the lines that follow in the table's head
 * are no rows.
 */
void qres_dialect_keep_rows(const struct qres_dialect *dialect,
                            struct qres_dialect *own);

#endif
