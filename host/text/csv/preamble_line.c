/*
 * preamble_line.c: compares a line above the data with the data rows.
 *
 * Module: text/csv.
 */
#include "preamble_line.h"

#include <stdlib.h>
#include <string.h>

#include "cell_form.h"
#include "header.h"

static bool has_fraction(struct qres_cell number) {
    return qres_cell_has(number, '.') || qres_cell_has(number, ',');
}

static size_t integer_digits(struct qres_cell number) {
    size_t digits = 0;

    for (size_t i = 0;
         i < number.size && number.text[i] != '.' && number.text[i] != ',';
         i++) {
        digits += (uint8_t)(number.text[i] - '0') <= 9;
    }
    return digits;
}

/* ---- the rows ------------------------------------------------------------ */

static void profile_cell(struct qres_column_profile *column,
                         uint8_t votes[QRES_ROLE_COUNT],
                         struct qres_cell cell) {
    enum qres_cell_role role = qres_cell_role_of(cell);

    if (role == QRES_ROLE_NULL) {
        return;
    }
    if (++votes[role] > votes[column->role]) {
        column->role = role;
        column->example = cell;
    }
    if (role == QRES_ROLE_NUMBER) {
        size_t digits = integer_digits(cell);

        column->numbers++;
        column->fractions += has_fraction(cell);
        column->digits_max =
            digits > column->digits_max ? digits : column->digits_max;
    }
}

void qres_row_profile_read(struct qres_row_profile *profile,
                           struct qres_cell rows, uint8_t separator,
                           uint32_t columns) {
    uint8_t votes[QRES_PROFILE_COLUMNS][QRES_ROLE_COUNT] = {{0}};
    size_t at = 0;

    memset(profile, 0, sizeof *profile);
    profile->separator = separator;
    profile->columns = columns;
    while (at < rows.size && profile->row_count < QRES_PROFILE_ROWS) {
        struct qres_cell line = qres_line_next(rows, &at);
        size_t cells = qres_row_count_cells(line, separator);
        struct qres_cell cell;

        if (cells != columns || qres_line_marker_size(line) != 0) {
            profile->other_widths |= cells < 64 && profile->row_count != 0
                                         ? (uint64_t)1 << cells
                                         : 0;
            continue;
        }
        profile->rows[profile->row_count++] = line;
        for (uint32_t i = 0; i < QRES_PROFILE_COLUMNS &&
                             qres_line_next_bare(&line, separator, &cell);
             i++) {
            profile_cell(&profile->column[i], votes[i], cell);
        }
    }
    for (uint32_t i = 0; i < QRES_PROFILE_COLUMNS; i++) {
        profile->value_columns += qres_role_is_value(profile->column[i].role);
        profile->has_times |= profile->column[i].role == QRES_ROLE_DATE;
    }
}

/* ---- one line ------------------------------------------------------------ */

static bool is_in_column(const struct qres_row_profile *profile,
                         uint32_t column, struct qres_cell word) {
    for (uint32_t row = 0; row < profile->row_count; row++) {
        struct qres_cell line = profile->rows[row];
        struct qres_cell cell = {NULL, 0};

        for (uint32_t i = 0; i <= column; i++) {
            (void)qres_line_next_bare(&line, profile->separator, &cell);
        }
        if (qres_cell_same(cell, word)) {
            return true;
        }
    }
    return false;
}

static bool is_written_alike(const struct qres_column_profile *column,
                             struct qres_cell cell) {
    if (column->role == QRES_ROLE_DATE) {
        return qres_cell_alike(cell, column->example);
    }
    return has_fraction(cell) ? column->fractions != 0
                              : column->fractions != column->numbers;
}

static bool is_quantity(struct qres_cell word) {
    size_t at = 0;

    while (at < word.size && word.text[at] != 0 &&
           strchr("+-., 0123456789", word.text[at]) != NULL) {
        at++;
    }
    return at != 0 && word.size - at <= 4;
}

