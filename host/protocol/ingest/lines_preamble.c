/*
 * lines_preamble.c: applies the header rules of files to the start of an input.
 *
 * Module: protocol/ingest. Spec: spec/recorder.md 1.1. Titles and settings are
 * held until the first evident row. Later lines are examined only if the first
 * line resembles a row, but may be a title.
 */
#include <stdio.h>
#include <string.h>

#include "header_doubts.h"
#include "protocol_ingest_private.h"
#include "rewrite.h"

#define HELD_LINES_MAX       1024
#define HELD_TICKS_MAX       5
#define ROW_COPY_COUNT       31
#define BELOW_NAMES_MAX      3 /* lines such as units */
#define PROSE_WORDS_MIN      4
#define NAMES_PER_NUMBER_MIN 8
#define WIDE_CELLS_MIN       4
#define EARLY_ROWS_MAX       34 /* a title, and the run that the rules need */
#define SHOWN_ROW_MAX        60 /* bytes */

static struct qres_cell held_text(const struct held_preamble *held,
                                  size_t index) {
    const struct preamble_line *line = &held->lines.items[index];

    return (struct qres_cell){held->text.data + line->from, line->size};
}

static struct qres_cell first_cell_of(struct qres_cell line) {
    struct qres_cell cell = line;

    (void)qres_line_next_bare(&line, qres_line_guess_separator(line), &cell);
    return cell;
}

static enum qres_line_kind kind_of_line(struct qres_cell line) {
    return qres_line_classify(line, qres_line_guess_separator(line));
}

/* Names such as "820pwr" and RDB formats such as "15s" resemble values. */
static bool has_numeric_labels(struct qres_cell line) {
    uint8_t separator = qres_line_guess_separator(line);
    size_t cells = qres_row_count_cells(line, separator);

    if (separator == QRES_BLANKS || cells < 3) {
        return false;
    }
    return (separator == '\t' &&
            qres_line_count_if(line, separator, qres_cell_describes_column) ==
                cells) ||
           (qres_cell_is_word(first_cell_of(line)) &&
            qres_line_count_if(line, separator, qres_cell_is_time_name) != 0 &&
            qres_line_numbers(line, separator) * NAMES_PER_NUMBER_MIN < cells);
}

static bool has_row_kind(struct qres_cell line) {
    enum qres_line_kind kind = kind_of_line(line);

    return kind == QRES_LINE_ROW || kind == QRES_LINE_LIKELY_ROW;
}

/* A second line of such labels shows that they are values. */
static bool may_be_held_row(const struct held_preamble *held,
                            struct qres_cell line) {
    struct qres_cell above;

    if (!has_row_kind(line)) {
        return false;
    }
    if (held->lines.count == 0 || !has_numeric_labels(line)) {
        return true;
    }
    above = qres_cell_trim(held_text(held, held->lines.count - 1), "", "\r");
    return has_row_kind(above) && has_numeric_labels(above);
}

static bool is_section_title(struct qres_cell line) {
    line = qres_cell_trim(line, "", "\r \t");
    return line.size > 2 && line.text[0] == '[' && line.text[1] >= 'A' &&
           line.text[line.size - 1] == ']';
}

static bool ends_in_colon(struct qres_cell cell) {
    return cell.size != 0 && cell.text[cell.size - 1] == ':';
}

static bool is_comment_line(struct qres_cell line) {
    return qres_line_marker_size(qres_line_unmarked(line)) != 0;
}

/* "----  ------" below the names of aligned columns. */
static bool is_underline_row(struct qres_cell line) {
    return qres_cell_has_only(line, "-= \t\r") &&
           qres_row_count_cells(line, QRES_BLANKS) > 1;
}

/* ---- holding ------------------------------------------------------------- */

/* JSON, line protocol, StatsD or pairs, unlike "Id=1", "a = 5" and "5 {m}". */
static bool is_other_format(struct qres_cell line) {
    const uint8_t *equals = memchr(line.text, '=', line.size);
    const uint8_t *brace = memchr(line.text, '{', line.size);

    return (brace != NULL &&
            (brace == line.text ||
             qres_cell_byte(line, (size_t)(brace - line.text) + 1) < 'A')) ||
           statsd_detect(line) || line_protocol_detect(line) ||
           (equals != NULL && equals != line.text && equals[-1] != ' ' &&
            (line.text[0] < 'A' || line.text[0] > 'Z'));
}

