/*
 * data_run.h: locates the data rows of a text below a preamble.
 *
 * Module: text/csv. A run is a sequence of lines with the same delimiter and
 * with numbers or timestamps in the same places. Settings form runs too, but
 * they begin with a key that does not repeat.
 */
#ifndef QRES_DATA_RUN_H
#define QRES_DATA_RUN_H

#include "row_reader.h"

#define QRES_LOOK_SIZE ((size_t)1 << 16) /* suffices for most texts */
/* The longest preamble and enough rows after it. */
#define QRES_LONG_LOOK_SIZE (QRES_TABLE_PREAMBLE_MAX + QRES_LOOK_SIZE)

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

/* Offsets are those of lines in the text. */
struct qres_data_run {
    size_t above; /* the last non-empty line before the run; else `from` */
    size_t from;
    size_t to;
    uint32_t rows;     /* 0: the text has no recognisable data rows */
    uint8_t separator; /* a first guess, possibly QRES_BLANKS */
    /* The start of an earlier run that may be a table too, or SIZE_MAX. */
    size_t rival;
};

/* Finds the first run of data rows that starts within the preamble limit. */
void qres_data_run_find(struct qres_data_run *run, struct qres_cell text);

/*
 * The line of words above a later table of another kind, within QRES_LOOK_SIZE
 * bytes after the run; else SIZE_MAX.
 */
size_t qres_data_run_next_table(struct qres_cell text,
                                const struct qres_data_run *run);

/*
 * Whether the first QRES_LOOK_SIZE bytes of a longer text may all be preamble,
 * so that detection needs QRES_LONG_LOOK_SIZE bytes.
 */
bool qres_data_run_needs_more(struct qres_cell text,
                              const struct qres_head_choice *choice);

/* The text from its header row on, or from the line above its data rows. */
struct qres_cell qres_data_run_rows(const struct qres_dialect *dialect,
                                    struct qres_cell text);
/* Whether a line is one timestamp with spaces, such as "2025-06-01 12:30". */
bool qres_line_is_one_time(struct qres_cell line);

#endif
