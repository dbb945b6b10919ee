/*
 * header.h: which of the first lines of a table names its columns.
 *
 * Module: text/csv.
 */
#ifndef QRES_HEADER_H
#define QRES_HEADER_H

#include "row_reader.h"

/* The separators that are detected; the earlier one wins a tie. */
#define QRES_SEPARATORS "\t;,|"

/* The size of the UTF-8 byte order mark that the text begins with, or 0. */
size_t qres_dialect_mark_size(const uint8_t *text, size_t size);

/* What stands above the first row, as offsets in the text. */
struct qres_header {
    size_t rows_from; /* the first row of data */
    size_t from;      /* the line with the names */
    bool is_there;    /* one of the lines has names */
};

/* Looks at the first lines of a text that `cut` cuts into `columns`. */
QRES_MUST_CHECK int qres_header_find(struct qres_header *header,
                                     const struct qres_cut *cut,
                                     uint32_t columns, const uint8_t *text,
                                     size_t size);

struct qres_data_run;

/*
 * The same for the lines above a run of data. Sets dialect->is_located, unless
 * the run has no values in the dialect's columns, and the doubt, whose line
 * counts from the start of `text`.
 */
QRES_MUST_CHECK int qres_header_find_above(struct qres_header *header,
                                           struct qres_dialect *dialect,
                                           struct qres_cell text,
                                           const struct qres_data_run *run);

/* Takes over what stands above the rows of a text, and cuts the names. */
QRES_MUST_CHECK int qres_dialect_take(struct qres_dialect *dialect,
                                      const struct qres_header *header,
                                      const uint8_t *text);

/* Replaces `copy`, which may be zeroed. QRES_E_MEMORY. */
QRES_MUST_CHECK int qres_dialect_copy(struct qres_dialect *copy,
                                      const struct qres_dialect *dialect);

/* qres_dialect_name() as a view. */
static inline struct qres_cell
qres_dialect_column(const struct qres_dialect *dialect, uint32_t column) {
    struct qres_cell name;

    name.text = qres_dialect_name(dialect, column, &name.size);
    return name;
}

#endif
