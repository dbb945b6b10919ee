/*
 * table_numbers.c: reads the numbers of a delimited stream as those of a file.
 *
 * Module: protocol/ingest. Spec: spec/recorder.md 1.2. meaning.h decides the
 * type, unit and decimal mark of each column from the rows so far and those
 * that arrived with them. After the first rows, only cells with a mark that is
 * new to their column add evidence.
 */
#include <stdlib.h>
#include <string.h>

#include "meaning.h"
#include "number_text.h"
#include "protocol_ingest_private.h"

#define TYPED_ROWS  256  /* that decide the types */
#define CODES_MIN   8    /* cells, and one for so many numbers */
#define SAMPLE_ROWS 2048 /* that are examined at once */

struct table_numbers {
    struct qres_dialect head; /* lines->head, for the names */
    struct qres_meanings meanings;
    uint64_t counted_to; /* the decoded bytes before the next line to count */
    size_t row_count;
};

void table_numbers_free(struct lines *lines) {
    if (lines->numbers != NULL) {
        qres_meanings_close(&lines->numbers->meanings);
        qres_dialect_free(&lines->numbers->head);
        free(lines->numbers);
        lines->numbers = NULL;
    }
}

/* ---- evidence ------------------------------------------------------------ */

/* A table beyond the limits of a file gets no columns. */
static int open_numbers(struct lines *lines) {
    static const struct qres_head_choice choice = {.header = 1,
                                                   .separator = ','};
    struct table_numbers *numbers = lines->numbers = calloc(1, sizeof *numbers);

    if (numbers == NULL ||
        qres_dialect_detect_as(&numbers->head, &choice, lines->head.data,
                               lines->head.size, true) == QRES_E_MEMORY) {
        return QRES_E_MEMORY;
    }
    numbers->head.separator =
        lines->separator == QRES_BLANKS ? '\t' : lines->separator;
    return qres_meanings_open(&numbers->meanings, &numbers->head);
}

static void count_row(struct lines *lines, struct qres_cell row) {
    struct table_numbers *numbers = lines->numbers;
    struct qres_cell cell;

    for (size_t i = !lines->leads_with_time;
         i < numbers->head.columns &&
         qres_row_next_cell(&row, lines->separator, &cell);
         i++) {
        qres_meaning_count_cell(&numbers->meanings.counts[i], cell, 1);
    }
    numbers->row_count++;
}

/* The rows outrank a stored mark, which another sender may have shown. */
static void decide_numbers(struct lines *lines) {
    struct stream_dialect *dialect = lines->options->dialect;
    struct qres_meanings *meanings = &lines->numbers->meanings;
    uint8_t shown;

    meanings->marks.known = dialect->is_mark_given ? dialect->mark : 0;
    qres_meanings_decide(meanings);
    shown = qres_marks_shown(&meanings->marks);
    if (shown == 0 && dialect->mark != 0) {
        meanings->marks.known = dialect->mark;
        qres_meanings_decide(meanings);
    }
    /* Points are worth storing only where 1.234 would be in doubt. */
    if (shown != 0 && shown != dialect->mark &&
        (shown == ',' || dialect->mark != 0 || lines->separator == ';')) {
        dialect->mark = shown;
        dialect->has_changed = true;
    }
}

/* Counts the current row, and those ahead that are not counted yet. */
static void learn_numbers(struct lines *lines, struct qres_cell row) {
    struct table_numbers *numbers = lines->numbers;
    const struct line_input *input = &lines->input;
    struct qres_cell ahead = delimited_ahead(lines);

    count_row(lines, row);
    if (ahead.size != 0) {
        uint64_t end = input->chunk_at +
                       (size_t)(ahead.text - input->chunk.text) + ahead.size;

        if (end - numbers->counted_to < ahead.size) {
            ahead = qres_cell_after(
                ahead, ahead.size - (size_t)(end - numbers->counted_to));
        }
        for (size_t i = 0;
             i < SAMPLE_ROWS && delimited_next(lines, &ahead, &row); i++) {
            count_row(lines, row);
        }
        numbers->counted_to = end - ahead.size;
    }
    decide_numbers(lines);
}

int table_numbers_add(struct lines *lines, struct qres_cell row) {
    struct stream_dialect *dialect = lines->options->dialect;

    if (lines->numbers == NULL) {
        RETURN_IF_ERROR(open_numbers(lines));
        /* A stored dialect tells the next run that these rules apply. */
        dialect->has_changed |= lines->separator == ';' && dialect->mark == 0 &&
                                !dialect->accepts_open_marks;
    }
    if (lines->numbers->row_count < TYPED_ROWS) {
        learn_numbers(lines, row);
    }
    return QRES_OK;
}

/* ---- decimal marks ------------------------------------------------------- */

/* Whether a cell has a comma, or a point that may separate thousands. */
static bool has_doubtful_mark(struct qres_cell cell) {
    size_t digits = 0;

    for (size_t i = cell.size; i-- > 0;) {
        if (cell.text[i] == ',' || (cell.text[i] == '.' && digits == 3)) {
            return true;
        }
        digits = is_ascii_digit(cell.text[i]) ? digits + 1 : 0;
    }
    return false;
}

/* Whether nothing tells if the mark of 1.234 or 1,234 separates thousands. */
static bool is_mark_open(const struct lines *lines, size_t column,
                         bool has_comma) {
    const struct qres_meanings *meanings = &lines->numbers->meanings;
    const struct qres_meaning *meaning = &meanings->of[column];

    return qres_meaning_counts_doubt(&meanings->counts[column],
                                     &meanings->marks) == QRES_MARK_OPEN ||
           (meaning->is_ungrouped && meaning->comma != has_comma &&
            !lines->options->dialect->is_mark_given);
}

