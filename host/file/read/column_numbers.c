/*
 * column_numbers.c: the numbers of a column of a table without their texts.
 *
 * Module: file/read.
 *
 * What two shapes of a column could read otherwise takes the long way.
 */
#include "column_numbers.h"

#include <math.h>
#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "printer.h"
#include "qres/cells.h"
#include "qres/fix.h"
#include "table_batch.h"
#include "text_csv.h"
#include "text_shape.h"

#define MINUTE_NS         INT64_C(60000000000)
#define PARSED_CACHE_BITS 11

/* Whether a number of the shape is the number or time that a reader sees. */
static bool is_plain(const struct column_numbers *numbers,
                     const struct qres_shape *shape) {
    const struct printer *printer = numbers->printer;
    const struct qres_meaning *meaning = numbers->meaning;
    bool is_whole = shape->scale == 0 && shape->least == 0;

    /* 20,058 may be coded as thousands and mean 20.058. */
    if (shape->dress.mark != 0 || meaning == NULL ||
        (shape->nudged && numbers->kind != QRES_F64)) {
        return false;
    }
    if (numbers->kind == QRES_TIME) {
        const char *format =
            printer->time_formats[printer->chosen[numbers->index]];
        uint8_t order = shape->kind == QRES_SHAPE_TIME ? shape->layout.order
                                                       : QRES_ORDER_NONE;

        /* 06/01/2025 may be coded as another day than it is. */
        return format[0] == '\0' ? order == QRES_ORDER_YMD
                                 : (order != QRES_ORDER_NONE ||
                                    shape->kind == QRES_SHAPE_EPOCH) &&
                                       time_span_is_ordered(shape, format);
    }
    if (meaning->kind != QRES_MEANING_INTEGER &&
        meaning->kind != QRES_MEANING_REAL) {
        return false;
    }
    if (shape->kind == QRES_SHAPE_SHORTEST64 ||
        shape->kind == QRES_SHAPE_WIDENED) {
        return numbers->kind == QRES_F64 && shape->type != QRES_TYPE_I64 &&
               shape->comma == meaning->comma;
    }
    /* Seventeen digits identify a float64, and integers are printed exactly. */
    if (NATIVE_ONLY(shape->kind == QRES_SHAPE_SIGNIFICANT ||
                    shape->kind == QRES_SHAPE_SCIENTIFIC)) {
        return numbers->kind == QRES_F64 && shape->comma == meaning->comma &&
               (shape->type == QRES_TYPE_I64 || shape->digits >= 17);
    }
    return shape->kind == QRES_SHAPE_DECIMAL && shape->type == QRES_TYPE_I64 &&
           (is_whole ||
            (numbers->kind == QRES_F64 && shape->comma == meaning->comma));
}

/* The cells that the mask chooses, and which of them have a number. */
static uint32_t choose_cells(const struct printer *printer,
                             const struct qres_table_column *column,
                             int64_t *values, uint8_t *marks) {
    int64_t missing = qres_type_missing((enum qres_type)column->shape.type);
    uint32_t rows = printer->table.group.rows;
    uint32_t count = 0;

    if (NATIVE_ONLY(printer_mask(printer) == NULL)) {
        memcpy(values, column->cells, rows * sizeof *values);
        kernel_mark_present(values, rows, missing, marks);
        return rows;
    }
    for (uint32_t row = 0; row < rows; row++) {
        values[count] = column->cells[row];
        marks[count] = column->cells[row] != missing;
        count += printer->mask[row] != 0;
    }
    return count;
}

/* The bits of a float64, an int64 or a time. */
static bool read_number(uint64_t kind, const struct qres_shape *shape,
                        int64_t *value) {
    double real;

    if (kind == QRES_TIME) {
        return qres_shape_time(shape, (uint64_t)*value, value);
    }
    if (kind == QRES_I64) {
        return true;
    }
    if (!qres_shape_value(shape, (uint64_t)*value, &real)) {
        return false;
    }
    memcpy(value, &real, sizeof real);
    return true;
}

