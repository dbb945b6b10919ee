/*
 * row_reader.c: cuts a stream of text into rows and cells.
 *
 * Module: text/csv. Spec: spec/table.md 2.
 */
#include <ctype.h>
#include <stdbool.h>
#include <string.h>

#include "base_collections.h"
#include "native_only.h"
#include "qres/kernels.h"
#include "text_csv_private.h"

#define CHUNK_SIZE   ((size_t)1 << 16)
#define PROBED_SIZE  8192 /* bytes that show the length of rows */
#define RUN_ROWS     256
#define FAILURES_MAX 256 /* then quotes are taken as plain bytes */

/* ---- blank cells --------------------------------------------------------- */

/*
 * Cells that are separated by runs of spaces and tabs.
 *
 * Splits a row at runs of spaces and tabs.
 */

static bool is_blank(uint8_t byte) {
    return byte == ' ' || byte == '\t';
}

/* Digits in groups, as 2026-12-20 (3 '-') or 10:15 (2 ':'); 0: it is none. */
static size_t count_groups(const uint8_t *at, const uint8_t *end,
                           const char *marks) {
    const uint8_t *mark = NULL;
    size_t groups = 0;

    while (at < end && isdigit(*at) != 0) {
        while (at < end && isdigit(*at) != 0) {
            at++;
        }
        groups++;
        if (at == end || is_blank(*at)) {
            return groups;
        }
        if (strchr(marks, *at) == NULL || (mark != NULL && *mark != *at)) {
            return groups > 1 && *at == '.' ? groups : 0; /* decimals */
        }
        mark = at++;
    }
    return 0;
}

/* Behind "2026-12-20", the end of " 10:15:00", as both are one time. */
static const uint8_t *skip_clock(const uint8_t *day, const uint8_t *at,
                                 const uint8_t *end) {
    const uint8_t *clock = at;

    if (at - day < 8 || at - day > 10 || count_groups(day, at, "-./") != 3) {
        return at;
    }
    while (clock < end && is_blank(*clock)) {
        clock++;
    }
    if (clock != at + 1 || count_groups(clock, end, ":") < 2) {
        return at;
    }
    while (clock < end && !is_blank(*clock)) {
        clock++;
    }
    return clock;
}

/*
 * qres_row_next_cell for such a row, whose text is not NULL. A date and the
 * time of day after it are one cell.
 */
static struct qres_cell qres_blank_cells_next(struct qres_cell *row) {
    const uint8_t *at = row->text;
    const uint8_t *end = at + row->size;
    struct qres_cell cell;
    bool is_quoted = false;

    while (at < end && is_blank(*at)) {
        at++;
    }
    cell.text = at;
    while (at < end && (is_quoted || !is_blank(*at))) {
        is_quoted ^= *at++ == '"';
    }
    at = skip_clock(cell.text, at, end);
    cell.size = (size_t)(at - cell.text);
    while (at < end && is_blank(*at)) {
        at++;
    }
    *row = (struct qres_cell){at != end ? at : NULL, (size_t)(end - at)};
    return cell;
}

/* ---- one row --------------------------------------------------------- */

/* After the closing quote of the cell at `at`; above `size`: there is none. */
static size_t skip_quoted(const uint8_t *text, size_t size, size_t at) {
    at++;
    while (at < size) {
        const uint8_t *quote = memchr(text + at, '"', size - at);

        if (quote == NULL) {
            break;
        }
        at = (size_t)(quote - text) + 1;
        if (at < size && text[at] == '"') {
            at++;
        } else {
            return at;
        }
    }
    return size + 1;
}

static bool is_cell_end(const struct qres_cut *cut, const uint8_t *text,
                        size_t size, size_t at) {
    if (at >= size) {
        return true;
    }
    return text[at] == '\n' ||
           (text[at] == cut->separator && cut->separator != 0) ||
           (text[at] == '\r' && at + 1 < size && text[at + 1] == '\n');
}

