/*
 * column_cells.c: the cells of a column of a group, each as its text.
 *
 * Module: text/shape. Spec: spec/table.md 3, 4.
 */
#include "text_shape_private.h"

#include "fault.h"
#include "qres/bits.h"

#define ULP_RUN_MAX 256
#define ULP_BASE    256 /* a float whose neighbours have adjacent bits */

int qres_odd_rows_open(struct qres_roll *odd,
                       const struct qres_table_group *group,
                       struct qres_buffer *text) {
    struct qres_buffer packed = group->odd;

    if (packed.size != 0) {
        packed.data++;
        packed.size--;
    }
    return qres_roll_escapes(odd, &packed, group->rows, text);
}

int qres_column_texts_open(struct qres_column_cells *cells,
                           const struct qres_table_column *column,
                           uint32_t rows, size_t odd_count, bool with_page,
                           struct qres_buffer *text) {
    struct qres_roll *texts = &cells->texts;
    struct qres_reader page;

    RETURN_IF_ERROR(
        qres_roll_escapes(&cells->escapes, &column->escapes, rows, text));
    if (!with_page || column->shape.kind < QRES_SHAPE_WORDS) {
        return QRES_OK;
    }
    qres_reader_init(&page, column->text.data, column->text.size);
    texts->count = column->shape.kind == QRES_SHAPE_WORDS
                       ? qres_reader_size(&page, rows)
                       : rows - odd_count - cells->escapes.count;
    RETURN_IF_ERROR(texts->count > rows ? QRES_E_DATA : page.error);
    RETURN_IF_ERROR(ARRAY_PUSH(&texts->ends, (uint32_t)text->size));
    return qres_text_unpack(
        page.size != 0 ? page.data + page.position : page.data,
        page.size - page.position, texts->count, text, &texts->ends);
}

/* Lowers `end` to the roll's next row, unless that is before `row`. */
static uint32_t limit_to_roll(const struct qres_roll *roll, uint32_t row,
                              uint32_t end) {
    return roll->next < roll->count && roll->rows.items[roll->next] >= row &&
                   roll->rows.items[roll->next] < end
               ? roll->rows.items[roll->next]
               : end;
}

/* Reads the offsets from `row` up to `end` or a null. Returns how many. */
static uint32_t read_offset_run(struct qres_column_cells *cells,
                                struct qres_ulp_offsets *ulp_offsets,
                                uint32_t row, uint32_t end) {
    const int64_t *values = cells->column->cells + row;
    const int64_t missing = cells->missing;
    uint8_t *offsets = cells->ulp_offsets.data + row;
    int64_t floats[ULP_RUN_MAX];
    size_t count = 0;

    for (; count < end - row && values[count] != missing; count++) {
        floats[count] = ULP_BASE;
    }
    if (count != 0) {
        qres_ulp_offsets_apply(ulp_offsets, values, floats, count);
    }
    for (size_t i = 0; i < count; i++) {
        offsets[i] = (uint8_t)(floats[i] - ULP_BASE);
    }
    return (uint32_t)count;
}

/*
 * The offsets of all rows at once: the model that tells them takes 32 KB, and
 * every column of a wide table may have one.
 */
static int read_ulp_offsets(struct qres_column_cells *cells, uint32_t rows,
                            struct qres_roll odd) {
    const struct qres_table_column *column = cells->column;
    struct qres_roll escapes = cells->escapes; /* a copy: none is taken yet */
    struct qres_ulp_offsets ulp_offsets = {0};
    int result = qres_ulp_offsets_open(&ulp_offsets, &column->text);

    if (result == QRES_OK) {
        result = qres_buffer_put(&cells->ulp_offsets, NULL, rows);
    }
    for (uint32_t row = 0; row < rows && result == QRES_OK;) {
        uint32_t end = rows - row < ULP_RUN_MAX ? rows : row + ULP_RUN_MAX;
        struct qres_cell cell;

        end = limit_to_roll(&escapes, row, limit_to_roll(&odd, row, end));
        if (end != row && column->cells[row] != cells->missing) {
            row += read_offset_run(cells, &ulp_offsets, row, end);
            continue;
        }
        (void)(qres_roll_take(&odd, row, cells->text, &cell) ||
               qres_roll_take(&escapes, row, cells->text, &cell));
        cells->ulp_offsets.data[row++] = 0;
    }
    qres_ulp_offsets_free(&ulp_offsets);
    return result;
}

