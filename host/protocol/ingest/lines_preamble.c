/*
 * lines_preamble.c: applies the header rules of files to the start of an input.
 *
 * Module: protocol/ingest. Spec: spec/recorder.md 1.1. Titles and settings are
 * held until the first evident row. No later line is examined, so the result
 * does not depend on how many arrive at once.
 */
#include <stdio.h>
#include <string.h>

#include "protocol_ingest_private.h"

#define HELD_LINES_MAX  1024
#define HELD_TICKS_MAX  5
#define ROW_COPY_COUNT  2
#define BELOW_NAMES_MAX 3 /* lines such as units */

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

/* ---- holding ------------------------------------------------------------- */

/* JSON, line protocol, StatsD or pairs, unlike "Serial=12" and "rate = 5". */
static bool is_other_format(struct qres_cell line) {
    const uint8_t *equals = memchr(line.text, '=', line.size);

    return qres_cell_has(line, '{') || statsd_detect(line) ||
           line_protocol_detect(line) ||
           (equals != NULL && equals != line.text && equals[-1] != ' ' &&
            (line.text[0] < 'A' || line.text[0] > 'Z'));
}

/* A row that begins with a label repeats it, or is below a header row. */
static bool is_labelled_row(const struct lines *lines, struct qres_cell line) {
    const struct held_preamble *held = &lines->preamble;
    uint8_t separator = qres_line_guess_separator(line);
    size_t cells = qres_row_count_cells(line, separator);
    struct qres_cell label = first_cell_of(line);

    for (size_t i = 0; i < held->lines.count; i++) {
        struct qres_cell above = held_text(held, i);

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

static bool ends_preamble(const struct lines *lines, struct qres_cell line,
                          bool may_be_row) {
    if (lines->sends_pairs || lines->sends_line_protocol) {
        return true;
    }
    if (qres_line_marker_size(line) != 0) {
        return false;
    }
    return is_other_format(line) ||
           (may_be_row &&
            (qres_cell_role_of(first_cell_of(line)) != QRES_ROLE_WORD ||
             is_labelled_row(lines, line)));
}

/* `is_alone`: no line that may be a row would have to wait with it. */
static bool is_evident_header(struct qres_cell line, bool is_alone) {
    uint8_t separator = qres_line_guess_separator(line);

    if (separator == QRES_BLANKS) {
        return qres_cell_is_time_name(first_cell_of(line));
    }
    return (is_alone && !qres_cell_has(line, ' ')) ||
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
           (has_header && (lines->come_again || from != 0));
}

/* ---- deciding ------------------------------------------------------------ */

/* Whether an earlier release has stored this table under other names. */
static bool renames_stored(struct lines *lines,
                           const struct qres_dialect *dialect) {
    struct qres_cell heads = lines_stored_heads(lines);
    bool has_width = false;

    for (size_t at = 0; at < heads.size;) {
        struct qres_cell head = qres_line_next(heads, &at);
        size_t count = qres_row_count_cells(head, ',');

        for (uint32_t i = 1; i < dialect->columns; i++) {
            if (lines_names_include(head, qres_dialect_column(dialect, i))) {
                return false;
            }
        }
        has_width |= count == dialect->columns || count == dialect->columns + 1;
    }
    if (has_width) {
        lines_notify_once(lines, NOTICE_PREAMBLE,
                          "the stream has as many columns under other names, "
                          "so the preamble is read line by line; if the names "
                          "are wrong, record to a new stream");
    }
    return has_width;
}

/* Some rules need a run of rows, for which copies of the only row stand. */
static int detect_held_dialect(const struct held_preamble *held,
                               struct qres_dialect *dialect) {
    struct qres_cell all = qres_buffer_view(&held->text);
    struct qres_cell row =
        qres_cell_after(all, held->lines.items[held->lines.count - 1].from);
    struct qres_buffer text = {0};
    int result = csv_output_raw(&text, all);

    for (unsigned i = 0; i < ROW_COPY_COUNT && result == QRES_OK; i++) {
        result = csv_output_raw(&text, row);
    }
    if (result == QRES_OK) {
        result = qres_dialect_detect(dialect, text.data, text.size, true);
    }
    qres_buffer_free(&text);
    return result;
}

/* Leaves `header` unchanged unless the lines certainly have one. */
static int find_held_header(struct lines *lines,
                            struct qres_line_header *header) {
    struct held_preamble *held = &lines->preamble;
    struct qres_dialect dialect = {0};
    int result = detect_held_dialect(held, &dialect);
    bool is_found = result == QRES_OK && dialect.header &&
                    dialect.columns > 1 && dialect.doubt == QRES_DOUBT_NONE &&
                    dialect.head.size < held->text.size &&
                    (held->is_replayed || !renames_stored(lines, &dialect));

    for (size_t i = 0; is_found && i < held->lines.count; i++) {
        struct preamble_line *line = &held->lines.items[i];
        size_t end = line->from + line->size;

        header->rows_from += line->from < dialect.head.size;
        if (line->from <= dialect.header_from && dialect.header_from < end) {
            header->names = i;
            line->from = dialect.header_from; /* after any label */
            line->size = end - line->from;
        }
    }
    qres_dialect_free(&dialect);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

static int put_held_line(struct lines *lines, size_t index,
                         struct qres_line_header header) {
    const struct preamble_line *line = &lines->preamble.lines.items[index];
    struct qres_cell text = held_text(&lines->preamble, index);

    if (index < lines->preamble.kept && index != header.names &&
        (index < header.rows_from || !line->may_be_row)) {
        return QRES_OK;
    }
    lines->line_at = line->offset;
    if (index >= header.rows_from) {
        return lines_parse(lines, text, line->time);
    }
    text = qres_cell_trim(text, "\r", "\r \t");
    if (index != header.names || text.size == 0) {
        return lines_keep_text(lines, text, line->time);
    }
    RETURN_IF_ERROR(header_lines_finish(lines, line->time));
    RETURN_IF_ERROR(header_lines_add(lines, text, line->time));
    lines->above.is_certain = true;
    return QRES_OK;
}

static int put_held_lines(struct lines *lines, bool has_row) {
    struct held_preamble *held = &lines->preamble;
    struct qres_line_header header = {SIZE_MAX, 0};
    size_t count = held->lines.count;
    uint64_t next_at = lines->line_at;
    int result = QRES_OK;

    /* A single line of words needs no search. */
    if (has_row && (count > 2 || held->lines.items[0].may_be_row) &&
        (!held->is_replayed || held->was_found)) {
        result = find_held_header(lines, &header);
    }
    held->is_open = false;
    held->is_found = header.rows_from != 0;
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = put_held_line(lines, i, header);
    }
    lines->line_at = next_at;
    lines_preamble_free(held);
    return result;
}

static int offer_line(struct lines *lines, struct qres_cell line,
                      struct qres_cell plain, const char *time) {
    struct held_preamble *held = &lines->preamble;
    enum qres_line_kind kind = kind_of_line(plain);
    struct preamble_line entry = {.from = held->text.size,
                                  .size = line.size,
                                  .offset = lines->line_at,
                                  .may_be_row = kind == QRES_LINE_ROW ||
                                                kind == QRES_LINE_LIKELY_ROW};
    bool is_last = ends_preamble(lines, plain, entry.may_be_row);

    held->is_found = false;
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