/* The row is not complete: wait for more, or give up on it. */
static bool is_awaited(const struct qres_cut *cut, size_t size) {
    return !cut->whole && size < QRES_TABLE_LINE_MAX;
}

/* The first line as one piece, whatever is in it. */
static bool take_line(struct qres_row *row, const uint8_t *text, size_t size) {
    size_t most = size < QRES_TABLE_LINE_MAX ? size : QRES_TABLE_LINE_MAX;
    const uint8_t *end = memchr(text, '\n', most);

    row->irregular = true;
    row->size = end == NULL ? most : (size_t)(end - text) + 1;
    row->cells = 1;
    row->ending = QRES_ENDING_NONE;
    return true;
}

static size_t skip_plain(const struct qres_cut *cut, const uint8_t *text,
                         size_t size, size_t at) {
    uint8_t separator = cut->separator != 0 ? cut->separator : '\n';

    while (at < size && text[at] != separator && text[at] != '\n') {
        at++;
    }
    return at;
}

/*
 * Cuts the cells that end in a separator before the first quote or line feed.
 * Returns the start of the next cell.
 */
static size_t cut_plain_cells(struct qres_row *row, uint8_t separator,
                              struct qres_cell text, struct qres_span *spans,
                              uint32_t room) {
    size_t size =
        text.size < QRES_TABLE_LINE_MAX ? text.size : QRES_TABLE_LINE_MAX;
    uint32_t count = 0;
    uint64_t stops = 0;
    size_t from = 0;

    for (size_t at = 0; stops == 0 && size - at >= 32; at += 32) {
        const uint8_t *block = text.text + at;
        uint64_t ends = byte_mask(block, 32, separator, 0);

        stops = byte_mask(block, 32, '\n', 0) | byte_mask(block, 32, '"', 0);
        for (ends &= (stops - 1) & ~stops; ends != 0; ends &= ends - 1) {
            size_t end = at + byte_mask_first(ends);

            if (count < room) {
                spans[count] =
                    (struct qres_span){(uint32_t)from, (uint32_t)(end - from)};
            }
            count++;
            from = end + 1;
        }
    }
    row->cells = count;
    return from;
}

bool qres_row_cut(struct qres_row *row, const struct qres_cut *cut,
                  const uint8_t *text, size_t size, struct qres_span *spans,
                  uint32_t room) {
    size_t at = 0;

    row->irregular = false;
    row->cells = 0;
    if (NATIVE_ONLY(cut->separator != 0)) {
        at = cut_plain_cells(row, cut->separator,
                             (struct qres_cell){text, size}, spans, room);
    }
    for (;;) {
        size_t from = at;
        size_t end;

        if (at < size && text[at] == '"' && !cut->flat) {
            at = skip_quoted(text, size, at);
            if (at >= size && is_awaited(cut, size)) {
                return false;
            }
            if (at > size || !is_cell_end(cut, text, size, at)) {
                return take_line(row, text, size);
            }
        }
        at = skip_plain(cut, text, size, at);
        if (at == size && is_awaited(cut, size)) {
            return false;
        }
        if (at >= QRES_TABLE_LINE_MAX || (at == size && !cut->whole)) {
            return take_line(row, text, size);
        }
        end = at;
        row->ending = QRES_ENDING_NONE;
        if (at < size && text[at] == '\n') {
            row->ending = QRES_ENDING_LF;
            if (at > from && text[at - 1] == '\r') {
                row->ending = QRES_ENDING_CRLF;
                end--;
            }
        }
        if (row->cells < room) {
            spans[row->cells].from = (uint32_t)from;
            spans[row->cells].size = (uint32_t)(end - from);
        }
        row->cells++;
        if (at == size || row->ending != QRES_ENDING_NONE) {
            row->size = at + (at < size);
            return true;
        }
        at++;
    }
}

/* ---- one cell at a time ---------------------------------------------- */

