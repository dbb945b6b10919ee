/*
 * lines.c: passes each line to the parser for its kind, and emits rows.
 *
 * Module: protocol/lines.
 */
#include <string.h>

#include "cell_form.h"
#include "csv_output.h"
#include "line_parsers.h"
#include "pairs.h"

#define TEXT_HEAD "time,line"

bool lines_time(const struct lines *lines, struct qres_cell row,
                int64_t *time_s) {
    struct qres_cell cell = {NULL, 0};
    struct qres_moment moment;
    int64_t time_ns;

    if (!lines->has_time || !qres_row_next_cell(&row, ',', &cell) ||
        !qres_moment_read(lines->time_format, cell, &moment)) {
        return false;
    }
    time_ns = qres_moment_utc(&moment);
    *time_s = time_ns / 1000000000 - (time_ns % 1000000000 < 0);
    return time_ns != QRES_MOMENT_FAR && time_ns != -QRES_MOMENT_FAR;
}

int lines_keep_text(struct lines *lines, struct qres_cell line,
                    const char *time) {
    static const char head[] = TEXT_HEAD;
    int result;

    lines->texts += lines->by_name;
    lines->row.size = 0;
    result = csv_output_plain(&lines->row, time);
    if (result == QRES_OK) {
        result = csv_output_plain(&lines->row, ",");
    }
    if (result == QRES_OK) {
        result = csv_output_cell(&lines->row, line);
    }
    return result != QRES_OK
               ? result
               : lines->put(
                     lines->context, true,
                     (struct qres_cell){(const uint8_t *)head, sizeof head - 1},
                     lines_view(&lines->row));
}

int lines_end_row(struct lines *lines) {
    int result;

    if (!tick_is_begun(&lines->tick)) {
        return QRES_OK;
    }
    result = tick_end(&lines->tick, &lines->head, &lines->row);
    lines->columns = lines->tick.count;
    return result != QRES_OK
               ? result
               : lines->put(lines->context, false, lines_view(&lines->head),
                            lines_view(&lines->row));
}

uint64_t lines_waiting(const struct lines *lines) {
    const struct header_lines *above = &lines->above;

    if (above->kept < above->count) {
        return lines->read - above->line[above->kept].offset;
    }
    return lines->tick.time.size != 0 ? lines->read - lines->row_at
                                      : lines->begun.size;
}

/* ---- names of each value ------------------------------------------------- */

/*
 * The index of the pair with the row's timestamp, or SIZE_MAX. It is the first
 * pair, or has the key that held the timestamp when it came first.
 */
static size_t find_time_pair(struct lines *lines, struct qres_cell *key,
                             struct qres_cell *time) {
    struct qres_cell names = lines_view(&lines->pair_names);
    struct qres_cell values = lines_view(&lines->pair_values);

    for (size_t i = 0; qres_row_next_cell(&names, ',', key) &&
                       qres_row_next_cell(&values, ',', time);
         i++) {
        *time = csv_output_bare_number(*time);
        if ((i == 0 ? values.text != NULL
                    : lines->time_key.size != 0 &&
                          qres_cell_same(*key, lines_view(&lines->time_key))) &&
            row_time_detect(&lines->clock, *key, *time, lines->time_format)) {
            return i;
        }
    }
    return SIZE_MAX;
}

/* The names and values that pairs_read found, as a row. */
static int take_pairs(struct lines *lines, bool is_json, const char *now) {
    struct qres_cell names = lines_view(&lines->pair_names);
    struct qres_cell values = lines_view(&lines->pair_values);
    struct qres_cell name = {NULL, 0};
    struct qres_cell value = {NULL, 0};
    int result = header_lines_finish(lines, now);
    size_t time_pair = find_time_pair(lines, &name, &value);

    lines->has_pairs = true;
    lines->is_json = is_json;
    lines->has_time = time_pair != SIZE_MAX;
    if (!lines->has_time) {
        value = (struct qres_cell){(const uint8_t *)now, strlen(now)};
    } else if (result == QRES_OK && time_pair == 0) {
        lines->time_key.size = 0;
        result = qres_buffer_put(&lines->time_key, name.text, name.size);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(&lines->tick.time, value.text, value.size);
    }
    for (size_t i = 0;
         result == QRES_OK && qres_row_next_cell(&names, ',', &name) &&
         qres_row_next_cell(&values, ',', &value);
         i++) {
        if (i != time_pair) {
            lines->has_quoted_strings |=
                is_json && pairs_is_quoted_string(
                               name, value, lines_view(&lines->stored_numeric));
            result = tick_put(&lines->tick, name, 1, value);
        }
    }
    return result == QRES_OK ? lines_end_row(lines) : result;
}

