/*
 * lines.c: passes each line to the parser for its kind, and emits rows.
 *
 * Module: protocol/ingest.
 */
#include <string.h>

#include "base_json.h"
#include "lines.h"
#include "protocol_ingest_private.h"

#define COMPARED_NAMES_MAX 32 /* enough to tell tables apart */

int lines_keep_text(struct lines *lines, struct qres_cell line,
                    const char *time) {
    lines->texts += lines->by_name;
    lines->row.size = 0;
    RETURN_IF_ERROR(csv_output_plain(&lines->row, time));
    RETURN_IF_ERROR(csv_output_next(&lines->row, false, csv_output_cell, line));
    return lines->put(lines->context, true, qres_cell_of("time,line"),
                      qres_buffer_view(&lines->row));
}

int lines_refuse(struct lines *lines, struct qres_cell line, const char *time) {
    if (lines->reject != NULL) {
        lines->reject(lines->context, lines->refusal.reason);
    }
    lines->refusal.result = QRES_OK;
    return lines_keep_text(lines, line, time);
}

void lines_notify_once(struct lines *lines, enum lines_notice notice,
                       const char *message) {
    if (lines->notify != NULL && (lines->notified >> notice & 1u) == 0) {
        lines->notified |= 1u << notice;
        lines->notify(lines->context, message);
    }
}

/* Lines of CSV, each with a timestamp column and other columns or fields. */
static struct qres_cell stored_heads(const struct lines *lines) {
    return lines->recall != NULL ? lines->recall(lines->context)
                                 : qres_buffer_view(&lines->stored_heads);
}

/*
 * The last file may have another table, or only rows with damaged timestamps,
 * which are stored under their day of arrival.
 */
struct qres_cell lines_stored_names(const struct lines *lines) {
    const struct cell_array *names = &lines->order.cells;
    struct qres_cell heads = stored_heads(lines);
    struct qres_cell best = qres_cell_of("");
    size_t best_score = 0;

    for (size_t at = 0; at < heads.size;) {
        struct qres_cell head = qres_line_next(heads, &at);
        struct qres_cell rest = head;
        struct qres_cell time = head;
        size_t score;

        (void)qres_row_next_cell(&rest, ',', &time);
        score = time.size != 0 && !lines_is_time_column(time);
        for (size_t i = !lines->leads_with_time;
             i < names->count && i < COMPARED_NAMES_MAX; i++) {
            score += lines_names_include(head, names->items[i]) ? 2 : 0;
        }
        if (score >= best_score) {
            best = head;
            best_score = score;
        }
    }
    return best;
}

bool lines_names_include(struct qres_cell names, struct qres_cell name) {
    struct qres_cell each;

    name = qres_cell_bare(name);
    while (names.size != 0 && qres_line_next_bare(&names, ',', &each)) {
        if (qres_cell_same(each, name)) {
            return true;
        }
    }
    return false;
}

int lines_put_tick(struct lines *lines) {
    int result;

    if (!tick_is_begun(&lines->tick)) {
        return QRES_OK;
    }
    result = tick_end(&lines->tick, &lines->head, &lines->row);
    lines->columns = lines->tick.columns.count;
    return result != QRES_OK ? result
                             : lines->put(lines->context, false,
                                          qres_buffer_view(&lines->head),
                                          qres_buffer_view(&lines->row));
}

int lines_end_row(struct lines *lines) {
    return lines->by_name ? by_name_end_row(lines) : lines_put_tick(lines);
}

uint64_t lines_waiting(const struct lines *lines) {
    const struct header_lines *above = &lines->above;

    for (size_t i = 0; i < lines->odd.count; i++) {
        if (!lines->odd.line[i].is_kept) {
            return lines_size_since(lines, lines->odd.line[i].offset);
        }
    }
    if (above->kept < above->count) {
        return lines_size_since(lines, above->line[above->kept].offset);
    }
    if (lines->preamble.lines.count != 0) {
        return lines_size_since(lines, lines->preamble.lines.items[0].offset);
    }
    return lines_size_since(
        lines, lines->gathered.names.count != 0
                   ? lines->row_at
                   : lines->read - line_input_size(
                                       lines, qres_buffer_view(&lines->begun)));
}

/* ---- lines --------------------------------------------------------------- */

struct qres_cell lines_trim(struct qres_cell text) {
    return qres_cell_trim(text, " \t", " \t");
}

/* Pairs after other words may as well be a message between a table's rows. */
static bool read_pairs(struct lines *lines, struct qres_cell line) {
    struct pairs_options options = {
        .numeric = qres_buffer_view(&lines->stored_numeric),
        .allows_words = memchr(line.text, '=', line.size) != NULL &&
                        !lines->is_established &&
                        !delimited_claims(lines, line)};

    return pairs_read(&lines->pairs, line, &options);
}

/* Keeps a line that is certainly neither a row nor a header. */
static int take_text(struct lines *lines, struct qres_cell line,
                     const char *time) {
    int result = header_lines_flush(lines, true, time);

    if (result == QRES_OK) {
        result = odd_lines_finish(lines);
    }
    return result == QRES_OK ? lines_keep_text(lines, line, time) : result;
}