int column_numbers_parse(const struct column_numbers *numbers,
                         const uint8_t *text, size_t size, int64_t *value,
                         uint8_t *mark) {
    const struct qres_cell cell = {size != 0 ? text : (const uint8_t *)"",
                                   size};

    return numbers->read(numbers->context, numbers->index, cell, value, mark);
}

/*
 * Compares the first number that is not 0 (0 E4 is 0 as well) with its text.
 * *shift: from the clock of all texts to UTC.
 */
static int compare(const struct column_numbers *numbers,
                   const struct qres_shape *shape, const int64_t *values,
                   const uint8_t *marks, uint32_t count, int64_t *shift) {
    uint8_t text[QRES_SHAPE_CELL_MAX];
    int64_t value = 0;
    bool has_zero = false;

    *shift = 0;
    for (uint32_t i = 0; i < count && value == 0; i++) {
        int64_t said;
        uint8_t mark;
        size_t size;
        int result;

        if (marks[i] == 0 || (has_zero && values[i] == 0)) {
            continue;
        }
        has_zero = values[i] == 0;
        value = values[i];
        size = qres_shape_write(shape, (uint64_t)value, 0, text);
        if (size == 0 || !read_number(numbers->kind, shape, &value)) {
            return QRES_E_RANGE;
        }
        result = column_numbers_parse(numbers, text, size, &said, &mark);
        if (result != QRES_OK) {
            return result;
        }
        if (mark != 0 && numbers->kind == QRES_TIME) {
            *shift = qres_sub64_wrap(said, value);
        }
        if (mark == 0 || said != qres_add64_wrap(value, *shift) ||
            *shift % MINUTE_NS != 0) {
            return QRES_E_RANGE;
        }
    }
    return QRES_OK;
}

/* Converts one cell, and checks it against its text; `shift` as in compare. */
static bool convert_checked(const struct column_numbers *numbers,
                            const struct qres_shape *shape, int64_t *cell,
                            int64_t *shift) {
    const uint8_t mark = 1;

    if (compare(numbers, shape, cell, &mark, 1, shift) != QRES_OK ||
        !read_number(numbers->kind, shape, cell)) {
        return false;
    }
    *cell = qres_add64_wrap(*cell, *shift);
    return true;
}

static bool convert_ends(const struct column_numbers *numbers,
                         const struct qres_shape *shape, int64_t ends[2]) {
    int64_t shifts[2];

    return convert_checked(numbers, shape, &ends[0], &shifts[0]) &&
           convert_checked(numbers, shape, &ends[1], &shifts[1]) &&
           shifts[0] == shifts[1];
}

/* Floats that are printed with fewer digits keep their order. */
static bool parse_rounded(const struct column_numbers *numbers,
                          const struct qres_shape *shape, int64_t *cell) {
    uint8_t text[QRES_SHAPE_CELL_MAX];
    size_t size = qres_shape_write(shape, (uint64_t)*cell, 0, text);
    uint8_t mark = 0;
    double stored;
    double parsed;

    if (size == 0 || !qres_shape_value(shape, (uint64_t)*cell, &stored) ||
        column_numbers_parse(numbers, text, size, cell, &mark) != QRES_OK) {
        return false;
    }
    memcpy(&parsed, cell, sizeof parsed);
    return mark != 0 && fabs(parsed - stored) <= fabs(stored) * 0x1p-22;
}