/* A row that begins with a label repeats it, or is below a header row. */
static bool is_labelled_row(const struct lines *lines, struct qres_cell line) {
    const struct held_preamble *held = &lines->preamble;
    uint8_t separator = qres_line_guess_separator(line);
    size_t cells = qres_row_count_cells(line, separator);
    struct qres_cell label = first_cell_of(line);

    for (size_t i = held->lines.count; i-- > 0;) {
        struct qres_cell above = held_text(held, i);

        /* Sections such as [Channel 2] repeat their keys. */
        if (is_section_title(above) && qres_cell_has(line, '=')) {
            break;
        }
        if (held->lines.items[i].may_be_row
                ? qres_cell_same(first_cell_of(above), label)
                : cells > 2 && separator != QRES_BLANKS &&
                      qres_line_count_if(above, separator, qres_cell_is_word) ==
                          cells) {
            return true;
        }
    }
    return lines->columns != 0 && lines->last_row.size != 0 &&
           delimited_is_row(lines, line) &&
           qres_cell_is_word(first_cell_of(qres_buffer_view(&lines->last_row)));
}

/* Whether a recent line is its header row, or another row like it. */
static bool fits_held_line(const struct held_preamble *held,
                           struct qres_cell line, uint8_t separator) {
    size_t cells = qres_row_count_cells(line, separator);
    size_t count = held->lines.count;

    for (size_t i = count; i-- > 0 && count - 1 - i <= BELOW_NAMES_MAX;) {
        struct qres_cell above =
            qres_cell_trim(held_text(held, i), "", "\r \t");
        size_t width = qres_row_count_cells(above, separator);

        if (cells == 1) {
            return width == 1 && !is_section_title(above) &&
                   !ends_in_colon(above);
        }
        if (separator == QRES_BLANKS ? width == cells : width > 1) {
            return true;
        }
    }
    return false;
}

/* A serial number, or a title such as "5 header lines", starts like a row. */
static bool is_evident_row(const struct lines *lines, struct qres_cell line) {
    uint8_t separator = qres_line_guess_separator(line);
    unsigned role = qres_cell_role_of(first_cell_of(line));

    if (role == QRES_ROLE_WORD) {
        return is_labelled_row(lines, line);
    }
    return (qres_row_count_cells(line, separator) > 1 &&
            (role == QRES_ROLE_DATE ||
             qres_line_count_if(line, separator, qres_cell_is_word) == 0)) ||
           fits_held_line(&lines->preamble, line, separator) ||
           (lines->columns != 0 && delimited_is_row(lines, line));
}

/* "#12. Wind speed at 10 m" continues a comment, unlike the row "#12 21.5". */
static bool is_numbered_comment(const struct held_preamble *held,
                                struct qres_cell line) {
    return line.text[0] == '#' && held->lines.count != 0 &&
           is_comment_line(held_text(held, 0)) &&
           (qres_line_count_if(line, QRES_BLANKS, ends_in_colon) != 0 ||
            qres_line_count_if(line, QRES_BLANKS, qres_cell_is_word) >=
                qres_line_numbers(line, QRES_BLANKS) + PROSE_WORDS_MIN);
}

static bool ends_preamble(const struct lines *lines, struct qres_cell line,
                          bool may_be_row) {
    if (lines->sends_pairs || lines->sends_line_protocol) {
        return true;
    }
    if (is_comment_line(line) ||
        (is_section_title(line) && !is_other_format(line)) ||
        is_numbered_comment(&lines->preamble, line)) {
        return false;
    }
    return is_other_format(line) || (may_be_row && is_evident_row(lines, line));
}

