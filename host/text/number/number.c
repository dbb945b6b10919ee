/*
 * number.c: takes the text of a number apart.
 *
 * Module: text/number. Spec: spec/table.md 3.
 */
#include "native_only.h"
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

#define PRINTED_POINT 16 /* digits before the decimal mark */

/* The digits of a float, of which those before `end` are printed. */
struct exact_digits {
    uint8_t text[PRINTED_POINT + 24 + QRES_PRINT_MAX + 16];
    size_t first; /* that is not 0 */
    size_t end;
};

static void store_eight_digits(uint8_t *out, uint64_t value) {
    qres_store64(out, qres_digits_split((uint32_t)value) | 0x3030303030303030u);
}

/* From 2^-76 on, 128 bits hold the fraction of a float64 exactly. */
static void expand_exactly(const struct qres_dress *dress, double value,
                           struct exact_digits *digits) {
    struct qres_binary binary = qres_binary_split(value, false);
    unsigned bits = value != 0 ? (unsigned)-binary.exponent : 64;
    uint64_t whole = bits < 64 ? binary.mantissa >> bits : 0;
    uint64_t high = bits <= 64 ? binary.mantissa << (64 - bits)
                               : binary.mantissa >> (bits - 64);
    uint64_t low = bits <= 64 ? 0 : binary.mantissa << (128 - bits);
    uint8_t *text = digits->text;
    size_t first = value != 0 ? 0 : PRINTED_POINT - 1;
    size_t size = PRINTED_POINT;
    size_t end;

    store_eight_digits(text, whole / 100000000);
    store_eight_digits(text + 8, whole % 100000000);
    do {
        qres_u128 lower = qres_multiply64(low, 100000000);
        qres_u128 upper = qres_multiply64(high, 100000000);

        low = lower.low;
        high = upper.low + lower.high;
        store_eight_digits(text + size, upper.high + (high < upper.low));
        size += 8;
        while (value != 0 && first < size && text[first] == '0') {
            first++;
        }
        end = dress->digits + (dress->print == QRES_PRINT_F
                                   ? PRINTED_POINT
                                   : first + (dress->print != QRES_PRINT_G));
    } while (size <= end);
    /* Ties go to the even digit. */
    low |= high | (text[end - 1] & 1u);
    while (--size > end) {
        low |= text[size] & 15u;
    }
    if (text[end] + (low != 0) > '5') {
        while (text[--size] == '9') {
            text[size] = '0';
        }
        text[size]++;
        if (size < first) {
            first = size;
            end -= dress->print != QRES_PRINT_F;
        }
    }
    digits->first = first;
    digits->end = end;
}

/* What printf prints, for zero and magnitudes from 10^-22 to 10^15. */
static size_t print_exactly(const struct qres_shape *shape, double value,
                            uint8_t *out) {
    const struct qres_dress *dress = &shape->dress;
    struct exact_digits digits;
    uint8_t *at = out + (signbit(value) != 0);

    expand_exactly(dress, value, &digits);
    int exponent = PRINTED_POINT - 1 - (int)digits.first;
    bool has_exponent = dress->print == QRES_PRINT_G
                            ? exponent < -4 || exponent >= dress->digits
                            : dress->print != QRES_PRINT_F;
    size_t point = has_exponent ? digits.first + 1 : PRINTED_POINT;
    size_t from = digits.first < point ? digits.first : point - 1;

    while (dress->print == QRES_PRINT_G && digits.end > point &&
           digits.text[digits.end - 1] == '0') {
        digits.end--;
    }
    *out = '-';
    memcpy(at, digits.text + from, PRINTED_POINT);
    at += point - from;
    *at = shape->comma ? ',' : '.';
    memcpy(at + 1, digits.text + point, digits.end - point);
    at += digits.end - point + (digits.end != point);
    if (has_exponent) {
        at[0] = 'e';
        at[1] = exponent < 0 ? '-' : '+';
        memcpy(at + 2, qres_threes[abs(exponent)].part + 1, 2);
        at += 4;
    }
    return (size_t)(at - out);
}

size_t qres_print_write(const struct qres_shape *shape, uint64_t bits,
                        uint8_t out[QRES_SHAPE_CELL_MAX]) {
    char text[QRES_SHAPE_CELL_MAX];
    double value = qres_float_value(shape->type, bits);
    int digits = shape->dress.digits;
    char *mark;
    int size;

    if (NATIVE_ONLY(digits != 0 && digits <= QRES_PRINT_MAX &&
                    fabs(value) < 1e15 &&
                    (fabs(value) > 1e-22 || value == 0))) {
        return print_exactly(shape, value, out);
    }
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

/*
 * Converts a decimal without an exponent; false if it needs strtod. If a float
 * prints as this text, the first 18 digits determine it.
 */
static bool convert_printed(const struct qres_shape *shape,
                            struct qres_cell cell, uint64_t *bits) {
    uint64_t negative = cell.text[0] == '-';
    int64_t mantissa = 0;
    unsigned places = 0;
    bool is_marked = false;

    for (size_t i = (size_t)negative; i < cell.size; i++) {
        if (!is_ascii_digit(cell.text[i])) {
            if (cell.text[i] != (shape->comma ? ',' : '.')) {
                return false;
            }
            is_marked = true;
        } else if (mantissa < INT64_C(100000000000000000)) {
            mantissa = mantissa * 10 + (cell.text[i] - '0');
            places += is_marked;
        } else if (!is_marked) {
            return false;
        }
    }
    *bits = shape->type == QRES_TYPE_F32
                ? qres_decimal_to_float32(mantissa, places) | negative << 31
                : qres_decimal_to_float64(mantissa, places) | negative << 63;
    return places <= QRES_DECIMAL_PLACES_MAX;
}

int qres_print_read(const struct qres_shape *shape, struct qres_cell cell,
                    uint64_t *bits) {
    uint8_t again[QRES_SHAPE_CELL_MAX];
    char text[QRES_SHAPE_CELL_MAX + 1];
    uint64_t found;

    if (cell.size == 0 || cell.size > QRES_SHAPE_CELL_MAX) {
        return QRES_E_RANGE;
    }
    if (!NATIVE_ONLY(convert_printed(shape, cell, &found))) {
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
    }
    if (qres_print_write(shape, found, again) != cell.size ||
        memcmp(again, cell.text, cell.size) != 0) {
        return QRES_E_RANGE;
    }
    *bits = found;
    return QRES_OK;
}
