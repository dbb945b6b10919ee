/*
 * delimited_rows.c: tells the rows of a delimited table from its header lines.
 *
 * Module: protocol/ingest. A line with a plain number or time is a row at once,
 * and one without numbers is a header line. A line in between, such as
 * time,pm25,10m_wind, is held until the next one shows what its columns hold.
 */
#include <stdio.h>
#include <string.h>

#include "number_text.h"
#include "protocol_ingest_private.h"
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

/* ---- rows ---------------------------------------------------------------- */

/* Warns of numbers that a query would misread. */
static void check_number_form(struct lines *lines, struct qres_cell line,
                              struct qres_cell cell) {
    char room[QRES_SHAPE_CELL_MAX];
    struct qres_cell negative =
        qres_number_text_lead_sign(cell, (uint8_t *)room);

    if (negative.text != cell.text && lines->named.size != 0 &&
        qres_cell_form_of(negative) == QRES_CELL_NUMBER) {
        lines_notify_once(lines, NOTICE_NEGATIVE_FORM,
                          "warning: numbers such as (1.5) and 1.5- are stored "
                          "as text; send negative numbers as -1.5");
    } else if (lines->has_commas && cell.size > 4 &&
               cell.text[cell.size - 4] == '.' &&
               csv_output_ungroup(cell, room) && qres_cell_has(line, ',')) {
        lines_notify_once(lines, NOTICE_THOUSANDS,
                          "warning: the point in numbers such as 1.234 is read "
                          "as a decimal point, although the row has commas; "
                          "send numbers without thousands separators");
    }
}

/* Writes the row that matches lines->head to lines->row. */
static int write_cells(struct lines *lines, struct qres_cell line,
                       const char *time) {
    struct qres_buffer *row = &lines->row;
    bool is_first = lines->leads_with_time;
    struct qres_cell rest = line;
    struct qres_cell cell;

    lines->has_commas |= csv_output_has_decimal_commas(line, lines->separator);
    row->size = 0;
    RETURN_IF_ERROR(csv_output_plain(row, is_first ? "" : time));
    for (; qres_row_next_cell(&rest, lines->separator, &cell);
         is_first = false) {
        bool has_commas = lines->has_commas && !is_first; /* that is a time */

        check_number_form(lines, line, cell);
        RETURN_IF_ERROR(csv_output_next(
            row, is_first, has_commas ? csv_output_number : csv_output_cell,
            cell));
    }
    return QRES_OK;
}

static int put_series_row(struct lines *lines, struct qres_cell row,
                          struct qres_cell line, const char *time) {
    struct named_row named = {.names = qres_buffer_view(&lines->order.head),
                              .values = row,
                              .text = line,
                              .arrival = time};
    struct qres_cell name;
    int64_t time_ns;

    (void)qres_row_next_cell(&row, ',', &named.time);
    if (!lines_has_key(lines)) {
        /* A first cell that is not a valid timestamp remains a field. */
        if (lines->has_time && !lines_read_time(lines, named.time, &time_ns)) {
            named.dropped = SIZE_MAX;
        }
    } else if (lines->order.combined.count != 0) {
        named.is_combined = !lines->order.lacks_time;
        if (!named.is_combined) {
            (void)qres_row_next_cell(&named.names, ',', &name);
            named.values = row;
        }
    } else if (!lines->has_time || qres_cell_is(named.time, time)) {
        /* The time of arrival is not passed on as if it were the row's own. */
        named.names = qres_buffer_view(&lines->head);
        named.values = qres_buffer_view(&lines->row);
        (void)qres_row_next_cell(&named.names, ',', &name);
        (void)qres_row_next_cell(&named.values, ',', &name);
    }
    return series_lines_put_row(lines, &named);
}

int delimited_put_row(struct lines *lines, struct qres_cell line,
                      const char *time) {
    struct qres_cell row;
    int result = write_cells(lines, line, time);

    row = qres_buffer_view(&lines->row);
    if (result == QRES_OK) {
        result = column_order_update(lines, line);
    }
    if (result == QRES_OK) {
        result = column_order_apply(lines, &row, time);
    }
    lines->last_row.size = 0;
    if (result != QRES_OK ||
        qres_buffer_put(&lines->last_row, line.text, line.size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(lines_preamble_review_row(lines, line));
    lines->has_time = lines->order.has_time;
    memcpy(lines->time_format, lines->order.time_format,
           sizeof lines->time_format);
    return !lines_has_key(lines) && column_sets_admit_header(lines)
               ? lines->put(lines->context, false,
                            qres_buffer_view(&lines->order.head), row)
               : put_series_row(lines, row, line, time);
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

/* A short row may have been cut off, so it is not padded as in a file. */
static void check_short_row(struct lines *lines, struct qres_cell line,
                            uint8_t separator) {
    size_t cells = qres_row_count_cells(line, separator);

    if (separator != QRES_BLANKS && separator == lines->named_separator &&
        cells > 1 && cells < lines->named_columns) {
        lines_notify_once(
            lines, NOTICE_SHORT_ROW,
            "warning: rows with fewer cells than the header row are not stored "
            "under its names; pad them with empty cells");
    }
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
        check_short_row(lines, line, separator);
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
