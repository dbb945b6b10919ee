/*
 * by_name.c: lines that begin with the name of their sensor.
 *
 * Module: protocol/lines.
 */
#include <string.h>

#include "csv_output.h"
#include "line_parsers.h"

static int put_values(struct lines *lines, struct qres_cell name,
                      struct qres_cell values) {
    struct qres_cell cell;
    int result = QRES_OK;

    for (size_t number = 1;
         result == QRES_OK &&
         qres_row_next_cell(&values, lines->separator, &cell);
         number++) {
        lines->row.size = 0;
        result = lines->has_commas ? csv_output_number(&lines->row, cell)
                                   : csv_output_cell(&lines->row, cell);
        if (result == QRES_OK) {
            result =
                tick_put(&lines->tick, name, number, lines_view(&lines->row));
        }
    }
    return result;
}

/* In "1512345678 21.5" the number is the name, not a timestamp. */
static bool begins_with_time(struct lines *lines, struct qres_cell line) {
    struct qres_cell first = {NULL, 0};

    (void)qres_row_next_cell(&line, lines->separator, &first);
    return row_time_parse(first, lines->time_format) &&
           (qres_row_count_cells(line, lines->separator) > 1 ||
            memchr(first.text, ':', first.size) != NULL);
}

/*
 * Cuts "TIME NAME VALUE...", of which some have no TIME; false: it is none. The
 * first that is one tells how all are written.
 */
static bool cut_name(struct lines *lines, struct qres_cell *line,
                     struct qres_cell *time, struct qres_cell *name) {
    bool is_first = lines->separator == '\0';
    struct qres_moment moment;
    bool is_cut;

    if (is_first) {
        lines->separator = qres_line_first_separator(*line, ";\t,", true);
        lines->has_time = begins_with_time(lines, *line);
    }
    is_cut = (!lines->has_time ||
              (qres_row_next_cell(line, lines->separator, time) &&
               qres_moment_read(lines->time_format, *time, &moment))) &&
             qres_row_next_cell(line, lines->separator, name) &&
             name->size != 0 && qres_line_numbers(*line, lines->separator) != 0;
    if (is_first && !is_cut) {
        lines->separator = '\0';
    }
    return is_cut;
}

/* Ends the row that does not go with this name and time, and begins another. */
static int turn_row(struct lines *lines, struct qres_cell name,
                    struct qres_cell time, size_t values) {
    struct tick *tick = &lines->tick;
    int result = QRES_OK;

    if (tick_has(tick, name, values) ||
        (lines->has_time &&
         (time.size != tick->time.size ||
          memcmp(time.text, tick->time.data, time.size) != 0))) {
        result = lines_end_row(lines);
    }
    if (result == QRES_OK && tick->time.size == 0) {
        lines->row_at = lines->line_at;
        lines->texts = 0;
        result = qres_buffer_put(&tick->time, time.text, time.size);
    }
    return result;
}

int by_name_take(struct lines *lines, struct qres_cell line, const char *now) {
    struct qres_cell time = {(const uint8_t *)now, strlen(now)};
    struct qres_cell values = line;
    struct qres_cell name = {NULL, 0};
    size_t count;
    int result;

    if (!cut_name(lines, &values, &time, &name)) {
        return lines_keep_text(lines, line, now);
    }
    count = qres_row_count_cells(values, lines->separator);
    lines->has_commas |=
        csv_output_has_decimal_commas(values, lines->separator);
    lines->named.size = 0;
    lines->sample.size = 0; /* free for the time, as there is no first row */
    result = csv_output_cell(&lines->named, name);
    if (result == QRES_OK) {
        result = csv_output_cell(&lines->sample, time);
    }
    if (result == QRES_OK &&
        !tick_has_room(&lines->tick, lines_view(&lines->named), count)) {
        return lines_keep_text(lines, line, now);
    }
    if (result == QRES_OK) {
        result = turn_row(lines, lines_view(&lines->named),
                          lines_view(&lines->sample), count);
    }
    return result == QRES_OK
               ? put_values(lines, lines_view(&lines->named), values)
               : result;
}
