/*
 * delimited_rows.c: tells the rows of a delimited table from its header lines.
 *
 * Module: protocol/ingest. A line with a plain number or time is a row at once,
 * and one without numbers is a header line. A line in between, such as
 * time,pm25,10m_wind, is held until the next one shows what its columns hold.
 */
#include <stdio.h>
#include <string.h>

#include "protocol_ingest_private.h"
#include "table_layout.h"
#include "text_csv.h"

bool delimited_fits(struct qres_cell line, uint8_t separator, size_t columns) {
    if (qres_row_count_cells(line, separator) != columns) {
        return false;
    }
    /* "21.5,40" has no blanks, but is not one value as "21,5" is. */
    return columns > 1 || qres_cell_decimal_comma(line) != 0 ||
           qres_line_numbers(line, qres_line_first_separator(
                                       line, QRES_SEPARATORS, false)) < 2;
}

static bool fits_table(const struct lines *lines, struct qres_cell line) {
    return lines->columns != 0 &&
           delimited_fits(line, lines->separator, lines->columns);
}

static bool fits_names(const struct lines *lines, struct qres_cell line) {
    return lines->named.size != 0 && lines->named_columns != 0 &&
           delimited_fits(line, lines->named_separator, lines->named_columns);
}

bool delimited_claims(const struct lines *lines, struct qres_cell line) {
    uint8_t separator;

    if (lines->named_columns > 1 && fits_names(lines, line)) {
        return true;
    }
    if (lines->above.count == 0) {
        return false;
    }
    /* Any message has words between blanks, and may have as many. */
    separator = qres_line_separator(header_lines_last(lines, 0), line);
    return separator != QRES_BLANKS &&
           header_lines_fit(lines, line, separator) &&
           qres_line_numbers(line, separator) != 0;
}

/* The table's own separator, unless header lines may begin another table. */
static uint8_t choose_separator(const struct lines *lines,
                                struct qres_cell line) {
    const struct odd_line *odd = odd_lines_find(lines, line);
    uint8_t separator;

    if (lines->above.count == 0) {
        if (fits_table(lines, line)) {
            return lines->separator;
        }
        if (fits_names(lines, line)) {
            return lines->named_separator;
        }
        if (odd != NULL) {
            return odd->separator;
        }
        if (lines->columns != 0 && lines->separator != QRES_BLANKS &&
            qres_row_count_cells(line, lines->separator) > 1) {
            return lines->separator;
        }
    }
    separator = qres_line_separator(header_lines_last(lines, 0), line);
    return lines->columns > 1 && fits_table(lines, line) &&
                   !header_lines_fit(lines, line, separator)
               ? lines->separator
               : separator;
}

bool delimited_is_row(const struct lines *lines, struct qres_cell line) {
    return (lines->columns == 0 || fits_table(lines, line)) &&
           qres_line_classify(line, choose_separator(lines, line)) ==
               QRES_LINE_ROW;
}

struct qres_cell delimited_ahead(const struct lines *lines) {
    struct qres_cell text = line_input_ahead(lines);
    size_t at = 0;

    while (text.size != 0 && !is_byte_in(text.text[text.size - 1], "\r\n")) {
        text.size--;
    }
    if (text.size == 0) {
        return text;
    }
    (void)qres_line_next(text, &at);
    return qres_cell_after(text, at);
}

bool delimited_next(const struct lines *lines, struct qres_cell *ahead,
                    struct qres_cell *row) {
    while (ahead->size != 0) {
        size_t at = 0;

        *row = qres_line_next(*ahead, &at);
        if (row->size != 0 &&
            qres_line_classify(*row, lines->separator) < QRES_LINE_LIKELY_ROW &&
            qres_row_count_cells(*row, lines->separator) > 1) {
            return false; /* it may be another header row */
        }
        *ahead = qres_cell_after(*ahead, at);
        if (row->size != 0 && fits_table(lines, *row)) {
            return true;
        }
    }
    return false;
}

