/*
 * array_columns.c: rows of a group on their way into a NumPy array.
 *
 * Host room: file.
 */
#include "array_columns.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "column_numbers.h"

/* What array_row() would have for the text. */
static int read_text(void *context, uint32_t index, int64_t *value,
                     uint8_t *mark) {
    struct printer *printer = context;
    uint64_t before = printer->counts->text_cells;
    double real;

    *value = array_value(printer, index);
    memcpy(&real, value, sizeof real);
    *mark = (printer->items[index].item == ITEM_REAL && !isnan(real)) ||
            (printer->items[index].item != ITEM_REAL && *value != INT64_MIN);
    if (printer->counts->text_cells != before) {
        /* Each of these is told of, so each is looked at. */
        printer->counts->text_cells = before;
        return QRES_E_RANGE;
    }
    return QRES_OK;
}

static void look_at(struct array_item *item, const int64_t *values,
                    const uint8_t *marks, uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        item->has_gaps = item->has_gaps || marks[i] == 0;
        item->is_wide = item->is_wide ||
                        (marks[i] != 0 &&
                         qres_abs64(values[i]) > (uint64_t)ARRAY_EXACT_MAX);
    }
}

static int make_room(struct printer *printer, uint32_t rows) {
    struct array_rows *out = &printer->array;
    size_t size = 0;

    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        printer->items[i].offset = size;
        size += printer->items[i].item != ITEM_NONE
                    ? qres_type_width(array_type(printer, i))
                    : 0;
    }
    out->count = 0;
    if (rows >= out->room || size != out->row_size) {
        free(out->rows);
        free(out->values);
        out->room = (size_t)rows + 1;
        out->row_size = size;
        out->rows = malloc(out->room * (size + 1));
        out->values = malloc(out->room * (sizeof *out->values + 1));
    }
    if (out->rows == NULL || out->values == NULL) {
        out->room = 0;
        return QRES_E_MEMORY;
    }
    return QRES_OK;
}

static int take_column(struct printer *printer, uint32_t index) {
    static const uint64_t kinds[] = {[ITEM_INTEGER] = QRES_I64,
                                     [ITEM_REAL] = QRES_F64,
                                     [ITEM_TIME] = QRES_TIME};
    struct array_item *item = &printer->items[index];
    struct column_numbers numbers = {printer, index, kinds[item->item],
                                     read_text, printer};
    int64_t *values = printer->array.values;
    uint8_t *marks = (uint8_t *)(values + printer->table.group.rows + 1);
    uint32_t count;
    int result = column_numbers_take(&numbers, values, marks, &count);

    if (result == QRES_OK && printer->dry) {
        look_at(item, values, marks, count);
    } else if (result == QRES_OK) {
        qres_type_store(QRES_TYPE_I64, values, count,
                        printer->array.rows + item->offset,
                        printer->array.row_size);
    }
    return result;
}

int array_columns(struct printer *printer) {
    int result = make_room(printer, printer->table.group.rows);

    /* Odd rows are known by their texts only. */
    for (uint32_t i = 0; result == QRES_OK && i < printer->chosen_count &&
                         printer->table.group.odd.size == 0;
         i++) {
        uint8_t item = printer->items[i].item;
        bool is_needed =
            printer->dry ? item == ITEM_INTEGER : item != ITEM_NONE;

        result = is_needed ? take_column(printer, i) : QRES_OK;
        printer->is_chosen[printer->chosen[i]] = result != QRES_OK;
        result = result == QRES_E_MEMORY ? result : QRES_OK;
    }
    return result;
}

int array_samples(struct printer *printer, uint32_t rows) {
    int result = make_room(printer, rows);
    uint32_t count = 0;

    for (uint32_t i = 0; result == QRES_OK && i < printer->chosen_count; i++) {
        int64_t *cells = printer->cells[i];

        count = 0;
        for (uint32_t row = 0; row < rows; row++) {
            cells[count] = cells[row];
            count += printer->mask[row] != 0;
        }
        qres_type_store(array_type(printer, i), cells, count,
                        printer->array.rows + printer->items[i].offset,
                        printer->array.row_size);
    }
    printer->array.count = count;
    printer->counts->rows += count;
    return result == QRES_OK ? array_flush(printer) : result;
}

int array_flush(struct printer *printer) {
    struct array_rows *out = &printer->array;
    size_t size = out->count * out->row_size;

    out->count = 0;
    return output_write(printer->job->out, out->rows, size, printer->fault);
}