/* `is_alone`: no line that may be a row would have to wait with it. */
static bool is_evident_header(struct qres_cell line, bool is_alone) {
    uint8_t separator = qres_line_guess_separator(line);
    bool is_wide = qres_row_count_cells(line, separator) >= WIDE_CELLS_MIN;

    if (separator == QRES_BLANKS) {
        return qres_cell_is_time_name(first_cell_of(line)) ||
               is_underline_row(line);
    }
    return ((is_alone || is_wide) && !qres_cell_has(line, ' ')) ||
           (is_wide && qres_cell_byte(line, 0) == '"') ||
           qres_line_count_if(line, separator, qres_cell_is_time_name) != 0 ||
           qres_line_count_if(line, separator, qres_cell_is_name) != 0;
}

/* The index after the last line that may be a row; 0 if there is none. */
static size_t settings_end(const struct held_preamble *held) {
    size_t end = held->lines.count;

    while (end != 0 && !held->lines.items[end - 1].may_be_row) {
        end--;
    }
    return end;
}

/* A block of comments, unlike rows of one shape that all start with a sign. */
static bool holds_comments(const struct held_preamble *held) {
    size_t count = held->lines.count;
    struct qres_cell last = held_text(held, count - 1);

    if (!is_comment_line(held_text(held, 0)) || !is_comment_line(last)) {
        return false;
    }
    return (settings_end(held) == 0 && kind_of_line(last) == QRES_LINE_WORDS) ||
           (count > 2 && !held->lines.items[count - 1].may_be_row &&
            qres_row_count_cells(last, QRES_BLANKS) !=
                qres_row_count_cells(held_text(held, count - 2), QRES_BLANKS));
}

/* A logger may write its header long before the first row. */
static bool awaits_first_row(const struct lines *lines) {
    const struct held_preamble *held = &lines->preamble;
    size_t count = held->lines.count;
    size_t from = settings_end(held);
    bool has_header = false;

    for (size_t i = from; i < count; i++) {
        has_header |= count - 1 - i <= BELOW_NAMES_MAX &&
                      is_evident_header(qres_line_unmarked(held_text(held, i)),
                                        from == 0);
    }
    return (count <= 4 && qres_line_is_toa5(held_text(held, 0))) ||
           (lines->come_again && holds_comments(held)) ||
           (has_header && (lines->come_again || from != 0));
}

/* ---- deciding ------------------------------------------------------------ */

static struct qres_cell held_row(const struct held_preamble *held) {
    return qres_cell_trim(held_text(held, held->lines.count - 1), "", "\r \t");
}

/* What the rules of files find in the held lines. */
struct held_reading {
    struct qres_dialect dialect; /* with tabs for the spaces of aligned text */
    uint8_t separator;           /* of the input */
    size_t cells;                /* of the row */
    struct qres_line_header header;
    struct qres_cell names;    /* empty unless they are certain */
    struct qres_buffer listed; /* a header row made of listed names */
};

/* Replaces the dialect if the columns are aligned with spaces. */
static int detect_aligned(struct held_reading *reading, struct qres_cell text) {
    struct qres_rewrite rewrite;
    struct qres_rewriter rewriter = {.how = &rewrite};
    struct qres_buffer tabbed = {0};
    bool is_found = false;
    int result =
        qres_rewrite_detect(&rewrite, &reading->dialect, text, true, &is_found);

    if (result == QRES_OK && is_found && rewrite.kind == QRES_REWRITE_SPACES &&
        !rewrite.swaps) {
        reading->separator = QRES_BLANKS;
        result = qres_rewriter_put(&rewriter, text.text, text.size, &tabbed);
        if (result == QRES_OK) {
            qres_dialect_free(&reading->dialect);
            result = qres_dialect_detect(&reading->dialect, tabbed.data,
                                         tabbed.size, true);
        }
    }
    qres_buffer_free(&tabbed);
    qres_rewriter_free(&rewriter);
    if (is_found) {
        qres_rewrite_free(&rewrite);
    }
    return result;
}