bool column_numbers_bound(const struct column_numbers *numbers,
                          const struct qres_shape *shape, int64_t ends[2]) {
    const struct qres_meaning *meaning = numbers->meaning;

    for (unsigned i = 0; i < 2; i++) {
        if (shape->type == QRES_TYPE_F64) {
            ends[i] = qres_int64(qres_float64_unorder(ends[i]));
        } else if (shape->type == QRES_TYPE_F32) {
            ends[i] = qres_float32_unorder(qres_int32((uint32_t)ends[i]));
        }
    }
    if (numbers->kind == QRES_TIME_US ||
        ends[0] == qres_type_missing((enum qres_type)shape->type)) {
        return false;
    }
    if (is_plain(numbers, shape)) {
        return convert_ends(numbers, shape, ends);
    }
    return numbers->kind == QRES_F64 && meaning != NULL &&
           meaning->kind == QRES_MEANING_REAL &&
           shape->comma == meaning->comma && shape->dress.mark == 0 &&
           !shape->nudged && parse_rounded(numbers, shape, &ends[0]) &&
           parse_rounded(numbers, shape, &ends[1]);
}

/* A time is a linear function of its cell, so the extremes determine all. */
static int convert_times(const struct column_numbers *numbers,
                         const struct qres_shape *shape, int64_t *values,
                         uint32_t count) {
    struct key_range cells;
    int64_t ends[2];
    uint64_t factor;

    kernel_find_range(values, count, &cells);
    if (cells.low > cells.high) {
        return QRES_OK;
    }
    ends[0] = cells.low;
    ends[1] = cells.high;
    if (!convert_ends(numbers, shape, ends)) {
        return QRES_E_RANGE;
    }
    factor = (uint64_t)cells.high - (uint64_t)cells.low;
    factor = factor != 0 ? ((uint64_t)ends[1] - (uint64_t)ends[0]) / factor : 0;
    kernel_scale(values, count, qres_int64(factor),
                 qres_int64((uint64_t)ends[0] - factor * (uint64_t)cells.low));
    return QRES_OK;
}

/* Uses the vector kernel of the page decoder, which nulls would interrupt. */
static int convert_decimals(const struct qres_shape *shape, int64_t *values,
                            const uint8_t *marks, uint32_t count) {
    const struct qres_front front = {.base = QRES_BASE_DECIMAL,
                                     .places = shape->scale};
    struct qres_front_map map;
    int result = qres_front_map_init(&map, QRES_TYPE_F64, &front);

    if (NATIVE_ONLY(memchr(marks, 0, count) != NULL)) {
        for (uint32_t i = 0; i < count; i++) {
            values[i] &= -(int64_t)marks[i];
        }
    }
    if (result == QRES_OK) {
        qres_cells_map(&map, values, count);
    }
    return result;
}

/* Of floats only the finite ones are numbers to every reader. */
static bool are_finite(const int64_t *values, const uint8_t *marks,
                       uint32_t count) {
    const int64_t infinity = 0x7ff0000000000000;
    bool are = true;

    for (uint32_t i = 0; i < count; i++) {
        are = are & ((marks[i] == 0) | ((values[i] & infinity) != infinity));
    }
    return are;
}

/* All at once; what is missing becomes anything. */
static int read_all(const struct column_numbers *numbers,
                    const struct qres_shape *shape, int64_t *values,
                    const uint8_t *marks, uint32_t count) {
    if (numbers->kind == QRES_I64) {
        return QRES_OK;
    }
    if (numbers->kind == QRES_TIME) {
        return convert_times(numbers, shape, values, count);
    }
    if (shape->type == QRES_TYPE_I64) {
        return convert_decimals(shape, values, marks, count);
    }
    for (uint32_t i = 0; shape->type == QRES_TYPE_F32 && i < count; i++) {
        if (marks[i] != 0 && !read_number(numbers->kind, shape, &values[i])) {
            return QRES_E_RANGE;
        }
    }
    return are_finite(values, marks, count) ? QRES_OK : QRES_E_RANGE;
}

/* Whether each stored number has one text, which alone gives its value. */
static bool can_parse_numbers(const struct column_numbers *numbers,
                              const struct qres_shape *shape) {
    return (numbers->kind == QRES_F64 || numbers->kind == QRES_I64) &&
           shape->kind < QRES_SHAPE_WORDS && !shape->nudged &&
           !numbers->printer->spelled.how.swaps;
}

