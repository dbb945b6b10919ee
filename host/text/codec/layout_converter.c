/*
 * layout_converter.c: puts the cells of each row under the names of a union.
 *
 * Module: text/codec. Spec: spec/table.md 8.4.
 */
#include "text_codec_private.h"

#include <string.h>

#include "fault.h"
#include "table_layout.h"
#include "text_csv.h"

#define GROUP_ROWS 256
/* Escaping triples a text at most, and a stored line has at most 1 MiB. */
#define PIECE_SIZE ((size_t)1 << 17)

static uint8_t separator_of(const struct qres_layout_converter *converter) {
    return converter->tracker.columns.dialect->separator;
}

/* ---- lines that are not rows ----------------------------------------- */

static int put_marked(struct qres_layout_converter *converter, uint8_t mark,
                      struct qres_cell text, bool has_ending) {
    RETURN_IF_ERROR(qres_buffer_put(&converter->out, &mark, 1));
    RETURN_IF_ERROR(qres_layout_put_escaped(&converter->out, text,
                                            separator_of(converter)));
    return qres_buffer_put(&converter->out, "\n", has_ending);
}

static int put_verbatim(struct qres_layout_converter *converter, uint8_t mark,
                        struct qres_cell text) {
    const struct qres_row_reader *rows = &converter->rows;
    bool has_ending = text.text[text.size - 1] == '\n';
    int result = QRES_OK;

    while (result == QRES_OK && text.size > PIECE_SIZE) {
        result = put_marked(converter, QRES_LAYOUT_PIECE,
                            (struct qres_cell){text.text, PIECE_SIZE}, true);
        text =
            (struct qres_cell){text.text + PIECE_SIZE, text.size - PIECE_SIZE};
    }
    if (result != QRES_OK) {
        return result;
    }
    text.size -= has_ending;
    /* Appending to a last line without an ending adds one. */
    return has_ending || (rows->ended && rows->used == rows->text.size &&
                          converter->is_last_line)
               ? put_marked(converter, mark, text, has_ending)
               : put_marked(converter, QRES_LAYOUT_PIECE, text, true);
}

/* Stores the waiting header lines on their own, because no row takes them. */
static int flush_before(struct qres_layout_converter *converter) {
    struct qres_cell text = {converter->before.data, converter->before.size};

    converter->before.size = 0;
    return text.size != 0 ? put_verbatim(converter, QRES_LAYOUT_HEAD, text)
                          : QRES_OK;
}

static int put_malformed(struct qres_layout_converter *converter,
                         struct qres_cell text) {
    RETURN_IF_ERROR(flush_before(converter));
    return put_verbatim(converter, QRES_LAYOUT_MALFORMED, text);
}

static int keep_before(struct qres_layout_converter *converter,
                       struct qres_cell text) {
    if (converter->before.size + text.size > PIECE_SIZE) {
        RETURN_IF_ERROR(flush_before(converter));
    }
    return qres_buffer_put(&converter->before, text.text, text.size);
}

/* ---- rows ------------------------------------------------------------ */

static int prepare_order(struct qres_layout_converter *converter) {
    const struct qres_layout_tracker *tracker = &converter->tracker;
    const uint32_t *order = tracker->order.items;
    uint32_t *places;

    converter->runs_header = tracker->headers + 1;
    converter->runs.size = 0;
    RETURN_IF_ERROR(
        ARRAY_RESIZE(&converter->places, tracker->columns.names.count));
    places = converter->places.items;
    memset(places, 0xff, converter->places.count * sizeof *places);
    for (uint32_t i = 0; i < tracker->order.count; i++) {
        places[order[i]] = i;
    }
    return qres_layout_put_order(&converter->runs, &tracker->order);
}

static int put_cells(struct qres_layout_converter *converter) {
    const struct qres_split_line *line = &converter->tracker.line;
    const struct qres_span *spans = line->spans.items;
    const uint32_t *places = converter->places.items;
    uint32_t count = converter->tracker.columns.names.count;
    struct qres_buffer *out = &converter->out;
    size_t at = out->size;
    int result = qres_buffer_put(out, NULL, line->text.size + count);

    for (uint32_t i = 0; result == QRES_OK && i < count; i++) {
        if (places[i] < line->row.cells) {
            struct qres_span span = spans[places[i]];

            memcpy(out->data + at, line->text.text + span.from, span.size);
            at += span.size;
        }
        out->data[at++] = separator_of(converter);
    }
    out->size = at;
    return result;
}

static int put_layout(struct qres_layout_converter *converter) {
    struct qres_buffer *out = &converter->out;
    struct qres_cell before = {converter->before.data, converter->before.size};

    RETURN_IF_ERROR(
        qres_layout_put_number(out, converter->tracker.line.row.cells));
    RETURN_IF_ERROR(
        qres_buffer_put(out, converter->runs.data, converter->runs.size));
    if (before.size != 0) {
        RETURN_IF_ERROR(qres_buffer_put(out, ":", 1));
    }
    return qres_layout_put_escaped(out, before, separator_of(converter));
}

static int put_row(struct qres_layout_converter *converter,
                   struct qres_cell text) {
    size_t ending = converter->tracker.line.row.ending; /* also its size */
    size_t start = converter->out.size;

    if (converter->runs_header != converter->tracker.headers + 1) {
        RETURN_IF_ERROR(prepare_order(converter));
    }
    RETURN_IF_ERROR(put_cells(converter));
    RETURN_IF_ERROR(put_layout(converter));
    if (converter->out.size - start + 2 >= QRES_TABLE_LINE_MAX) {
        converter->out.size = start;
        return put_malformed(converter, text);
    }
    converter->before.size = 0;
    converter->row_count++;
    return qres_buffer_put(&converter->out, text.text + text.size - ending,
                           ending);
}

