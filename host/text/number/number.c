/*
 * number.c: takes the text of a number apart.
 *
 * Module: text/number. Spec: spec/table.md 3.
 */
#include "number_format.h"
#include "text_number_private.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

uint64_t qres_number_power(unsigned n) {
    return qres_figures_powers[n];
}

int32_t qres_number_magnitude(const struct qres_number *number) {
    return number->mantissa == 0 ? 0 : number->power + number->digits - 1;
}

/*
 * Reads digits into the mantissa from `at`; returns the position after. Of too
 * many digits it keeps the last, and the caller looks at their count.
 */
static size_t scan_digits(struct qres_number *number, const uint8_t *text,
                          size_t size, size_t at) {
    uint64_t mantissa = number->mantissa;
    size_t from;
    size_t last;

    while (number->digits == 0 && at < size && text[at] == '0') {
        at++;
    }
    from = at;
    while (at < size && (uint8_t)(text[at] - '0') <= 9) {
        mantissa = mantissa * 10 + (uint8_t)(text[at] - '0');
        at++;
    }
    last = at;
    while (last > from && text[last - 1] == '0') {
        last--;
    }
    if (last > from) {
        number->trimmed = (uint8_t)(number->digits + (last - from));
    }
    number->digits = (uint8_t)(number->digits + (at - from));
    number->mantissa = mantissa;
    return at;
}

static bool scan_exponent(struct qres_number *number, const uint8_t *text,
                          size_t size, size_t at) {
    bool negative = false;

    number->upper = text[at] == 'E';
    at++;
    if (at < size && (text[at] == '+' || text[at] == '-')) {
        negative = text[at] == '-';
        number->plus = text[at] == '+';
        at++;
    }
    if (size - at < 1 || size - at > 4) {
        return false;
    }
    for (; at < size; at++) {
        if ((uint8_t)(text[at] - '0') > 9) {
            return false;
        }
        number->written = number->written * 10 + (text[at] - '0');
        number->exponent++;
    }
    if (negative) {
        number->written = -number->written;
    }
    return true;
}

bool qres_number_scan(struct qres_number *number, const uint8_t *text,
                      size_t size, uint8_t mark) {
    struct qres_number found = {0};
    size_t at = 0;
    size_t from;

    if (size == 0 || size > QRES_NUMBER_TEXT_MAX) {
        return false;
    }
    if (text[0] == '-' || text[0] == '+') {
        found.sign = text[0];
        at = 1;
    }
    from = at;
    at = scan_digits(&found, text, size, from);
    found.whole = (uint8_t)(at - from);
    found.lead = found.whole > 1 && text[from] == '0';
    if (at < size && text[at] == mark) {
        found.marked = true;
        from = ++at;
        at = scan_digits(&found, text, size, from);
        found.decimals = (uint8_t)(at - from);
        found.zero_end = found.decimals != 0 && text[at - 1] == '0';
    }
    if (found.whole + found.decimals == 0 ||
        found.digits > QRES_NUMBER_DIGITS_MAX) {
        return false;
    }
    if (at < size) {
        if ((text[at] != 'e' && text[at] != 'E') ||
            !scan_exponent(&found, text, size, at)) {
            return false;
        }
    }
    found.power = found.written - found.decimals;
    *number = found;
    return true;
}

/* ---- print --------------------------------------------------------------- */

/*
 * Floats with more digits than name them. Spec: spec/table.md 3.4.
 *
 * Relies on printf and strtod that round correctly, as real.c does.
 */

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
