/*
 * lines.c: finds cells, names and times in lines.
 *
 * Host room: ingest.
 */
#include "lines.h"
#include "pairs.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define TEXT_HEAD "time,line"

static struct qres_cell cell_of(const struct qres_buffer *buffer) {
    return (struct qres_cell){buffer->data, buffer->size};
}

static bool is_blank(uint8_t byte) {
    return byte == ' ' || byte == '\t';
}

static bool is_number(struct qres_cell cell) {
    size_t at = 0;

    while (at < cell.size && strchr(" \"+-.", cell.text[at]) != NULL &&
           cell.text[at] != '\0') {
        at++;
    }
    return at < cell.size && isdigit(cell.text[at]) != 0;
}

static bool has_number(struct qres_cell line, char separator) {
    struct qres_cell cell;

    while (lines_next_cell(&line, separator, &cell)) {
        if (is_number(cell)) {
            return true;
        }
    }
    return false;
}

bool lines_time(const struct lines *lines, struct qres_cell row,
                int64_t *time_s) {
    struct qres_cell cell = {NULL, 0};
    struct qres_moment moment;
    int64_t time_ns;

    if (!lines->has_time || !lines_next_cell(&row, ',', &cell) ||
        !qres_moment_read(lines->time_format, cell, &moment)) {
        return false;
    }
    time_ns = qres_moment_utc(&moment);
    *time_s = time_ns / 1000000000 - (time_ns % 1000000000 < 0);
    return time_ns != QRES_MOMENT_FAR && time_ns != -QRES_MOMENT_FAR;
}

/* ---- decimal commas ----------------------------------------------------- */

static size_t skip_digits(struct qres_cell cell, size_t at) {
    while (at < cell.size && isdigit(cell.text[at]) != 0) {
        at++;
    }
    return at;
}

/* Where the comma of "-12,5" stands; 0 if it is no such number. */
static size_t find_decimal_comma(struct qres_cell cell) {
    size_t sign = cell.size > 1 && strchr("+-", cell.text[0]) != NULL;
    size_t comma = skip_digits(cell, sign);
    size_t end = comma < cell.size ? skip_digits(cell, comma + 1) : 0;

    return comma > sign && end == cell.size && end > comma + 1 &&
                   cell.text[comma] == ','
               ? comma
               : 0;
}

/* "21,5 3,2": blanks cut numbers, beside which names may stand. */
static bool is_cut_by_blanks(struct qres_cell line, bool by_name) {
    struct qres_cell cell;
    size_t cells = 0;
    size_t commas = 0;

    while (lines_next_cell(&line, ' ', &cell)) {
        bool has_comma = memchr(cell.text, ',', cell.size) != NULL;

        if ((has_comma && find_decimal_comma(cell) == 0) ||
            (!by_name && !is_number(cell))) {
            return false;
        }
        cells++;
        commas += has_comma;
    }
    return cells > 1 && commas != 0;
}

/* The first of them that cuts the line; a semicolon stands beside 1,5. */
static char find_separator(struct qres_cell line, bool by_name) {
    for (const char *each = ";\t,"; *each != '\0'; each++) {
        if (lines_count_cells(line, *each) > 1) {
            return *each == ',' && is_cut_by_blanks(line, by_name) ? ' '
                                                                   : *each;
        }
    }
    return ' ';
}

/*
 * Semicolons stand where commas are taken. Between tabs and blanks, 1,234 may
 * be a thousand and more: another cell of the row has to tell, as 1,5 does.
 */
static bool has_decimal_commas(struct qres_cell line, char separator) {
    struct qres_cell cell;
    bool is_found = separator == ';';
    bool may_be = separator != ',' && memchr(line.text, ',', line.size) != NULL;

    while (!is_found && may_be && lines_next_cell(&line, separator, &cell)) {
        size_t comma = find_decimal_comma(cell);

        is_found = comma != 0 && cell.size - comma != 4;
    }
    return is_found;
}

/* ---- rows --------------------------------------------------------------- */

static int put_text(struct qres_buffer *out, const char *text) {
    return qres_buffer_put(out, text, strlen(text));
}

/* A number, with a point for its comma. */
static int put_number(struct qres_buffer *out, struct qres_cell cell) {
    size_t comma = find_decimal_comma(cell);
    int result = comma == 0 ? lines_put_cell(out, cell)
                            : qres_buffer_put(out, cell.text, cell.size);

    if (comma != 0 && result == QRES_OK) {
        out->data[out->size - cell.size + comma] = '.';
    }
    return result;
}