/* Some rules need a run of rows, for which copies of the only row stand. */
static int detect_held_dialect(const struct held_preamble *held,
                               struct held_reading *reading) {
    struct qres_cell all = qres_buffer_view(&held->text);
    struct qres_cell row =
        qres_cell_after(all, held->lines.items[held->lines.count - 1].from);
    struct qres_buffer text = {0};
    int result = csv_output_raw(&text, all);

    for (unsigned i = 0; i < ROW_COPY_COUNT && result == QRES_OK; i++) {
        result = csv_output_raw(&text, row);
    }
    if (result == QRES_OK) {
        result =
            qres_dialect_detect(&reading->dialect, text.data, text.size, true);
    }
    reading->separator = reading->dialect.separator;
    if (result == QRES_OK &&
        qres_line_guess_separator(held_row(held)) == QRES_BLANKS) {
        result = detect_aligned(reading, qres_buffer_view(&text));
    }
    reading->cells = reading->separator == QRES_BLANKS
                         ? qres_row_count_cells(held_row(held), QRES_BLANKS)
                         : reading->dialect.columns;
    qres_buffer_free(&text);
    return result;
}

/* The index of the held line that follows so many line feeds. */
static size_t held_index(const struct held_preamble *held, uint32_t feeds) {
    size_t at = qres_lines_skip(qres_buffer_view(&held->text), feeds);
    size_t i = 0;

    while (i < held->lines.count &&
           held->lines.items[i].from + held->lines.items[i].size < at) {
        i++;
    }
    return i;
}

/* The index after the last line above `end` that resembles a row or names. */
static size_t misleading_end(const struct held_preamble *held, size_t end) {
    for (; end != 0; end--) {
        struct qres_cell line = held_text(held, end - 1);

        if (held->lines.items[end - 1].may_be_row || is_underline_row(line) ||
            (is_comment_line(line) && kind_of_line(line) != QRES_LINE_WORDS)) {
            break;
        }
    }
    return end;
}

/* Without names, "north,1,2" above "2025-06-01,1,2" may be a reading. */
static size_t similar_rows_start(const struct held_preamble *held, size_t end,
                                 uint8_t separator) {
    struct qres_cell row = held_row(held);

    for (; end != 0 && held->lines.items[end - 1].may_be_row; end--) {
        struct qres_cell line =
            qres_cell_trim(held_text(held, end - 1), "", "\r \t");

        if (is_comment_line(line) ||
            !delimited_fits(line, separator,
                            qres_row_count_cells(row, separator)) ||
            qres_line_numbers(line, separator) + 1 <
                qres_line_numbers(row, separator)) {
            break;
        }
    }
    return end;
}

static int join_listed_names(struct held_reading *reading) {
    struct qres_cell list = qres_name_list_find(&reading->dialect);
    struct qres_buffer *out = &reading->listed;

    for (size_t i = 0, at = 0; list.size != 0 && i < reading->dialect.columns;
         i++) {
        struct qres_cell name = qres_name_list_next(list, &at);

        RETURN_IF_ERROR(qres_buffer_put(out, &reading->separator, i != 0));
        for (size_t k = 0; k < name.size; k++) {
            uint8_t byte = name.text[k] < ' ' ? (uint8_t)' ' : name.text[k];

            byte = byte == reading->separator ? (uint8_t)'_' : byte;
            RETURN_IF_ERROR(qres_buffer_put(out, &byte, 1));
        }
    }
    reading->names = qres_buffer_view(out);
    return QRES_OK;
}

static int find_held_names(const struct held_preamble *held,
                           struct held_reading *reading) {
    const struct qres_dialect *dialect = &reading->dialect;
    struct qres_cell line;
    size_t label;

    if (!dialect->header) {
        return join_listed_names(reading);
    }
    reading->header.names = held_index(held, qres_dialect_header(dialect) - 1);
    line = held_text(held, reading->header.names);
    if (reading->separator == QRES_BLANKS) {
        label = qres_line_label_size(line);
        label = label != 0 ? label : qres_line_marker_size(line);
    } else {
        label = dialect->header_from -
                held->lines.items[reading->header.names].from;
    }
    reading->names =
        qres_cell_trim(qres_cell_after(line, label), "\r", "\r \t");
    return QRES_OK;
}

/* Between blanks, a leading date and time are one cell with two names. */
static bool has_certain_names(const struct held_preamble *held,
                              const struct held_reading *reading) {
    size_t count;

    if (reading->names.size == 0 || reading->dialect.doubt != QRES_DOUBT_NONE) {
        return false;
    }
    count = qres_row_count_cells(reading->names, reading->separator);
    return reading->separator != QRES_BLANKS ||
           (misleading_end(held, reading->header.rows_from) != 0 &&
            (count == reading->cells ||
             count == reading->cells +
                          qres_cell_has(first_cell_of(held_row(held)), ' ')));
}

