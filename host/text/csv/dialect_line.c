/*
 * dialect_line.c: the streaming mode of delimiter and header detection.
 *
 * Module: text/csv.
 */
#include "text_csv.h"

#include <string.h>

static bool begins_with_number(struct qres_cell cell) {
    size_t at = 0;

    while (at < cell.size && is_byte_in(cell.text[at], " \"+-.")) {
        at++;
    }
    return at < cell.size && is_ascii_digit(cell.text[at]);
}

size_t qres_line_numbers(struct qres_cell line, uint8_t separator) {
    struct qres_cell cell;
    size_t count = 0;

    while (qres_row_next_cell(&line, separator, &cell)) {
        count += begins_with_number(cell);
    }
    return count;
}

/* ---- the separator ------------------------------------------------------- */

static bool has_only_decimal_commas(struct qres_cell row, bool has_labels) {
    struct qres_cell cell;
    size_t cells = 0;
    size_t commas = 0;

    while (qres_row_next_cell(&row, QRES_BLANKS, &cell)) {
        bool has_comma = memchr(cell.text, ',', cell.size) != NULL;

        if ((has_comma && qres_cell_decimal_comma(cell) == 0) ||
            (!has_labels && !begins_with_number(cell))) {
            return false;
        }
        cells++;
        commas += has_comma;
    }
    return cells > 1 && commas != 0;
}

uint8_t qres_line_first_separator(struct qres_cell row, const char *separators,
                                  bool has_labels) {
    for (; *separators != '\0'; separators++) {
        uint8_t each = (uint8_t)*separators;

        if (qres_row_count_cells(row, each) > 1) {
            return each == ',' && has_only_decimal_commas(row, has_labels)
                       ? QRES_BLANKS
                       : each;
        }
    }
    return QRES_BLANKS;
}

static bool cuts_alike(struct qres_cell above, struct qres_cell row,
                       uint8_t separator) {
    size_t cells = qres_row_count_cells(row, separator);

    return cells > 1 && above.size != 0 &&
           qres_row_count_cells(above, separator) == cells;
}

/* In "1;\t2" the tab is padding. */
static bool has_padding_tab(struct qres_cell row) {
    const uint8_t *tab =
        row.size != 0 ? memchr(row.text, '\t', row.size) : NULL;

    return tab != NULL && tab != row.text && tab[-1] == ';';
}

uint8_t qres_line_separator(struct qres_cell above, struct qres_cell row) {
    static const char all[] = QRES_SEPARATORS;
    const char *separators =
        all[0] == '\t' && has_padding_tab(row) ? &all[1] : all;
    const char *shared = separators;
    uint8_t separator;

    while (*shared != '\0' && !cuts_alike(above, row, (uint8_t)*shared)) {
        shared++;
    }
    separator = *shared != '\0'
                    ? (uint8_t)*shared
                    : qres_line_first_separator(row, separators, false);
    /* In "1 2| 3 4" and "temp 21 | hum 40" the bar only groups cells. */
    if (separator == '|' &&
        qres_line_numbers(row, QRES_BLANKS) > qres_line_numbers(row, '|') &&
        (*shared == '\0' || cuts_alike(above, row, QRES_BLANKS))) {
        return QRES_BLANKS;
    }
    return separator;
}

/* ---- one line ------------------------------------------------------------ */

/* A number, also in hexadecimal, or a time with a month's name or a zone. */
static bool is_certain_value(struct qres_cell cell) {
    if (cell.size >= 4 && qres_cell_has_only(cell, "0123456789abcdefxABCDEF")) {
        return true;
    }
    for (size_t i = 1; i + 1 < cell.size; i++) {
        if (cell.text[i] == ':' && is_ascii_digit(cell.text[i - 1]) &&
            is_ascii_digit(cell.text[i + 1])) {
            return true;
        }
    }
    return qres_cell_form_of(cell) != QRES_CELL_MIXED;
}

