/*
 * union_rows.c: the rows of a table that a union takes in, cell by cell.
 *
 * Room: host/table. Looking at a table and feeding it go by the same cuts, so
 * that what was found to fit is what is written.
 */
#include <string.h>

#include "cell_form.h"
#include "union_parts.h"

#define ROWS_AT_ONCE 1024

int qres_union_rows_begin(struct qres_union_rows *rows,
                          const struct qres_dialect *dialect,
                          size_t head_size) {
    int result = qres_row_reader_fill(&rows->rows_in, head_size);

    rows->dialect = dialect;
    rows->rows_in.most = QRES_ROW_READER_MOST;
    rows->rows_in.used = head_size;
    return result;
}

void qres_union_rows_free(struct qres_union_rows *rows) {
    qres_row_reader_free(&rows->rows_in);
    qres_buffer_free(&rows->again);
}

/* ---- what a row is --------------------------------------------------- */

static bool is_name(const struct qres_dialect *dialect, uint32_t column,
                    const uint8_t *cell, size_t cell_size) {
    size_t size;
    const uint8_t *name = qres_dialect_name(dialect, column, &size);

    while (cell_size != 0 && *cell == ' ') {
        cell++;
        cell_size--;
    }
    if (cell_size >= 2 && cell[0] == '"') {
        cell++;
        cell_size -= 2;
    }
    return cell_size == size && size != 0 && memcmp(cell, name, size) == 0;
}

static bool has_words(const uint8_t *text, const struct qres_union_row *row) {
    for (uint32_t i = 0; i < row->cells; i++) {
        enum qres_cell_form look =
            qres_cell_form_of(qres_cell_bare(text, row->spans[i]));

        if (look == QRES_CELL_WORD || look == QRES_CELL_MIXED) {
            return true;
        }
    }
    return false;
}

/*
 * A logger that starts again writes its header line again. One with the names
 * in another order, or without some, is for rows that are not those above. One
 * of nothing but numbers may as well be a row: 0,1.
 */
static enum qres_union_kind find_header(const struct qres_dialect *dialect,
                                        const uint8_t *text,
                                        const struct qres_union_row *row) {
    bool is_same = row->cells == dialect->columns;

    if (!dialect->header || (row->cells == 1 && !is_same)) {
        return QRES_UNION_ROW;
    }
    for (uint32_t i = 0; i < row->cells; i++) {
        const uint8_t *cell = text + row->spans[i].from;
        size_t size = row->spans[i].size;
        uint32_t column = 0;

        if (is_name(dialect, i, cell, size)) {
            continue;
        }
        is_same = false;
        while (column < dialect->columns &&
               !is_name(dialect, column, cell, size)) {
            column++;
        }
        if (column == dialect->columns) {
            return QRES_UNION_ROW;
        }
    }
    if (!has_words(text, row)) {
        return QRES_UNION_ROW;
    }
    return is_same ? QRES_UNION_BLANK : QRES_UNION_OTHER;
}

/* A row that the reader kept as one piece; its cells go to `again`. */
static int cut_again(struct qres_union_rows *rows, struct qres_union_row *row) {
    const struct qres_span piece = row->spans[0];
    const uint8_t *text = rows->rows_in.text.data + piece.from;
    struct qres_cell line = {text, piece.size};
    const struct qres_cut cut = {rows->dialect->separator, false, true};
    struct qres_span *spans;
    struct qres_row found;
    int result;

    (void)qres_row_cut(&found, &cut, text, piece.size, NULL, 0);
    rows->again.size = 0;
    result = qres_buffer_put(&rows->again, NULL, found.cells * sizeof *spans);
    if (result != QRES_OK) {
        return result;
    }
    spans = (void *)rows->again.data;
    (void)qres_row_cut(&found, &cut, text, piece.size, spans, found.cells);
    row->is_regular = false;
    row->spans = spans;
    row->cells = found.cells;
    row->kind = found.irregular ? QRES_UNION_BROKEN : QRES_UNION_ROW;
    if (found.cells == 1 && rows->dialect->columns > 1 &&
        qres_cell_is_blank(line)) {
        row->kind = QRES_UNION_BLANK;
    }
    for (uint32_t i = 0; i < found.cells; i++) {
        /* Separators at the end of a line, with nothing behind them. */
        if (i >= rows->dialect->columns && spans[i].size != 0) {
            row->kind = QRES_UNION_BROKEN;
        }
        spans[i].from += piece.from;
    }
    if (row->kind == QRES_UNION_ROW && row->cells > rows->dialect->columns) {
        row->cells = rows->dialect->columns;
    }
    return QRES_OK;
}

/* How its line ends; a last one may have no ending. */
static bool ends_well(const struct qres_union_rows *rows, size_t end) {
    const struct qres_buffer *text = &rows->rows_in.text;

    return end >= text->size ||
           (text->data[end] == '\r') == rows->dialect->crlf;
}

/* Where the last cell ends; the CR of a line ending is no part of it. */
static size_t find_end(const struct qres_union_rows *rows,
                       const struct qres_union_row *row) {
    const struct qres_buffer *text = &rows->rows_in.text;
    struct qres_span *last = &row->spans[row->cells - 1];
    size_t end = last->from + last->size;

    if (last->size != 0 && end < text->size && text->data[end] == '\n' &&
        text->data[end - 1] == '\r') {
        last->size--;
        end--;
    }
    return end;
}

bool qres_union_rows_next(struct qres_union_rows *rows,
                          struct qres_union_row *row, int *result) {
    struct qres_row_reader *rows_in = &rows->rows_in;
    size_t end;

    *result = QRES_OK;
    if (rows->next == rows_in->rows) {
        rows->offset += rows_in->used;
        rows->next = 0;
        *result = qres_row_reader_group(rows_in, rows->dialect, ROWS_AT_ONCE);
    }
    if (*result != QRES_OK || rows_in->rows == 0) {
        return false;
    }
    row->spans =
        rows_in->spans.items + (size_t)rows->next * rows->dialect->columns;
    row->cells = rows->dialect->columns;
    row->offset = rows->offset + row->spans[0].from;
    row->kind = QRES_UNION_ROW;
    row->is_regular = true;
    if (rows_in->odd.data[rows->next++] != 0) {
        *result = cut_again(rows, row);
        if (*result != QRES_OK) {
            return false;
        }
    }
    if (row->kind != QRES_UNION_ROW) {
        return true;
    }
    end = find_end(rows, row);
    row->is_regular = row->is_regular && ends_well(rows, end);
    if (!rows->is_generated) {
        row->kind = find_header(rows->dialect, rows_in->text.data, row);
    }
    return true;
}