/* The cells of a line behind `first`, if there is one. */
static int join_cells(struct qres_buffer *out, const char *first,
                      struct qres_cell line, char separator, bool has_commas) {
    struct qres_cell cell;
    int result = first == NULL ? QRES_OK : put_text(out, first);
    bool is_first = first == NULL;

    while (result == QRES_OK && lines_next_cell(&line, separator, &cell)) {
        result = is_first ? QRES_OK : put_text(out, ",");
        if (result == QRES_OK) { /* the first is a time */
            result = has_commas && !is_first ? put_number(out, cell)
                                             : lines_put_cell(out, cell);
        }
        is_first = false;
    }
    return result;
}

static int keep_text(struct lines *lines, struct qres_cell line,
                     const char *time) {
    static const char head[] = TEXT_HEAD;
    int result;

    lines->texts++;
    lines->row.size = 0;
    result = put_text(&lines->row, time);
    if (result == QRES_OK) {
        result = put_text(&lines->row, ",");
    }
    if (result == QRES_OK) {
        result = lines_put_cell(&lines->row, line);
    }
    return result != QRES_OK
               ? result
               : lines->put(
                     lines->context, true,
                     (struct qres_cell){(const uint8_t *)head, sizeof head - 1},
                     cell_of(&lines->row));
}

/* The names of a table that has none. */
static int number_columns(struct lines *lines) {
    char name[32];
    int result = lines->has_time ? QRES_OK : put_text(&lines->head, "time");

    for (size_t i = 0; i < lines->columns && result == QRES_OK; i++) {
        if (i == 0 && lines->has_time) {
            result = put_text(&lines->head, "time");
            continue;
        }
        (void)snprintf(name, sizeof name, ",c%zu", i + !lines->has_time);
        result = put_text(&lines->head, name);
    }
    return result;
}