int qres_column_cells_open(struct qres_column_cells *cells,
                           const struct qres_table_column *column,
                           uint32_t rows, const struct qres_roll *odd,
                           struct qres_buffer *text) {
    const struct qres_shape *shape = &column->shape;
    int result =
        qres_column_texts_open(cells, column, rows, odd->count, true, text);

    cells->column = column;
    cells->text = text;
    cells->cache_tag = 0;
    cells->cache_credit = 0;
    cells->missing = qres_type_missing((enum qres_type)shape->type);
    cells->is_plain = shape->kind < QRES_SHAPE_WORDS && !shape->nudged &&
                      cells->escapes.count == 0;
    qres_cell_writer_open(&cells->writer, shape);
    return result == QRES_OK && shape->nudged
               ? read_ulp_offsets(cells, rows, *odd)
               : result;
}

/* Texts by their index, and numbers. */
static int spell(struct qres_column_cells *cells, uint32_t row,
                 uint8_t room[QRES_SHAPE_CELL_MAX], struct qres_cell *cell) {
    const struct qres_shape *shape = &cells->column->shape;
    uint64_t bits = (uint64_t)cells->column->cells[row];
    int offset = shape->nudged ? (int8_t)cells->ulp_offsets.data[row] : 0;

    if (shape->kind == QRES_SHAPE_WORDS) {
        if (bits >= cells->texts.count) {
            return QRES_E_DATA;
        }
        *cell = qres_roll_text(&cells->texts, cells->text, bits);
        return QRES_OK;
    }
    cell->text = room;
    cell->size = offset == 0 ? qres_cell_writer_put(&cells->writer, bits, room)
                             : qres_shape_write(shape, bits, offset, room);
    return cell->size != 0 ? QRES_OK : QRES_E_DATA;
}

int qres_column_cells_take(struct qres_column_cells *cells, uint32_t row,
                           uint8_t room[QRES_SHAPE_CELL_MAX],
                           struct qres_cell *cell) {
    const struct qres_shape *shape = &cells->column->shape;

    if (qres_roll_take(&cells->escapes, row, cells->text, cell)) {
        return QRES_OK;
    }
    if (shape->kind == QRES_SHAPE_TEXT) {
        if (cells->texts.next == cells->texts.count) {
            return QRES_E_DATA;
        }
        *cell = qres_roll_text(&cells->texts, cells->text, cells->texts.next++);
        return QRES_OK;
    }
    if (cells->column->cells[row] == cells->missing) {
        cell->text = shape->missing.text;
        cell->size = shape->missing.size;
        return shape->absent ? QRES_OK : QRES_E_DATA;
    }
    return spell(cells, row, room, cell);
}

void qres_column_cells_close(struct qres_column_cells *cells) {
    qres_roll_free(&cells->texts);
    qres_roll_free(&cells->escapes);
    qres_buffer_free(&cells->ulp_offsets);
}

/* ---- cells in any order ------------------------------------------------- */

bool qres_cell_seeker_open(struct qres_cell_seeker *seeker,
                           const struct qres_dialect *dialect,
                           const struct qres_table_group *group,
                           uint32_t column) {
    const struct qres_shape *shape = &group->column[column].shape;

    seeker->group = group;
    seeker->column = column;
    /* Numbers may have been rounded since the text was read. */
    seeker->has_source = group->spans != NULL && shape->kind >= QRES_SHAPE_TIME;
    seeker->strips_cr = column + 1 == dialect->columns;
    qres_cell_writer_open(&seeker->writer, shape);
    return group->odd.size <= 1 &&
           (seeker->has_source ||
            (shape->kind < QRES_SHAPE_WORDS && !shape->nudged &&
             group->column[column].escapes.size == 0));
}

int qres_cell_seeker_get(struct qres_cell_seeker *seeker, uint32_t row,
                         struct qres_cell *cell) {
    const struct qres_table_column *column =
        &seeker->group->column[seeker->column];
    const struct qres_shape *shape = &column->shape;
    bool has_text = true;

    if (seeker->has_source) {
        *cell = qres_group_source_cell(seeker->group, row, seeker->column);
    } else if (column->cells[row] == qres_type_missing(shape->type)) {
        *cell = (struct qres_cell){shape->missing.text, shape->missing.size};
        has_text = shape->absent;
    } else {
        cell->text = seeker->room;
        cell->size = qres_cell_writer_put(
            &seeker->writer, (uint64_t)column->cells[row], seeker->room);
        has_text = cell->size != 0;
    }
    while (seeker->strips_cr && qres_cell_byte(*cell, cell->size - 1) == '\r') {
        cell->size--;
    }
    return has_text ? QRES_OK : QRES_E_DATA;
}