/* Leaves header.rows_from at 0 unless the lines certainly have a preamble. */
static int read_held_lines(const struct held_preamble *held,
                           struct held_reading *reading) {
    const struct qres_dialect *dialect = &reading->dialect;
    struct qres_line_header *header = &reading->header;
    int result = detect_held_dialect(held, reading);
    size_t rows;

    if (result != QRES_OK || dialect->columns < 2 || dialect->head.size == 0) {
        return result == QRES_E_MEMORY ? result : QRES_OK;
    }
    rows = held_index(held, qres_dialect_lines(dialect));
    rows += rows < held->lines.count && is_underline_row(held_text(held, rows));
    if (rows == held->lines.count || (dialect->doubt != QRES_DOUBT_NONE &&
                                      dialect->doubt != QRES_DOUBT_WIDTH)) {
        return QRES_OK;
    }
    header->rows_from = rows;
    RETURN_IF_ERROR(find_held_names(held, reading));
    if (!has_certain_names(held, reading)) {
        rows = similar_rows_start(held, rows, reading->separator);
        header->rows_from =
            misleading_end(held, header->names < rows ? header->names : rows);
        header->names = SIZE_MAX;
        reading->names = (struct qres_cell){NULL, 0};
    }
    return QRES_OK;
}

static int find_held_header(struct lines *lines, struct held_reading *reading) {
    uint32_t line;

    RETURN_IF_ERROR(read_held_lines(&lines->preamble, reading));
    if (reading->header.rows_from == 0) {
        return QRES_OK;
    }
    if (reading->dialect.doubt != QRES_DOUBT_NONE ||
        qres_header_doubt(&reading->dialect, &line) != NULL) {
        lines_notify_once(lines, NOTICE_DOUBTFUL_HEADER,
                          "warning: the preamble suggests that column names or "
                          "timestamps are misread; run `qres compress` on the "
                          "input for details");
    }
    return QRES_OK;
}

static int put_held_line(struct lines *lines, size_t index,
                         const struct held_reading *reading) {
    const struct preamble_line *line = &lines->preamble.lines.items[index];
    struct qres_cell text = held_text(&lines->preamble, index);
    struct qres_line_header header = reading->header;

    lines->line_at = line->offset;
    /* Listed names take the place of the preamble's last line. */
    if (reading->names.size != 0 &&
        (header.names != SIZE_MAX ? index == header.names
                                  : index + 1 == header.rows_from)) {
        RETURN_IF_ERROR(header_lines_finish(lines, line->time));
        RETURN_IF_ERROR(header_lines_add(lines, reading->names, line->time));
        lines->above.is_certain = true;
    }
    if (index == header.names ||
        (index < lines->preamble.kept &&
         (index < header.rows_from || !line->may_be_row))) {
        return QRES_OK;
    }
    return index >= header.rows_from
               ? lines_parse(lines, text, line->time)
               : lines_keep_text(lines, qres_cell_trim(text, "\r", "\r \t"),
                                 line->time);
}

/*
 * Finds a title made of numbers, such as "94255 2018 1000" above unnamed
 * columns. Only a run of rows that arrived with it can show that.
 */
