/*
 * text_line.c: splits and classifies lines before the dialect is known.
 *
 * Module: text/csv.
 */
#include "text_csv_private.h"

#include <string.h>

#define SHARED_NAMES_MAX 64 /* that are compared */

/* "1 Jun 2025 10:00", unlike the name "Time, GMT+01:00". */
static bool is_worded_time(struct qres_cell cell) {
    size_t digits = 0;
    size_t letters = 0;
    bool has_clock = false;

    for (size_t i = 0; i < cell.size; i++) {
        uint8_t byte = cell.text[i];

        if (digits == 0 && letters != 0 && (byte == ':' || byte == '=')) {
            return false; /* a setting, as in "Start: 2025-06-01 10:00" */
        }
        digits += is_ascii_digit(byte);
        letters += byte >= 'A';
        has_clock |= byte == ':' && i != 0 && i + 1 < cell.size &&
                     is_ascii_digit(cell.text[i - 1]) &&
                     is_ascii_digit(cell.text[i + 1]);
    }
    if (has_clock) {
        return digits >= 5 && letters <= 12;
    }
    return letters == 3 && digits >= 4 && cell.size == digits + 5 &&
           is_ascii_digit(cell.text[0]) &&
           is_ascii_digit(cell.text[cell.size - 1]); /* 01-Jun-25 */
}

enum qres_cell_role qres_cell_role_of(struct qres_cell cell) {
    switch (qres_cell_form_of(cell)) {
    case QRES_CELL_EMPTY:
        return QRES_ROLE_NULL;
    case QRES_CELL_NUMBER:
        return QRES_ROLE_NUMBER;
    case QRES_CELL_TIME:
        return QRES_ROLE_DATE;
    case QRES_CELL_MIXED:
        return is_worded_time(cell) ? QRES_ROLE_DATE : QRES_ROLE_WORD;
    case QRES_CELL_WORD:
        break;
    }
    return QRES_ROLE_WORD;
}

/* The size of a row whose first line has an open quote; else `size`. */
static size_t extend_quoted(struct qres_cell rest, size_t size) {
    const uint8_t *quote = memchr(rest.text, '"', size);
    bool is_open = false;

    for (; quote != NULL && quote < rest.text + size; quote++) {
        is_open ^= *quote == '"';
    }
    for (const char *each = QRES_SEPARATORS; is_open && *each != '\0'; each++) {
        struct qres_cut cut = {(uint8_t)*each, false, true};
        struct qres_row row;

        if (qres_row_cut(&row, &cut, rest.text, rest.size, NULL, 0) &&
            !row.irregular && row.size > size) {
            return row.size;
        }
    }
    return size;
}

struct qres_cell qres_line_next(struct qres_cell text, size_t *at) {
    struct qres_cell line = {text.text + *at, text.size - *at};
    const uint8_t *end = memchr(line.text, '\n', line.size);

    if (end != NULL) {
        line.size = extend_quoted(line, (size_t)(end - line.text) + 1);
    }
    *at += line.size;
    line.size -= line.size != 0 && line.text[line.size - 1] == '\n';
    line.size -= line.size != 0 && line.text[line.size - 1] == '\r';
    return line;
}

bool qres_line_next_bare(struct qres_cell *line, uint8_t separator,
                         struct qres_cell *cell) {
    if (!qres_row_next_cell(line, separator, cell)) {
        return false;
    }
    *cell = qres_cell_bare(*cell);
    return true;
}

size_t qres_line_count_if(struct qres_cell line, uint8_t separator,
                          bool (*test)(struct qres_cell)) {
    struct qres_cell cell;
    size_t count = 0;

    while (qres_line_next_bare(&line, separator, &cell)) {
        count += test(cell);
    }
    return count;
}

bool qres_cell_is_value(struct qres_cell cell) {
    return qres_form_is_value(qres_cell_form_of(cell));
}

bool qres_cell_is_word(struct qres_cell cell) {
    return qres_cell_form_of(cell) >= QRES_CELL_MIXED;
}

bool qres_cell_is_filled(struct qres_cell cell) {
    return cell.size != 0;
}

static size_t marker_size(struct qres_cell line) {
    uint8_t first = line.size != 0 ? line.text[0] : 0;
    size_t size = 0;
    uint8_t next;

    if (!qres_line_has_hash(line) && !is_byte_in(first, "%*!/;'-")) {
        return 0;
    }
    while (size < line.size && line.text[size] == first) {
        size++;
    }
    next = size < line.size ? line.text[size] : '\n';
    /* These also begin rows: ";1;2", "- 1 2", "/dev/sda,1", "#7,1", "#,a". */
    if ((strchr("/-", first) != NULL && size == 1) ||
        (strchr(";'-", first) != NULL && next != ' ') ||
        (first == ';' && memchr(line.text + size, ';', line.size - size)) ||
        (size == 1 && (is_ascii_digit(next) || next == ',' || next == ';' ||
                       next == '\t'))) {
        return 0;
    }
    while (size < line.size && line.text[size] == ' ') {
        size++;
    }
    return size;
}

size_t qres_line_marker_size(struct qres_cell line) {
    size_t size;

    if (line.size == 0 || line.text[0] != '\f') {
        return marker_size(line);
    }
    /* rewrite_spaces.c marks a line that lacks the indentation of the rows. */
    size = marker_size((struct qres_cell){line.text + 1, line.size - 1});
    return size != 0 && line.text[size] == ' ' ? size + 1 : 0;
}

