/*
 * float_hint.c: when a column may keep the float shape of a similar table.
 *
 * Module: text/codec. Spec: spec/inference.md, "Plans of similar files".
 *
 * Choosing among the shapes of long floats is the slowest part of detection.
 * In general, the choice can change a column's logical type, and through the
 * decimal mark those of other columns. These conditions leave only columns
 * that are real under every shape, in tables whose decimal mark is certain.
 */
#include "text_codec_private.h"

#include "meaning.h"
#include "number_format.h"
#include "text_shape.h"

/* Smaller numbers are neither Unix times nor dates. */
#define WHOLE_DIGITS_MAX 8
#define MAGNITUDE_END    1e8

#define ESCAPE_RATE    32
#define LONG_CELL_SIZE 9
#define LONG_CELL_RATE 256 /* with fewer, a plain decimal is smaller */

bool qres_float_hints_apply(const struct qres_table_group *group,
                            const struct qres_dialect *dialect) {
    struct qres_cell text = {group->text, group->text_size};

    /* A comma in a cell needs quotes if it is the separator. */
    return group->is_last && group->odd.size <= 1 &&
           dialect->separator != ';' &&
           !qres_cell_has(text, dialect->separator == ',' ? '"' : ',');
}

bool qres_float_hint_is_plain(const struct qres_shape *shape) {
    struct qres_cell null = {shape->missing.text, shape->missing.size};
    const struct qres_dress *dress = &shape->dress;

    /* Without its sign, the exponent in 1e5 may be part of a code. */
    return shape->kind < QRES_SHAPE_TIME &&
           (shape->kind != QRES_SHAPE_DECIMAL || shape->nudged) &&
           shape->notation.plus && shape->width == 1 && !shape->comma &&
           shape->prefix.size + shape->suffix.size == 0 &&
           dress->pad + dress->mark + dress->print + dress->quoted == 0 &&
           (!shape->absent ||
            (qres_survey_is_absent(null) && qres_meaning_is_null_marker(null)));
}

static bool is_small_number(struct qres_cell cell) {
    struct qres_number number;

    return qres_number_scan(&number, cell.text, cell.size, '.') &&
           !number.lead && (number.exponent == 0 || number.written < 0) &&
           number.whole <= WHOLE_DIGITS_MAX;
}

static bool has_small_values(const struct qres_table_column *column,
                             uint32_t rows) {
    const struct qres_shape *shape = &column->shape;
    int64_t missing = qres_type_missing((enum qres_type)shape->type);
    uint64_t mask = shape->type == QRES_TYPE_F32 ? INT32_MAX : INT64_MAX;
    uint64_t most = 0;
    double value;

    for (uint32_t row = 0; row < rows; row++) {
        int64_t cell = column->cells[row] != missing ? column->cells[row] : 0;
        uint64_t bits = shape->type == QRES_TYPE_I64 ? qres_abs64(cell)
                                                     : (uint64_t)cell & mask;

        most = bits > most ? bits : most;
    }
    return qres_shape_value(shape, most, &value) && value < MAGNITUDE_END;
}

/* Below MAGNITUDE_END, a long cell with a point has decimals. */
static bool has_long_decimals(const struct qres_table_group *group,
                              uint32_t index) {
    uint32_t needed = group->rows / LONG_CELL_RATE + 1;

    for (uint32_t row = 0; row < group->rows && needed != 0; row++) {
        struct qres_cell cell = qres_group_source_cell(group, row, index);

        needed -= cell.size >= LONG_CELL_SIZE && qres_cell_has(cell, '.') &&
                  is_ascii_digit(cell.text[cell.size - 1]);
    }
    return needed == 0;
}

bool qres_float_hint_holds(const struct qres_table_group *group, uint32_t index,
                           const struct cell_array *escapes) {
    if (escapes->count > group->rows / ESCAPE_RATE) {
        return false;
    }
    for (size_t i = 0; i < escapes->count; i++) {
        if (!is_small_number(escapes->items[i])) {
            return false;
        }
    }
    return has_small_values(&group->column[index], group->rows) &&
           has_long_decimals(group, index);
}
