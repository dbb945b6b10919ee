/*
 * head_lines.c: classifies the first lines of a file or stream.
 *
 * Module: text/csv.
 */
#include "fault.h"
#include "text_csv_private.h"

#define VOTE_CERTAIN_ROW (-100000) /* outweighs all other cells */

int head_lines_add(struct head_lines *lines, struct qres_cell text,
                   size_t marker) {
    struct head_line line = {text, marker, lines->cells.count, 0};
    struct qres_cell cell;

    if (lines->column == NULL) {
        lines->column = calloc(lines->columns + QRES_PROFILE_COLUMNS,
                               sizeof *lines->column);
    }
    text = marker != 0 ? qres_cell_after(text, marker) : text;
    for (; qres_line_next_bare(&text, lines->separator, &cell); line.cells++) {
        RETURN_IF_ERROR(ARRAY_PUSH(&lines->cells, cell));
    }
    return lines->column != NULL ? ARRAY_PUSH(&lines->all, line)
                                 : QRES_E_MEMORY;
}

struct qres_cell head_cell(const struct head_lines *lines, uint32_t index,
                           uint32_t column) {
    const struct head_line *line = &lines->all.items[index];

    return column < line->cells ? lines->cells.items[line->first + column]
                                : qres_cell_of("");
}

void head_lines_free(struct head_lines *lines) {
    ARRAY_FREE(&lines->all);
    ARRAY_FREE(&lines->cells);
    free(lines->column);
}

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
                         struct qres_cell cell, struct qres_cell above) {
    enum qres_cell_form form = qres_cell_form_of(cell);
    enum qres_cell_role role =
        form == QRES_CELL_NUMBER ? QRES_ROLE_NUMBER : qres_cell_role_of(cell);

    if (role == QRES_ROLE_NULL) {
        return;
    }
    column->present++;
    column->forms[form]++;
    column->is_varied |=
        form == QRES_CELL_MIXED && !qres_cell_alike(above, cell);
    if (++column->roles[role] > column->roles[column->role]) {
        column->role = role;
        column->example = cell;
    }
    if (role == QRES_ROLE_NUMBER) {
        size_t digits = integer_digits(cell);

        column->fractions += has_fraction(cell);
        column->digits_max =
            digits > column->digits_max ? digits : column->digits_max;
    }
}

static uint32_t count_plain_values(const struct qres_column_profile *column) {
    return (uint32_t)column->forms[QRES_CELL_NUMBER] +
           column->forms[QRES_CELL_TIME];
}

void head_lines_profile(struct head_lines *lines, uint32_t from, uint32_t to,
                        uint32_t most) {
    struct qres_row_profile *profile = &lines->profile;
    uint32_t *rows = profile->rows;

    *profile = (struct qres_row_profile){0};
    for (; from < to && profile->row_count < most; from++) {
        const struct head_line *line = &lines->all.items[from];

        if (line->cells == lines->columns && line->marker == 0) {
            rows[profile->row_count++] = from;
        } else if (line->cells < 64 && profile->row_count != 0) {
            profile->other_widths |= (uint64_t)1 << line->cells;
        }
    }
    lines->count = rows[0];
    for (uint32_t i = 0; i < lines->columns && lines->column != NULL; i++) {
        struct qres_column_profile *column = &lines->column[i];

        *column = (struct qres_column_profile){0};
        for (uint32_t k = 0; k < profile->row_count; k++) {
            profile_cell(column, head_cell(lines, rows[k], i),
                         head_cell(lines, rows[k - (k != 0)], i));
        }
        profile->has_plain_values |=
            count_plain_values(column) * 2 > column->present;
        if (i < QRES_PROFILE_COLUMNS) {
            profile->value_columns += qres_role_is_value(column->role);
            profile->has_times |= column->role == QRES_ROLE_DATE;
        }
    }
}

/* ---- one line ------------------------------------------------------------ */