int lines_parse(struct lines *lines, struct qres_cell line, const char *time) {
    /* A leading CR is that of an LF CR ending. */
    struct qres_cell marked = qres_cell_trim(line, "\r", "\r \t");
    struct qres_cell plain = qres_line_unmarked(marked);
    bool is_fragment = lines->is_fragment;
    bool is_taken;
    int result;

    lines->is_fragment = false;
    if (plain.size == 0) {
        return QRES_OK;
    }
    if (lines->put_raw != NULL) {
        lines->put_raw(lines->context, plain);
        return QRES_OK;
    }
    if (is_fragment || json_extent_is_fragment(plain)) {
        return take_text(lines, marked, time);
    }
    result = series_lines_take(lines, plain, time, &is_taken);
    if (result != QRES_OK || is_taken) {
        return result;
    }
    if (plain.size > 1 && plain.text[0] == '[' &&
        memchr(plain.text, '\n', plain.size) != NULL &&
        json_extent_add(&(struct json_extent){0}, plain) != JSON_BROKEN) {
        return take_text(lines, marked, time); /* an array without objects */
    }
    if (lines->by_name) {
        return by_name_take(lines, plain, time);
    }
    if (read_pairs(lines, plain)) {
        return named_rows_take_pairs(lines, plain, time);
    }
    if (lines->sends_line_protocol || json_begins(plain, "{\"")) {
        return take_text(lines, marked, time);
    }
    return delimited_take(lines, marked, line.text + line.size, time);
}

static int end_input(struct lines *lines, bool is_final, const char *time) {
    int result = line_input_release(lines, time);

    lines->input.has_begun = false;
    if (result == QRES_OK) {
        result = line_framing_end(lines, time);
    }
    if (result == QRES_OK) {
        result = is_final ? lines_preamble_release(lines)
                          : lines_preamble_end_message(lines);
    }
    if (result == QRES_OK) {
        result = delimited_release(lines, true);
    }
    if (result == QRES_OK) {
        result = odd_lines_put_lone_row(lines);
    }
    /* Bytes of a file that has ended cannot wait to be read again. */
    return result == QRES_OK && lines->come_again
               ? header_lines_flush(lines, true, time)
               : result;
}

int lines_end_input(struct lines *lines, const char *time) {
    return end_input(lines, false, time);
}

int lines_end_file(struct lines *lines, const char *time) {
    int result = lines_size_since(lines, 0) != 0 ? end_input(lines, true, time)
                                                 : QRES_OK;

    if (result == QRES_OK) {
        result = odd_lines_finish(lines);
    }
    lines->sends_line_protocol = false;
    lines->sends_pairs = false;
    lines->is_established = false;
    lines->width = 0;
    return result == QRES_OK ? lines_end_row(lines) : result;
}

int lines_settle(struct lines *lines, bool is_end, const char *time) {
    int result =
        is_end ? end_input(lines, true, time) : line_input_tick(lines, time);

    if (result == QRES_OK && !is_end) {
        result = line_framing_tick(lines, time);
    }
    if (result == QRES_OK) {
        result = lines_preamble_tick(lines);
    }
    if (result == QRES_OK && !lines->come_again) {
        if (is_end || lines->gathered.is_old) {
            result = lines_end_row(lines);
        }
        lines->gathered.is_old = lines->gathered.names.count != 0;
    }
    if (result == QRES_OK) {
        result = header_lines_flush(lines, is_end || lines->above.is_old, time);
        lines->above.is_old = lines->above.is_held;
    }
    if (result == QRES_OK && (is_end || !lines->come_again)) {
        result = is_end ? odd_lines_finish(lines) : odd_lines_tick(lines);
    }
    return result;
}

void lines_free(struct lines *lines) {
    for (size_t i = 0; i < HEADER_LINES_MAX; i++) {
        qres_buffer_free(&lines->above.line[i].text);
    }
    for (size_t i = 0; i < ODD_LINES_MAX; i++) {
        qres_buffer_free(&lines->odd.line[i].text);
    }
    qres_buffer_free(&lines->input.held);
    qres_buffer_free(&lines->begun);
    qres_buffer_free(&lines->padded);
    qres_buffer_free(&lines->dated);
    table_numbers_free(lines);
    lines_preamble_free(&lines->preamble);
    qres_buffer_free(&lines->named);
    qres_buffer_free(&lines->sample);
    qres_buffer_free(&lines->early_rows);
    qres_buffer_free(&lines->stored);
    qres_buffer_free(&lines->stored_heads);
    qres_buffer_free(&lines->stored_numeric);
    qres_buffer_free(&lines->head);
    qres_buffer_free(&lines->row);
    qres_buffer_free(&lines->last_row);
    qres_buffer_free(&lines->pairs.names);
    qres_buffer_free(&lines->pairs.values);
    qres_buffer_free(&lines->gathered.time);
    qres_buffer_free(&lines->gathered.text);
    name_table_free(&lines->gathered.names);
    name_table_free(&lines->sets.headers);
    column_order_free(&lines->order);
    line_protocol_free(&lines->protocol);
    message_parser_free(&lines->messages);
    qres_buffer_free(&lines->time_key);
    tick_free(&lines->tick);
}