bool lines_is_footer(const struct lines *lines, struct qres_cell line) {
    const struct qres_dialect dialect = {.columns = (uint32_t)lines->columns,
                                         .separator = lines->separator,
                                         .leads_with_value = true};

    /* Without timestamps, only a total's numbers would tell it from a row. */
    return lines->order.has_time
               ? qres_line_is_footer(&dialect, line)
               : lines->columns > 1 &&
                     qres_cell_has_only(line, QRES_SEPARATORS " \"");
}

/* ---- rows ---------------------------------------------------------------- */

/*
 * Writes the row that matches lines->head to lines->row. Readers of a day file
 * decide the numbers between commas themselves.
 */
static int write_cells(struct lines *lines, struct qres_cell line,
                       const char *time) {
    struct qres_cell rest = line;
    struct qres_cell cell;

    if (lines->separator != ',' || lines_has_key(lines)) {
        RETURN_IF_ERROR(table_numbers_add(lines, line));
    }
    lines->row.size = 0;
    if (lines->leads_with_time) {
        (void)qres_row_next_cell(&rest, lines->separator, &cell);
    } else {
        cell = qres_cell_of(time);
    }
    RETURN_IF_ERROR(csv_output_cell(&lines->row, cell));
    for (size_t i = 1; qres_row_next_cell(&rest, lines->separator, &cell);
         i++) {
        RETURN_IF_ERROR(csv_output_plain(&lines->row, ","));
        RETURN_IF_ERROR(table_numbers_put(lines, line, i, cell));
    }
    return line_input_to_utf8(lines, &lines->row);
}