/* Prints and parses the numbers, but not again where they repeat. */
static int parse_numbers(const struct column_numbers *numbers,
                         const struct qres_table_column *column,
                         int64_t *values, uint8_t *marks, uint32_t count) {
    int64_t cells[1u << PARSED_CACHE_BITS] = {0};
    uint32_t ends[1u << PARSED_CACHE_BITS] = {0}; /* 1 + the row of a cell */
    struct qres_cell_writer writer;

    qres_cell_writer_open(&writer, &column->shape);
    for (uint32_t i = 0; i < count; i++) {
        size_t at = (size_t)((uint64_t)values[i] * HASH_MULTIPLIER >>
                             (64 - PARSED_CACHE_BITS));

        if (ends[at] != 0 && cells[at] == values[i]) {
            values[i] = values[ends[at] - 1];
        } else if (marks[i] != 0) {
            uint8_t text[QRES_SHAPE_CELL_MAX];
            size_t size =
                qres_cell_writer_put_any(&writer, (uint64_t)values[i], text);

            cells[at] = values[i];
            ends[at] = i + 1;
            RETURN_IF_ERROR(column_numbers_parse(numbers, text, size,
                                                 &values[i], &marks[i]));
            if (marks[i] == 0) {
                return QRES_E_RANGE;
            }
        }
    }
    return QRES_OK;
}

/* What the text of all missing cells says, which may be a number. */
static int fill_missing(const struct column_numbers *numbers,
                        const struct qres_shape *shape, int64_t *values,
                        uint8_t *marks, uint32_t count) {
    int64_t value = 0;
    uint8_t mark = 0;
    int result = QRES_OK;

    if (count == 0 || memchr(marks, 0, count) == NULL) {
        return QRES_OK;
    }
    if (shape->absent) {
        result = column_numbers_parse(numbers, shape->missing.text,
                                      shape->missing.size, &value, &mark);
    }
    for (uint8_t *gap = marks;
         result == QRES_OK &&
         (gap = memchr(gap, 0, (size_t)(marks + count - gap))) != NULL;
         gap++) {
        values[gap - marks] = value;
        *gap = mark;
    }
    return result;
}

/* The first row from `row` on that is an escape, or a null that matters. */
static uint32_t find_irregular(const struct qres_table_column *column,
                               const struct qres_roll *escapes, uint32_t row,
                               uint32_t end, bool skips_nulls) {
    int64_t missing = qres_type_missing((enum qres_type)column->shape.type);
    const uint32_t *escaped = escapes->rows.items;

    if (escapes->next < escapes->count && escaped[escapes->next] < end) {
        end = escaped[escapes->next];
    }
    while (!skips_nulls && row < end && column->cells[row] != missing) {
        row++;
    }
    return skips_nulls ? end : row;
}

static size_t count_split_rows(const struct printer *printer) {
    return NATIVE_ONLY(printer->skips_odd_rows) ? printer->split.rows.count : 0;
}

/* Like qres_roll_take, for the rows of printer->split from *next on. */
static bool take_split_cell(const struct column_numbers *numbers, uint32_t row,
                            size_t *next, struct qres_cell *cell) {
    const struct printer *printer = numbers->printer;
    const struct split_rows *split = &printer->split;
    struct qres_span span;

    if (*next >= count_split_rows(printer) || split->rows.items[*next] != row) {
        return false;
    }
    span =
        split->cells.items[(*next)++ * printer->chosen_count + numbers->index];
    cell->text = span.size != 0 ? split->texts.data + span.from : NULL;
    cell->size = span.size;
    return true;
}

/*
 * Cells that are kept as texts, and floats a little beside their numbers. Where
 * no text stands for missing cells, each of them is kept.
 */
