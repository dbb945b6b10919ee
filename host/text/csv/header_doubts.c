/*
 * header_doubts.c: signs in a preamble that names or timestamps are misread.
 *
 * Module: text/csv. Rules: spec/inference.md 1.
 */
#include "header_doubts.h"

#include <string.h>

#include "text_csv_private.h"

uint8_t qres_line_other_separator(struct qres_cell line, uint8_t separator,
                                  uint32_t columns) {
    uint8_t other;
    size_t names;

    if (columns < 2 || line.size == 0 || qres_cell_has(line, separator)) {
        return 0;
    }
    other = qres_line_guess_separator(line);
    names = qres_line_count_if(line, other, qres_cell_is_word);
    return other != QRES_BLANKS && names * 2 > columns &&
                   qres_line_count_if(line, other, qres_cell_is_value) == 0
               ? other
               : 0;
}

uint8_t qres_header_other_separator(const struct qres_dialect *dialect) {
    return dialect->header && dialect->header_from < dialect->head.size
               ? qres_line_other_separator(
                     qres_line_at(qres_buffer_view(&dialect->head),
                                  dialect->header_from),
                     dialect->separator, dialect->columns)
               : 0;
}

/* ---- row names ----------------------------------------------------------- */

/* Counts of sampled rows. */
struct row_name_tally {
    uint32_t rows;
    uint32_t ends;    /* the last cell is not empty */
    uint32_t quoted;  /* the first cell is */
    uint32_t numbers; /* it has only digits */
    uint32_t words;
    bool has_repeats;
    int times; /* timestamps after the name of a time, less those below it */
};

static struct row_name_tally tally_row_names(const struct qres_dialect *dialect,
                                             struct qres_cell text) {
    struct qres_cell firsts[QRES_PROFILE_ROWS];
    struct row_name_tally tally = {0};

    for (size_t at = 0; at < text.size && tally.rows < QRES_PROFILE_ROWS;) {
        struct qres_cell line = qres_line_next(text, &at);
        struct qres_cell *first = &firsts[tally.rows];
        struct qres_cell cell = {0};

        if (qres_row_count_cells(line, dialect->separator) !=
            dialect->columns) {
            continue;
        }
        tally.quoted += line.text[0] == '"';
        for (uint32_t i = 0;
             qres_line_next_bare(&line, dialect->separator, &cell); i++) {
            *first = i == 0 ? cell : *first;
            if (qres_cell_role_of(cell) == QRES_ROLE_DATE) {
                tally.times +=
                    (i != 0 && qres_cell_starts_time_name(
                                   qres_dialect_column(dialect, i - 1))) -
                    qres_cell_starts_time_name(qres_dialect_column(dialect, i));
            }
        }
        tally.ends += cell.size != 0;
        tally.numbers +=
            first->size != 0 && qres_cell_has_only(*first, "0123456789");
        tally.words += qres_cell_form_of(*first) >= QRES_CELL_MIXED;
        for (uint32_t i = 0; i < tally.rows; i++) {
            tally.has_repeats |= qres_cell_same(firsts[i], *first);
        }
        tally.rows++;
    }
    return tally;
}

bool qres_rows_have_names(const struct qres_dialect *dialect,
                          struct qres_cell rows) {
    struct qres_cell name = qres_dialect_column(dialect, 0);
    struct row_name_tally tally;
    struct qres_cell line;

    if (dialect->names.count < 2 || name.size == 0 ||
        qres_dialect_column(dialect, dialect->columns - 1).size != 0) {
        return false;
    }
    line = qres_line_at(qres_buffer_view(&dialect->head), dialect->header_from);
    if (qres_row_count_cells(line, dialect->separator) + 1 !=
        dialect->columns) {
        return false;
    }
    tally = tally_row_names(dialect, rows);
    if (tally.ends == 0 || tally.times != 0) {
        return tally.ends != 0 && tally.times > 0;
    }
    if (tally.has_repeats) {
        return false;
    }
    /* R quotes row numbers, but no numbers of a column. */
    if (tally.quoted == tally.rows && tally.numbers == tally.rows &&
        qres_cell_byte(qres_line_at(rows, 0), qres_line_at(rows, 0).size - 1) !=
            '"') {
        return true;
    }
    return tally.rows > 2 && !qres_cell_is_name(name) &&
           !qres_cell_starts_time_name(name) &&
           (tally.words == tally.rows ||
            (tally.quoted == tally.rows && line.text[0] == '"'));
}

void qres_dialect_shift_names(struct qres_dialect *dialect) {
    struct qres_span *names = dialect->names.items;

    if (dialect->names.count > 1) {
        memmove(names + 1, names, (dialect->names.count - 1) * sizeof *names);
        names[0] = (struct qres_span){(uint32_t)dialect->head.size, 0};
    }
}

/* Only then does the empty first name lie after the second. */
bool qres_dialect_is_shifted(const struct qres_dialect *dialect) {
    const struct qres_span *names = dialect->names.items;

    return dialect->names.count > 1 && names[0].from == dialect->head.size &&
           names[1].size != 0;
}

/* ---- doubts -------------------------------------------------------------- */

static bool is_underline(struct qres_cell cell) {
    return cell.size > 1 && qres_cell_has_only(cell, "-");
}

/* Names with spaces may have been split into the right number by chance. */
static bool underlines_more_columns(const struct qres_dialect *dialect,
                                    struct qres_cell line) {
    return qres_cell_has_only(line, "- \t\v\f\x1b") &&
           qres_line_count_if(line, QRES_BLANKS, is_underline) >
               dialect->columns;
}

/* "[Channel 1]" or "## Series 0 Temp". */
static bool is_channel_entry(struct qres_cell line) {
    struct qres_cell word;
    struct qres_cell number;

    line = qres_cell_trim(line, "#*%[ \t\f\x1b", "");
    return qres_line_next_bare(&line, QRES_BLANKS, &word) &&
           is_word_in(" channel series column field ", word) &&
           qres_line_next_bare(&line, QRES_BLANKS, &number) &&
           is_ascii_digit(qres_cell_byte(number, 0));
}

const char *qres_header_doubt(const struct qres_dialect *dialect,
                              uint32_t *number) {
    struct qres_cell head = qres_buffer_view(&dialect->head);
    bool has_list = qres_name_list_find(dialect).size != 0;
    bool lacks_names = !dialect->header && !has_list && dialect->columns > 1;
    uint32_t entries = 0;

    *number = 0;
    for (size_t at = 0; at < head.size;) {
        struct qres_cell line = qres_text_next_line(head, &at);

        ++*number;
        if (dialect->header && at > dialect->header_from &&
            underlines_more_columns(dialect, line)) {
            return "underlines more columns than were found, so the names may "
                   "be misplaced; remove the spaces within the names";
        }
        if (lacks_names && is_channel_entry(line) && ++entries == 2) {
            return "describes a column, but no header row was found, so the "
                   "columns are named c0, c1 and so on; add a header row, or "
                   "confirm this with --skip LINES";
        }
        if (lacks_names && qres_cell_is_blank(qres_cell_after(head, at)) &&
            qres_line_marker_size(line) == 0 &&
            qres_line_other_separator(line, dialect->separator,
                                      dialect->columns) != 0) {
            return "resembles a header row with another delimiter than the "
                   "rows; use --header LINE if it is one, and otherwise --skip "
                   "LINES";
        }
    }
    return NULL;
}