static int find_numeric_title(struct lines *lines) {
    struct held_preamble *held = &lines->preamble;
    struct qres_cell text = line_input_ahead(lines);
    struct qres_dialect dialect = {0};
    int result;

    text.size = text.size < QRES_LOOK_SIZE ? text.size : QRES_LOOK_SIZE;
    if (text.size == 0 || lines->columns != 0 || lines->named.size != 0 ||
        (held->is_replayed && !held->was_found) ||
        qres_lines_count(text.text, text.size) < EARLY_ROWS_MAX) {
        return QRES_OK;
    }
    result = qres_dialect_detect(&dialect, text.text, text.size, false);
    if (result == QRES_OK && dialect.columns > 1 && !dialect.header &&
        dialect.doubt == QRES_DOUBT_NONE && qres_dialect_lines(&dialect) != 0 &&
        qres_name_list_find(&dialect).size == 0) {
        held->title_end =
            lines->line_at +
            line_input_size(lines, qres_buffer_view(&dialect.head));
        held->is_found = true;
        lines->separator = dialect.separator;
        lines->width = dialect.columns;
    }
    qres_dialect_free(&dialect);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

static int keep_title(struct lines *lines, struct qres_cell line,
                      const char *time) {
    line = qres_cell_trim(line, "\r", "\r \t");
    return line.size != 0 ? lines_keep_text(lines, line, time) : QRES_OK;
}

static int put_held_lines(struct lines *lines, bool has_row) {
    struct held_preamble *held = &lines->preamble;
    struct held_reading reading = {.header = {SIZE_MAX, 0}};
    size_t count = held->lines.count;
    uint64_t next_at = lines->line_at;
    int result = QRES_OK;

    /* A single line of words needs no search. */
    if (has_row && (count > 2 || held->lines.items[0].may_be_row) &&
        (!held->is_replayed || held->was_found)) {
        result = find_held_header(lines, &reading);
    }
    held->is_open = false;
    held->is_found = reading.header.rows_from != 0;
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = put_held_line(lines, i, &reading);
    }
    qres_dialect_free(&reading.dialect);
    qres_buffer_free(&reading.listed);
    lines->line_at = next_at;
    lines_preamble_free(held);
    return result;
}

static int offer_line(struct lines *lines, struct qres_cell line,
                      struct qres_cell plain, const char *time) {
    struct held_preamble *held = &lines->preamble;
    struct preamble_line entry = {.from = held->text.size,
                                  .size = line.size,
                                  .offset = lines->line_at,
                                  .may_be_row = may_be_held_row(held, plain)};
    bool is_last = ends_preamble(lines, plain, entry.may_be_row);

    held->is_found = false;
    if (held->lines.count == 0 && entry.may_be_row && !is_other_format(plain)) {
        RETURN_IF_ERROR(find_numeric_title(lines));
        if (held->is_found) {
            held->is_open = false;
            return keep_title(lines, line, time);
        }
    }
    if (is_last && held->lines.count == 0) {
        held->is_open = false;
        return lines_parse(lines, line, time);
    }
    (void)snprintf(entry.time, sizeof entry.time, "%s", time);
    RETURN_IF_ERROR(csv_output_raw(&held->text, line));
    RETURN_IF_ERROR(csv_output_plain(&held->text, "\n"));
    RETURN_IF_ERROR(ARRAY_PUSH(&held->lines, entry));
    return is_last || held->lines.count == HELD_LINES_MAX ||
                   held->text.size >= QRES_LOOK_SIZE
               ? put_held_lines(lines, is_last && !is_other_format(plain))
               : QRES_OK;
}

int lines_preamble_take(struct lines *lines, struct qres_cell line,
                        const char *time) {
    struct qres_cell plain;

    if (lines->line_at < lines->preamble.title_end) {
        return keep_title(lines, line, time);
    }
    /* The replay of a followed file knows only of a preamble at its start. */
    lines->preamble.is_open |= !lines->come_again && qres_line_is_toa5(line);
    if (!lines->preamble.is_open || lines->by_name || lines->put_raw != NULL) {
        return lines_parse(lines, line, time);
    }
    if (lines->is_fragment) {
        lines->is_fragment = false;
        RETURN_IF_ERROR(lines_preamble_release(lines));
        lines->is_fragment = true;
        return lines_parse(lines, line, time);
    }
    lines->preamble.is_idle = false;
    plain = qres_line_unmarked(qres_cell_trim(line, "\r", "\r \t"));
    return plain.size != 0 ? offer_line(lines, line, plain, time) : QRES_OK;
}

int lines_preamble_release(struct lines *lines) {
    return lines->preamble.lines.count != 0 ? put_held_lines(lines, false)
                                            : QRES_OK;
}

int lines_preamble_end_message(struct lines *lines) {
    return lines->preamble.lines.count != 0 && !lines->come_again &&
                   !lines->is_acknowledged && awaits_first_row(lines)
               ? QRES_OK
               : lines_preamble_release(lines);
}

