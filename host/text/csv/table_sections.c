/*
 * table_sections.c: reports that consist of several sections.
 *
 * Module: text/csv. Rules: docs/reference/text-tables.md.
 */
#include "table_sections.h"

#define LONG_RUN_ROWS 25

bool qres_sections_is_later_width(const struct qres_dialect *dialect,
                                  struct qres_cell text,
                                  const struct qres_data_run *run) {
    for (size_t at = run->above; at < run->to;) {
        if (qres_row_count_cells(qres_line_next(text, &at),
                                 dialect->separator) == dialect->columns) {
            return false;
        }
    }
    return run->rows >= LONG_RUN_ROWS;
}

static bool has_several_lines(struct qres_cell text) {
    size_t at = 0;

    (void)qres_line_next(text, &at);
    return at < text.size;
}

void qres_sections_doubt(struct qres_preamble_choice *found,
                         struct qres_cell text,
                         const struct qres_data_run *run) {
    struct qres_cell head = {text.text, found->header.rows_from};
    size_t at = SIZE_MAX;

    if (has_several_lines(head)) {
        at = qres_data_run_next_table(text, run);
        found->doubt = at != SIZE_MAX ? QRES_DOUBT_TABLE : QRES_DOUBT_NONE;
    }
    found->doubt_from = at != SIZE_MAX ? at : 0;
}