/* After the closing quote of the row's first cell; 0 if it is not quoted. */
static size_t skip_first_quoted(struct qres_cell row, uint8_t separator) {
    size_t at = 0;
    size_t end;

    while (at < row.size && row.text[at] == ' ') {
        at++;
    }
    if (at == row.size || row.text[at] != '"') {
        return 0;
    }
    end = at = skip_quoted(row.text, row.size, at);
    while (at < row.size && row.text[at] == ' ') {
        at++;
    }
    return at == row.size || (at < row.size && row.text[at] == separator) ? end
                                                                          : 0;
}

bool qres_row_next_cell(struct qres_cell *row, uint8_t separator,
                        struct qres_cell *cell) {
    size_t at;

    if (row->text == NULL) {
        return false;
    }
    if (separator == QRES_BLANKS) {
        *cell = qres_blank_cells_next(row);
        return true;
    }
    at = skip_first_quoted(*row, separator);
    while (at < row->size && row->text[at] != separator) {
        at++;
    }
    *cell = (struct qres_cell){row->text, at};
    *row = at < row->size
               ? (struct qres_cell){row->text + at + 1, row->size - at - 1}
               : (struct qres_cell){NULL, 0};
    return true;
}

size_t qres_row_count_cells(struct qres_cell row, uint8_t separator) {
    struct qres_cell cell;
    size_t count = 0;

    while (qres_row_next_cell(&row, separator, &cell)) {
        count++;
    }
    return count;
}

bool qres_row_is_quoted(struct qres_cell cell) {
    return cell.size >= 2 && cell.text[0] == '"' &&
           skip_quoted(cell.text, cell.size, 0) == cell.size;
}

bool qres_row_cut_padded(struct qres_cell line, uint8_t separator,
                         struct qres_span *spans, uint32_t count) {
    const struct qres_cut cut = {separator, false, true};
    struct qres_cell rest = qres_cell_trim(line, "", "\r\n");
    struct qres_cell cell;
    struct qres_row row;

    if (count < 2 || !qres_cell_has(line, '"') ||
        (qres_row_cut(&row, &cut, line.text, line.size, NULL, 0) &&
         !row.irregular && row.cells <= count)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (!qres_row_next_cell(&rest, separator, &cell)) {
            return false;
        }
        cell = qres_cell_trim(cell, " ", " ");
        if (qres_cell_byte(cell, 0) == '"' && !qres_row_is_quoted(cell)) {
            return false;
        }
        spans[i] = (struct qres_span){(uint32_t)(cell.text - line.text),
                                      (uint32_t)cell.size};
    }
    return rest.text == NULL;
}

/* ---- the stream ------------------------------------------------------ */

int qres_row_reader_fill(struct qres_row_reader *rows_in, size_t size) {
    while (!rows_in->ended && rows_in->text.size - rows_in->used < size) {
        size_t got = 0;
        int result = qres_buffer_put(&rows_in->text, NULL, CHUNK_SIZE);

        if (result != QRES_OK) {
            return result;
        }
        rows_in->text.size -= CHUNK_SIZE;
        result = rows_in->read(rows_in->context,
                               rows_in->text.data + rows_in->text.size,
                               CHUNK_SIZE, &got);
        if (result != QRES_OK) {
            return result;
        }
        rows_in->ended = got == 0;
        rows_in->text.size += got;
    }
    return QRES_OK;
}

/* Unlike array_grow, this does not round up to a power of two. */
static void *reserve_exactly(void *items, size_t *capacity, size_t count,
                             size_t item_size) {
    void *moved = count > *capacity ? realloc(items, count * item_size) : NULL;

    if (moved == NULL) {
        return items;
    }
    *capacity = count;
    return moved;
}

