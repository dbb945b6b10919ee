/*
 * layout_guard.c: notices repeated header rows and short rows in row groups.
 *
 * Module: text/codec.
 */
#include "fault.h"
#include "table_layout.h"
#include "text_codec_private.h"

#include <string.h>

#define SCAN_ROWS 256

static struct qres_span *spans_of(const struct qres_row_reader *group,
                                  uint32_t columns, uint32_t row) {
    return group->spans.items + (size_t)row * columns;
}

static struct qres_span extent_of(const struct qres_row_reader *group,
                                  uint32_t columns, uint32_t row) {
    uint32_t from = spans_of(group, columns, row)->from;
    uint32_t end = row + 1 < group->rows
                       ? spans_of(group, columns, row + 1)->from
                       : (uint32_t)group->used;

    return (struct qres_span){from, end - from};
}

int qres_layout_track_row(struct qres_layout_tracker *tracker,
                          const struct qres_row_reader *group, uint32_t columns,
                          uint32_t row) {
    struct qres_span extent = extent_of(group, columns, row);
    struct qres_cell text = {group->text.data + extent.from, extent.size};

    /* The first appended row may begin with the previous row's ending. */
    if (text.size > 2 && (text.text[0] == '\n' ||
                          (text.text[0] == '\r' && text.text[1] == '\n'))) {
        size_t lead = text.text[0] == '\n' ? 1 : 2;

        text = (struct qres_cell){text.text + lead, text.size - lead};
    }
    return qres_layout_tracker_put(tracker, text,
                                   group->ended && extent.from + extent.size ==
                                                       group->text.size);
}

int qres_layout_rows_begin(struct qres_row_reader *rows, size_t skip) {
    int result = qres_row_reader_fill(rows, skip + QRES_TABLE_HEAD_MAX);

    rows->most = QRES_ROW_READER_MOST;
    rows->used = skip < rows->text.size ? skip : rows->text.size;
    return result;
}

static void mark_malformed(struct qres_layout_guard *guard, uint32_t row) {
    struct qres_row_reader *group = guard->group;
    uint32_t columns = guard->tracker.columns.dialect->columns;
    struct qres_span extent = extent_of(group, columns, row);
    struct qres_span *spans = spans_of(group, columns, row);

    memset(spans, 0, columns * sizeof *spans);
    spans[0] = extent;
    group->odd.data[row] = 1;
    group->open = group->open && row + 1 != group->rows;
}

static int take_line(void *context, enum qres_tracked_kind kind,
                     struct qres_cell text) {
    struct qres_layout_guard *guard = context;
    const struct qres_layout_tracker *tracker = &guard->tracker;
    const struct qres_dialect *dialect = tracker->columns.dialect;
    const struct qres_row *cut = &tracker->line.row;
    uint64_t row = guard->next++;
    bool is_misplaced = kind != QRES_TRACKED_HEAD &&
                        kind != QRES_TRACKED_EXTRA &&
                        !qres_layout_tracker_is_in_order(tracker);

    if (kind == QRES_TRACKED_ROW && qres_layout_is_summary(guard, row, text)) {
        kind = QRES_TRACKED_EXTRA;
    }
    guard->ragged += kind == QRES_TRACKED_ROW && !is_misplaced &&
                     cut->cells != dialect->columns;
    guard->malformed += kind == QRES_TRACKED_MALFORMED && !is_misplaced &&
                        !qres_line_is_extra(dialect, text);
    guard->is_truncated = kind == QRES_TRACKED_MALFORMED &&
                          cut->ending == QRES_ENDING_NONE && cut->cells != 0 &&
                          cut->cells < tracker->order.count;
    guard->differs |=
        kind == QRES_TRACKED_HEAD || is_misplaced || guard->ragged != 0;
    if (is_misplaced) {
        guard->first_misplaced =
            guard->misplaced++ == 0 ? row + 1 : guard->first_misplaced;
        guard->is_exposed |= dialect->crlf && text.size > 1 &&
                             text.text[text.size - 1] == '\n' &&
                             text.text[text.size - 2] != '\r';
    }
    if ((kind == QRES_TRACKED_HEAD || kind == QRES_TRACKED_EXTRA ||
         is_misplaced) &&
        row >= guard->group_start) {
        mark_malformed(guard, (uint32_t)(row - guard->group_start));
    }
    if (guard->visit != NULL) {
        guard->tracked = text;
        RETURN_IF_ERROR(guard->visit(guard->context, kind, &tracker->line));
    }
    guard->offset += text.size;
    return QRES_OK;
}

int qres_layout_guard_open(struct qres_layout_guard *guard,
                           const struct qres_dialect *dialect) {
    guard->tracker.report = take_line;
    guard->tracker.context = guard;
    return qres_layout_columns_open(&guard->tracker.columns, dialect, 0);
}

/* A name such as 10m_wind has letters where a timestamp has none. */
static inline bool is_plain_value(struct qres_cell key) {
    if (key.size > 10 && key.text[key.size - 1] == 'M' &&
        key.text[key.size - 6] == ':') {
        key.size -= strlen(" AM");
    }
    return key.size != 0 &&
           is_ascii_digit(key.text[key.size > 18 ? 18 : key.size - 1]) &&
           is_ascii_digit(
               key.text[(key.text[0] == '"') | (key.text[0] == '-')]) &&
           (key.size < 4 || key.text[3] < 'A');
}

