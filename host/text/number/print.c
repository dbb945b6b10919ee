/*
 * print.c: floats with more digits than name them.
 *
 * Module: text/number. Spec: spec/table.md 3.4.
 *
 * Relies on printf and strtod that round correctly, as real.c does.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dress.h"
#include "number.h"

size_t qres_print_write(const struct qres_shape *shape, uint64_t bits,
                        uint8_t out[QRES_SHAPE_CELL_MAX]) {
    char text[QRES_SHAPE_CELL_MAX];
    double value = qres_float_value(shape->type, bits);
    int digits = shape->dress.digits;
    char *mark;
    int size;

    /* The longest plain notation would not fit a cell anyway. */
    if (!isfinite(value) ||
        (shape->dress.print == QRES_PRINT_F && fabs(value) >= 1e40)) {
        return 0;
    }
    size = shape->dress.print == QRES_PRINT_F
               ? snprintf(text, sizeof text, "%.*f", digits, value)
           : shape->dress.print == QRES_PRINT_G
               ? snprintf(text, sizeof text, "%.*g", digits, value)
               : snprintf(text, sizeof text, "%.*e", digits, value);
    if (size <= 0 || size >= (int)sizeof text) {
        return 0;
    }
    mark = strchr(text, '.');
    if (mark != NULL && shape->comma) {
        *mark = ',';
    }
    memcpy(out, text, (size_t)size);
    return (size_t)size;
}

int qres_print_read(const struct qres_shape *shape, struct qres_cell cell,
                    uint64_t *bits) {
    uint8_t again[QRES_SHAPE_CELL_MAX];
    char text[QRES_SHAPE_CELL_MAX + 1];
    uint64_t found;

    if (cell.size == 0 || cell.size > QRES_SHAPE_CELL_MAX) {
        return QRES_E_RANGE;
    }
    for (size_t i = 0; i < cell.size; i++) {
        text[i] = cell.text[i] == ',' ? '.' : (char)cell.text[i];
        if (strchr("0123456789.eE+-", text[i]) == NULL || text[i] == '\0') {
            return QRES_E_RANGE;
        }
    }
    text[cell.size] = '\0';
    found = qres_float_bits(shape->type, shape->type == QRES_TYPE_F32
                                             ? (double)strtof(text, NULL)
                                             : strtod(text, NULL));
    if (qres_print_write(shape, found, again) != cell.size ||
        memcmp(again, cell.text, cell.size) != 0) {
        return QRES_E_RANGE;
    }
    *bits = found;
    return QRES_OK;
}