void qres_row_reader_reserve(struct qres_row_reader *rows_in, uint32_t columns,
                             uint32_t rows, uint64_t text_size) {
    struct qres_buffer *text = &rows_in->text;
    struct span_array *spans = &rows_in->spans;
    uint64_t lines;
    uint64_t size;
    uint64_t cells;

    if (text->size - rows_in->used < PROBED_SIZE) {
        return;
    }
    lines =
        qres_lines_count(text->data + text->size - PROBED_SIZE, PROBED_SIZE) +
        1;
    text_size = text_size < rows_in->most ? text_size : rows_in->most;
    size = (uint64_t)rows * PROBED_SIZE / lines / 8 * 9;
    size = size < text_size ? size : text_size;
    lines = size * lines / PROBED_SIZE / 8 * 9 + RUN_ROWS;
    cells = (lines < rows ? lines : rows) * columns;
    cells = cells < QRES_TABLE_CELLS_MAX ? cells : QRES_TABLE_CELLS_MAX;
    text->data = reserve_exactly(text->data, &text->capacity,
                                 (size_t)size + 2 * CHUNK_SIZE, 1);
    spans->items = reserve_exactly(spans->items, &spans->capacity,
                                   (size_t)cells + QRES_ROW_RUN_SLACK,
                                   sizeof *spans->items);
}

/* Moves what the last group left to the front. */
static void begin_group(struct qres_row_reader *rows_in) {
    size_t rest = rows_in->text.size - rows_in->used;

    if (rows_in->used != 0 && rest != 0) {
        memmove(rows_in->text.data, rows_in->text.data + rows_in->used, rest);
    }
    rows_in->text.size = rest;
    rows_in->used = 0;
    rows_in->rows = 0;
    rows_in->open = false;
    rows_in->spans.count = 0;
    rows_in->odd.size = 0;
}

/* The next row's text as one span, which no column gets. */
static int keep_odd(struct qres_row_reader *rows_in,
                    const struct qres_dialect *dialect, struct qres_span *spans,
                    size_t size) {
    uint8_t odd = 1;

    memset(spans, 0, dialect->columns * sizeof *spans);
    spans[0].from = (uint32_t)rows_in->used;
    spans[0].size = (uint32_t)size;
    rows_in->used += size;
    rows_in->rows++;
    return qres_buffer_put(&rows_in->odd, &odd, 1);
}

static int keep_row(struct qres_row_reader *rows_in,
                    const struct qres_dialect *dialect, struct qres_span *spans,
                    const struct qres_row *row) {
    uint8_t odd = 0;

    if (row->ending == QRES_ENDING_CRLF && !dialect->crlf) {
        spans[row->cells - 1].size++;
    }

    for (uint32_t i = 0; i < row->cells; i++) {
        spans[i].from += (uint32_t)rows_in->used;
    }
    rows_in->used += row->size;
    rows_in->rows++;
    rows_in->open = row->ending == QRES_ENDING_NONE;
    return qres_buffer_put(&rows_in->odd, &odd, 1);
}

/* False if the row, even one with bad quotes, may go on beyond the buffer. */
static bool cut_buffered(const struct qres_row_reader *rows_in,
                         const struct qres_cut *cut, uint32_t columns,
                         struct qres_row *row, struct qres_span *spans) {
    size_t from = rows_in->used + rows_in->lead;
    const uint8_t *text = rows_in->text.data + from;

    return qres_row_cut(row, cut, text, rows_in->text.size - from, spans,
                        columns) &&
           (!is_awaited(cut, row->size) || text[row->size - 1] == '\n');
}

static int cut_next(struct qres_row_reader *rows_in,
                    const struct qres_dialect *dialect, struct qres_row *row,
                    struct qres_span *spans) {
    struct qres_cut cut = {dialect->separator,
                           rows_in->flat || rows_in->is_inside, false};
    size_t want = CHUNK_SIZE;
    int result = QRES_OK;

    do {
        /* Doubling keeps the cost of a long row linear. */
        result = qres_row_reader_fill(rows_in, want);
        want *= 2;
        cut.whole = rows_in->ended;
    } while (result == QRES_OK &&
             !cut_buffered(rows_in, &cut, dialect->columns, row, spans));
    if (result == QRES_OK && row->irregular &&
        ++rows_in->failures == FAILURES_MAX) {
        rows_in->flat = true;
    }
    return result;
}

