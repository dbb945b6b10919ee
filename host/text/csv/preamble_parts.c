/*
 * preamble_parts.c: the settings and units in the preamble of a table.
 *
 * Module: text/csv. Rules: spec/inference.md.
 */
#include "text_csv_private.h"

#include <string.h>

#define KEY_SIZE_MAX   80
#define KEY_SPACES_MAX 6 /* more make a sentence */
#define UNIT_SIZE_MAX  32

static struct qres_cell bare_part(struct qres_cell text, size_t from,
                                  size_t to) {
    return qres_cell_bare((struct qres_cell){text.text + from, to - from});
}

/* ---- settings ------------------------------------------------------------ */

/* The offset of '=', or of a ':' that is not part of a time or URL; else 0. */
static size_t find_assignment(struct qres_cell text) {
    for (size_t i = 1; i < text.size; i++) {
        uint8_t next = i + 1 < text.size ? text.text[i + 1] : ' ';

        if (text.text[i] == '=' ||
            (text.text[i] == ':' &&
             (next == ' ' || next == '\t' ||
              (text.text[i - 1] >= 'A' && next != '/' && next != '\\')))) {
            return i;
        }
    }
    return 0;
}

static bool is_key(struct qres_cell key) {
    size_t spaces = 0;

    for (size_t i = 0; i < key.size; i++) {
        spaces += key.text[i] == ' ';
    }
    return key.size <= KEY_SIZE_MAX && spaces <= KEY_SPACES_MAX &&
           qres_cell_role_of(key) == QRES_ROLE_WORD;
}

/* Without empty cells at the end; a single cell also loses its quotes. */
static struct qres_cell trim_value(struct qres_cell value, uint8_t separator) {
    const char padding[] = {' ', (char)separator, '\0'};

    value = qres_cell_trim(value, "", padding);
    return qres_row_count_cells(value, separator) == 1 ? qres_cell_bare(value)
                                                       : value;
}

bool qres_preamble_setting(struct qres_cell line, uint8_t separator,
                           struct qres_cell *key, struct qres_cell *value) {
    size_t marker = qres_line_marker_size(line);
    struct qres_cell rest = {line.text + marker, line.size - marker};
    struct qres_cell first;
    size_t at;

    line = rest;
    if (separator == 0 || qres_row_count_cells(line, separator) < 2) {
        separator = qres_line_guess_separator(line);
    }
    separator = separator == QRES_BLANKS ? '\n' : separator;
    if (!qres_line_next_bare(&rest, separator, &first)) {
        return false;
    }
    at = find_assignment(first);
    if (at != 0 && (at + 1 < first.size || rest.text == NULL)) {
        size_t from = (size_t)(first.text - line.text) + at + 1;

        *key = bare_part(first, 0, at);
        *value = line.text[0] == '"' ? bare_part(first, at + 1, first.size)
                                     : bare_part(line, from, line.size);
        if (value->size > 1) {
            *value = trim_value(*value, separator);
        }
        return is_key(*key);
    }
    if (rest.text == NULL || (marker != 0 && at == 0)) {
        return false;
    }
    *key = bare_part(first, 0, at != 0 ? at : first.size);
    *value = trim_value(rest, separator);
    return is_key(*key) && (value->size != 0 || at != 0);
}

/* ---- units --------------------------------------------------------------- */

/* The unit in a cell of a units row, or an empty cell. */
static struct qres_cell unit_in(struct qres_cell cell) {
    size_t digits = 0;

    if (cell.size > 1 && cell.text[0] == '#') {
        cell = bare_part(cell, 1, cell.size);
    }
    if (cell.size >= 2 &&
        ((cell.text[0] == '[' && cell.text[cell.size - 1] == ']') ||
         (cell.text[0] == '(' && cell.text[cell.size - 1] == ')'))) {
        cell = bare_part(cell, 1, cell.size - 1);
    }
    for (size_t i = 0; i < cell.size; i++) {
        digits += (uint8_t)(cell.text[i] - '0') <= 9;
    }
    if (cell.size > UNIT_SIZE_MAX || digits > 3 ||
        qres_cell_is_unit_label(cell) || qres_cell_is_type(cell) ||
        qres_cell_starts_time_name(cell) ||
        (qres_cell_form_of(cell) == QRES_CELL_EMPTY &&
         !qres_cell_is_unit(cell))) {
        cell.size = 0;
    }
    return cell;
}

/* Above the header row, only a labelled row with a unit per channel counts. */
static bool has_units(struct qres_cell line, const struct qres_dialect *dialect,
                      bool is_above) {
    uint32_t cells = 0;
    uint32_t filled = 0;
    uint32_t units = 0;
    bool is_labelled = false;
    struct qres_cell cell;

    for (; qres_line_next_bare(&line, dialect->separator, &cell); cells++) {
        if (cells == 0) {
            is_labelled = qres_cell_is_unit_label(cell) &&
                          (cell.text[0] | 0x20) != 'h'; /* horizontal */
        }
        if (unit_in(cell).size != 0 &&
            !qres_role_is_value(qres_cell_role_of(cell))) {
            filled++;
            units +=
                qres_cell_is_unit(cell) || qres_cell_describes_column(cell);
        }
    }
    if (is_above) {
        return is_labelled && cells == dialect->columns && units != 0 &&
               filled + 1 == cells;
    }
    return cells * 2 > dialect->columns && filled != 0 &&
           (is_labelled || units * 2 >= filled);
}

uint32_t qres_preamble_units(const struct qres_dialect *dialect,
                             struct qres_cell *units) {
    struct qres_cell head = {dialect->head.data, dialect->head.size};
    struct qres_cell row = {NULL, 0};
    struct qres_cell cell;
    uint32_t found = 0;
    uint32_t number = 0;

    for (size_t at = 0; dialect->header && at < head.size;) {
        bool is_below = at > dialect->header_from;
        struct qres_cell line = qres_line_next(head, &at);
        size_t marker = qres_line_marker_size(line);
        bool is_above = at <= dialect->header_from;

        line = (struct qres_cell){line.text + marker, line.size - marker};
        number++;
        if ((is_above || is_below) && has_units(line, dialect, is_above)) {
            row = line;
            found = number;
            if (is_below) {
                break;
            }
        }
    }
    for (uint32_t i = 0; i < dialect->columns &&
                         qres_line_next_bare(&row, dialect->separator, &cell);
         i++) {
        if (!qres_role_is_value(qres_cell_role_of(cell))) {
            units[i] = unit_in(cell);
        }
    }
    return found;
}