int delimited_put_row(struct lines *lines, struct qres_cell line,
                      const char *time) {
    struct qres_cell row;
    int result = column_order_update(lines, line);

    if (result == QRES_OK) {
        result = column_time_check_date(lines, line);
    }
    if (result == QRES_OK) {
        result = write_cells(lines, line, time);
    }
    if (result == QRES_E_END) {
        return lines_keep_text(lines, line, time);
    }
    if (result == QRES_E_DATA) {
        return lines_refuse(lines, line, time);
    }
    row = qres_buffer_view(&lines->row);
    lines->last_row.size = 0;
    if (result != QRES_OK || column_order_apply(lines, &row, time) != QRES_OK ||
        csv_output_raw(&lines->last_row, line) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(lines_preamble_review_row(lines, line));
    lines->has_time = lines->order.has_time;
    memcpy(lines->time_format, lines->order.time_format,
           sizeof lines->time_format);
    return !lines_has_key(lines) && column_sets_admit_header(lines)
               ? lines->put(lines->context, false,
                            qres_buffer_view(&lines->order.head), row)
               : series_lines_put_table_row(lines, row, line, time);
}

/* The index of the header line that names the row; their count if none does. */
static int find_names(const struct lines *lines, struct table_start *start) {
    size_t count = lines->above.count;
    struct qres_cell last = header_lines_last(lines, 0);
    struct qres_cell named =
        qres_line_unmarked(qres_buffer_view(&lines->named));
    bool is_adjacent = header_lines_fit(lines, start->row, start->separator);
    bool continues = fits_table(lines, start->row);
    struct qres_line_header header;
    int result;

    if (count != 0 && lines->above.is_certain) {
        start->names = count - 1;
        return QRES_OK;
    }
    /* A logger may repeat its whole preamble. */
    for (size_t i = 0; i < count && continues && lines->preamble.is_found;
         i++) {
        if (qres_cell_same(header_lines_get(lines, i, 0), named)) {
            start->names = i;
            return QRES_OK;
        }
    }
    start->names = count;
    /* Messages and comments between the rows of a table are no header. */
    if (count == 0 || (continues && (!is_adjacent ||
                                     (last.text[0] == '#' && named.size != 0 &&
                                      named.text[0] != '#')))) {
        return QRES_OK;
    }
    result = header_lines_find(lines, start->row, start->separator, &header);
    start->names = header.names;
    /* One row is little evidence against the line right above it. */
    if (header.names == count && is_adjacent && !continues &&
        qres_line_numbers(last, start->separator) == 0) {
        start->names = count - 1;
    }
    return result;
}

static bool repeats_names(const struct lines *lines,
                          const struct table_start *start) {
    return lines->named.size != 0 && lines->separator == start->separator &&
           fits_table(lines, start->row) &&
           qres_cell_same(header_lines_get(lines, start->names, 0),
                          qres_line_unmarked(qres_buffer_view(&lines->named)));
}

/* sar ends with "Average:" where its rows have the time of day. */
static bool is_summary(const struct lines *lines, struct qres_cell line) {
    struct qres_cell first;

    return lines->columns != 0 && lines->named.size != 0 &&
           header_lines_clock_size(qres_buffer_view(&lines->last_row)) != 0 &&
           qres_row_next_cell(&line, QRES_BLANKS, &first) && first.size != 0 &&
           first.text[first.size - 1] == ':';
}

static bool begins_table(const struct lines *lines,
                         const struct table_start *start, bool is_decided) {
    if (start->names != lines->above.count) {
        return lines->columns == 0 || !repeats_names(lines, start);
    }
    if (fits_table(lines, start->row)) {
        return false;
    }
    return fits_names(lines, start->row) ||
           (lines->columns == 0 && lines->odd.count == 0 &&
            !(is_decided
                  ? odd_lines_is_message(lines, start->row, start->separator)
                  : odd_lines_is_doubtful(lines, start->row,
                                          start->separator)));
}

/* `is_decided`: the line has been held already, and need not wait again. */
static int take_row(struct lines *lines, struct qres_cell marked,
                    uint8_t separator, bool is_decided, const char *time) {
    struct qres_cell line = qres_line_unmarked(marked);
    struct table_start start = {line, separator, 0, line.size != marked.size};
    bool is_first;
    int result;

    if (lines->above.count != 0 && separator == QRES_BLANKS) {
        header_lines_align(lines, line);
    }
    result = find_names(lines, &start);
    is_first = result == QRES_OK && begins_table(lines, &start, is_decided);
    if (is_first) {
        if (start.names == lines->above.count && fits_names(lines, line)) {
            start.separator = lines->named_separator;
        }
        result = table_start_begin(lines, &start);
    }
    if (lines->preamble.is_replayed && start.names != lines->above.count) {
        lines->header_was_row = table_start_was_row(
            lines, header_lines_get(lines, start.names, separator), separator);
    }
    if (result == QRES_OK && lines->above.count != 0) {
        result = header_lines_drop(lines, start.names, time);
    }
    if (result != QRES_OK) {
        return result;
    }
    if (!is_first && !fits_table(lines, line)) {
        return odd_lines_add(lines, marked, separator, time);
    }
    result = odd_lines_finish(lines);
    return result == QRES_OK ? delimited_put_row(lines, line, time) : result;
}

/* ---- the held line ------------------------------------------------------- */

static int hold_line(struct lines *lines, struct qres_cell line,
                     enum qres_line_kind kind, const char *time) {
    struct header_lines *above = &lines->above;
    int result = header_lines_add(lines, line, time);

    above->is_held = result == QRES_OK;
    above->held_kind = kind;
    (void)snprintf(above->held_time, sizeof above->held_time, "%s", time);
    return result;
}

static int put_held_row(struct lines *lines) {
    struct header_lines *above = &lines->above;
    size_t index = --above->count;
    struct qres_cell line = qres_buffer_view(&above->line[index].text);
    uint64_t next_at = lines->line_at;
    int result;

    above->is_held = false;
    above->kept = above->kept < index ? above->kept : index;
    lines->line_at = above->line[index].offset;
    result =
        take_row(lines, line, choose_separator(lines, qres_line_unmarked(line)),
                 true, above->held_time);
    lines->line_at = next_at;
    return result;
}

/* Whether the line before the held one has as many cells. */
static bool is_held_below_names(const struct lines *lines) {
    struct qres_cell held = header_lines_last(lines, 0);
    struct qres_cell names;
    uint8_t separator;

    if (lines->above.count < 2) {
        return false;
    }
    names = header_lines_get(lines, lines->above.count - 2, 0);
    separator = qres_line_separator(names, held);
    return qres_row_count_cells(names, separator) ==
           qres_row_count_cells(held, separator);
}

int delimited_release(struct lines *lines, bool is_end) {
    return lines->above.is_held &&
                   (lines->above.held_kind == QRES_LINE_LIKELY_ROW ||
                    (is_end && is_held_below_names(lines)))
               ? put_held_row(lines)
               : QRES_OK;
}

/* Decides what the held line is, by the line after it. */
static int decide_held(struct lines *lines, struct qres_cell next,
                       bool *is_header) {
    uint8_t separator = choose_separator(lines, next);
    bool is_row = lines->above.held_kind == QRES_LINE_LIKELY_ROW;
    struct qres_line_header header;
    int result = QRES_OK;

    *is_header = false;
    if (!header_lines_fit(lines, next, separator)) {
        /* The next line tells nothing. */
    } else if (header_lines_has_clock(header_lines_last(lines, 0))) {
        *is_header = qres_line_numbers(next, QRES_BLANKS) > 1;
        is_row = !*is_header && header_lines_has_clock(next);
        result = *is_header ? header_lines_name_clock(lines) : QRES_OK;
    } else if (qres_line_numbers(next, separator) == 0) {
        is_row &= !qres_line_has_units(next, separator);
    } else {
        result = header_lines_find(lines, next, separator, &header);
        is_row = header.rows_from < lines->above.count;
        *is_header = !is_row && !qres_line_has_units(next, separator);
    }
    lines->above.is_held = false;
    return result == QRES_OK && is_row ? put_held_row(lines) : result;
}

/* ---- one line ------------------------------------------------------------ */

/* Restores trimmed tabs that stand before empty last cells. */
static struct qres_cell restore_tabs(const struct lines *lines,
                                     struct qres_cell line,
                                     const uint8_t *end) {
    size_t wanted = lines->separator == '\t' ? lines->columns : 0;
    struct qres_cell longer = line;
    size_t cells;

    if (memchr(line.text + line.size, '\t',
               (size_t)(end - line.text) - line.size) == NULL) {
        return line;
    }
    cells = qres_row_count_cells(header_lines_last(lines, 0), '\t');
    wanted = cells > 1 ? cells : wanted;
    for (cells = qres_row_count_cells(line, '\t');
         cells < wanted && line.text + longer.size < end; longer.size++) {
        cells += line.text[longer.size] == '\t';
    }
    return cells == wanted ? longer : line;
}

/* Whether a line has numbers and timestamps, or nulls, where a row has them. */
static bool matches_row(struct qres_cell line, struct qres_cell row,
                        uint8_t separator) {
    struct qres_cell own;
    struct qres_cell usual;

    while (qres_line_next_bare(&line, separator, &own) &&
           qres_line_next_bare(&row, separator, &usual)) {
        enum qres_cell_role role = qres_cell_role_of(usual);

        if (qres_role_is_value(role) && qres_cell_role_of(own) != role &&
            qres_cell_role_of(own) != QRES_ROLE_NULL) {
            return false;
        }
    }
    return true;
}

/* As in a file, a row may lack its last cells. */
static int pad_short_row(struct lines *lines, struct qres_cell *line) {
    bool is_first = lines->above.count != 0 && !lines->above.is_held;
    struct qres_cell plain = qres_line_unmarked(*line);
    uint8_t separator = lines->separator;
    size_t width = lines->named.size != 0 && separator == lines->named_separator
                       ? lines->named_columns
                       : lines->width;
    size_t cells;

    if (is_first && (lines->columns == 0 || lines->above.is_certain)) {
        struct qres_cell names =
            qres_cell_trim(header_lines_last(lines, 0), "", QRES_SEPARATORS);

        separator = qres_line_guess_separator(names);
        width = qres_row_count_cells(names, separator);
    } else if (width == 0 ||
               (lines->columns != 0 &&
                (fits_table(lines, plain) ||
                 !matches_row(plain, qres_buffer_view(&lines->sample),
                              separator)))) {
        return QRES_OK;
    }
    cells = qres_row_count_cells(plain, separator);
    if (separator == QRES_BLANKS || cells < 2 || cells >= width ||
        qres_line_classify(plain, separator) != QRES_LINE_ROW ||
        (is_first && header_lines_fit(lines, plain, separator))) {
        return QRES_OK;
    }
    lines->padded.size = 0;
    RETURN_IF_ERROR(csv_output_raw(&lines->padded, *line));
    for (; cells < width; cells++) {
        RETURN_IF_ERROR(qres_buffer_put(&lines->padded, &separator, 1));
    }
    *line = qres_buffer_view(&lines->padded);
    return QRES_OK;
}

/* What the current table and the header lines add to the kind of a line. */
static int refine_kind(const struct lines *lines, struct qres_cell line,
                       uint8_t separator, enum qres_line_kind *kind) {
    struct qres_cell sample = qres_buffer_view(&lines->sample);
    bool fits = fits_table(lines, line);
    struct qres_line_header header;
    int result = QRES_OK;

    if (lines->named.size != 0 &&
        qres_cell_same(line,
                       qres_line_unmarked(qres_buffer_view(&lines->named)))) {
        *kind = QRES_LINE_WORDS;
    } else if (*kind == QRES_LINE_WORDS) {
        if (fits && !lines->order.has_time && lines->above.count == 0 &&
            qres_line_has_nulls(line, sample, lines->separator)) {
            *kind = QRES_LINE_ROW;
        }
    } else if (*kind == QRES_LINE_LIKELY_ROW) {
        if (fits || header_lines_fit(lines, line, separator) ||
            odd_lines_find(lines, line) != NULL ||
            (lines->columns == 0 &&
             table_start_is_numbered(lines, line, separator))) {
            *kind = QRES_LINE_ROW;
        }
    } else if (fits) {
        result =
            qres_line_find_header(&header, &line, 1, sample, lines->separator);
        *kind = header.names == 0 ? *kind : QRES_LINE_ROW;
    }
    return result;
}

/* A time of day and words is a row only in a table of such rows. */
static bool is_clock_header(const struct lines *lines, struct qres_cell line) {
    if (!header_lines_has_clock(line) ||
        (header_lines_fit(lines, line, QRES_BLANKS) &&
         qres_line_numbers(header_lines_last(lines, 0), QRES_BLANKS) == 0)) {
        return false;
    }
    return !fits_table(lines, line) ||
           (lines->named.size != 0 &&
            qres_line_numbers(qres_buffer_view(&lines->last_row), QRES_BLANKS) >
                1);
}

int delimited_take(struct lines *lines, struct qres_cell line,
                   const uint8_t *end, const char *time) {
    struct qres_cell plain;
    enum qres_line_kind kind;
    uint8_t separator;
    bool is_row = false;
    int result = QRES_OK;

    if (lines->has_pairs) { /* whose names are above the table by now */
        lines->has_pairs = false;
        lines->is_json = false;
        lines->columns = 0;
    }
    line = restore_tabs(lines, line, end);
    RETURN_IF_ERROR(pad_short_row(lines, &line));
    plain = qres_line_unmarked(line);
    if (lines->above.is_held) {
        result = decide_held(lines, plain, &is_row);
    }
    if (result == QRES_OK && is_clock_header(lines, plain)) {
        return hold_line(lines, line, QRES_LINE_LIKELY_NAMES, time);
    }
    if (result == QRES_OK && is_summary(lines, plain)) {
        result = header_lines_finish(lines, time);
        return result == QRES_OK ? lines_keep_text(lines, line, time) : result;
    }
    separator = choose_separator(lines, plain);
    kind = is_row ? QRES_LINE_ROW : qres_line_classify(plain, separator);
    if (result == QRES_OK && kind != QRES_LINE_ROW) {
        result = refine_kind(lines, plain, separator, &kind);
    }
    if (result != QRES_OK || kind == QRES_LINE_ROW) {
        return result == QRES_OK ? take_row(lines, line, separator, false, time)
                                 : result;
    }
    return kind == QRES_LINE_WORDS ? header_lines_add(lines, line, time)
                                   : hold_line(lines, line, kind, time);
}
