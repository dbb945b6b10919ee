/*
 * cell_form.h: what a cell looks like to somebody who reads a table.
 *
 * Module: text/csv. Who looks for header lines asks.
 */
#ifndef QRES_CELL_FORM_H
#define QRES_CELL_FORM_H

#include "cell_text.h"
#include "row_reader.h"

enum qres_cell_form {
    QRES_CELL_EMPTY, /* nothing, or a word for a missing value */
    QRES_CELL_NUMBER,
    QRES_CELL_TIME,
    QRES_CELL_MIXED, /* digits and letters: 2m_temp, node-001, 10 kW */
    QRES_CELL_WORD
};
#define QRES_CELL_FORMS 5

static inline bool qres_form_is_value(unsigned form) {
    return form == QRES_CELL_NUMBER || form == QRES_CELL_TIME;
}

/* A cell without the spaces and quotes around it. */
struct qres_cell qres_cell_bare(struct qres_cell cell);

/* `list` is in lower case, with a space around each word. */
bool is_word_in(const char *list, struct qres_cell cell);
enum qres_cell_form qres_cell_form_of(struct qres_cell cell);
/* Begins with '#', but not with a spreadsheet error such as #DIV/0!. */
bool qres_line_has_hash(struct qres_cell line);
/* Same letters, digits and marks in the same order: node-001 and node-17. */
bool qres_cell_alike(struct qres_cell a, struct qres_cell b);
/* Spaces, tabs and line endings only. */
bool qres_cell_is_blank(struct qres_cell cell);
/* A unit, a type or a way to sum up, as they stand below names. */
bool qres_cell_is_unit(struct qres_cell cell);
/* Ends in a word that columns are often called by. */
bool qres_cell_is_name(struct qres_cell cell);
/* Is a usual name of a timestamp column. */
bool qres_cell_is_time_name(struct qres_cell cell);
/* Begins with such a name: "Time (s)", "Date/Time". */
bool qres_cell_starts_time_name(struct qres_cell cell);
/* A unit, type, date pattern or rule; stricter than qres_cell_is_unit. */
bool qres_cell_describes_column(struct qres_cell cell);
/* A type, statistic, date pattern or rule, which is not a unit. */
bool qres_cell_is_type(struct qres_cell cell);
/* The first cell of a row of units: "Unit", "Vertical Units". */
bool qres_cell_is_unit_label(struct qres_cell cell);
/* A usual key of an instrument setting: "Model", "Serial number". */
bool qres_cell_is_setting(struct qres_cell cell);
/* The size of a leading word such as "field" or "column"; otherwise 0. */
size_t qres_cell_column_key_size(struct qres_cell cell);
/* The size of a leading "Fields:", "Columns=" or "~A "; otherwise 0. */
size_t qres_cell_names_label_size(struct qres_cell cell);
/* The offset of the comma in a number such as -12,5 or 1,5e-3; otherwise 0. */
size_t qres_cell_decimal_comma(struct qres_cell cell);

#endif
