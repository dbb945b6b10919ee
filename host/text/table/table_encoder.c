/*
 * table_encoder.c: from a stream of text to groups of columns.
 *
 * Room: host/table. Spec: spec/table.md 1.
 */
#include <stdlib.h>
#include <string.h>

#include "qres/file.h"
#include "cell_run.h"
#include "ulp_offsets.h"
#include "number.h"
#include "table_remix.h"
#include "text_column.h"
#include "zone_groups.h"

#define DETECT_SIZE ((size_t)1 << 16)
#define BLOCK_ROWS  512

struct qres_table_encoder {
    struct qres_dialect dialect;
    struct qres_row_reader rows_in;
    struct qres_table_start start; /* for its `inspect` */
    uint32_t group_rows;
    uint32_t look_ahead; /* see zone_groups.h */
    struct qres_table_group group;
    struct qres_cell_run *runs; /* [group.columns] */
    struct cell_array cells;    /* [rows] of one column */
    unsigned format;            /* whose readers know the shapes */
    bool shaped;                /* the columns have shapes */
    bool is_quick;
};

/* ---- cells ----------------------------------------------------------- */

/* Its text is NULL in a row that no column gets. */
static struct qres_cell cell_at(const struct qres_table_encoder *encoder,
                                uint32_t row, uint32_t column) {
    const struct qres_row_reader *rows_in = &encoder->rows_in;
    const struct qres_span *spans = rows_in->spans.items;
    const struct qres_span *span =
        &spans[(size_t)row * encoder->dialect.columns + column];
    struct qres_cell cell = {NULL, 0};

    if (rows_in->odd.data[row] == 0) {
        cell.text = rows_in->text.data + span->from;
        cell.size = span->size;
    }
    return cell;
}

static int gather_column(struct qres_table_encoder *encoder, uint32_t column) {
    uint32_t rows = encoder->rows_in.rows;
    struct qres_cell *cells;
    int result;

    result = ARRAY_RESIZE(&encoder->cells, rows);
    if (result != QRES_OK) {
        return result;
    }
    cells = encoder->cells.items;
    for (uint32_t row = 0; row < rows; row++) {
        cells[row] = cell_at(encoder, row, column);
    }
    return QRES_OK;
}

/* ---- numbers --------------------------------------------------------- */

static bool is_missing(const struct qres_shape *shape, struct qres_cell cell) {
    return shape->absent && cell.size == shape->missing.size &&
           memcmp(cell.text, shape->missing.text, cell.size) == 0;
}

static void set_missing(struct qres_table_column *column, uint32_t row) {
    column->cells[row] = qres_type_missing(column->shape.type);
    column->missing_count++;
}

/* A cell that its column's shape has no short way for. */
static int fill_number(struct qres_table_column *column, uint32_t row,
                       struct qres_cell cell, struct qres_escapes *escapes,
                       int *nudge) {
    uint64_t bits = 0;

    if (cell.text != NULL && !is_missing(&column->shape, cell)) {
        if (qres_shape_read(&column->shape, cell, &bits, nudge) == QRES_OK) {
            column->cells[row] = qres_int64(bits);
            return QRES_OK;
        }
        set_missing(column, row);
        return qres_escapes_add(escapes, row, cell);
    }
    set_missing(column, row);
    return QRES_OK;
}

/* The usual cells of one column, and qres_type_missing for all others. */
static void read_cells(const struct qres_table_encoder *encoder, uint32_t index,
                       uint32_t from, uint32_t count) {
    const struct qres_row_reader *rows_in = &encoder->rows_in;
    const struct qres_span *spans = rows_in->spans.items;
    uint32_t columns = encoder->group.columns;
    struct qres_cell_column column = {rows_in->text.data,
                                      spans + (size_t)from * columns + index,
                                      columns, count};

    qres_cell_run_read(&encoder->runs[index], &column,
                       encoder->group.column[index].cells + from);
}

