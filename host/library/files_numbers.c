/*
 * files_numbers.c: whole columns of numbers and times without their texts.
 *
 * Host room: file; door: qres-files.h.
 */
#include <math.h>
#include <string.h>

#include "column_numbers.h"
#include "files_rows.h"

/* What a text says, as files_rows_cell() has it. */
static int read_text(void *context, uint32_t index, int64_t *value,
                     uint8_t *mark) {
    struct qres_rows *rows = context;
    struct gathered *column = &rows->columns[index];
    int result = files_rows_cell(rows, index);

    if (result == QRES_OK) {
        column->values.size -= sizeof *value;
        column->marks.size--;
        memcpy(value, column->values.data + column->values.size, sizeof *value);
        *mark = column->marks.data[column->marks.size];
    }
    return result;
}

/* Behind the values that the column has. */
static int take_column(struct qres_rows *rows, uint32_t index) {
    struct gathered *column = &rows->columns[index];
    struct column_numbers numbers = {&rows->printer, index, column->kind,
                                     read_text, rows};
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
    column->is_taken = result == QRES_OK;
    count = column->is_taken ? count : 0;
    column->values.size = values + count * sizeof(int64_t);
    column->marks.size = marks + count;
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* The cells that the mask chooses; those of floats may be missing. */
static int take_samples(struct qres_rows *rows, uint32_t index) {
    struct gathered *column = &rows->columns[index];
    const struct printer *printer = &rows->printer;
    enum qres_type type = (enum qres_type)column->type;
    bool is_float = type == QRES_TYPE_F32 || type == QRES_TYPE_F64;
    int64_t missing = qres_type_missing(type);
    int64_t *cells = printer->cells[index];
    size_t values = column->values.size;
    size_t marks = column->marks.size;
    size_t count = 0;
    int result;

    for (uint32_t row = 0; row < printer->group_rows; row++) {
        cells[count] = cells[row];
        count += printer->mask[row] != 0;
    }
    result = qres_buffer_put(&column->values, NULL, count * column->width);
    if (result == QRES_OK) {
        result = qres_buffer_put(&column->marks, NULL, count);
    }
    if (result != QRES_OK) {
        return result;
    }
    for (size_t i = 0; i < count; i++) {
        column->marks.data[marks + i] = !is_float || cells[i] != missing;
    }
    if (rows->as == QRES_AS_F64) {
        for (size_t i = 0; i < count; i++) {
            double value = column->marks.data[marks + i] != 0
                               ? files_rows_sample(column->type, cells[i])
                               : (double)NAN;

            memcpy(&cells[i], &value, sizeof value);
        }
        type = QRES_TYPE_F64;
    }
    qres_type_store(type, cells, count, column->values.data + values,
                    column->width);
    column->is_taken = true;
    return QRES_OK;
}

/* Rows that no column is left of are taken as well. */
static void count_rows(struct qres_rows *rows) {
    const struct printer *printer = &rows->printer;
    bool is_whole = true;

    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        is_whole = is_whole && rows->columns[i].is_taken;
    }
    for (uint32_t row = 0; is_whole && row < printer->group_rows; row++) {
        rows->count += printer->mask[row] != 0;
    }
}

int files_rows_columns(void *context, struct printer *printer) {
    struct qres_rows *rows = context;
    bool is_table = printer->source.kind == SOURCE_CSV;
    int result = QRES_OK;

    for (uint32_t i = 0; i < printer->chosen_count && result == QRES_OK; i++) {
        rows->columns[i].is_taken = false;
        if (!is_table && rows->as != QRES_AS_TEXT) {
            result = take_samples(rows, i);
        } else if (is_table && rows->columns[i].width == sizeof(int64_t)) {
            result = take_column(rows, i);
        }
        printer->is_chosen[printer->chosen[i]] = !rows->columns[i].is_taken;
    }
    if (result == QRES_OK) {
        count_rows(rows);
    }
    return result;
}
