/*
 * header_lines.c: holds the lines since the last row, which may name the next.
 *
 * Module: protocol/ingest.
 */
#include <string.h>

#include "protocol_ingest_private.h"

struct qres_cell header_lines_get(const struct lines *lines, size_t index,
                                  uint8_t separator) {
    struct qres_cell line =
        qres_line_unmarked(qres_buffer_view(&lines->above.line[index].text));

    return separator == QRES_BLANKS && line.size > 2 &&
                   memcmp(line.text, "# ", 2) == 0
               ? (struct qres_cell){line.text + 2, line.size - 2}
               : line;
}

struct qres_cell header_lines_last(const struct lines *lines,
                                   uint8_t separator) {
    return lines->above.count != 0
               ? header_lines_get(lines, lines->above.count - 1, separator)
               : (struct qres_cell){NULL, 0};
}

bool header_lines_fit(const struct lines *lines, struct qres_cell row,
                      uint8_t separator) {
    return lines->above.count != 0 &&
           qres_row_count_cells(header_lines_last(lines, separator),
                                separator) ==
               qres_row_count_cells(row, separator);
}

/* "date clock temp" stands above "2026-12-20 10:15:00 21.5": two cells. */
static void join_clock(struct lines *lines, struct qres_cell row) {
    struct qres_cell rest = header_lines_last(lines, QRES_BLANKS);
    size_t cells = qres_row_count_cells(row, QRES_BLANKS);
    struct qres_cell first;
    struct qres_cell clock;

    if (cells > 1 && qres_row_count_cells(rest, QRES_BLANKS) == cells + 1 &&
        qres_row_next_cell(&row, QRES_BLANKS, &first) &&
        memchr(first.text, ' ', first.size) != NULL &&
        qres_row_next_cell(&rest, QRES_BLANKS, &first) &&
        qres_row_next_cell(&rest, QRES_BLANKS, &clock) && rest.text != NULL) {
        struct qres_buffer *text =
            &lines->above.line[lines->above.count - 1].text;

        memmove(text->data + (clock.text - text->data), rest.text, rest.size);
        text->size -= (size_t)(rest.text - clock.text);
    }
}

/* iostat prints "avg-cpu: %user %idle" above two numbers. */
static void drop_label(struct lines *lines, struct qres_cell row) {
    struct qres_buffer *text = &lines->above.line[lines->above.count - 1].text;
    struct qres_cell rest = header_lines_last(lines, QRES_BLANKS);
    size_t cells = qres_row_count_cells(row, QRES_BLANKS);
    struct qres_cell label;

    if (cells > 1 && qres_row_next_cell(&rest, QRES_BLANKS, &label) &&
        label.size > 1 && label.text[label.size - 1] == ':' &&
        qres_row_count_cells(rest, QRES_BLANKS) == cells &&
        qres_line_numbers(rest, QRES_BLANKS) == 0 &&
        qres_line_numbers(row, QRES_BLANKS) == cells &&
        (!lines->is_established || lines->columns != cells ||
         qres_cell_same(rest, qres_buffer_view(&lines->named)))) {
        memmove(text->data, rest.text, rest.size);
        text->size = rest.size;
    }
}

void header_lines_align(struct lines *lines, struct qres_cell row) {
    drop_label(lines, row);
    join_clock(lines, row);
}

size_t header_lines_clock_size(struct qres_cell line) {
    struct qres_cell rest = line;
    struct qres_cell clock;
    struct qres_cell half;
    struct qres_moment moment;

    if (line.size < sizeof "00:00:00" || line.text[2] != ':' ||
        !qres_row_next_cell(&rest, QRES_BLANKS, &clock) ||
        !qres_moment_read("%H:%M:%S", clock, &moment)) {
        return 0;
    }
    return qres_row_next_cell(&rest, QRES_BLANKS, &half) &&
                   (qres_cell_same(half, qres_cell_of("AM")) ||
                    qres_cell_same(half, qres_cell_of("PM")))
               ? (size_t)(half.text + half.size - line.text)
               : clock.size;
}

bool header_lines_has_clock(struct qres_cell line) {
    size_t size = header_lines_clock_size(line);

    return size != 0 && size < line.size &&
           qres_line_numbers(line, QRES_BLANKS) == 1;
}