/* Lines that may be readings must not wait in memory alone. */
static int keep_settings(struct lines *lines) {
    struct held_preamble *held = &lines->preamble;

    for (size_t end = settings_end(held); held->kept < end; held->kept++) {
        RETURN_IF_ERROR(lines_keep_text(
            lines, qres_cell_trim(held_text(held, held->kept), "\r", "\r \t"),
            held->lines.items[held->kept].time));
    }
    return QRES_OK;
}

/* Whether a live input has only sent titles, which settings may follow. */
static bool holds_only_banner(const struct lines *lines) {
    const struct held_preamble *held = &lines->preamble;

    return !lines->come_again && lines->columns == 0 &&
           lines->above.count == 0 && settings_end(held) == 0 &&
           qres_line_guess_separator(held_text(held, held->lines.count - 1)) ==
               QRES_BLANKS;
}

int lines_preamble_tick(struct lines *lines) {
    struct held_preamble *held = &lines->preamble;
    bool is_banner;

    if (held->lines.count == 0) {
        return QRES_OK;
    }
    if (awaits_first_row(lines)) {
        return lines->come_again ? QRES_OK : keep_settings(lines);
    }
    if (!held->is_idle && ++held->ticks < HELD_TICKS_MAX) {
        held->is_idle = true;
        return QRES_OK;
    }
    is_banner = holds_only_banner(lines);
    RETURN_IF_ERROR(put_held_lines(lines, false));
    held->is_open = is_banner;
    /* The lines have waited long enough. */
    lines->above.is_old = lines->above.is_held;
    return lines->come_again ? QRES_OK : odd_lines_tick(lines);
}

void lines_preamble_free(struct held_preamble *held) {
    qres_buffer_free(&held->text);
    ARRAY_FREE(&held->lines);
    held->ticks = 0;
    held->kept = 0;
}

/* ---- reviewing ----------------------------------------------------------- */

static void warn_of_first_row(struct lines *lines) {
    struct qres_cell row = qres_buffer_view(&lines->sample);
    char message[SHOWN_ROW_MAX + 200];

    (void)snprintf(
        message, sizeof message,
        "warning: '%.*s' was stored as a row, but may belong to a preamble; "
        "check the stream's first rows and column names, and omit titles and "
        "settings from the input",
        (int)(row.size < SHOWN_ROW_MAX ? row.size : SHOWN_ROW_MAX),
        (const char *)row.text);
    lines_notify_once(lines, NOTICE_STORED_PREAMBLE, message);
}

/* Rows cannot wait for the long run that reveals a title made of numbers. */
int lines_preamble_review_row(struct lines *lines, struct qres_cell row) {
    struct qres_buffer *text = &lines->early_rows;
    struct qres_dialect dialect = {0};
    int result;

    if (lines->early_count == EARLY_ROWS_MAX) {
        return QRES_OK;
    }
    lines->early_count++;
    if (lines->named.size != 0 || lines->leads_with_time) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(csv_output_raw(text, row));
    RETURN_IF_ERROR(csv_output_plain(text, "\n"));
    if (lines->early_count < EARLY_ROWS_MAX) {
        return QRES_OK;
    }
    result = qres_dialect_detect(&dialect, text->data, text->size, true);
    if (result == QRES_OK && dialect.head.size != 0) {
        warn_of_first_row(lines);
    }
    qres_dialect_free(&dialect);
    qres_buffer_free(text);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* "Site,Mill" above "Serial,12" passes for a header row. */
void lines_preamble_review_table(struct lines *lines) {
    if (lines->columns != 0 && lines->sample.size != 0 && !lines->sends_pairs &&
        lines->early_count < EARLY_ROWS_MAX &&
        (lines->columns == 1 ||
         (!lines->order.has_time &&
          (lines->named.size == 0 ||
           !odd_lines_is_tabular(qres_buffer_view(&lines->sample),
                                 lines->separator))))) {
        warn_of_first_row(lines);
    }
    qres_buffer_free(&lines->early_rows);
    lines->early_count = 0;
}
