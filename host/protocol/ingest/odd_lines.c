/*
 * odd_lines.c: holds lines that fit no table, until their shape recurs.
 *
 * Module: protocol/ingest. A banner, half a line or a damaged row occurs once
 * and is text. Consecutive lines with the same delimiter and number of cells
 * begin a table, of which the first is a row too.
 */
#include <stdio.h>
#include <string.h>

#include "protocol_ingest_private.h"
#include "text_csv.h"

#define BANNER_WORDS_MIN 4

static bool begins_with_time(struct qres_cell line, uint8_t separator) {
    char format[QRES_MOMENT_FORMAT_SIZE];
    struct qres_cell first;

    return qres_row_next_cell(&line, separator, &first) &&
           row_time_parse(first, format);
}

/* Several words, and neither a timestamp nor a cell that is just a number. */
static bool is_banner(struct qres_cell line, uint8_t separator) {
    struct qres_cell rest = line;
    struct qres_cell cell;

    while (qres_row_next_cell(&rest, separator, &cell)) {
        cell = lines_trim(cell);
        if (device_message_value(cell).type == SERIES_FLOAT ||
            qres_cell_decimal_comma(cell) != 0) {
            return false;
        }
    }
    return qres_row_count_cells(line, QRES_BLANKS) >=
               qres_line_numbers(line, QRES_BLANKS) + BANNER_WORDS_MIN &&
           !begins_with_time(line, separator);
}

bool odd_lines_is_tabular(struct qres_cell line, uint8_t separator) {
    return qres_line_numbers(line, separator) * 2 >
           qres_row_count_cells(line, separator);
}

bool odd_lines_is_message(const struct lines *lines, struct qres_cell line,
                          uint8_t separator) {
    return is_banner(line, separator) ||
           (lines->sends_pairs && !odd_lines_is_tabular(line, separator) &&
            (qres_row_count_cells(line, QRES_BLANKS) > 2 ||
             memchr(line.text, '=', line.size) != NULL) &&
            !begins_with_time(line, separator));
}

bool odd_lines_is_doubtful(const struct lines *lines, struct qres_cell line,
                           uint8_t separator) {
    if (line.size >= LINE_MOST) {
        return false;
    }
    if (odd_lines_is_message(lines, line, separator) || line.text[0] == '.' ||
        (separator != QRES_BLANKS && line.text[0] == separator)) {
        return true;
    }
    /* A pipe may begin anywhere in a line, and can afford a timeout. */
    return !lines->come_again && memchr(line.text, '"', line.size) == NULL &&
           !begins_with_time(line, separator);
}

static struct qres_cell text_of(const struct odd_line *odd) {
    return qres_line_unmarked(qres_buffer_view(&odd->text));
}

static bool has_shape_of(const struct odd_line *odd, struct qres_cell line) {
    return delimited_fits(line, odd->separator,
                          qres_row_count_cells(text_of(odd), odd->separator));
}

const struct odd_line *odd_lines_find(const struct lines *lines,
                                      struct qres_cell line) {
    for (size_t i = 0; i < lines->odd.count; i++) {
        if (has_shape_of(&lines->odd.line[i], line)) {
            return &lines->odd.line[i];
        }
    }
    return NULL;
}

static int keep_text(struct lines *lines, struct odd_line *odd) {
    bool is_kept = odd->is_kept;

    odd->is_kept = true;
    return is_kept ? QRES_OK
                   : lines_keep_text(lines, qres_buffer_view(&odd->text),
                                     odd->time);
}

/* Empties the list: lines of the shape of `first`, if any, become a table. */
static int release(struct lines *lines, const struct odd_line *first) {
    struct odd_lines *all = &lines->odd;
    uint64_t next_at = lines->line_at;
    size_t count = all->count;
    int result = QRES_OK;

    all->count = 0;
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        struct odd_line *odd = &all->line[i];

        lines->line_at = odd->offset;
        if (odd == first) {
            result = table_start_unnamed(lines, qres_buffer_view(&odd->text),
                                         odd->separator);
        }
        if (result == QRES_OK) {
            result = first != NULL && odd >= first &&
                             has_shape_of(first, text_of(odd))
                         ? delimited_put_row(lines, text_of(odd), odd->time)
                         : keep_text(lines, odd);
        }
    }
    lines->line_at = next_at;
    return result;
}

/* Before any table, a line that nothing follows is a row. */
static const struct odd_line *find_lone_row(const struct lines *lines) {
    for (size_t i = 0; i < lines->odd.count && lines->columns == 0; i++) {
        const struct odd_line *odd = &lines->odd.line[i];

        if (!odd->is_kept &&
            !odd_lines_is_message(lines, text_of(odd), odd->separator)) {
            return odd;
        }
    }
    return NULL;
}

int odd_lines_finish(struct lines *lines) {
    return release(lines, find_lone_row(lines));
}

int odd_lines_put_lone_row(struct lines *lines) {
    return find_lone_row(lines) != NULL ? odd_lines_finish(lines) : QRES_OK;
}

int odd_lines_tick(struct lines *lines) {
    struct odd_lines *all = &lines->odd;
    int result = QRES_OK;

    if (all->count != 0 && all->line[0].is_old) {
        result = odd_lines_put_lone_row(lines);
    }
    for (size_t i = 0; i < all->count && result == QRES_OK; i++) {
        if (all->line[i].is_old) {
            result = keep_text(lines, &all->line[i]);
        }
        all->line[i].is_old = true;
    }
    return result;
}

/* Messages between the rows of a table often come in twos and threes. */
static size_t count_needed(const struct lines *lines,
                           const struct odd_line *odd) {
    bool is_message =
        !odd_lines_is_tabular(text_of(odd), odd->separator) &&
        (odd->separator == QRES_BLANKS || odd->separator != lines->separator);

    if (lines->sends_pairs &&
        odd_lines_is_message(lines, text_of(odd), odd->separator)) {
        return ODD_LINES_MAX;
    }
    return is_message && lines->is_established ? ODD_LINES_MAX : 2;
}

static int append(struct lines *lines, struct qres_cell line, uint8_t separator,
                  const char *time) {
    struct odd_lines *all = &lines->odd;
    struct odd_line *odd;

    if (all->count == ODD_LINES_MAX) {
        struct odd_line oldest;
        int result = keep_text(lines, &all->line[0]);

        if (result != QRES_OK) {
            return result;
        }
        oldest = all->line[0];
        all->count--;
        memmove(all->line, all->line + 1, all->count * sizeof *all->line);
        all->line[all->count] = oldest;
    }
    odd = &all->line[all->count];
    *odd = (struct odd_line){
        .text = odd->text, .offset = lines->line_at, .separator = separator};
    odd->text.size = 0;
    (void)snprintf(odd->time, sizeof odd->time, "%s", time);
    if (qres_buffer_put(&odd->text, line.text, line.size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    all->count++;
    return QRES_OK;
}

int odd_lines_add(struct lines *lines, struct qres_cell line, uint8_t separator,
                  const char *time) {
    int result = append(lines, line, separator, time);
    const struct odd_line *first =
        odd_lines_find(lines, qres_line_unmarked(line));
    size_t count = 0;

    if (result != QRES_OK || first == NULL) {
        return result;
    }
    for (size_t i = 0; i < lines->odd.count; i++) {
        count += has_shape_of(first, text_of(&lines->odd.line[i]));
    }
    return count >= count_needed(lines, first) ? release(lines, first)
                                               : QRES_OK;
}
