/*
 * lines_resume.c: saves and restores the parser at a position in a file.
 *
 * Module: protocol/ingest. A replay must turn each line into a row or text as
 * the first reading did, so it needs the table's shape and its names. The
 * saved line is NAMES, or NAMES, STATE_MARK, four numbers and the latest row.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "protocol_ingest_private.h"
#include "text_csv.h"

#define STATE_MARK "\x1f"
#define STATE_SIZE 64

enum { SAVED_FLAGS, SAVED_SEPARATOR, SAVED_NAMED_SEPARATOR, SAVED_NAMED_COUNT };
#define SAVED_COUNT 4

#define FLAG_LINE_PROTOCOL 1u
#define FLAG_ESTABLISHED   2u
#define FLAG_PAIRS         4u
#define FLAG_PADDED        8u
#define FLAG_ARRAY         16u
#define LAYER_SHIFT        5 /* the bits from here on have the text layer */

static bool is_units_row(struct qres_cell line) {
    return qres_line_has_units(
        line, qres_line_first_separator(line, QRES_SEPARATORS, false));
}

static struct qres_cell find_names(const struct lines *lines) {
    const struct header_lines *above = &lines->above;
    size_t last = above->kept - 1;

    if (lines->named.size != 0 || above->kept == 0) {
        return qres_buffer_view(&lines->named);
    }
    /* The first names may still wait for their first row. */
    while (last != 0 &&
           is_units_row(qres_buffer_view(&above->line[last].text))) {
        last--;
    }
    return qres_buffer_view(&above->line[last].text);
}

int lines_save_names(const struct lines *lines, struct qres_buffer *out) {
    struct qres_cell names = find_names(lines);
    bool has_table =
        lines->columns != 0 && !lines->has_pairs && lines->last_row.size != 0;
    unsigned flags = (lines->sends_line_protocol ? FLAG_LINE_PROTOCOL : 0) |
                     (lines->is_established ? FLAG_ESTABLISHED : 0) |
                     (lines->sends_pairs ? FLAG_PAIRS : 0) |
                     (lines->width != 0 ? FLAG_PADDED : 0) |
                     (lines->continues_array ? FLAG_ARRAY : 0) |
                     (unsigned)lines->input.layer.kind << LAYER_SHIFT;
    size_t from = out->size;
    char state[STATE_SIZE];
    int result = qres_buffer_put(out, names.text, names.size);

    (void)snprintf(state, sizeof state, STATE_MARK "%u %u %u %zu ", flags,
                   lines->separator, lines->named_separator,
                   lines->named_columns);
    if (result == QRES_OK && (has_table || flags != 0)) {
        result = csv_output_plain(out, state);
    }
    if (result == QRES_OK && has_table) {
        result =
            qres_buffer_put(out, lines->last_row.data, lines->last_row.size);
    }
    csv_output_replace_breaks(out, from);
    return result;
}

/* Splits off the state, if there is one, and returns the row after it. */
static struct qres_cell read_state(struct qres_cell *names,
                                   unsigned long numbers[SAVED_COUNT]) {
    const uint8_t *mark = names->size != 0
                              ? memchr(names->text, STATE_MARK[0], names->size)
                              : NULL;
    char state[STATE_SIZE] = {0};
    char *at = state;
    size_t size;

    if (mark == NULL) {
        return qres_cell_of("");
    }
    size = names->size - (size_t)(mark + 1 - names->text);
    memcpy(state, mark + 1, size < STATE_SIZE ? size : STATE_SIZE - 1);
    for (size_t i = 0; i < SAVED_COUNT; i++) {
        numbers[i] = strtoul(at, &at, 10);
        if (*at++ != ' ') {
            memset(numbers, 0, SAVED_COUNT * sizeof *numbers);
            return qres_cell_of("");
        }
    }
    names->size = (size_t)(mark - names->text);
    return (struct qres_cell){mark + 1 + (at - state),
                              size - (size_t)(at - state)};
}

int lines_resume(struct lines *lines, struct qres_cell names) {
    unsigned long numbers[SAVED_COUNT] = {0};
    struct qres_cell row = read_state(&names, numbers);
    uint8_t separator = (uint8_t)numbers[SAVED_SEPARATOR];
    size_t cells = qres_row_count_cells(row, separator);
    /* Up to release 0.7, a row such as "1|2" could be saved as one cell. */
    bool is_outdated = row.size != 0 && !delimited_fits(row, separator, cells);
    bool has_table = row.size != 0 && !lines->by_name && !is_outdated;
    bool is_named = separator == numbers[SAVED_NAMED_SEPARATOR] &&
                    cells == numbers[SAVED_NAMED_COUNT];
    int result = QRES_OK;

    lines->is_resumed = true;
    if (!is_outdated && !(has_table && is_named) &&
        numbers[SAVED_NAMED_COUNT] != 0) {
        lines->named_separator = (uint8_t)numbers[SAVED_NAMED_SEPARATOR];
        lines->named_columns = numbers[SAVED_NAMED_COUNT];
        result = qres_buffer_put(&lines->named, names.text, names.size);
    } else if (qres_line_unmarked(names).size != 0 && !lines->by_name) {
        result = header_lines_add(lines, names, "");
        lines->above.kept = lines->above.count;
    }
    if (result == QRES_OK && has_table) {
        struct table_start start = {row, separator,
                                    is_named ? 0 : lines->above.count, false};

        result = table_start_begin(lines, &start);
        if (is_named) {
            lines->above.count = lines->above.kept = 0;
        }
    }
    lines->sends_line_protocol =
        (numbers[SAVED_FLAGS] & FLAG_LINE_PROTOCOL) != 0;
    lines->is_established = (numbers[SAVED_FLAGS] & FLAG_ESTABLISHED) != 0;
    lines->sends_pairs = (numbers[SAVED_FLAGS] & FLAG_PAIRS) != 0;
    lines->continues_array = (numbers[SAVED_FLAGS] & FLAG_ARRAY) != 0;
    lines->width = (numbers[SAVED_FLAGS] & FLAG_PADDED) != 0 ? cells : 0;
    if (numbers[SAVED_FLAGS] >> LAYER_SHIFT <= TEXT_LAYER_UTF16BE) {
        lines->input.layer.kind =
            (uint8_t)(numbers[SAVED_FLAGS] >> LAYER_SHIFT);
    }
    return result;
}
