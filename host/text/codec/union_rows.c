/*
 * union_rows.c: checks the rows of a table, and writes them for its union.
 *
 * Module: text/codec. The layout tracker tells rows from repeated header rows,
 * as it does when a single file is compressed.
 */
#include <inttypes.h>

#include "text_csv.h"
#include "fault.h"
#include "number_format.h"
#include "number_text.h"
#include "rewrite.h"
#include "text_codec_private.h"

#define ROWS_AT_ONCE 1024
/* Units are sampled in the first so many rows, and then in one of so many. */
#define SAMPLE_STEP 64

struct qres_union_feed {
    const struct qres_union *table;
    const struct qres_union_layout *layout;
    struct union_rows rows;
    struct fault fault;
    struct cell_array cells; /* of the current row, by column of the union */
    struct qres_buffer source;
    struct qres_buffer out;
    size_t given;  /* bytes of `out` */
    bool is_plain; /* the text is copied */
    bool is_open;  /* its last line has no ending so far */
    bool is_over;
};

/* A row that is too long for the latest header row has all of the columns. */
static uint32_t column_of_cell(const struct union_rows *rows,
                               const struct qres_split_line *line,
                               uint32_t index) {
    const struct u32_array *order = &rows->guard.tracker.order;

    return line->filled <= order->count ? order->items[index] : index;
}

/* ---- decimal marks and units --------------------------------------------- */

static bool has_decimals(struct qres_cell cell, uint8_t mark) {
    struct qres_number number;

    if (cell.size >= 2 && cell.text[0] == '"') {
        cell = (struct qres_cell){cell.text + 1, cell.size - 2};
    }
    return qres_cell_has(cell, mark) &&
           qres_number_scan(&number, cell.text, cell.size, mark) &&
           number.decimals != 0;
}

static void tally_cell(struct union_rows *rows, struct unit_tally *tally,
                       struct qres_cell cell, bool may_have_commas) {
    char text[QRES_SHAPE_CELL_MAX];
    struct qres_number_text point;
    struct qres_number_text comma;
    bool is_point = qres_number_text_read(&point, cell, false, text);
    bool is_comma = qres_number_text_read(&comma, cell, true, text);
    const struct qres_number_text *figure = is_point ? &point : &comma;

    if ((!is_point && !is_comma) || figure->tight) {
        return;
    }
    if (is_point != is_comma && figure->decimals != 0) {
        rows->has_point |= is_point;
        rows->has_comma |= is_comma && may_have_commas;
    }
    if (figure->unit == 0) {
        return;
    }
    if (qres_number_text_same_unit(figure->unit, tally->unit)) {
        tally->same++;
    } else if (++tally->other > tally->same) {
        *tally = (struct unit_tally){tally->other, tally->same, figure->unit};
    }
}

static int survey_row(struct union_rows *rows,
                      const struct qres_split_line *line) {
    struct qres_union_part *part = &rows->part;
    bool is_sample = part->rows < SAMPLE_STEP || part->rows % SAMPLE_STEP == 0;
    /* A comma in the cell of a comma-delimited table may separate thousands. */
    bool seeks_comma = rows->dialect.separator != ',' && !rows->has_comma;

    RETURN_IF_ERROR(
        ARRAY_PAD(&rows->tallies, rows->guard.tracker.columns.names.count));
    for (uint32_t i = 0;
         i < line->filled && (is_sample || seeks_comma || !rows->has_point);
         i++) {
        struct qres_cell cell = qres_split_raw(line, i);

        rows->has_point = rows->has_point || has_decimals(cell, '.');
        rows->has_comma |= seeks_comma && has_decimals(cell, ',');
        if (is_sample) {
            tally_cell(rows,
                       &rows->tallies.items[column_of_cell(rows, line, i)],
                       cell, seeks_comma);
        }
    }
    if (part->rows++ == 0) {
        struct qres_cell row =
            qres_cell_after(line->text, line->spans.items[0].from);

        part->start_size =
            (uint8_t)(row.size < sizeof part->start ? row.size
                                                    : sizeof part->start);
        memcpy(part->start, row.text, part->start_size);
    }
    return QRES_OK;
}

/* ---- joined rows --------------------------------------------------------- */

static int end_joined_row(const struct qres_union *table,
                          struct qres_buffer *out) {
    return qres_buffer_put(out, table->crlf ? "\r\n" : "\n", 1u + table->crlf);
}