size_t qres_line_label_size(struct qres_cell line) {
    size_t from = line.size != 0 && line.text[0] == '\f';
    size_t size;

    from += marker_size((struct qres_cell){line.text + from, line.size - from});
    size = qres_cell_names_label_size(
        (struct qres_cell){line.text + from, line.size - from});
    return size != 0 ? from + size : 0;
}

bool qres_line_is_remark(struct qres_cell line) {
    size_t size = qres_line_marker_size(line);
    /* XML, as in Sea-Bird files, unlike the names "<x> <y>". */
    bool is_markup =
        qres_cell_byte(line, size) == '<' &&
        (qres_cell_byte(line, size + 1) == '!' || qres_cell_has(line, '='));

    return size > 1 && size < line.size && line.text[size - 1] == ' ' &&
           (line.text[size] >= 'A' || is_markup) &&
           (line.text[0] != '#' || memchr(line.text, ':', line.size) != NULL ||
            memchr(line.text, '=', line.size) != NULL ||
            qres_line_numbers(line, QRES_BLANKS) != 0);
}

/* Some programs add a tab to timestamps, so that spreadsheets keep them. */
static bool has_padded_times(struct qres_cell line, uint8_t separator) {
    struct qres_cell cell;
    bool has_time = false;

    line = qres_cell_trim(line, "", "\r\n");
    if (!qres_cell_has(line, separator)) {
        return false;
    }
    while (qres_row_next_cell(&line, separator, &cell)) {
        if (qres_cell_has(cell, '\t')) {
            cell = qres_cell_bare(cell);
            if (qres_cell_has(cell, '\t') ||
                qres_cell_role_of(cell) != QRES_ROLE_DATE) {
                return false;
            }
            has_time = true;
        }
    }
    return has_time;
}

bool qres_line_has_unquoted(struct qres_cell line, uint8_t separator) {
    const uint8_t *first = memchr(line.text, separator, line.size);
    bool is_quoted = false;

    if (separator == '\t' && first != NULL &&
        (has_padded_times(line, ',') || has_padded_times(line, ';'))) {
        return false;
    }
    for (size_t i = 0; first != NULL && i < line.size; i++) {
        if (line.text[i] == separator && !is_quoted) {
            return true;
        }
        if (line.text[i] != '"') {
            continue;
        }
        /* The inch marks in 5",6" and 5 ",6 " do not open a cell. */
        if (!is_quoted && i != 0 && line.text[i - 1] != '"' &&
            (line.text[i - 1] != ' ' ||
             qres_cell_byte(line, i + 1) == separator)) {
            return true;
        }
        is_quoted = !is_quoted;
    }
    return is_quoted;
}

uint8_t qres_line_guess_separator(struct qres_cell line) {
    for (const char *each = QRES_SEPARATORS; *each != '\0'; each++) {
        if (qres_line_has_unquoted(line, (uint8_t)*each)) {
            return qres_line_first_separator(line, each, false);
        }
    }
    return QRES_BLANKS;
}

bool qres_line_is_one_time(struct qres_cell line) {
    struct qres_cell rest = line;
    struct qres_cell last = line;
    struct qres_cell cell;

    while (qres_line_next_bare(&rest, QRES_BLANKS, &cell)) {
        last = cell.size != 0 ? cell : last;
    }
    return qres_cell_form_of(line) == QRES_CELL_TIME &&
           (qres_cell_form_of(last) == QRES_CELL_TIME ||
            (last.size == 5 && (last.text[0] == '+' || last.text[0] == '-') &&
             memchr(last.text, '.', last.size) == NULL));
}

bool qres_line_is_setting(struct qres_cell line, uint8_t separator) {
    struct qres_cell cell;
    bool has_key = qres_line_next_bare(&line, separator, &cell) &&
                   qres_cell_role_of(cell) == QRES_ROLE_WORD &&
                   !qres_cell_describes_column(cell);

    while (has_key && qres_line_next_bare(&line, separator, &cell)) {
        if (qres_role_is_value(qres_cell_role_of(cell))) {
            return true;
        }
    }
    return false;
}

uint32_t qres_lines_count(const uint8_t *text, size_t size) {
    uint32_t lines = 0;

    for (size_t i = 0; i < size; i++) {
        lines += text[i] == '\n';
    }
    return lines;
}

bool qres_lines_share_names(struct qres_cell first, struct qres_cell line,
                            uint8_t separator) {
    struct qres_cell name;
    uint32_t count = 0;
    uint32_t shared = 0;

    for (; count < SHARED_NAMES_MAX &&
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

bool qres_line_is_toa5(struct qres_cell text) {
    size_t at = qres_dialect_mark_size(text.text, text.size);

    at += qres_cell_byte(text, at) == '"';
    return text.size > at + 4 && memcmp(text.text + at, "TOA5", 4) == 0 &&
           is_byte_in(text.text[at + 4], "\"" QRES_SEPARATORS);
}

size_t qres_lines_skip(struct qres_cell text, uint32_t count) {
    size_t at = 0;

    for (; count != 0 && at < text.size; count--) {
        (void)qres_text_next_line(text, &at);
    }
    return at;
}