static int take_side(const struct column_numbers *numbers,
                     const struct qres_table_column *column, int64_t *values,
                     uint8_t *marks) {
    const struct printer *printer = numbers->printer;
    int64_t missing = qres_type_missing((enum qres_type)column->shape.type);
    uint32_t rows = printer->table.group.rows;
    bool takes_all = NATIVE_ONLY(printer_mask(printer) == NULL);
    bool skips_nulls = column->shape.absent && !column->shape.nudged &&
                       count_split_rows(printer) == 0;
    struct qres_ulp_offsets offsets = {0};
    struct qres_roll escapes = {0};
    struct qres_buffer texts = {0};
    size_t split_count = 0;
    int result = qres_roll_escapes(&escapes, &column->escapes, rows, &texts);

    if (result == QRES_OK && column->shape.nudged) {
        result = qres_ulp_offsets_open(&offsets, &column->text);
    }
    for (uint32_t row = 0; result == QRES_OK && row < rows; row++) {
        bool is_wanted = printer->mask[row] != 0;
        struct qres_cell cell;

        if (takes_all) {
            uint32_t run =
                find_irregular(column, &escapes, row, rows - 1, skips_nulls) -
                row;

            qres_ulp_offsets_apply(&offsets, column->cells + row, values, run);
            row += run;
            values += run;
            marks += run;
        }
        if (take_split_cell(numbers, row, &split_count, &cell) ||
            qres_roll_take(&escapes, row, &texts, &cell)) {
            result = is_wanted ? column_numbers_parse(numbers, cell.text,
                                                      cell.size, values, marks)
                               : QRES_OK;
        } else if (column->cells[row] == missing) {
            result = column->shape.absent || !is_wanted ? QRES_OK : QRES_E_DATA;
        } else if (column->shape.nudged) {
            int offset =
                qres_ulp_offsets_get(&offsets, (uint64_t)column->cells[row]);

            /* Bits of a float count away from 0. */
            *values += is_wanted ? (*values < 0 ? -offset : offset) : 0;
        }
        values += is_wanted;
        marks += is_wanted;
    }
    if (result == QRES_OK && split_count < count_split_rows(printer)) {
        result = QRES_E_DATA; /* its stored cell is not the null sentinel */
    }
    qres_ulp_offsets_free(&offsets);
    qres_roll_free(&escapes);
    qres_buffer_free(&texts);
    return result == QRES_OK || result == QRES_E_MEMORY ? result : QRES_E_RANGE;
}

int column_numbers_take(const struct column_numbers *numbers, int64_t *values,
                        uint8_t *marks, uint32_t *count) {
    const struct printer *printer = numbers->printer;
    const struct qres_table_group *group = &printer->table.group;
    const struct qres_table_column *column =
        &group->column[printer->chosen[numbers->index]];
    bool is_direct = is_plain(numbers, &column->shape);
    bool has_gaps;
    int64_t shift;
    int result;

    if ((group->odd.size != 0 &&
         !NATIVE_ONLY(printer->skips_odd_rows && !column->shape.nudged)) ||
        (!is_direct &&
         !NATIVE_ONLY(can_parse_numbers(numbers, &column->shape)))) {
        return QRES_E_RANGE;
    }
    *count = choose_cells(printer, column, values, marks);
    has_gaps = *count != 0 && memchr(marks, 0, *count) != NULL;
    result =
        NATIVE_ONLY(!is_direct)
            ? parse_numbers(numbers, column, values, marks, *count)
            : compare(numbers, &column->shape, values, marks, *count, &shift);
    if (result == QRES_OK && is_direct) {
        result = read_all(numbers, &column->shape, values, marks, *count);
    }
    if (result == QRES_OK) {
        result = fill_missing(numbers, &column->shape, values, marks, *count);
    }
    return result == QRES_OK &&
                   (column->escapes.size != 0 || column->shape.nudged ||
                    count_split_rows(printer) != 0 ||
                    (has_gaps && !column->shape.absent))
               ? take_side(numbers, column, values, marks)
               : result;
}