int header_lines_name_clock(struct lines *lines) {
    struct qres_buffer *text = &lines->above.line[lines->above.count - 1].text;
    struct qres_cell line = header_lines_last(lines, 0);
    size_t size = header_lines_clock_size(line);
    struct qres_buffer named = {0};

    QRES_ASSERT(line.text != NULL);
    if (csv_output_plain(&named, line.text[size - 1] == 'M'
                                     ? "time_of_day am_pm"
                                     : "time_of_day") != QRES_OK ||
        qres_buffer_put(&named, line.text + size, line.size - size) !=
            QRES_OK) {
        qres_buffer_free(&named);
        return QRES_E_MEMORY;
    }
    qres_buffer_free(text);
    *text = named;
    return QRES_OK;
}

int header_lines_find(const struct lines *lines, struct qres_cell row,
                      uint8_t separator, struct qres_line_header *header) {
    struct qres_cell above[HEADER_LINES_MAX];
    size_t cells = qres_row_count_cells(row, separator);
    size_t first = 0;
    int result;

    for (size_t i = 0; i < lines->above.count; i++) {
        above[i] = header_lines_get(lines, i, separator);
        /* Any message has words between blanks: names must adjoin the row. */
        if (separator == QRES_BLANKS &&
            qres_row_count_cells(above[i], separator) != cells) {
            first = i + 1;
        }
    }
    result = qres_line_find_header(header, above + first,
                                   lines->above.count - first, row, separator);
    header->names += first;
    header->rows_from += first;
    return result;
}

/* ---- text ---------------------------------------------------------------- */

static int keep_lines(struct lines *lines, size_t end, const char *time) {
    struct header_lines *above = &lines->above;
    int result = QRES_OK;

    while (result == QRES_OK && above->kept < end) {
        struct qres_cell line =
            qres_buffer_view(&above->line[above->kept++].text);

        /* Some programs print their names again on each screen. */
        if (lines->named.size == 0 ||
            !qres_cell_same(
                qres_line_unmarked(line),
                qres_line_unmarked(qres_buffer_view(&lines->named)))) {
            result = lines_keep_text(lines, line, time);
        }
    }
    return result;
}

int header_lines_flush(struct lines *lines, bool with_held, const char *time) {
    int result = with_held ? delimited_release(lines, false) : QRES_OK;
    size_t end = lines->above.count - (lines->above.is_held && !with_held);

    return result == QRES_OK ? keep_lines(lines, end, time) : result;
}

int header_lines_drop(struct lines *lines, size_t names, const char *time) {
    struct header_lines *above = &lines->above;
    int result = keep_lines(lines, names, time);

    above->kept += above->kept == names;
    lines->is_below_names = true;
    if (result == QRES_OK) {
        result = keep_lines(lines, above->count, time);
    }
    lines->is_below_names = false;
    above->count = 0;
    above->kept = 0;
    above->is_held = false;
    return result;
}

int header_lines_finish(struct lines *lines, const char *time) {
    int result = delimited_release(lines, true);

    if (result == QRES_OK) {
        result = odd_lines_finish(lines);
    }
    return result == QRES_OK
               ? header_lines_drop(lines, lines->above.count, time)
               : result;
}

int header_lines_add(struct lines *lines, struct qres_cell line,
                     const char *time) {
    struct header_lines *above = &lines->above;
    int result = odd_lines_finish(lines);

    if (result == QRES_OK && above->count == HEADER_LINES_MAX) {
        struct qres_buffer oldest = above->line[0].text;

        result = keep_lines(lines, 1, time);
        above->count--;
        above->kept--;
        memmove(above->line, above->line + 1,
                above->count * sizeof *above->line);
        above->line[above->count].text = oldest;
    }
    if (result != QRES_OK) {
        return result;
    }
    above->is_held = false;
    above->is_old = false;
    above->is_certain = false;
    above->line[above->count].offset = lines->line_at;
    above->line[above->count].text.size = 0;
    result =
        qres_buffer_put(&above->line[above->count].text, line.text, line.size);
    above->count += result == QRES_OK;
    return result;
}