static bool is_in_column(const struct head_lines *lines, uint32_t column,
                         struct qres_cell cell,
                         bool (*matches)(struct qres_cell, struct qres_cell)) {
    for (uint32_t i = 0; i < lines->profile.row_count; i++) {
        if (matches(cell, head_cell(lines, lines->profile.rows[i], column))) {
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
    return has_fraction(cell)
               ? column->fractions != 0
               : column->fractions != column->roles[QRES_ROLE_NUMBER];
}

static bool is_quantity(struct qres_cell word) {
    size_t suffix = qres_cell_trim(word, "+-., 0123456789", "").size;

    return suffix != word.size && suffix <= 4;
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
                         const struct head_lines *lines, uint32_t index,
                         struct qres_cell cell) {
    const struct qres_column_profile *column = &lines->column[index];
    enum qres_cell_role role = qres_cell_role_of(cell);

    facts->words += role == QRES_ROLE_WORD;
    if (column->role == QRES_ROLE_WORD && role == QRES_ROLE_WORD) {
        facts->has_data_word =
            facts->has_data_word ||
            (cell.text[0] <= '9' && cell.text[0] >= '+' &&
             qres_cell_alike(cell, column->example)) ||
            (index < 8 && is_in_column(lines, index, cell, qres_cell_same));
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

/* Compares unsigned decimals: -1, 0 or 1. */
static int compare_decimals(struct qres_cell a, struct qres_cell b) {
    int order = (int)integer_digits(a) - (int)integer_digits(b);

    order = order != 0
                ? order
                : memcmp(a.text, b.text, a.size < b.size ? a.size : b.size);
    order = order != 0 ? order : (int)a.size - (int)b.size;
    return (order > 0) - (order < 0);
}

static uint32_t count_bins(const struct qres_cell *cells, uint32_t count) {
    uint32_t longest = 0;
    uint32_t length = 0;
    int trend = 0;

    for (uint32_t i = 0; i < count && i < QRES_PROFILE_COLUMNS; i++) {
        bool is_number = qres_cell_form_of(cells[i]) == QRES_CELL_NUMBER;
        int step = is_number && length != 0
                       ? compare_decimals(cells[i], cells[i - 1])
                       : 0;

        length = step == 0 ? is_number : step == trend ? length + 1 : 2;
        longest = length > longest ? length : longest;
        trend = step;
    }
    return longest;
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

static bool is_other_text(struct qres_cell cell, struct qres_cell other) {
    return !qres_cell_same(cell, other);
}

static bool has_word_above_time(const struct head_lines *lines,
                                uint32_t index) {
    for (uint32_t i = 0; lines->profile.has_times && i < lines->columns; i++) {
        if (lines->column[i].role == QRES_ROLE_DATE) {
            return qres_cell_role_of(head_cell(lines, index, i)) ==
                   QRES_ROLE_WORD;
        }
    }
    return false;
}

struct qres_line_facts head_facts(const struct head_lines *lines,
                                  uint32_t index) {
    const struct head_line *line = &lines->all.items[index];
    const struct qres_cell *cells = &lines->cells.items[line->first];
    struct qres_line_facts facts = {.marker = line->marker,
                                    .cells = line->cells,
                                    .has_rising_numbers = lines->columns > 1,
                                    .is_assignment = is_assignment(cells[0]),
                                    .key = cells[0],
                                    .key_role = qres_cell_role_of(cells[0])};
    uint8_t first = qres_cell_byte(line->text, 0);
    bool may_be_names =
        line->cells == lines->columns && has_word_above_time(lines, index);

    for (uint32_t i = 0; i < line->cells; i++) {
        struct qres_cell cell = cells[i];

        facts.width = cell.size != 0 ? i + 1 : facts.width;
        if (cell.size == 0 || i >= QRES_PROFILE_COLUMNS) {
            continue;
        }
        facts.has_lone_sign |=
            cell.text[0] == ':' ||
            (cell.text[0] == '=' && !qres_cell_has(cell, '"'));
        /* A header row may repeat what all rows have, as a report's name. */
        if (!may_be_names || lines->profile.row_count < 2 ||
            is_in_column(lines, i, cell, is_other_text)) {
            compare_cell(&facts, lines, i, cell);
        }
        /* Numbers beside the table are settings. */
        if (lines->column[i].role != QRES_ROLE_NULL ||
            qres_cell_role_of(cell) != QRES_ROLE_NUMBER) {
            judge_as_name(&facts, cells, i);
        }
        facts.has_rising_numbers &=
            i == 0 || is_larger_number(cell, cells[i - 1], i);
    }
    facts.has_rising_numbers &= facts.width > 1;
    if (facts.labels != 0 && facts.values != 0) {
        facts.bins = count_bins(cells, line->cells);
    }
    facts.has_data_word |= facts.quantities != 0 &&
                           facts.quantities == facts.labels && facts.units == 0;
    /* Among comments, a marker in a cell of its own is not a column name. */
    if (qres_cell_byte(line->text, 1) == '\t' && index < lines->count &&
        qres_line_marker_size((struct qres_cell){&first, 1}) != 0 &&
        !facts.has_time_name &&
        (qres_cell_byte(line[1].text, 0) == first ||
         (index != 0 && qres_cell_byte(line[-1].text, 0) == first))) {
        facts.marker = 1;
        facts.cells--;
    }
    return facts;
}

/* ---- votes --------------------------------------------------------------- */

static bool has_other_size(struct qres_cell cell, struct qres_cell other) {
    return other.size != cell.size &&
           qres_cell_form_of(other) != QRES_CELL_EMPTY;
}

/* 1: the cell is a name; -1: it is not; or 0, or VOTE_CERTAIN_ROW. */
static int vote_of(const struct head_lines *lines, uint32_t index,
                   struct qres_cell cell) {
    const struct qres_column_profile *column = &lines->column[index];
    enum qres_cell_form form = qres_cell_form_of(cell);
    uint32_t values = count_plain_values(column);
    uint32_t most = (column->present + 1) / 2;

    if (form == QRES_CELL_EMPTY || column->present == 0) {
        return form == QRES_CELL_EMPTY || form == QRES_CELL_WORD ? 0 : -1;
    }
    if (qres_form_is_value(form)) {
        return column->forms[form] >= most ? VOTE_CERTAIN_ROW : 0;
    }
    if (form == QRES_CELL_MIXED &&
        is_in_column(lines, index, cell, qres_cell_alike)) {
        return cell.text[0] <= '9' ? VOTE_CERTAIN_ROW : -1;
    }
    if (values >= most) {
        return 1;
    }
    if (values + column->forms[QRES_CELL_MIXED] < most) {
        return -(int)is_in_column(lines, index, cell, qres_cell_same);
    }
    /* A column of codes. One code does not tell what others look like. */
    if (form == QRES_CELL_MIXED) {
        return column->is_varied ? -(column->present > 1) : column->present > 1;
    }
    return column->is_varied && qres_cell_has_only(cell, "abcdefABCDEF") &&
                   !is_in_column(lines, index, cell, has_other_size)
               ? -1
               : 1;
}

/* "%" is a unit, but "n/a" is a null. */
static bool is_unit_or_rule(struct qres_cell cell) {
    return (qres_cell_is_unit(cell) &&
            (cell.size == 1 || qres_cell_form_of(cell) != QRES_CELL_EMPTY)) ||
           (cell.size > 2 &&
            (qres_cell_has_only(cell, "-") || qres_cell_has_only(cell, "=")));
}

struct line_votes head_votes(const struct head_lines *lines, uint32_t index) {
    struct line_votes votes = {.is_void = lines->columns > 1, .is_units = true};
    bool is_numbered = false; /* channels or years: "time,101,102" */
    uint32_t units = 0;

    for (uint32_t i = 0; i < lines->columns; i++) {
        struct qres_cell cell = head_cell(lines, index, i);
        int vote = vote_of(lines, i, cell);

        is_numbered =
            i == 0
                ? vote >= 0 && lines->columns > 2u - (vote > 0) &&
                      qres_cell_is_name(cell)
                : is_numbered && cell.size <= 8 &&
                      qres_cell_has_only(cell, "0123456789") &&
                      is_larger_number(cell, head_cell(lines, index, i - 1), i);
        votes.sum = vote == VOTE_CERTAIN_ROW ? vote : votes.sum + vote;
        votes.has_name |= vote > 0;
        votes.filled += cell.size != 0;
        votes.is_void &= cell.size == 0 || qres_cell_is(cell, "-");
        votes.is_units = votes.is_units && vote != VOTE_CERTAIN_ROW &&
                         !qres_cell_is_name(cell);
        units += votes.is_units && is_unit_or_rule(cell);
    }
    votes.sum = is_numbered ? 1 : votes.sum;
    votes.is_void &= votes.filled < lines->columns;
    votes.is_units =
        lines->profile.has_plain_values &&
        (votes.is_void || (votes.is_units && units * 2 > votes.filled));
    return votes;
}
