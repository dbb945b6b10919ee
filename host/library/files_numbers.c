/*
 * files_numbers.c: whole columns of numbers and times without their texts.
 *
 * Host room: file; door: qres-files.h.
 */
#include <string.h>

#include "batch_cast.h"
#include "batch_kernels.h"
#include "column_numbers.h"
#include "files_rows.h"

/* What a text says, as files_rows_cell() has it. */
static int read_text(void *context, uint32_t index, int64_t *value,
                     uint8_t *mark) {
    struct qres_rows *rows = context;
    struct batch_column *column = &rows->columns.of[index];
    uint64_t text_cells = rows->counts.text_cells;
    int result = files_rows_cell(rows, index);

    if (result == QRES_OK) {
        column->values.size -= sizeof *value;
        column->marks.size--;
        memcpy(value, column->values.data + column->values.size, sizeof *value);
        *mark = column->marks.data[column->marks.size];
    }
    if (rows->counts.text_cells != text_cells) {
        /* Such cells are counted, so the rows are read one by one. */
        rows->counts.text_cells = text_cells;
        return QRES_E_RANGE;
    }
    return result;
}

struct column_numbers files_rows_numbers(struct qres_rows *rows,
                                         uint32_t index) {
    return (struct column_numbers){
        &rows->printer,
        index,
        rows->columns.of[index].kind,
        read_text,
        rows,
        file_meanings_of(&rows->printer.meanings, rows->printer.chosen[index])};
}

/* Behind the values that the column has. */
static int take_column(struct qres_rows *rows, uint32_t index) {
    struct batch_column *column = &rows->columns.of[index];
    struct column_numbers numbers = files_rows_numbers(rows, index);
    uint32_t room = rows->printer.table.group.rows + 1; /* and that of a text */
    size_t values = column->values.size;
    size_t marks = column->marks.size;
    uint32_t count = 0;
    int result = qres_buffer_put(&column->values, NULL, room * sizeof(int64_t));

    if (result == QRES_OK) {
        result = qres_buffer_put(&column->marks, NULL, room);
    }
    if (result == QRES_OK) {
        column->values.size -= sizeof(int64_t);
        column->marks.size--;
        result = column_numbers_take(
            &numbers, (int64_t *)(void *)(column->values.data + values),
            column->marks.data + marks, &count);
    }
    rows->gathered[index].is_taken = result == QRES_OK;
    count = result == QRES_OK ? count : 0;
    column->values.size = values + count * sizeof(int64_t);
    column->marks.size = marks + count;
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* A column of a typed table or an array. */
static int take_typed(struct qres_rows *rows, uint32_t index) {
    static const struct batch_type strings = {.kind = QRES_TEXT};
    struct printer *printer = &rows->printer;
    uint32_t column = printer->chosen[index];
    struct batch_column *out = &rows->columns.of[index];
    struct qres_cells cells;
    struct batch_view view = {batch_schema_type(&printer->typed.schema, column),
                              &cells, 0};
    bool is_direct = view.type.kind == out->kind;
    size_t row;
    int result =
        is_direct ? QRES_OK : batch_column_reset(&rows->stored, view.type.kind);

    rows->gathered[index].is_taken = true;
    if (!is_direct && rows->as == QRES_AS_IS) {
        return QRES_E_DATA; /* a later SCHEMA changed the type of a channel */
    }
    if (result == QRES_OK) {
        result = typed_table_read(
            &printer->typed, &printer->reader, column, printer_mask(printer),
            is_direct ? out : &rows->stored, &rows->fault);
    }
    if (result != QRES_OK || is_direct) {
        return result;
    }
    view.count = batch_column_rows(&rows->stored);
    view.type.is_general = printer->typed.is_array;
    result = batch_column_lend(&rows->stored, view.count, &cells);
    return result != QRES_OK       ? result
           : out->kind == QRES_F64 ? batch_cast_real(&view, out)
                                   : batch_cast(&view, &strings, out, &row);
}

/* Rows that no column is left of are taken as well. */
static void count_rows(struct qres_rows *rows) {
    const struct printer *printer = &rows->printer;
    bool is_whole = true;

    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        is_whole = is_whole && rows->gathered[i].is_taken;
    }
    if (is_whole) {
        rows->count += kernel_count_marks(printer->mask, printer->group_rows);
    }
}

int files_rows_columns(void *context, struct printer *printer) {
    struct qres_rows *rows = context;
    bool is_table = printer->source.kind == SOURCE_CSV;
    int result = QRES_OK;

    for (uint32_t i = 0; i < printer->chosen_count && result == QRES_OK; i++) {
        rows->gathered[i].is_taken = false;
        if (!is_table) {
            result = take_typed(rows, i);
        } else if (rows->columns.of[i].width == sizeof(int64_t) &&
                   !files_rows_needs_texts(rows, i)) {
            result = take_column(rows, i);
        }
        printer->is_chosen[printer->chosen[i]] = !rows->gathered[i].is_taken;
    }
    if (result == QRES_OK) {
        count_rows(rows);
    }
    return result;
}
