/*
 * header.c: finds the header row of a file, an appended text or a stream.
 *
 * Module: text/csv. Rules: spec/inference.md.
 *
 * Above a run of data, preamble.c searches upwards. Otherwise the last lines
 * are taken as rows, and the search goes down to the first line that votes for
 * a row. The last line before it that is not units has the names.
 */
#include "text_csv_private.h"

#include <stdio.h>

#include "fault.h"

static bool has_all_columns(const struct head_lines *lines, uint32_t index) {
    return lines->all.items[index].cells == lines->columns;
}

static bool has_line_ending(const struct head_lines *lines, uint32_t index) {
    return !lines->is_open || index + 1 < lines->all.count;
}

/* Begins with '#', unlike the rows. */
static bool is_hash_comment(const struct head_lines *lines, uint32_t index) {
    for (size_t i = lines->count;
         lines->profile.row_count != 0 && i < lines->all.count; i++) {
        if (qres_line_has_hash(lines->all.items[i].text)) {
            return false;
        }
    }
    return qres_line_has_hash(lines->all.items[index].text);
}

static bool is_capital(struct qres_cell cell) {
    return cell.text[0] >= 'A' && cell.text[0] <= 'Z';
}

/* The vote of a word above a column of words. */
static int judge_word(const struct head_lines *lines, uint32_t index,
                      uint32_t column) {
    struct qres_cell word = head_cell(lines, index, column);
    uint32_t present = 0;
    uint32_t repeated = 0;
    uint32_t other_case = 0;

    for (uint32_t i = index + 1; i < lines->all.count; i++) {
        struct qres_cell cell = head_cell(lines, i, column);
        bool is_new = true;

        if (!has_all_columns(lines, i) || cell.size == 0) {
            continue;
        }
        if (qres_cell_same(word, cell)) {
            return -1;
        }
        for (uint32_t j = index + 1; j < i && is_new; j++) {
            is_new = !qres_cell_same(cell, head_cell(lines, j, column));
        }
        present++;
        repeated += !is_new;
        other_case += is_capital(cell) != is_capital(word);
    }
    return qres_cell_is_name(word) ||
           (present >= 4 && (repeated * 2 >= present || other_case == present));
}

/*
 * In a table of words nothing but the words themselves can tell: known names
 * of columns, another case than below, or a column of few words without this.
 */
static bool names_words(const struct head_lines *lines, uint32_t index) {
    bool are_letters = lines->columns > 1; /* a,b,c */
    int sum = lines->profile.row_count == 0;

    for (uint32_t i = 0; i < lines->columns; i++) {
        int judged = qres_cell_is_word(head_cell(lines, index, i))
                         ? judge_word(lines, index, i)
                         : -1;

        if (judged < 0) {
            return false;
        }
        sum += judged;
        are_letters = are_letters && head_cell(lines, index, i).size == 1;
    }
    sum += are_letters;
    /* Free text is one column, too. */
    return sum > 0 && (lines->columns > 1 ||
                       (lines->profile.row_count != 0 &&
                        !qres_cell_has(lines->all.items[index].text, ' ')));
}

/* Without rows, names such as "X (m/s^2)" must not pass for codes. */
static bool is_header_alone(const struct head_lines *lines, uint32_t index) {
    uint32_t evidence = 0;

    if (lines->profile.row_count != 0 || lines->columns < 2) {
        return false;
    }
    for (uint32_t i = 0; i < lines->columns; i++) {
        struct qres_cell cell = head_cell(lines, index, i);

        if (qres_role_is_value(qres_cell_role_of(cell))) {
            return false;
        }
        if (qres_cell_starts_time_name(cell)) {
            evidence += 2;
        } else if (cell.size != 0) {
            evidence += qres_cell_is_name(cell) ||
                        is_byte_in(cell.text[cell.size - 1], ")]");
        }
    }
    return evidence >= 2;
}

/* "-140.21m" above "-354.48m": values with their unit, not names. */
static bool are_values(const struct head_lines *lines, uint32_t a, uint32_t b) {
    for (uint32_t i = 0; i < lines->columns; i++) {
        struct qres_cell cell = head_cell(lines, a, i);

        if (qres_cell_form_of(cell) == QRES_CELL_MIXED &&
            strchr("+-.0123456789", cell.text[0]) != NULL &&
            qres_cell_alike(cell, head_cell(lines, b, i))) {
            return true;
        }
    }
    return false;
}