/* The first row of a table; its names are those of the title, if they fit. */
static int begin_table(struct lines *lines, struct qres_cell line,
                       char separator) {
    struct qres_cell title = cell_of(&lines->title);
    struct qres_cell rest = line;
    struct qres_cell names = title;
    struct qres_cell first = {NULL, 0};
    struct qres_cell name = {NULL, 0};
    bool has_names;

    (void)lines_next_cell(&rest, separator, &first);
    lines->separator = separator;
    lines->columns = lines_count_cells(line, separator);
    has_names = lines->is_fresh &&
                lines_count_cells(title, separator) == lines->columns;
    if (has_names) {
        (void)lines_next_cell(&names, separator, &name);
    }
    lines->has_time =
        row_time_detect(&lines->clock, name, first, lines->time_format);
    lines->has_commas = false;
    lines->head.size = 0;
    lines->named.size = 0;
    if (!has_names) {
        return number_columns(lines);
    }
    lines->is_fresh = false;
    if (qres_buffer_put(&lines->named, title.text, title.size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    return join_cells(&lines->head, lines->has_time ? NULL : "time", title,
                      separator, false);
}

/* ---- lines -------------------------------------------------------------- */

/* A title without rows is text, once. */
static int keep_title(struct lines *lines, const char *time) {
    if (!lines->is_fresh || lines->is_kept) {
        return QRES_OK;
    }
    lines->is_kept = true;
    return keep_text(lines, cell_of(&lines->title), time);
}

static int take_title(struct lines *lines, struct qres_cell line,
                      const char *time) {
    int result = keep_title(lines, time);

    /* Some programs say their names again each screen. */
    if (result != QRES_OK ||
        (line.size == lines->named.size &&
         memcmp(line.text, lines->named.data, line.size) == 0)) {
        return result;
    }
    lines->title.size = 0;
    lines->is_fresh = true;
    lines->is_kept = false;
    return qres_buffer_put(&lines->title, line.text, line.size);
}

/* Whether the title has a name for each cell of this line. */
static bool is_named(const struct lines *lines, struct qres_cell line,
                     char separator) {
    return lines->is_fresh &&
           lines_count_cells(line, separator) ==
               lines_count_cells(cell_of(&lines->title), separator);
}

/* "date clock temp" stands above "2026-12-20 10:15:00 21.5": two cells. */
static void fit_title(struct lines *lines, struct qres_cell line,
                      char separator) {
    struct qres_cell rest = cell_of(&lines->title);
    size_t cells = lines_count_cells(line, separator);
    size_t names = lines_count_cells(rest, separator);
    struct qres_cell first;
    struct qres_cell clock;

    if (lines->is_fresh && separator == ' ' && names == cells + 1 &&
        cells > 1 && lines_next_cell(&line, separator, &first) &&
        memchr(first.text, ' ', first.size) != NULL) {
        (void)lines_next_cell(&rest, separator, &first);
        (void)lines_next_cell(&rest, separator, &clock);
        memmove(lines->title.data + (clock.text - lines->title.data), rest.text,
                rest.size);
        lines->title.size -= (size_t)(rest.text - clock.text);
    }
}

static int take_row(struct lines *lines, struct qres_cell line,
                    const char *time) {
    char separator = lines->separator;
    int result = QRES_OK;

    if (lines->has_pairs) { /* whose names are above the table by now */
        lines->has_pairs = false;
        lines->columns = 0;
    }
    if (lines->columns == 0 || lines->is_fresh) {
        separator = find_separator(line, false);
        fit_title(lines, line, separator);
    }
    if (!has_number(line, separator)) {
        return take_title(lines, line, time);
    }
    if (lines->columns == 0 || is_named(lines, line, separator)) {
        result = begin_table(lines, line, separator);
    }
    if (result == QRES_OK) {
        result = keep_title(lines, time);
        lines->is_fresh = false;
    }
    if (result != QRES_OK) {
        return result;
    }
    if (lines_count_cells(line, lines->separator) != lines->columns) {
        return keep_text(lines, line, time);
    }
    lines->has_commas |= has_decimal_commas(line, lines->separator);
    lines->row.size = 0;
    result = join_cells(&lines->row, lines->has_time ? NULL : time, line,
                        lines->separator, lines->has_commas);
    return result != QRES_OK
               ? result
               : lines->put(lines->context, false, cell_of(&lines->head),
                            cell_of(&lines->row));
}

/* ---- names in lines ------------------------------------------------------ */

int lines_end_row(struct lines *lines) {
    int result;

    if (!tick_is_begun(&lines->tick)) {
        return QRES_OK;
    }
    result = tick_end(&lines->tick, &lines->head, &lines->row);
    lines->columns = lines->tick.count;
    return result != QRES_OK
               ? result
               : lines->put(lines->context, false, cell_of(&lines->head),
                            cell_of(&lines->row));
}

uint64_t lines_waiting(const struct lines *lines) {
    return lines->tick.time.size != 0 ? lines->read - lines->row_at
                                      : lines->begun.size;
}

static int put_values(struct lines *lines, struct qres_cell name,
                      struct qres_cell values) {
    struct qres_cell cell;
    int result = QRES_OK;

    for (size_t number = 1;
         result == QRES_OK && lines_next_cell(&values, lines->separator, &cell);
         number++) {
        lines->row.size = 0;
        result = lines->has_commas ? put_number(&lines->row, cell)
                                   : lines_put_cell(&lines->row, cell);
        if (result == QRES_OK) {
            result = tick_put(&lines->tick, name, number, cell_of(&lines->row));
        }
    }
    return result;
}

/* In "1512345678 21.5" the number is the name, not a timestamp. */
static bool begins_with_time(struct lines *lines, struct qres_cell line) {
    struct qres_cell first = {NULL, 0};

    (void)lines_next_cell(&line, lines->separator, &first);
    return row_time_parse(first, lines->time_format) &&
           (lines_count_cells(line, lines->separator) > 1 ||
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
        lines->separator = find_separator(*line, true);
        lines->has_time = begins_with_time(lines, *line);
    }
    is_cut = (!lines->has_time ||
              (lines_next_cell(line, lines->separator, time) &&
               qres_moment_read(lines->time_format, *time, &moment))) &&
             lines_next_cell(line, lines->separator, name) && name->size != 0 &&
             has_number(*line, lines->separator);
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

static int take_name(struct lines *lines, struct qres_cell line,
                     const char *now) {
    struct qres_cell time = {(const uint8_t *)now, strlen(now)};
    struct qres_cell values = line;
    struct qres_cell name = {NULL, 0};
    size_t count;
    int result;

    if (!cut_name(lines, &values, &time, &name)) {
        return keep_text(lines, line, now);
    }
    count = lines_count_cells(values, lines->separator);
    lines->has_commas |= has_decimal_commas(values, lines->separator);
    lines->named.size = 0;
    lines->title.size = 0; /* such lines have none: it is free for the time */
    result = lines_put_cell(&lines->named, name);
    if (result == QRES_OK) {
        result = lines_put_cell(&lines->title, time);
    }
    if (result == QRES_OK &&
        !tick_has_room(&lines->tick, cell_of(&lines->named), count)) {
        return keep_text(lines, line, now);
    }
    if (result == QRES_OK) {
        result = turn_row(lines, cell_of(&lines->named), cell_of(&lines->title),
                          count);
    }
    return result == QRES_OK ? put_values(lines, cell_of(&lines->named), values)
                             : result;
}

/* ---- names of each value ------------------------------------------------- */

/* The names and values that pairs_read found, as a row. */
static int take_pairs(struct lines *lines, const char *now) {
    struct qres_cell names = cell_of(&lines->pair_names);
    struct qres_cell values = cell_of(&lines->pair_values);
    struct qres_cell rest = values;
    struct qres_cell other_names = names;
    struct qres_cell name = {NULL, 0};
    struct qres_cell value = {NULL, 0};
    int result = keep_title(lines, now);

    (void)lines_next_cell(&other_names, ',', &name);
    (void)lines_next_cell(&rest, ',', &value);
    lines->is_fresh = false;
    lines->has_pairs = true;
    lines->has_time =
        rest.text != NULL &&
        row_time_detect(&lines->clock, name, value, lines->time_format);
    if (lines->has_time) {
        names = other_names;
        values = rest;
    } else {
        value = (struct qres_cell){(const uint8_t *)now, strlen(now)};
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(&lines->tick.time, value.text, value.size);
    }
    while (result == QRES_OK && lines_next_cell(&names, ',', &name) &&
           lines_next_cell(&values, ',', &value)) {
        result = tick_put(&lines->tick, name, 1, value);
    }
    return result == QRES_OK ? lines_end_row(lines) : result;
}

static bool is_pairs(struct lines *lines, struct qres_cell line) {
    return pairs_read(line, &lines->pair_names, &lines->pair_values) &&
           lines->tick.count +
                   lines_count_cells(cell_of(&lines->pair_names), ',') <=
               TICK_COLUMNS_MOST;
}

static int take_line(struct lines *lines, struct qres_cell line,
                     const char *time) {
    bool is_fragment = lines->is_fragment;

    lines->is_fragment = false;
    while (line.size != 0 && (line.text[line.size - 1] == '\r' ||
                              is_blank(line.text[line.size - 1]))) {
        line.size--;
    }
    return line.size == 0          ? QRES_OK
           : is_fragment           ? keep_text(lines, line, time)
           : lines->by_name        ? take_name(lines, line, time)
           : is_pairs(lines, line) ? take_pairs(lines, time)
                                   : take_row(lines, line, time);
}

/* ---- the door ------------------------------------------------------------ */

int lines_take(struct lines *lines, const char *bytes, size_t size,
               const char *time) {
    struct qres_buffer *begun = &lines->begun;
    int result = QRES_OK;

    while (size != 0 && result == QRES_OK) {
        const char *end = memchr(bytes, '\n', size);
        size_t piece = end == NULL ? size : (size_t)(end - bytes);
        bool is_whole = end != NULL;
        size_t before = begun->size;

        if (begun->size + piece > LINE_MOST) {
            piece = LINE_MOST - begun->size;
            is_whole = true;
            end = NULL;
        }
        lines->line_at = before == 0 ? lines->read : lines->line_at;
        lines->read += piece + (end != NULL);
        result = qres_buffer_put(begun, bytes, piece);
        for (size_t i = before; i < begun->size; i++) {
            /* A tail ends at the first zero byte, see row_tail.c. */
            begun->data[i] = begun->data[i] == '\0' ? '?' : begun->data[i];
        }
        if (result == QRES_OK && is_whole) {
            result = take_line(lines, cell_of(begun), time);
            begun->size = 0;
        }
        piece += end != NULL;
        bytes += piece;
        size -= piece;
    }
    return result;
}

int lines_settle(struct lines *lines, bool is_end, const char *time) {
    int result = QRES_OK;

    if (is_end && lines->begun.size != 0) {
        result = take_line(lines, cell_of(&lines->begun), time);
        lines->begun.size = 0;
    }
    if (result == QRES_OK && !lines->come_again) {
        if (is_end || lines->tick.is_old) {
            result = lines_end_row(lines);
        }
        lines->tick.is_old = lines->tick.time.size != 0;
    }
    return result == QRES_OK ? keep_title(lines, time) : result;
}

void lines_free(struct lines *lines) {
    qres_buffer_free(&lines->begun);
    qres_buffer_free(&lines->title);
    qres_buffer_free(&lines->named);
    qres_buffer_free(&lines->head);
    qres_buffer_free(&lines->row);
    qres_buffer_free(&lines->pair_names);
    qres_buffer_free(&lines->pair_values);
    tick_free(&lines->tick);
}
