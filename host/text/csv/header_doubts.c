/*
 * header_doubts.c: signs in a preamble that names or timestamps are misread.
 *
 * Module: text/csv. Rules: spec/inference.md 1.
 */
#include "header_doubts.h"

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