/* The first row from `row` on that is not plainly a data row. */
static uint32_t skip_data(const struct qres_layout_guard *guard, uint32_t row) {
    const struct qres_layout_tracker *tracker = &guard->tracker;
    const struct qres_row_reader *group = guard->group;
    uint32_t columns = tracker->columns.dialect->columns;
    bool has_values = tracker->columns.has_values;
    const struct qres_span *spans = group->spans.items;
    const uint8_t *text = group->text.data;
    uint32_t end = group->rows;
    const uint8_t *odd = group->odd.data;

    if (group->ended && group->used == group->text.size) {
        end -= end < QRES_FOOTER_ROWS ? end : QRES_FOOTER_ROWS;
    }
    if (tracker->held.size != 0 || tracker->names.size != 0 ||
        tracker->key >= columns ||
        (guard->visit != NULL && guard->differs &&
         tracker->order.count != columns) ||
        (tracker->headers != 0 && !qres_layout_tracker_is_in_order(tracker))) {
        return row;
    }
    for (size_t at = (size_t)row * columns + tracker->key;
         row < end && odd[row] == 0; row++, at += columns) {
        struct qres_cell key = {text + spans[at].from, spans[at].size};

        if (!(has_values && is_plain_value(key)) &&
            !qres_layout_tracker_is_data(tracker, key)) {
            break;
        }
    }
    return row;
}

/* The row reader has split this row, but its last cell may end in CR. */
static int visit_data_row(struct qres_layout_guard *guard, uint32_t row) {
    uint32_t columns = guard->tracker.columns.dialect->columns;
    struct qres_span *spans = spans_of(guard->group, columns, row);
    struct qres_span extent = extent_of(guard->group, columns, row);
    uint32_t end = extent.from + extent.size;
    struct qres_split_line line = {.text = {guard->group->text.data, end},
                                   .row.cells = columns,
                                   .filled = columns,
                                   .spans.items = spans};

    if (line.text.text[end - 1] == '\n') {
        line.row.ending = qres_cell_byte(line.text, end - 2) == '\r'
                              ? QRES_ENDING_CRLF
                              : QRES_ENDING_LF;
    }
    spans[columns - 1].size = end - line.row.ending - spans[columns - 1].from;
    RETURN_IF_ERROR(guard->visit(guard->context, QRES_TRACKED_ROW, &line));
    guard->offset += extent.size;
    return QRES_OK;
}

int qres_layout_guard_check(struct qres_layout_guard *guard,
                            struct qres_row_reader *group) {
    struct qres_layout_tracker *tracker = &guard->tracker;
    uint32_t columns = tracker->columns.dialect->columns;
    int result = QRES_OK;

    guard->group = group;
    if (!guard->is_sampled && group->text.size != 0) {
        guard->is_sampled = true;
        result = qres_layout_columns_sample(
            &tracker->columns,
            (struct qres_cell){group->text.data, group->text.size});
        if (result == QRES_OK) {
            result = qres_layout_tracker_begin(tracker, NULL);
        }
    }
    for (uint32_t row = 0; result == QRES_OK && row < group->rows; row++) {
        uint32_t next = skip_data(guard, row);

        guard->next += next - row;
        tracker->follows_extra &= next == row;
        for (; guard->visit != NULL && row < next; row++) {
            RETURN_IF_ERROR(visit_data_row(guard, row));
        }
        row = next;
        if (row < group->rows) {
            result = qres_layout_track_row(tracker, group, columns, row);
        }
        /* A line that is held may be reported after its row group. */
        if (result == QRES_OK && row < group->rows && tracker->held.size != 0 &&
            qres_layout_tracker_is_extra(tracker)) {
            mark_malformed(guard, row);
        }
    }
    if (result == QRES_OK && guard->is_sampled && group->ended &&
        group->used == group->text.size) {
        result = qres_layout_tracker_end(tracker);
    }
    guard->group_start += group->rows;
    return result;
}

int qres_layout_guard_scan(struct qres_layout_guard *guard,
                           qres_table_read *read, void *context) {
    const struct qres_dialect *dialect = guard->tracker.columns.dialect;
    struct qres_row_reader rows = {.read = read, .context = context};
    int result = qres_layout_rows_begin(&rows, dialect->head.size);

    while (result == QRES_OK) {
        result = qres_row_reader_group(&rows, dialect, SCAN_ROWS);
        if (result == QRES_OK) {
            result = qres_layout_guard_check(guard, &rows);
        }
        if (rows.rows == 0) {
            break;
        }
    }
    /* Stored rows are split at quotes, which this text does not allow. */
    guard->differs = guard->differs && !rows.flat;
    guard->group = NULL;
    qres_row_reader_free(&rows);
    return result;
}

void qres_layout_guard_close(struct qres_layout_guard *guard) {
    qres_layout_tracker_free(&guard->tracker);
    memset(guard, 0, sizeof *guard);
}