static bool has_counted(const struct lines *lines, size_t column,
                        enum qres_meaning_count clue) {
    return lines->numbers->meanings.counts[column].count[clue] != 0;
}

/* Sets whether the decimal mark of 1.234 or 1,234 is a comma. */
static int choose_mark(struct lines *lines, struct qres_cell row, size_t column,
                       struct qres_cell cell, bool *is_comma) {
    struct stream_dialect *dialect = lines->options->dialect;
    bool has_comma = qres_cell_has(cell, ',');

    if (is_mark_open(lines, column, has_comma) ||
        !has_counted(lines, column,
                     has_comma ? COUNT_COMMA_3 : COUNT_POINT_3)) {
        learn_numbers(lines, row);
    }
    *is_comma = lines->numbers->meanings.of[column].comma;
    if (!is_mark_open(lines, column, has_comma)) {
        return QRES_OK;
    }
    if (dialect->accepts_open_marks) {
        *is_comma = false;
        return has_comma ? QRES_E_FOUND : QRES_OK;
    }
    cell = qres_cell_bare(cell);
    dialect->refusal_count++;
    return fault_set(&lines->refusal, QRES_E_DATA,
                     "the mark in '%.*s' may separate decimals or thousands; "
                     "set decimal-mark to point or comma",
                     (int)cell.size, (const char *)cell.text);
}

/* Such as 1.250 in a column of versions, or "85,1" with its flag. */
static bool is_kept_as_text(const struct lines *lines, size_t column,
                            struct qres_cell cell) {
    const struct qres_meaning *meaning = &lines->numbers->meanings.of[column];

    return meaning->kind == QRES_MEANING_TEXT && !meaning->mixed &&
           (lines->separator == ',' ||
            (!qres_cell_has(cell, ',') &&
             has_counted(lines, column, COUNT_OTHER)));
}

static int put_number(struct qres_buffer *out, const char *digits,
                      uint8_t unit) {
    RETURN_IF_ERROR(csv_output_plain(out, digits));
    RETURN_IF_ERROR(csv_output_plain(out, unit != 0 ? " " : ""));
    return csv_output_plain(out, qres_number_text_unit(unit));
}

int table_numbers_put(struct lines *lines, struct qres_cell row, size_t column,
                      struct qres_cell cell) {
    char digits[2][QRES_SHAPE_CELL_MAX];
    struct qres_number_text number[2];
    bool is_point;
    bool is_comma;
    int result = QRES_OK;

    if (lines->numbers == NULL || column >= lines->numbers->head.columns ||
        !has_doubtful_mark(cell) || is_kept_as_text(lines, column, cell)) {
        return csv_output_cell(&lines->row, cell);
    }
    is_point = qres_number_text_read(&number[0], cell, false, digits[0]);
    is_comma = qres_number_text_read(&number[1], cell, true, digits[1]);
    if (is_point && is_comma) {
        result = choose_mark(lines, row, column, cell, &is_comma);
    } else if ((is_point || is_comma) &&
               (!has_counted(lines, column,
                             is_comma ? COUNT_COMMA : COUNT_POINT) ||
                (number[is_comma].has_other_mark &&
                 !has_counted(lines, column, COUNT_GROUPED)))) {
        learn_numbers(lines, row);
    }
    if (result == QRES_OK &&
        (is_comma || (is_point && qres_cell_has(cell, ',')))) {
        return put_number(&lines->row, digits[is_comma], number[is_comma].unit);
    }
    return result == QRES_E_DATA ? result : csv_output_cell(&lines->row, cell);
}

/* ---- typed values -------------------------------------------------------- */

/*
 * Whether cells that resemble numbers are text, such as 3E8 among 21A.
 * A few error codes at the start must not hide the readings that follow.
 */
static bool has_codes(const struct qres_meaning *meaning,
                      const struct qres_meaning_counts *counts) {
    const uint64_t *count = counts->count;
    uint64_t codes =
        count[COUNT_OTHER] + count[COUNT_WORD] + count[COUNT_LOOSE];

    if (meaning->kind != QRES_MEANING_TEXT || meaning->is_vacant) {
        return false;
    }
    if (meaning->is_padded || meaning->mixed) {
        return meaning->is_padded;
    }
    return count[COUNT_LABEL] != 0 ||
           (codes >= CODES_MIN && count[COUNT_NUMBER] != 0 &&
            codes > count[COUNT_NUMBER] / CODES_MIN);
}

struct series_value table_numbers_value(const struct lines *lines,
                                        size_t column, struct qres_cell text) {
    const struct table_numbers *numbers = lines->numbers;
    const struct series_value string = {.type = SERIES_STRING, .text = text};
    struct series_value value = device_message_value(text);
    char digits[QRES_SHAPE_CELL_MAX];
    struct qres_meaning meaning;

    if (numbers == NULL || column >= numbers->head.columns || text.size == 0 ||
        value.type == SERIES_BOOLEAN) {
        return value;
    }
    meaning = numbers->meanings.of[column];
    meaning.comma = false; /* table_numbers_put() has replaced it */
    if (value.type == SERIES_STRING) {
        return qres_meaning_number(&meaning, text, digits)
                   ? device_message_value(qres_cell_of(digits))
                   : value;
    }
    if (value.type == SERIES_NULL) { /* NA may be a region */
        return meaning.kind == QRES_MEANING_TEXT && !meaning.mixed &&
                       !meaning.is_vacant &&
                       !has_counted(lines, column, COUNT_NUMBER)
                   ? string
                   : value;
    }
    return has_codes(&meaning, &numbers->meanings.counts[column]) ? string
                                                                  : value;
}