/* All columns of some rows, then the next: their text stays in the cache. */
static void read_numbers(const struct qres_table_encoder *encoder) {
    uint32_t rows = encoder->group.rows;

    for (uint32_t from = 0; from < rows; from += BLOCK_ROWS) {
        uint32_t count = rows - from < BLOCK_ROWS ? rows - from : BLOCK_ROWS;

        for (uint32_t i = 0; i < encoder->group.columns; i++) {
            if (encoder->group.column[i].shape.kind < QRES_SHAPE_WORDS) {
                read_cells(encoder, i, from, count);
            }
        }
    }
}

/* Goes through the cells that were read, and those that were not. */
static int fill_numbers(const struct qres_table_encoder *encoder,
                        uint32_t index, struct qres_escapes *escapes) {
    const struct qres_row_reader *rows_in = &encoder->rows_in;
    struct qres_table_column *column = &encoder->group.column[index];
    int64_t missing = qres_type_missing((enum qres_type)column->shape.type);
    struct qres_ulp_offsets ulp_offsets = {0};
    int result = QRES_OK;

    column->text.size = 0;
    column->missing_count = 0;
    escapes->rows.count = 0;
    escapes->cells.count = 0;
    for (uint32_t row = 0; row < rows_in->rows && result == QRES_OK; row++) {
        int nudge = 0;

        if (column->cells[row] == missing || rows_in->odd.data[row] != 0) {
            result = fill_number(column, row, cell_at(encoder, row, index),
                                 escapes, &nudge);
        }
        if (column->shape.nudged && column->cells[row] != missing &&
            result == QRES_OK) {
            result = qres_ulp_offsets_put(&ulp_offsets,
                                          (uint64_t)column->cells[row], nudge);
        }
    }
    if (result == QRES_OK) {
        result = qres_ulp_offsets_pack(&ulp_offsets, &column->text);
    }
    qres_ulp_offsets_free(&ulp_offsets);
    return result;
}

/* ---- columns --------------------------------------------------------- */

static bool same_shape(const struct qres_shape *a, const struct qres_shape *b) {
    struct qres_buffer pack[2] = {{0}, {0}};
    bool same = qres_shape_pack(a, &pack[0]) == QRES_OK &&
                qres_shape_pack(b, &pack[1]) == QRES_OK &&
                pack[0].size == pack[1].size &&
                memcmp(pack[0].data, pack[1].data, pack[0].size) == 0;

    qres_buffer_free(&pack[0]);
    qres_buffer_free(&pack[1]);
    return same;
}

/* Few enough escapes to keep a shape: 1 in 32 of what is there. */
static bool shape_holds(const struct qres_table_column *column, uint32_t rows,
                        const struct qres_escapes *escapes) {
    size_t escaped = escapes->rows.count;
    size_t present = rows - column->missing_count + escaped;

    return escaped * 32 <= present;
}

/* By the shape that it has. */
static int fill_column(struct qres_table_encoder *encoder, uint32_t index,
                       struct qres_escapes *escapes) {
    struct qres_table_column *column = &encoder->group.column[index];
    struct qres_cell *cells = encoder->cells.items;

    escapes->rows.count = 0;
    escapes->cells.count = 0;
    return column->shape.kind >= QRES_SHAPE_WORDS
               ? qres_text_column_fill(column, cells, encoder->group.rows,
                                       &encoder->group.forms)
               : fill_numbers(encoder, index, escapes);
}

static int detect_column(struct qres_table_encoder *encoder, uint32_t index,
                         struct qres_escapes *escapes) {
    int result = gather_column(encoder, index);

    if (result == QRES_OK) {
        result = qres_shape_detect_for(&encoder->group.column[index].shape,
                                       encoder->cells.items,
                                       encoder->group.rows, encoder->format);
    }
    if (result == QRES_OK &&
        encoder->group.column[index].shape.kind < QRES_SHAPE_WORDS) {
        qres_cell_run_open(&encoder->runs[index],
                           &encoder->group.column[index].shape);
        read_cells(encoder, index, 0, encoder->group.rows);
    }
    return result == QRES_OK ? fill_column(encoder, index, escapes) : result;
}