static bool is_pairs(struct lines *lines, struct qres_cell line) {
    return pairs_read(line, lines_view(&lines->stored),
                      lines_view(&lines->stored_numeric), &lines->pair_names,
                      &lines->pair_values) &&
           lines->tick.count +
                   qres_row_count_cells(lines_view(&lines->pair_names), ',') <=
               TICK_COLUMNS_MOST;
}

/* ---- lines --------------------------------------------------------------- */

static struct qres_cell trim_line(struct qres_cell line) {
    while (line.size != 0 && line.text[0] == '\r') { /* of an LF CR ending */
        line = (struct qres_cell){line.text + 1, line.size - 1};
    }
    while (line.size != 0 && (line.text[line.size - 1] == '\r' ||
                              line.text[line.size - 1] == ' ' ||
                              line.text[line.size - 1] == '\t')) {
        line.size--;
    }
    return line;
}

int lines_parse(struct lines *lines, struct qres_cell line, const char *time) {
    struct qres_cell marked = trim_line(line);
    struct qres_cell plain = qres_line_unmarked(marked);
    bool is_fragment = lines->is_fragment;
    int result;

    lines->is_fragment = false;
    if (plain.size == 0) {
        return QRES_OK;
    }
    if (is_fragment) {
        result = header_lines_flush(lines, true, time);
        return result == QRES_OK ? lines_keep_text(lines, marked, time)
                                 : result;
    }
    if (lines->by_name) {
        return by_name_take(lines, plain, time);
    }
    if (is_pairs(lines, plain)) {
        return take_pairs(lines, pairs_is_object(plain), time);
    }
    return delimited_take(lines, marked, line.text + line.size, time);
}

int lines_end_input(struct lines *lines, const char *time) {
    int result = line_framing_end(lines, time);

    if (result == QRES_OK) {
        result = delimited_release(lines, true);
    }
    /* Bytes of a file that has ended cannot wait to be read again. */
    return result == QRES_OK && lines->come_again
               ? header_lines_flush(lines, true, time)
               : result;
}

int lines_settle(struct lines *lines, bool is_end, const char *time) {
    int result =
        is_end ? lines_end_input(lines, time) : line_framing_tick(lines, time);

    if (result == QRES_OK && !lines->come_again) {
        if (is_end || lines->tick.is_old) {
            result = lines_end_row(lines);
        }
        lines->tick.is_old = lines->tick.time.size != 0;
    }
    if (result == QRES_OK) {
        result = header_lines_flush(lines, is_end || lines->above.is_old, time);
        lines->above.is_old = lines->above.is_held;
    }
    return result;
}

void lines_free(struct lines *lines) {
    for (size_t i = 0; i < HEADER_LINES_MAX; i++) {
        qres_buffer_free(&lines->above.line[i].text);
    }
    qres_buffer_free(&lines->begun);
    qres_buffer_free(&lines->named);
    qres_buffer_free(&lines->sample);
    qres_buffer_free(&lines->stored);
    qres_buffer_free(&lines->stored_numeric);
    qres_buffer_free(&lines->head);
    qres_buffer_free(&lines->row);
    qres_buffer_free(&lines->pair_names);
    qres_buffer_free(&lines->pair_values);
    qres_buffer_free(&lines->time_key);
    tick_free(&lines->tick);
}