int union_put_cell(const struct qres_union *table, size_t position,
                   struct qres_cell cell, struct qres_buffer *out) {
    bool needs_quotes = table->separator != 0 &&
                        qres_cell_has(cell, table->separator) &&
                        cell.text[0] != '"';

    RETURN_IF_ERROR(needs_quotes ? qres_cell_put_quoted(out, cell)
                                 : qres_buffer_put(out, cell.text, cell.size));
    return position + 1 < table->order.count
               ? qres_buffer_put(out, &table->separator, 1)
               : end_joined_row(table, out);
}

static int put_joined_row(struct qres_union_feed *feed,
                          const struct qres_split_line *line) {
    const struct qres_union *table = feed->table;
    const struct u32_array *columns = &feed->layout->columns;
    struct qres_cell *cells = feed->cells.items;

    memset(cells, 0, feed->cells.count * sizeof *cells);
    for (size_t i = 0; i < feed->rows.part.constants.count; i++) {
        cells[i] = feed->rows.part.constants.items[i];
    }
    for (uint32_t i = 0; i < line->filled; i++) {
        uint32_t own = column_of_cell(&feed->rows, line, i);

        if (own < columns->count) {
            cells[columns->items[own]] = qres_split_raw(line, i);
        }
    }
    if (table->source != COLUMN_NONE) {
        cells[table->source] = qres_buffer_view(&feed->source);
    }
    for (size_t i = 0; i < table->order.count; i++) {
        RETURN_IF_ERROR(
            union_put_cell(table, i, cells[table->order.items[i]], &feed->out));
    }
    return QRES_OK;
}

/* Readers skip a comment, so a note or a cut reading is kept but not used. */
static int put_comment_line(struct qres_union_feed *feed,
                            struct qres_cell line) {
    struct qres_buffer comment = {0};
    int result =
        qres_buffer_put(&comment, "# ", qres_cell_byte(line, 0) != '#' ? 2 : 0);

    line = qres_cell_trim(line, "", "\r\n");
    if (result == QRES_OK) {
        result = qres_buffer_put(&comment, line.text, line.size);
    }
    if (result == QRES_OK) {
        result = qres_cell_put_quoted(&feed->out, qres_buffer_view(&comment));
    }
    qres_buffer_free(&comment);
    return result == QRES_OK ? end_joined_row(feed->table, &feed->out) : result;
}

/* ---- lines --------------------------------------------------------------- */

/*
 * A header row that the tracker cannot see: of one column, with a number for a
 * name, or in a file that begins without one. "0,1" may as well be a row.
 */
static bool has_only_names(const struct union_rows *rows,
                           const struct qres_split_line *line, bool *is_same) {
    const struct qres_layout_columns *columns = &rows->guard.tracker.columns;
    bool has_word = false;

    *is_same = line->row.cells == rows->dialect.columns;
    for (uint32_t i = 0; i < line->row.cells; i++) {
        struct qres_cell name = qres_split_cell(line, i);

        if (qres_layout_columns_find(columns, name) == COLUMN_NONE) {
            return false;
        }
        *is_same = *is_same &&
                   qres_cell_same(name, column_union_name(&columns->names, i));
        has_word |= qres_cell_is_word(name);
    }
    return has_word && (*is_same || line->row.cells > 1);
}

bool qres_union_is_filler(const struct qres_dialect *dialect,
                          struct qres_cell line) {
    if (dialect->rewrite_kind == QRES_REWRITE_LAYOUT) {
        return qres_cell_byte(line, 0) == QRES_LAYOUT_HEAD;
    }
    return qres_extra_classify(dialect, line) == QRES_EXTRA_RULE ||
           qres_preamble_has_line(dialect, line, false);
}

/* An extra or header line that is not names, units or part of the first. */
static bool is_new_note(const struct union_rows *rows) {
    const struct qres_layout_tracker *tracker = &rows->guard.tracker;
    struct qres_cell text = rows->guard.tracked;

    return !qres_union_is_filler(&rows->dialect, text) &&
           !qres_cell_same(text, qres_buffer_view(&tracker->names)) &&
           !(tracker->columns.has_units &&
             qres_cell_same(text, qres_buffer_view(&tracker->units)) &&
             qres_line_count_if(qres_line_at(text, 0), rows->dialect.separator,
                                qres_cell_describes_column) != 0);
}