static int encode_column(struct qres_table_encoder *encoder, uint32_t index) {
    struct qres_table_column *column = &encoder->group.column[index];
    struct qres_shape before = column->shape;
    struct qres_escapes escapes = {0};
    uint32_t rows = encoder->group.rows;
    bool keep = encoder->shaped && before.kind < QRES_SHAPE_WORDS;
    int result = QRES_OK;

    column->text.size = 0;
    column->escapes.size = 0;
    if (keep) {
        result = fill_numbers(encoder, index, &escapes);
        keep = result != QRES_OK || shape_holds(column, rows, &escapes);
    }
    if (!keep) {
        result = detect_column(encoder, index, &escapes);
    }
    if (result == QRES_OK) {
        result = qres_escapes_pack(&escapes, &encoder->group.forms,
                                   &column->escapes);
    }
    qres_escapes_free(&escapes);
    column->changed =
        !encoder->shaped || (!keep && !same_shape(&before, &column->shape));
    return result;
}

/* ---- groups ---------------------------------------------------------- */

static int make_room(struct qres_table_encoder *encoder) {
    struct qres_table_group *group = &encoder->group;
    uint32_t rows = encoder->rows_in.rows;

    if (encoder->runs == NULL && encoder->dialect.columns != 0) {
        encoder->runs = calloc(encoder->dialect.columns, sizeof *encoder->runs);
        if (encoder->runs == NULL ||
            qres_table_group_open(group, encoder->dialect.columns) != QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    if (rows <= group->room || group->column == NULL) {
        return QRES_OK;
    }
    for (uint32_t i = 0; i < group->columns; i++) {
        struct qres_table_column *column = &group->column[i];

        free(column->cells);
        column->cells = malloc(rows * sizeof *column->cells);
        if (column->cells == NULL) {
            group->room = 0;
            return QRES_E_MEMORY;
        }
    }
    group->room = rows;
    return QRES_OK;
}

static int pack_odd(struct qres_table_encoder *encoder) {
    const struct qres_row_reader *rows_in = &encoder->rows_in;
    const struct qres_span *spans = rows_in->spans.items;
    struct qres_escapes escapes = {0};
    int result = QRES_OK;

    for (uint32_t row = 0; row < rows_in->rows && result == QRES_OK; row++) {
        const struct qres_span *line =
            &spans[(size_t)row * encoder->dialect.columns];
        struct qres_cell cell = {rows_in->text.data + line->from, line->size};

        if (rows_in->odd.data[row] != 0) {
            result = qres_escapes_add(&escapes, row, cell);
        }
    }
    if (result == QRES_OK) {
        result =
            qres_escapes_pack_odd(&escapes, rows_in->open,
                                  &encoder->group.forms, &encoder->group.odd);
    }
    qres_escapes_free(&escapes);
    return result;
}

int qres_table_encoder_plain(struct qres_table_encoder *encoder) {
    return qres_table_group_plain(&encoder->group);
}

int qres_table_encoder_remix(struct qres_table_encoder *encoder,
                             struct qres_remix *remix) {
    return qres_table_group_remix(&encoder->group, remix);
}

int qres_table_encoder_next(struct qres_table_encoder *encoder,
                            const struct qres_table_group **group) {
    uint32_t columns = encoder->dialect.columns;
    uint32_t rows = encoder->group_rows;
    int result;

    if (columns != 0 && rows > QRES_TABLE_CELLS_MAX / columns) {
        rows = QRES_TABLE_CELLS_MAX / columns;
    }
    result = qres_zone_group_read(&encoder->rows_in, &encoder->dialect, rows,
                                  &encoder->look_ahead);
    if (result == QRES_OK && encoder->start.inspect != NULL) {
        result =
            encoder->start.inspect(encoder->start.inspector, &encoder->rows_in);
    }
    if (result == QRES_OK) {
        result = make_room(encoder);
    }
    if (result == QRES_OK) {
        result =
            qres_buffer_put(&encoder->rows_in.text, NULL, QRES_CELL_RUN_SLACK);
    }
    if (result != QRES_OK) {
        return result;
    }
    encoder->rows_in.text.size -= QRES_CELL_RUN_SLACK;
    *group = NULL;
    encoder->group.rows = encoder->rows_in.rows;
    encoder->group.text = encoder->rows_in.text.data;
    encoder->group.text_size = encoder->rows_in.used;
    encoder->group.spans = encoder->rows_in.spans.items;
    encoder->group.is_open = encoder->rows_in.open;
    if (encoder->group.rows == 0) {
        return QRES_OK;
    }
    encoder->group.forms = (struct qres_text_forms){
        .allows_series = encoder->format >= QRES_FORMAT_TRANSFORMS,
        .is_quick = encoder->is_quick};
    result = pack_odd(encoder);
    if (encoder->shaped) {
        read_numbers(encoder);
    }
    for (uint32_t i = 0; i < columns && result == QRES_OK; i++) {
        result = encode_column(encoder, i);
    }
    encoder->shaped = true;
    if (result == QRES_OK) {
        *group = &encoder->group;
    }
    return result;
}

static int copy_dialect(struct qres_dialect *copy,
                        const struct qres_dialect *dialect) {
    struct qres_buffer pack = {0};
    int result = qres_dialect_pack(dialect, &pack);

    if (result == QRES_OK) {
        result = qres_dialect_unpack(copy, pack.data, pack.size);
        copy->json_depth = dialect->json_depth;
    }
    qres_buffer_free(&pack);
    return result;
}

static bool has_head(const struct qres_row_reader *rows_in,
                     const struct qres_buffer *head) {
    return head->size != 0 && head->size <= rows_in->text.size &&
           memcmp(head->data, rows_in->text.data, head->size) == 0;
}

/* Leaves out what is no row; the ending of the row before comes instead. */
static int begin_rows(struct qres_table_encoder *encoder,
                      const struct qres_table_start *start) {
    struct qres_row_reader *rows_in = &encoder->rows_in;
    const char *ending = encoder->dialect.crlf ? "\r\n" : "\n";
    size_t size = strlen(ending);
    int result = QRES_OK;

    rows_in->used =
        start->skip < rows_in->text.size ? start->skip : rows_in->text.size;
    if (!start->joins || rows_in->used == rows_in->text.size) {
        return QRES_OK;
    }
    if (rows_in->used < size) {
        result = qres_buffer_put(&rows_in->text, NULL, size);
        if (result == QRES_OK) {
            memmove(rows_in->text.data + size, rows_in->text.data,
                    rows_in->text.size - size);
            rows_in->used += size;
        }
    }
    if (result == QRES_OK) {
        rows_in->used -= size;
        rows_in->lead = size;
        memcpy(rows_in->text.data + rows_in->used, ending, size);
    }
    return result;
}

/* `start` is NULL if nothing is known of the text. */
static int begin(struct qres_table_encoder *encoder,
                 const struct qres_table_start *start) {
    struct qres_row_reader *rows_in = &encoder->rows_in;
    struct qres_table_start rows = {0};
    int result = qres_row_reader_fill(
        rows_in, DETECT_SIZE + (start != NULL ? start->skip : 0));

    if (result == QRES_OK) {
        result =
            start == NULL
                ? qres_dialect_detect(&encoder->dialect, rows_in->text.data,
                                      rows_in->text.size, rows_in->ended)
                : copy_dialect(&encoder->dialect, start->dialect);
    }
    if (result == QRES_OK && encoder->dialect.columns == 0 &&
        rows_in->text.size != 0) {
        result = QRES_E_ARG;
    }
    if (result != QRES_OK) {
        return result;
    }
    if (start != NULL) {
        rows = *start;
        encoder->start = *start;
    } else if (has_head(rows_in, &encoder->dialect.head)) {
        rows.skip = encoder->dialect.head.size;
    }
    return begin_rows(encoder, &rows);
}

static int open_encoder(struct qres_table_encoder **encoder,
                        const struct qres_table_start *start,
                        uint32_t group_rows,
                        const struct qres_row_reader *source) {
    struct qres_table_encoder *made;
    int result;

    if (group_rows > QRES_TABLE_ROWS_MAX) {
        return QRES_E_ARG;
    }
    made = calloc(1, sizeof *made);
    if (made == NULL) {
        return QRES_E_MEMORY;
    }
    made->group_rows = group_rows != 0 ? group_rows : QRES_TABLE_ROWS_DEFAULT;
    made->rows_in = *source;
    made->rows_in.most = QRES_ROW_READER_MOST;
    made->format = QRES_FORMAT_NEWEST;
    result = begin(made, start);
    if (result != QRES_OK) {
        qres_table_encoder_close(made);
        return result;
    }
    *encoder = made;
    return QRES_OK;
}

int qres_table_encoder_open(struct qres_table_encoder **encoder,
                            uint32_t group_rows, qres_table_read *read,
                            void *context) {
    struct qres_row_reader source = {.read = read, .context = context};

    return open_encoder(encoder, NULL, group_rows, &source);
}

int qres_table_encoder_start(struct qres_table_encoder **encoder,
                             const struct qres_table_start *start,
                             uint32_t group_rows, qres_table_read *read,
                             void *context) {
    struct qres_row_reader source = {.read = read, .context = context};

    return open_encoder(encoder, start, group_rows, &source);
}

struct qres_unsplit_rows
qres_table_encoder_unsplit(const struct qres_table_encoder *encoder) {
    return encoder->rows_in.unsplit;
}

void qres_table_encoder_limit(struct qres_table_encoder *encoder,
                              size_t text_max) {
    QRES_ASSERT(text_max >= QRES_TABLE_LINE_MAX &&
                text_max <= QRES_ROW_READER_MOST);
    encoder->rows_in.most = text_max;
}

void qres_table_encoder_format(struct qres_table_encoder *encoder,
                               unsigned format) {
    encoder->format = format;
}

void qres_table_encoder_quick(struct qres_table_encoder *encoder) {
    encoder->is_quick = true;
}

const struct qres_dialect *
qres_table_encoder_dialect(const struct qres_table_encoder *encoder) {
    return &encoder->dialect;
}

/* The text of the last group goes, what was read behind it stays. */
static int trade_text(struct qres_row_reader *rows_in,
                      struct qres_table_group *spare) {
    struct span_array spans = spare->held_spans;
    struct qres_buffer text = spare->held_text;
    size_t rest = rows_in->text.size - rows_in->used;
    int result;

    text.size = 0;
    result = qres_buffer_put(&text, rows_in->text.data + rows_in->used, rest);
    spare->held_text = text;
    if (result == QRES_OK) {
        spare->held_text = rows_in->text;
        spare->held_spans = rows_in->spans;
        rows_in->text = text;
        rows_in->spans = spans;
        rows_in->used = 0;
    }
    return result;
}

int qres_table_encoder_trade(struct qres_table_encoder *encoder,
                             struct qres_table_group *spare) {
    struct qres_table_group last = encoder->group;

    QRES_ASSERT(last.column != NULL);
    if (spare->column == NULL &&
        qres_table_group_open(spare, last.columns) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    if (trade_text(&encoder->rows_in, spare) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < last.columns; i++) {
        spare->column[i].shape = last.column[i].shape;
    }
    last.held_text = spare->held_text;
    last.held_spans = spare->held_spans;
    spare->held_text = (struct qres_buffer){0};
    spare->held_spans = (struct span_array){0};
    encoder->group = *spare;
    *spare = last;
    return QRES_OK;
}

void qres_table_encoder_close(struct qres_table_encoder *encoder) {
    if (encoder == NULL) {
        return;
    }
    qres_table_group_free(&encoder->group);
    free(encoder->runs);
    ARRAY_FREE(&encoder->cells);
    qres_row_reader_free(&encoder->rows_in);
    qres_dialect_free(&encoder->dialect);
    free(encoder);
}
