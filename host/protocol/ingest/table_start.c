/*
 * table_start.c: names the columns of a table, and compares them with the
 * stream's stored names.
 *
 * Module: protocol/ingest.
 */
#include <stdio.h>
#include <string.h>

#include "protocol_ingest_private.h"
#include "text_csv.h"

#define NAMES_SHOWN_MAX 160 /* bytes in a message */

struct table_reading {
    struct qres_cell row;
    uint8_t separator;
    struct qres_cell names; /* empty: the columns are numbered */
    size_t extra;           /* last columns, which are numbered nevertheless */
    bool ignores_time;      /* the first cell is never the row's time */
};

/* The names may have an empty last cell more or fewer than the rows. */
static int put_names(struct lines *lines, struct qres_cell names,
                     size_t extra) {
    size_t first = !lines->leads_with_time;
    char number[32];

    RETURN_IF_ERROR(csv_output_plain(&lines->head, first != 0 ? "time" : ""));
    for (size_t i = 0; i < lines->columns; i++) {
        struct qres_cell name = {NULL, 0};

        (void)qres_row_next_cell(&names, lines->separator, &name);
        if (i + extra >= lines->columns) {
            (void)snprintf(number, sizeof number, "c%zu", first + i);
            name = qres_cell_of(first + i == 0 ? "time" : number);
        }
        RETURN_IF_ERROR(csv_output_next(&lines->head, first + i == 0,
                                        csv_output_name, name));
    }
    return line_input_to_utf8(lines, &lines->head);
}

static int apply_reading(struct lines *lines, struct table_reading reading) {
    struct qres_cell names = reading.names;
    struct qres_cell name = {NULL, 0};
    struct qres_cell first = {NULL, 0};

    lines->separator = reading.separator;
    lines->columns = qres_row_count_cells(reading.row, reading.separator);
    (void)qres_row_next_cell(&reading.row, reading.separator, &first);
    (void)qres_row_next_cell(&names, reading.separator, &name);
    lines->leads_with_time =
        !reading.ignores_time && lines_detect_time(lines, name, first) &&
        (name.size == 0 || lines_rank_time(lines, name, true) != 0);
    lines->head.size = 0;
    return put_names(lines, reading.names,
                     reading.names.size != 0 ? reading.extra : lines->columns);
}

static int finish_start(struct lines *lines, const struct table_start *start) {
    int result;

    table_numbers_free(lines);
    lines->options->dialect->is_surveyed = false;
    lines->order.untimed_rows = 0;
    lines->sample.size = 0;
    lines->last_row.size = 0;
    result = qres_buffer_put(&lines->sample, start->row.text, start->row.size);
    if (result == QRES_OK) {
        result =
            qres_buffer_put(&lines->last_row, start->row.text, start->row.size);
    }
    if (result == QRES_OK && start->names != lines->above.count) {
        struct qres_cell names =
            qres_buffer_view(&lines->above.line[start->names].text);

        lines->named.size = 0;
        lines->named_columns = lines->columns;
        lines->named_separator = lines->separator;
        result = qres_buffer_put(&lines->named, names.text, names.size);
    }
    lines->is_established = lines->named.size != 0 || lines->leads_with_time ||
                            odd_lines_is_tabular(start->row, lines->separator);
    result = result == QRES_OK ? column_order_plan(lines, start->row) : result;
    lines->columns = result == QRES_OK ? lines->columns : 0;
    return result;
}

/* ---- the stored names ---------------------------------------------------- */

/* Parts of a stream do not store the name of their time column. */
static bool has_same_names(struct qres_cell a, struct qres_cell b) {
    struct qres_cell time;

    (void)qres_row_next_cell(&a, ',', &time);
    (void)qres_row_next_cell(&b, ',', &time);
    return a.size == b.size && (a.size == 0 || qres_cell_same(a, b));
}

bool table_start_is_numbered(const struct lines *lines, struct qres_cell row,
                             uint8_t separator) {
    struct qres_cell stored = qres_buffer_view(&lines->stored);
    size_t cells = qres_row_count_cells(row, separator);
    char last[32];

    (void)snprintf(last, sizeof last, "c%zu", cells);
    return !lines_has_key(lines) &&
           lines_names_include(stored, qres_cell_of("c1")) &&
           lines_names_include(stored, qres_cell_of(last)) &&
           qres_row_count_cells(stored, ',') == cells + 1;
}

bool table_start_was_row(const struct lines *lines, struct qres_cell header,
                         uint8_t separator) {
    struct qres_cell heads = qres_buffer_view(&lines->stored_heads);
    bool has_numbered = false;

    for (size_t at = 0; at < heads.size;) {
        struct qres_cell head = qres_line_next(heads, &at);
        struct qres_cell names = header;
        struct qres_cell name;

        while (qres_row_next_cell(&names, separator, &name)) {
            if (!lines_is_time_column(name) &&
                lines_names_include(head, name)) {
                return false;
            }
        }
        has_numbered |= lines_names_include(head, qres_cell_of("c1"));
    }
    return has_numbered && qres_line_numbers(header, separator) != 0;
}