/* A header that had to stay among the rows stays only once. */
static bool repeats_kept_head(struct union_rows *rows,
                              const struct qres_split_line *line) {
    struct qres_cell head = qres_buffer_view(&rows->kept_head);
    struct qres_cell text;
    size_t at = rows->repeated_size;
    size_t start;

    if (head.size == 0 || line->row.cells == 0 ||
        rows->guard.offset < rows->part.kept_head_end) {
        return false;
    }
    start = line->spans.items[0].from;
    text = qres_text_next_line(line->text, &start);
    if (at >= head.size ||
        !qres_cell_same(text, qres_text_next_line(head, &at))) {
        at = 0;
        at = qres_cell_same(text, qres_text_next_line(head, &at)) ? at : 0;
    }
    rows->repeated_size = at;
    return at != 0;
}

static int visit_joined_line(void *context, enum qres_tracked_kind kind,
                             const struct qres_split_line *line) {
    struct union_rows *rows = context;
    struct qres_union_part *part = &rows->part;
    const struct qres_dialect *dialect = &rows->dialect;
    uint32_t width = dialect->header ? rows->guard.tracker.columns.names.count
                                     : dialect->columns;
    uint64_t offset = rows->guard.offset;
    bool is_extra = kind == QRES_TRACKED_EXTRA && width > 1;
    bool is_same = false;

    rows->guard.tracker.expects_units = false;
    /* Only earlier rows can show that a short last one is incomplete. */
    part->is_truncated = dialect->header && rows->guard.is_truncated &&
                         (rows->has_full_row || rows->guard.next > 2);
    part->drops_notes |= kind == QRES_TRACKED_HEAD && is_new_note(rows);
    part->is_truncated |=
        is_extra && qres_extra_classify(dialect, rows->guard.tracked) ==
                        QRES_EXTRA_UNFINISHED;
    if (rows->feed != NULL &&
        (part->is_truncated || (is_extra && is_new_note(rows)))) {
        return put_comment_line(rows->feed, rows->guard.tracked);
    }
    if (kind == QRES_TRACKED_HEAD || part->is_truncated ||
        repeats_kept_head(rows, line) || is_extra) {
        part->is_clean = false;
        return QRES_OK;
    }
    if (line->row.cells == 0) {
        return fault_at(rows->fault, QRES_E_DATA, offset,
                        "row %" PRIu64 " has an unclosed quote or text after a "
                        "closing quote; correct the row",
                        part->rows + 1);
    }
    if (line->filled > width) {
        return fault_at(
            rows->fault, QRES_E_DATA, offset,
            "row %" PRIu64
            " has %u cells, but the table has %u columns; correct the row",
            part->rows + 1, (unsigned)line->row.cells, (unsigned)width);
    }
    if (kind == QRES_TRACKED_UNMATCHED ||
        (!part->has_only_rows && has_only_names(rows, line, &is_same))) {
        part->is_clean = false;
        return is_same ? QRES_OK
                       : fault_at(rows->fault, QRES_E_DATA, offset,
                                  "a different header row follows row %" PRIu64
                                  "; split the file there",
                                  part->rows);
    }
    rows->has_full_row |= line->row.cells >= dialect->columns;
    rows->is_wider |= line->filled > dialect->columns;
    part->is_clean &=
        line->row.cells == dialect->columns &&
        line->row.ending != (dialect->crlf ? QRES_ENDING_LF : QRES_ENDING_CRLF);
    return rows->feed != NULL ? put_joined_row(rows->feed, line)
                              : survey_row(rows, line);
}

static int begin_union_rows(struct union_rows *rows,
                            const struct qres_dialect *dialect,
                            bool tracks_headers) {
    size_t from = rows->part.head_size;
    size_t end = rows->part.kept_head_end;

    rows->dialect = *dialect;
    RETURN_IF_ERROR(qres_layout_guard_open(&rows->guard, &rows->dialect));
    rows->dialect.header = tracks_headers;
    /* A units row that the first table lacks is left among the rows. */
    rows->guard.tracker.expects_units = rows->part.has_known_names;
    rows->guard.tracker.has_only_rows = rows->part.has_only_rows;
    rows->guard.visit = visit_joined_line;
    rows->guard.context = rows;
    rows->reader.refuses_long_rows = true;
    rows->guard.offset = rows->part.head_size;
    RETURN_IF_ERROR(qres_layout_rows_begin(&rows->reader, from));
    return end > from && end <= from + QRES_TABLE_HEAD_MAX &&
                   end <= rows->reader.text.size
               ? qres_buffer_put(&rows->kept_head,
                                 rows->reader.text.data + from, end - from)
               : QRES_OK;
}