/* The rest of a line that is too long is no row, even if it looks like one. */
static void note_unsplit(struct qres_row_reader *rows_in,
                         struct qres_row *row) {
    const uint8_t *text = rows_in->text.data + rows_in->used + rows_in->lead;
    bool is_piece = row->irregular && row->size == QRES_TABLE_LINE_MAX &&
                    text[row->size - 1] != '\n';

    row->irregular = row->irregular || rows_in->is_inside;
    rows_in->is_inside = is_piece;
}

static bool row_fits(const struct qres_dialect *dialect,
                     const struct qres_row *row) {
    return !row->irregular && row->cells == dialect->columns &&
           (!dialect->crlf || row->ending != QRES_ENDING_LF);
}

/* Usual rows as far as there is text; none of them is the last of it. */
static int take_run(struct qres_row_reader *rows_in,
                    const struct qres_dialect *dialect, uint32_t rows) {
    size_t before = rows_in->spans.count;
    size_t size =
        rows_in->text.size < rows_in->most ? rows_in->text.size : rows_in->most;
    struct qres_row_run run = {.dialect = dialect,
                               .text = rows_in->text.data,
                               .size = size,
                               .used = rows_in->used,
                               .kernels = qres_kernels_here(),
                               .is_flat = rows_in->flat};
    int result;

    rows = rows < RUN_ROWS ? rows : RUN_ROWS;
    result = ARRAY_RESERVE(&rows_in->spans, (size_t)rows * dialect->columns +
                                                QRES_ROW_RUN_SLACK);
    if (result != QRES_OK) {
        return result;
    }
    rows = qres_row_run_cut(&run, rows_in->spans.items + before, rows);
    rows_in->used = run.used;
    rows_in->spans.count += (size_t)rows * dialect->columns;
    rows_in->rows += rows;
    result = qres_buffer_put(&rows_in->odd, NULL, rows);
    if (result == QRES_OK && rows != 0) {
        memset(rows_in->odd.data + rows_in->odd.size - rows, 0, rows);
    }
    return result;
}

int qres_row_reader_group(struct qres_row_reader *rows_in,
                          const struct qres_dialect *dialect, uint32_t rows) {
    int result = QRES_OK;

    begin_group(rows_in);
    while (rows_in->rows < rows) {
        struct qres_span *spans;
        struct qres_row row;

        result = qres_row_reader_fill(rows_in, rows_in->lead + 1);
        if (result != QRES_OK ||
            rows_in->text.size == rows_in->used + rows_in->lead) {
            break;
        }
        if (rows_in->lead == 0 && dialect->columns != 0 &&
            !rows_in->is_inside) {
            uint32_t before = rows_in->rows;

            result = take_run(rows_in, dialect, rows - before);
            if (result != QRES_OK) {
                break;
            }
            if (rows_in->rows != before) {
                continue;
            }
        }
        result = ARRAY_EXTEND(&rows_in->spans, dialect->columns);
        if (result != QRES_OK) {
            break;
        }
        spans = rows_in->spans.items + (size_t)rows_in->rows * dialect->columns;
        result = cut_next(rows_in, dialect, &row, spans);
        if (result != QRES_OK ||
            rows_in->used + rows_in->lead + row.size > rows_in->most) {
            break;
        }
        note_unsplit(rows_in, &row);
        if (rows_in->is_inside && rows_in->refuses_long_rows) {
            return QRES_E_LIMIT;
        }
        row.size += rows_in->lead;
        result = row_fits(dialect, &row) && rows_in->lead == 0
                     ? keep_row(rows_in, dialect, spans, &row)
                     : keep_odd(rows_in, dialect, spans, row.size);
        rows_in->lead = 0;
        if (result != QRES_OK) {
            break;
        }
    }
    return result;
}

void qres_row_reader_free(struct qres_row_reader *rows_in) {
    qres_buffer_free(&rows_in->text);
    ARRAY_FREE(&rows_in->spans);
    qres_buffer_free(&rows_in->odd);
}
