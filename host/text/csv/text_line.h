/*
 * text_line.h: splits and classifies lines before the dialect is known.
 *
 * Module: text/csv.
 */
#ifndef QRES_TEXT_LINE_H
#define QRES_TEXT_LINE_H

#include "cell_form.h"

enum qres_cell_role {
    QRES_ROLE_NULL,
    QRES_ROLE_NUMBER,
    QRES_ROLE_DATE, /* also with a month name, a zone or AM and PM */
    QRES_ROLE_WORD
};
#define QRES_ROLE_COUNT 4

/* The role of a cell without its quotes and padding. */
enum qres_cell_role qres_cell_role_of(struct qres_cell cell);

static inline bool qres_role_is_value(enum qres_cell_role role) {
    return role == QRES_ROLE_NUMBER || role == QRES_ROLE_DATE;
}

/*
 * The line at *at without its ending; advances *at to the next. A quoted cell
 * may contain line breaks.
 */
struct qres_cell qres_line_next(struct qres_cell text, size_t *at);
static inline struct qres_cell qres_line_at(struct qres_cell text, size_t at) {
    return qres_line_next(text, &at);
}
/* Takes the next cell off a line, without quotes and padding. */
bool qres_line_next_bare(struct qres_cell *line, uint8_t separator,
                         struct qres_cell *cell);
/* The number of cells that pass a test, without their quotes and padding. */
size_t qres_line_count_if(struct qres_cell line, uint8_t separator,
                          bool (*test)(struct qres_cell));
/* Such tests: a number or timestamp; a word or code; not empty. */
bool qres_cell_is_value(struct qres_cell cell);
bool qres_cell_is_word(struct qres_cell cell);
bool qres_cell_is_filled(struct qres_cell cell);
static inline bool qres_cell_has_only(struct qres_cell cell, const char *set) {
    return qres_cell_trim(cell, set, "").size == 0;
}
/* The first usual delimiter that splits the line; else QRES_BLANKS. */
uint8_t qres_line_guess_separator(struct qres_cell line);
/*
 * Whether a line of space-delimited text is a comment. The header "# a b",
 * whose first name is '#', and the flagged row "* 1 2" are not.
 */
bool qres_line_is_remark(struct qres_cell line);
/* A word followed by values, as in "Date,2025-06-01". */
bool qres_line_is_setting(struct qres_cell line, uint8_t separator);
/* The size of a leading comment marker and the spaces after it, or 0. */
size_t qres_line_marker_size(struct qres_cell line);
/* The size of a label of column names, with any marker before it, or 0. */
size_t qres_line_label_size(struct qres_cell line);
/* Whether a line is one timestamp with spaces, such as "2025-06-01 12:30". */
bool qres_line_is_one_time(struct qres_cell line);
/* The offset after so many lines; the size if there are fewer. */
size_t qres_lines_skip(struct qres_cell text, uint32_t count);

/* The number of line feeds. */
uint32_t qres_lines_count(const uint8_t *text, size_t size);

/* Whether most cells of `first` are also in `line`, in any order. */
bool qres_lines_share_names(struct qres_cell first, struct qres_cell line,
                            uint8_t separator);
/* Whether a text begins like the files of Campbell Scientific loggers. */
bool qres_line_is_toa5(struct qres_cell text);

#endif