/* Above integers, the mark in 94,255 may separate thousands. */
static size_t title_digits(const struct qres_column_profile *column,
                           struct qres_cell number) {
    size_t digits = integer_digits(number);

    return column->fractions == 0 && number.size > 4 &&
                   is_byte_in(number.text[number.size - 4], ".,")
               ? digits + 3
               : digits;
}

static void compare_cell(struct qres_line_facts *facts,
                         const struct qres_row_profile *profile, uint32_t index,
                         struct qres_cell cell) {
    const struct qres_column_profile *column = &profile->column[index];
    enum qres_cell_role role = qres_cell_role_of(cell);

    facts->words += role == QRES_ROLE_WORD;
    if (column->role == QRES_ROLE_WORD && role == QRES_ROLE_WORD) {
        facts->has_data_word =
            facts->has_data_word ||
            (cell.text[0] <= '9' && cell.text[0] >= '+' &&
             qres_cell_alike(cell, column->example)) ||
            (index < 8 && is_in_column(profile, index, cell));
    }
    if (!qres_role_is_value(column->role) || role == QRES_ROLE_NULL) {
        return;
    }
    if (role == QRES_ROLE_WORD) {
        facts->labels++;
        facts->quantities += is_quantity(cell);
        facts->has_time_name |= qres_cell_starts_time_name(cell);
        return;
    }
    facts->values++;
    facts->matches += role == column->role && is_written_alike(column, cell);
    facts->oversized += role == QRES_ROLE_NUMBER && role == column->role &&
                        title_digits(column, cell) >= column->digits_max + 2;
}

static bool is_repetition(const struct qres_cell *cells, uint32_t index) {
    for (uint32_t i = 0; i < index; i++) {
        if (qres_cell_same(cells[i], cells[index])) {
            return true;
        }
    }
    return false;
}

/* "Temp (C)" and "CH1[V]". */
static bool has_unit_suffix(struct qres_cell cell) {
    uint8_t last = cell.text[cell.size - 1];

    return (last == ')' && cell.text[0] != '(') ||
           (last == ']' && cell.text[0] != '[');
}

static void judge_as_name(struct qres_line_facts *facts,
                          const struct qres_cell *cells, uint32_t index) {
    struct qres_cell cell = cells[index];

    facts->filled++;
    if (qres_cell_describes_column(cell)) {
        facts->units++;
    } else if (!is_repetition(cells, index)) {
        facts->distinct++;
        facts->known += qres_cell_is_name(cell) || has_unit_suffix(cell) ||
                        qres_cell_starts_time_name(cell);
    }
}

static bool is_larger_number(struct qres_cell cell, struct qres_cell before,
                             uint32_t index) {
    return qres_cell_role_of(cell) == QRES_ROLE_NUMBER &&
           (index == 1 || integer_digits(cell) > integer_digits(before) ||
            (cell.size == before.size &&
             memcmp(cell.text, before.text, cell.size) > 0));
}

static bool is_assignment(struct qres_cell key) {
    for (size_t i = 1; i < key.size; i++) {
        if ((key.text[i] == '=' && key.text[i - 1] != '=') ||
            (key.text[i] == ':' &&
             (i + 1 == key.size || key.text[i + 1] == ' '))) {
            return true;
        }
    }
    return false;
}