/* A title may have a value where the rows have one, or hardly any cells. */
static uint32_t find_voted_names(const struct head_lines *lines) {
    uint32_t names = NO_LINE;
    uint32_t commented = NO_LINE;

    for (uint32_t i = 0; i < lines->all.count; i++) {
        struct line_votes votes;
        bool is_first = names == NO_LINE && commented == NO_LINE;

        if (!has_all_columns(lines, i) || !has_line_ending(lines, i)) {
            continue;
        }
        votes = head_votes(lines, i);
        if (votes.is_void ||
            (names == NO_LINE && votes.filled * 2 < lines->columns)) {
            continue;
        }
        if (votes.sum <= 0 && !is_header_alone(lines, i) &&
            !(votes.sum == 0 && is_first && names_words(lines, i))) {
            if (is_hash_comment(lines, i) ||
                (names == NO_LINE && votes.has_name)) {
                continue;
            }
            break;
        }
        if (names != NO_LINE && are_values(lines, names, i)) {
            return NO_LINE;
        }
        if (is_hash_comment(lines, i)) {
            commented = i;
        } else if (names == NO_LINE || !votes.is_units ||
                   votes.filled > head_votes(lines, names).filled) {
            names = i;
        }
    }
    return names != NO_LINE ? names : commented;
}

/* Only the names, or only the rows, may end in a delimiter. */
static uint32_t find_near_names(const struct head_lines *lines) {
    uint32_t last = NO_LINE;
    uint32_t cells = 0;

    while (last + 1 < lines->all.count && !has_all_columns(lines, last + 1)) {
        cells = lines->all.items[++last].cells;
    }
    return cells > 1 && has_line_ending(lines, last) &&
                   ((cells == lines->columns + 1 &&
                     head_cell(lines, last, cells - 1).size == 0) ||
                    (cells + 1 == lines->columns &&
                     lines->column[cells].present == 0)) &&
                   head_votes(lines, last).sum > 0
               ? last
               : NO_LINE;
}

/* Units below the names, or a title above rows without names. */
static bool precedes_rows(const struct head_lines *lines, uint32_t index) {
    struct line_votes votes;

    if (!has_all_columns(lines, index)) {
        return lines->names == NO_LINE && has_line_ending(lines, index) &&
               !qres_cell_is_value(head_cell(lines, index, 0));
    }
    votes = head_votes(lines, index);
    return lines->names != NO_LINE
               ? votes.is_units
               : votes.is_void ||
                     (votes.filled * 2 < lines->columns && votes.sum > 0);
}

/* The last `rows` lines with all columns are known to be rows. */
static void search_down(struct head_lines *lines, uint32_t rows) {
    uint32_t count = (uint32_t)lines->all.count;
    uint32_t at = count;

    for (uint32_t found = 0; found < rows;) {
        found += has_all_columns(lines, --at);
    }
    head_lines_profile(lines, at, count, rows);
    at = find_voted_names(lines);
    lines->names = at != NO_LINE ? at : find_near_names(lines);
    at = lines->names != NO_LINE ? lines->names + 1 : 0;
    while (at < count &&
           (is_hash_comment(lines, at) || precedes_rows(lines, at))) {
        at++;
    }
    lines->first_row = at;
}

/* The same, but units or types may have the real names above them. */
static int search_header(struct head_lines *lines, uint32_t rows) {
    uint32_t count = (uint32_t)lines->all.count;
    struct qres_line_facts facts;
    uint32_t names;
    uint32_t first_row;

    search_down(lines, rows);
    names = lines->names;
    first_row = lines->first_row;
    if (names == 0 || names == NO_LINE || first_row >= count) {
        return QRES_OK;
    }
    facts = head_facts(lines, names);
    if (facts.units * 2 <= facts.filled) {
        return QRES_OK;
    }
    /* The upward rules need the lines without their comment markers. */
    for (lines->all.count = 0; lines->all.count < count;) {
        struct qres_cell text = lines->all.items[lines->all.count].text;

        RETURN_IF_ERROR(head_lines_add(
            lines, text,
            lines->all.count + 1 < count ? qres_line_marker_size(text) : 0));
    }
    head_lines_profile(lines, first_row, count, QRES_PROFILE_ROWS);
    if (lines->profile.value_columns != 0) {
        head_lines_search_up(lines);
    }
    if (lines->names >= names) {
        lines->names = names;
        lines->names_from = 0;
    }
    lines->first_row = first_row;
    return QRES_OK;
}

/* ---- files --------------------------------------------------------------- */

/* `text` ends with the last of the lines. */
static size_t line_offset(const struct head_lines *lines, uint32_t index,
                          struct qres_cell text) {
    return index < lines->all.count
               ? (size_t)(lines->all.items[index].text.text - text.text)
               : text.size;
}