static int visit_next_rows(struct union_rows *rows) {
    int result =
        qres_row_reader_group(&rows->reader, &rows->dialect, ROWS_AT_ONCE);

    if (result == QRES_E_LIMIT && rows->reader.is_inside) {
        return fault_set(rows->fault, QRES_E_DATA, QRES_LONG_ROW_REASON,
                         rows->part.rows + rows->reader.rows + 1);
    }
    RETURN_IF_ERROR(result);
    return qres_layout_guard_check(&rows->guard, &rows->reader);
}

int union_rows_check(struct union_rows *rows,
                     const struct qres_dialect *dialect, bool has_header) {
    rows->part.is_clean = true;
    RETURN_IF_ERROR(begin_union_rows(rows, dialect,
                                     has_header && dialect->separator != 0 &&
                                         !rows->part.has_only_rows));
    do {
        RETURN_IF_ERROR(visit_next_rows(rows));
    } while (rows->reader.rows != 0);
    return QRES_OK;
}

void union_rows_free(struct union_rows *rows) {
    qres_row_reader_free(&rows->reader);
    qres_layout_guard_close(&rows->guard);
    ARRAY_FREE(&rows->tallies);
    qres_buffer_free(&rows->kept_head);
}

/* ---- the feed ------------------------------------------------------------ */

static int begin_feed(struct qres_union_feed *feed, struct qres_cell source) {
    const struct qres_union *table = feed->table;
    const struct qres_union_layout *layout =
        &table->layouts.items[feed->rows.part.layout];
    bool varies = layout->first.header;

    feed->layout = layout;
    feed->is_plain = feed->rows.part.is_clean && union_is_plain(table, layout);
    RETURN_IF_ERROR(ARRAY_PAD(&feed->cells, table->columns.count));
    RETURN_IF_ERROR(
        qres_cell_has(source, '"') || qres_cell_has(source, '\r') ||
                qres_cell_has(source, '\n')
            ? qres_cell_put_quoted(&feed->source, source)
            : qres_buffer_put(&feed->source, source.text, source.size));
    return begin_union_rows(&feed->rows,
                            varies ? &layout->first : &layout->dialect, varies);
}

int qres_union_feed_open(struct qres_union_feed **feed,
                         const struct qres_union *table,
                         const struct qres_union_part *part,
                         struct qres_cell source, qres_table_read *read,
                         void *context) {
    struct qres_union_feed *made = calloc(1, sizeof *made);

    *feed = made;
    if (made == NULL) {
        return QRES_E_MEMORY;
    }
    made->table = table;
    made->rows =
        (struct union_rows){.reader = {.read = read, .context = context},
                            .part = *part,
                            .fault = &made->fault,
                            .feed = made};
    made->is_over = part->is_empty;
    return part->is_empty ? QRES_OK : begin_feed(made, source);
}

int qres_union_feed_read(struct qres_union_feed *feed, uint8_t *out,
                         size_t size, size_t *got) {
    struct qres_row_reader *reader = &feed->rows.reader;

    if (feed->is_plain && !feed->is_over) {
        *got = qres_buffer_drain(&reader->text, &reader->used, out, size);
        RETURN_IF_ERROR(*got == 0 && !reader->ended
                            ? reader->read(reader->context, out, size, got)
                            : QRES_OK);
        if (*got != 0) {
            feed->is_open = out[*got - 1] != '\n';
            return QRES_OK;
        }
        feed->is_over = true;
        RETURN_IF_ERROR(feed->is_open ? end_joined_row(feed->table, &feed->out)
                                      : QRES_OK);
    }
    while (feed->given == feed->out.size && !feed->is_over) {
        feed->given = feed->out.size = 0;
        RETURN_IF_ERROR(visit_next_rows(&feed->rows));
        feed->is_over = reader->rows == 0;
    }
    *got = qres_buffer_drain(&feed->out, &feed->given, out, size);
    return QRES_OK;
}

void qres_union_feed_close(struct qres_union_feed *feed) {
    if (feed != NULL) {
        union_rows_free(&feed->rows);
        ARRAY_FREE(&feed->cells);
        qres_buffer_free(&feed->source);
        qres_buffer_free(&feed->out);
        free(feed);
    }
}