/* "10m_wind" and "2m temperature", unlike "21.5 kW" and "3fa9". */
static bool has_word_after_number(struct qres_cell cell) {
    cell = qres_cell_trim(cell, "0123456789+-., ", "");
    for (size_t at = 0; at < cell.size; at++) {
        if (is_byte_in(cell.text[at], "_ ([")) {
            return true;
        }
    }
    return false;
}

static bool has_time_name(struct qres_cell line, uint8_t separator) {
    struct qres_cell first;

    return qres_row_next_cell(&line, separator, &first) &&
           qres_cell_is_time_name(qres_cell_bare(first));
}

bool qres_line_has_units(struct qres_cell line, uint8_t separator) {
    return qres_line_count_if(line, separator, qres_cell_is_unit) * 2 >
           qres_line_count_if(line, separator, qres_cell_is_filled);
}

struct cell_census {
    size_t cells;
    size_t words;
    size_t numbers; /* cells that begin with one */
    size_t values;  /* of these, those that cannot be names */
    size_t labels;  /* and those that continue as names do */
    size_t counts;  /* digits alone */
};

static struct cell_census count_forms(struct qres_cell line,
                                      uint8_t separator) {
    struct cell_census census = {0};
    struct qres_cell cell;

    for (; qres_row_next_cell(&line, separator, &cell); census.cells++) {
        bool is_number = begins_with_number(cell);
        size_t digits = 0;

        cell = qres_cell_bare(cell);
        if (!is_number) {
            census.words += qres_cell_form_of(cell) != QRES_CELL_EMPTY;
            continue;
        }
        while (digits < cell.size && is_ascii_digit(cell.text[digits])) {
            digits++;
        }
        census.numbers++;
        census.counts += digits == cell.size;
        if (digits == cell.size || is_certain_value(cell)) {
            census.values++;
        } else {
            census.labels += has_word_after_number(cell);
        }
    }
    return census;
}

enum qres_line_kind qres_line_classify(struct qres_cell line,
                                       uint8_t separator) {
    struct cell_census census = count_forms(line, separator);

    if (census.numbers == 0) {
        return QRES_LINE_WORDS;
    }
    /* A comment such as "# serial 1234", unlike the row "#1 21.5". */
    if (qres_line_has_hash(line) && line.size > 1 &&
        !is_ascii_digit(line.text[1]) &&
        (separator == QRES_BLANKS || line.text[1] != separator)) {
        return QRES_LINE_LIKELY_NAMES;
    }
    /* Blanks find a number in the header "time|sensor 1". */
    if (separator == QRES_BLANKS && qres_row_count_cells(line, '|') > 1 &&
        qres_line_numbers(line, '|') == 0) {
        return has_time_name(line, '|') ? QRES_LINE_LIKELY_NAMES
                                        : QRES_LINE_LIKELY_ROW;
    }
    if (census.words == 0) {
        return census.values != 0 ? QRES_LINE_ROW : QRES_LINE_LIKELY_ROW;
    }
    /* Channels or years as names: "time,101,102". */
    if (census.counts + 1 == census.cells && has_time_name(line, separator)) {
        return census.cells > 2 ? QRES_LINE_LIKELY_NAMES : QRES_LINE_LIKELY_ROW;
    }
    if (census.values != 0) {
        return QRES_LINE_ROW;
    }
    return census.labels != 0 || has_time_name(line, separator) ||
                   qres_line_has_units(line, separator)
               ? QRES_LINE_LIKELY_NAMES
               : QRES_LINE_LIKELY_ROW;
}

/* Empty, "-" or a word such as NaN; a ruled line is no null. */
static bool is_null_cell(struct qres_cell cell) {
    return qres_cell_form_of(cell) == QRES_CELL_EMPTY &&
           (cell.size < 3 || cell.text[0] != cell.text[1]);
}

bool qres_line_has_nulls(struct qres_cell line, struct qres_cell row,
                         uint8_t separator) {
    struct qres_cell cell;
    struct qres_cell value;

    while (qres_row_next_cell(&row, separator, &value)) {
        if (!qres_row_next_cell(&line, separator, &cell) ||
            (begins_with_number(value) &&
             !is_null_cell(qres_cell_bare(cell)))) {
            return false;
        }
    }
    return line.text == NULL;
}