/* An appended header is kept only if the restored text needs it. */
static bool is_dropped(struct qres_layout_converter *converter,
                       enum qres_tracked_kind kind) {
    const struct u32_array *order = &converter->tracker.order;

    converter->may_drop = converter->may_drop && kind == QRES_TRACKED_HEAD &&
                          order->count == converter->initial.count &&
                          memcmp(order->items, converter->initial.items,
                                 order->count * sizeof *order->items) == 0;
    return converter->may_drop;
}

static int take_line(void *context, enum qres_tracked_kind kind,
                     struct qres_cell text) {
    struct qres_layout_converter *converter = context;

    if (is_dropped(converter, kind)) {
        return QRES_OK;
    }
    if (kind == QRES_TRACKED_ROW) {
        return put_row(converter, text);
    }
    if (kind == QRES_TRACKED_HEAD || kind == QRES_TRACKED_EXTRA) {
        return keep_before(converter, text);
    }
    converter->malformed += kind == QRES_TRACKED_MALFORMED;
    converter->unmatched += kind == QRES_TRACKED_UNMATCHED;
    return put_malformed(converter, text);
}

/* ---- the stream ------------------------------------------------------ */

static int begin(struct qres_layout_converter *converter,
                 struct qres_cell sample, const struct u32_array *order) {
    struct qres_layout_tracker *tracker = &converter->tracker;
    int result = qres_layout_columns_sample(&tracker->columns, sample);

    tracker->report = take_line;
    tracker->context = converter;
    return result == QRES_OK ? qres_layout_tracker_begin(tracker, order)
                             : result;
}

int qres_layout_converter_open(struct qres_layout_converter *converter,
                               const struct qres_layout_columns *columns,
                               const struct qres_buffer *head) {
    struct qres_row_reader *rows = &converter->rows;

    RETURN_IF_ERROR(qres_layout_rows_begin(rows, columns->dialect->head.size));
    RETURN_IF_ERROR(
        qres_layout_columns_copy(&converter->tracker.columns, columns));
    if (head != NULL) {
        RETURN_IF_ERROR(
            qres_buffer_put(&converter->out, head->data, head->size));
    }
    return begin(converter,
                 qres_cell_after(qres_buffer_view(&rows->text), rows->used),
                 NULL);
}

/* Parses the layout of the last row; its order stays empty if there is none. */
static int find_last_layout(const struct qres_dialect *stored,
                            struct qres_cell last,
                            struct qres_row_layout *layout,
                            bool *is_last_line) {
    size_t end = last.size;
    size_t from = end;

    while (from != 0 && last.text[from - 1] != stored->separator) {
        from--;
    }
    for (end = from;
         end < last.size && last.text[end] != '\r' && last.text[end] != '\n';
         end++) {
    }
    *is_last_line = last.size - end <= 2;
    return from != 0
               ? qres_layout_parse(
                     layout, (struct qres_cell){last.text + from, end - from},
                     stored->columns - 1)
               : QRES_OK;
}

int qres_layout_converter_resume(struct qres_layout_converter *converter,
                                 const struct qres_dialect *stored,
                                 struct qres_cell last, size_t skip) {
    struct qres_row_layout layout = {0};
    int result = qres_layout_rows_begin(&converter->rows, skip);

    if (result == QRES_OK) {
        result = qres_layout_columns_open(&converter->tracker.columns, stored,
                                          stored->columns - 1);
    }
    if (result == QRES_OK) {
        result = find_last_layout(stored, last, &layout, &converter->may_drop);
    }
    converter->initial = layout.order;
    /* The first line of `last` may be incomplete. */
    if (qres_lines_skip(last, 1) < last.size) {
        last = qres_cell_after(last, qres_lines_skip(last, 1));
    }
    return result == QRES_OK
               ? begin(converter, last,
                       layout.order.count != 0 ? &converter->initial : NULL)
               : result;
}

static int convert_group(struct qres_layout_converter *converter) {
    struct qres_layout_tracker *tracker = &converter->tracker;
    const struct qres_dialect *dialect = tracker->columns.dialect;
    struct qres_row_reader *rows = &converter->rows;
    int result = qres_row_reader_group(rows, dialect, GROUP_ROWS);

    for (uint32_t i = 0; result == QRES_OK && i < rows->rows; i++) {
        converter->is_last_line = i + 1 == rows->rows;
        result = qres_layout_track_row(tracker, rows, dialect->columns, i);
    }
    if (result != QRES_OK || rows->rows != 0) {
        return result;
    }
    converter->is_ended = true;
    result = qres_layout_tracker_end(tracker);
    return result == QRES_OK ? flush_before(converter) : result;
}

int qres_layout_converter_read(void *context, uint8_t *out, size_t size,
                               size_t *got) {
    struct qres_layout_converter *converter = context;
    int result = QRES_OK;

    while (result == QRES_OK && converter->used == converter->out.size &&
           !converter->is_ended) {
        converter->out.size = 0;
        converter->used = 0;
        result = convert_group(converter);
    }
    *got = qres_buffer_drain(&converter->out, &converter->used, out, size);
    return result;
}

void qres_layout_converter_close(struct qres_layout_converter *converter) {
    qres_row_reader_free(&converter->rows);
    qres_layout_tracker_free(&converter->tracker);
    ARRAY_FREE(&converter->initial);
    qres_buffer_free(&converter->before);
    qres_buffer_free(&converter->runs);
    ARRAY_FREE(&converter->places);
    qres_buffer_free(&converter->out);
    memset(converter, 0, sizeof *converter);
}