/* ",0,1": an unnamed index and numbered columns, as pandas writes them. */
static bool has_numbered_columns(const struct head_lines *lines) {
    bool has_times;

    if (lines->all.count < 2 || lines->columns < 2 ||
        !has_all_columns(lines, 0) || !has_all_columns(lines, 1) ||
        head_cell(lines, 0, 0).size != 0 || head_cell(lines, 1, 0).size == 0) {
        return false;
    }
    has_times = qres_cell_role_of(head_cell(lines, 1, 0)) == QRES_ROLE_DATE;
    for (uint32_t i = 1; i < lines->columns; i++) {
        struct qres_cell cell = head_cell(lines, 0, i);
        char position[16];

        (void)snprintf(position, sizeof position, "%u", (unsigned)(i - 1));
        if (has_times
                ? cell.size == 0 || !qres_cell_has_only(cell, "0123456789")
                : !qres_cell_is(cell, position)) {
            return false;
        }
    }
    return true;
}

static struct qres_header header_in(const struct head_lines *lines,
                                    struct qres_cell text) {
    bool is_there = lines->names != NO_LINE;

    if (!is_there && has_numbered_columns(lines)) {
        return (struct qres_header){line_offset(lines, 1, text), 0, true};
    }
    return (struct qres_header){
        line_offset(lines, lines->first_row, text),
        is_there ? line_offset(lines, lines->names, text) + lines->names_from
                 : 0,
        is_there};
}

int qres_header_find(struct qres_header *header, const struct qres_cut *cut,
                     uint32_t columns, const uint8_t *text, size_t size) {
    struct head_lines lines = {.separator =
                                   cut->separator != 0 ? cut->separator : '\n',
                               .columns = columns};
    uint32_t regular = 0;
    struct qres_row row;
    size_t at = 0;
    int result;

    for (uint32_t i = 0; i < HEAD_LINES_MAX && at < size &&
                         qres_row_cut(&row, cut, text + at, size - at, NULL, 0);
         i++) {
        /* The row reader's count of cells decides which lines are rows. */
        if (head_lines_add(&lines,
                           (struct qres_cell){text + at, row.size - row.ending},
                           0) != QRES_OK ||
            ARRAY_PAD(&lines.cells, lines.all.items[i].first + row.cells) !=
                QRES_OK) {
            head_lines_free(&lines);
            return QRES_E_MEMORY;
        }
        lines.all.items[i].cells = row.irregular ? 0 : row.cells;
        regular += has_all_columns(&lines, i);
        at += row.size;
        lines.is_open = text[at - 1] != '\n';
    }
    result = search_header(&lines, regular / 2);
    *header = header_in(&lines, (struct qres_cell){text, at});
    head_lines_free(&lines);
    return result;
}

/* Adds the preamble, and one row more than a profile of the run has. */
static int profile_run(struct head_lines *lines, struct qres_cell text,
                       const struct qres_data_run *run) {
    uint32_t from = 0;
    uint32_t to = 0;

    for (size_t at = 0, rows = 0;
         at < text.size && rows <= QRES_PROFILE_ROWS;) {
        struct qres_cell line = qres_line_next(text, &at);
        size_t marker = qres_line_marker_size(line);

        RETURN_IF_ERROR(head_lines_add(lines, line, marker));
        rows += at > run->from && marker == 0 &&
                has_all_columns(lines, (uint32_t)lines->all.count - 1);
        from += at <= run->from;
        /* A short run ends at a trailer or at another table. */
        to += at <= run->to || run->rows >= 3;
    }
    head_lines_profile(lines, from, to, QRES_PROFILE_ROWS);
    return QRES_OK;
}

int qres_header_find_above(struct qres_header *header,
                           struct qres_dialect *dialect, struct qres_cell text,
                           const struct qres_data_run *run) {
    struct head_lines lines = {
        .separator = dialect->separator != 0 ? dialect->separator : '\n',
        .columns = dialect->columns};
    int result = profile_run(&lines, text, run);

    dialect->is_located = lines.profile.value_columns != 0;
    if (dialect->is_located) {
        head_lines_search_up(&lines);
        *header = header_in(&lines, text);
    }
    if (lines.doubt != QRES_DOUBT_NONE) {
        dialect->doubt = (uint8_t)lines.doubt;
        dialect->doubt_line =
            qres_lines_count(text.text,
                             line_offset(&lines, lines.doubt_line, text)) +
            1;
    }
    head_lines_free(&lines);
    return result;
}

/* ---- streams ------------------------------------------------------------- */

int qres_line_find_header(struct qres_line_header *header,
                          const struct qres_cell *above, size_t count,
                          struct qres_cell row, uint8_t separator) {
    struct head_lines lines = {
        .separator = separator,
        .columns = (uint32_t)qres_row_count_cells(row, separator)};
    int result = QRES_OK;

    for (size_t i = 0; i <= count && result == QRES_OK; i++) {
        result = head_lines_add(&lines, i < count ? above[i] : row, 0);
    }
    result = result == QRES_OK ? search_header(&lines, 1) : result;
    header->names = lines.names < count ? lines.names : count;
    header->rows_from = lines.names == count      ? 0
                        : lines.first_row < count ? lines.first_row
                                                  : count;
    head_lines_free(&lines);
    return result;
}