void qres_line_facts_read(struct qres_line_facts *facts,
                          const struct qres_row_profile *profile,
                          struct qres_cell line) {
    struct qres_cell cells[QRES_PROFILE_COLUMNS];
    struct qres_cell cell;

    memset(facts, 0, sizeof *facts);
    facts->marker = qres_line_marker_size(line);
    line.text += facts->marker;
    line.size -= facts->marker;
    facts->has_rising_numbers = profile->columns > 1;
    for (uint32_t i = 0; qres_line_next_bare(&line, profile->separator, &cell);
         i++) {
        facts->cells++;
        facts->width = cell.size != 0 ? i + 1 : facts->width;
        if (i == 0) {
            facts->key = cell;
            facts->key_role = qres_cell_role_of(cell);
            facts->is_assignment = is_assignment(cell);
        }
        if (i >= QRES_PROFILE_COLUMNS) {
            continue;
        }
        cells[i] = cell;
        if (cell.size != 0) {
            facts->has_lone_sign |=
                cell.text[0] == ':' ||
                (cell.text[0] == '=' && !qres_cell_has(cell, '"'));
            compare_cell(facts, profile, i, cell);
            /* Numbers beside the table are settings. */
            if (profile->column[i].role != QRES_ROLE_NULL ||
                qres_cell_role_of(cell) != QRES_ROLE_NUMBER) {
                judge_as_name(facts, cells, i);
            }
            facts->has_rising_numbers &=
                i == 0 || is_larger_number(cell, cells[i - 1], i);
        }
    }
    facts->has_rising_numbers &= facts->width > 1;
    facts->has_data_word |= facts->quantities != 0 &&
                            facts->quantities == facts->labels &&
                            facts->units == 0;
}

bool qres_line_is_units_row(const struct qres_line_facts *line) {
    return line->units * 2 > line->filled ||
           (line->units * 2 == line->filled && line->units != 0 &&
            line->known == 0) ||
           qres_cell_is_unit_label(line->key);
}

bool qres_line_is_filler(const struct qres_line_facts *line,
                         struct qres_cell text) {
    bool has_dash = memchr(text.text, '-', text.size) != NULL;
    size_t size = 0;

    for (size_t i = 0; i < text.size; i++) {
        size += text.text[i] != '"';
    }
    return line->words == 0 && line->values == 0 &&
           (line->units != 0 || (has_dash && line->filled < line->cells &&
                                 size < 2 * (size_t)line->cells));
}

bool qres_lines_share_names(struct qres_cell first, struct qres_cell line,
                            uint8_t separator) {
    struct qres_cell name;
    uint32_t count = 0;
    uint32_t shared = 0;

    for (; count < QRES_PROFILE_COLUMNS &&
           qres_line_next_bare(&first, separator, &name);
         count++) {
        struct qres_cell second = line;
        struct qres_cell other;
        bool is_shared = false;

        while (!is_shared && qres_line_next_bare(&second, separator, &other)) {
            is_shared = name.size != 0 && qres_cell_same(name, other);
        }
        shared += is_shared;
    }
    return shared * 2 > count;
}

bool qres_line_is_numeric_title(const struct qres_row_profile *profile,
                                struct qres_cell text, size_t at) {
    struct qres_row_profile *below = malloc(sizeof *below);
    struct qres_cell line = qres_line_next(text, &at);
    struct qres_line_facts facts = {0};
    bool is_title = false;

    if (below != NULL) {
        qres_row_profile_read(
            below, (struct qres_cell){text.text + at, text.size - at},
            profile->separator, profile->columns);
        qres_line_facts_read(&facts, below, line);
        is_title = below->row_count == QRES_PROFILE_ROWS && !below->has_times &&
                   facts.oversized >= 3 && facts.distinct > facts.oversized &&
                   facts.oversized * 2 >= below->value_columns &&
                   facts.key.size >= below->column[0].digits_max + 2;
    }
    free(below);
    return is_title;
}

bool qres_line_is_toa5(struct qres_cell text) {
    size_t at = qres_dialect_mark_size(text.text, text.size);

    at += qres_cell_byte(text, at) == '"';
    return text.size > at + 4 && memcmp(text.text + at, "TOA5", 4) == 0 &&
           is_byte_in(text.text[at + 4], "\"" QRES_SEPARATORS);
}

bool qres_cell_is_single_word(struct qres_cell cell) {
    for (size_t i = 0; i < cell.size; i++) {
        if (strchr(" =:" QRES_SEPARATORS, cell.text[i]) != NULL) {
            return false;
        }
    }
    return true;
}