size_t lines_part_prefix(struct qres_cell name, const char *part) {
    size_t quote = qres_cell_byte(name, 0) == '"';
    size_t size = strlen(part);

    return qres_cell_byte(name, quote + size) == '.' &&
                   memcmp(name.text + quote, part, size) == 0
               ? quote + size + 1
               : 0;
}

/* Keeps the names that belong to the part, without its prefix. */
static int keep_own_names(struct qres_buffer *stored, struct qres_cell head,
                          const char *part) {
    struct qres_cell name;

    stored->size = 0;
    if (part == NULL) {
        return csv_output_raw(stored, head);
    }
    while (qres_row_next_cell(&head, ',', &name)) {
        size_t prefix = lines_part_prefix(name, part);

        if (prefix != 0 &&
            (csv_output_plain(stored, stored->size == 0 ? "time," : ",") !=
                 QRES_OK ||
             qres_buffer_put(stored, "\"", name.text[0] == '"') != QRES_OK ||
             csv_output_raw(stored, qres_cell_after(name, prefix)) !=
                 QRES_OK)) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

int lines_know_stored(struct lines *lines, struct qres_cell heads,
                      struct qres_cell numeric, const char *part) {
    lines->stored.size = lines->stored_heads.size = 0;
    for (size_t at = 0; at < heads.size;) {
        RETURN_IF_ERROR(
            keep_own_names(&lines->stored, qres_line_next(heads, &at), part));
        RETURN_IF_ERROR(csv_output_raw(&lines->stored_heads,
                                       qres_buffer_view(&lines->stored)));
        RETURN_IF_ERROR(csv_output_plain(&lines->stored_heads, "\n"));
    }
    return keep_own_names(&lines->stored_numeric, numeric, part);
}

static int shown_size(struct qres_cell names) {
    return names.size < NAMES_SHOWN_MAX ? (int)names.size : NAMES_SHOWN_MAX;
}

static void notify_change(struct lines *lines) {
    struct qres_cell stored = qres_buffer_view(&lines->stored);
    struct qres_cell head = qres_buffer_view(&lines->order.head);
    char message[2 * NAMES_SHOWN_MAX + 80];

    if (stored.size == 0 || lines_has_key(lines) ||
        has_same_names(head, stored)) {
        return;
    }
    (void)snprintf(message, sizeof message,
                   "column names changed from '%.*s' to '%.*s'",
                   shown_size(stored), (const char *)stored.text,
                   shown_size(head), (const char *)head.text);
    lines_notify_once(lines, NOTICE_NAMES_CHANGED, message);
}

/* ---- a new table --------------------------------------------------------- */

static struct qres_cell drop_comment_mark(struct qres_cell names) {
    struct qres_cell rest =
        qres_cell_trim(qres_cell_trim(names, "#", ""), " ", "");

    /* "#" alone is the name of a counter. */
    return rest.size != 0 && names.text[0] == '#' &&
                   !is_byte_in(rest.text[0], QRES_SEPARATORS)
               ? rest
               : names;
}

/* Rows that return to the last header row, or add to it, keep its names. */
static void continue_names(const struct lines *lines,
                           struct table_reading *reading) {
    size_t columns = qres_row_count_cells(reading->row, reading->separator);

    if (lines->named.size != 0 &&
        reading->separator == lines->named_separator &&
        (columns == lines->named_columns ||
         (columns > lines->named_columns &&
          (reading->separator != QRES_BLANKS ||
           odd_lines_is_tabular(reading->row, QRES_BLANKS))))) {
        reading->names = drop_comment_mark(
            qres_line_unmarked(qres_buffer_view(&lines->named)));
        reading->extra = columns - lines->named_columns;
    }
}

int table_start_begin(struct lines *lines, const struct table_start *start) {
    struct table_reading reading = {.row = start->row,
                                    .separator = start->separator};
    int result;

    lines_preamble_review_table(lines);
    if (start->names != lines->above.count) {
        reading.names = drop_comment_mark(
            header_lines_get(lines, start->names, start->separator));
    } else {
        continue_names(lines, &reading);
    }
    /*
     * The table may have begun with a first cell that was not read as a time.
     * Reading it as one now would give each number to the next column.
     */
    reading.ignores_time =
        reading.names.size == 0 && (lines->is_resumed || start->is_marked) &&
        table_start_is_numbered(lines, start->row, start->separator);
    result = apply_reading(lines, reading);
    lines->columns = result == QRES_OK ? lines->columns : 0;
    result = result == QRES_OK ? finish_start(lines, start) : result;
    if (result == QRES_OK) {
        notify_change(lines);
    }
    return result;
}

int table_start_unnamed(struct lines *lines, struct qres_cell row,
                        uint8_t separator) {
    struct qres_cell line = qres_line_unmarked(row);
    struct table_start start = {line, separator, lines->above.count,
                                line.size != row.size};

    return table_start_begin(lines, &start);
}
