/*
 * soft_float.c: division, and conversions between numbers and their ordinals.
 *
 * Module: transform. Spec: spec/transforms.md 3.
 */
#include "soft_float.h"

#define DECADE_MAX 36 /* format: trailing zeros of a number with few digits */

soft_float qres_soft_divide(soft_float a, soft_float b) {
    uint64_t dividend = qres_abs64(a.mantissa);
    uint64_t size;

    if (b.mantissa == 0) {
        return b;
    }
    size = qres_divide128(dividend, 0, qres_abs64(b.mantissa) << 2, NULL);
    return soft_make(soft_signed(size, a.mantissa ^ b.mantissa),
                     a.exponent - b.exponent - SOFT_BITS);
}

soft_float qres_soft_power_of_ten(unsigned exponent) {
    unsigned half = exponent / 2;
    uint64_t first;
    uint64_t second;

    QRES_ASSERT(exponent <= DECADE_MAX);
    first = qres_figures_powers[half];
    second = qres_figures_powers[exponent - half];
#ifndef QRES_SMALL
    if (exponent <= 26) { /* the power of five fits in a mantissa */
        return soft_make(
            (int64_t)((first >> half) * (second >> (exponent - half))),
            (int32_t)exponent);
    }
#endif
    return soft_multiply(soft_make((int64_t)first, 0),
                         soft_make((int64_t)second, 0));
}

static soft_float float_value(int64_t ordinal, unsigned fraction_bits,
                              int32_t bias) {
    int64_t size = ordinal < 0 ? -1 - ordinal : ordinal;
    int32_t octave = (int32_t)qres_asr64(size, fraction_bits);

    octave -= octave != 0;
    size -= (int64_t)octave << fraction_bits;
    return soft_make(soft_signed((uint64_t)size, ordinal), octave - bias);
}

static soft_float digits_value(unsigned digits, int64_t ordinal) {
    uint64_t least = qres_figures_powers[digits - 1];
    uint64_t size = qres_abs64(ordinal);
    uint64_t decade = size < least ? 0 : (size - least) / (9 * least);
    int64_t leading = (int64_t)(size - decade * 9 * least);

    return soft_multiply(soft_make(ordinal < 0 ? -leading : leading, 0),
                         qres_soft_power_of_ten(decade < DECADE_MAX
                                                    ? (unsigned)decade
                                                    : DECADE_MAX));
}

soft_float qres_number_value(unsigned format, int64_t ordinal) {
    if (format == NUMBER_FLOAT32) {
        return float_value(qres_int32((uint32_t)ordinal), 23, 149);
    }
    if (format == NUMBER_FLOAT64) {
        return float_value(ordinal, 52, 1074);
    }
    return format == NUMBER_INTEGER ? soft_make(ordinal, 0)
                                    : digits_value(format, ordinal);
}

static int64_t digits_nearest(unsigned digits, soft_float x) {
    uint64_t least = qres_figures_powers[digits - 1];
    int32_t octave = x.exponent + SOFT_BITS - 1;
    /* 1233 / 4096 is about log10(2): the decimal length, or one less. */
    unsigned length = octave > 0 ? ((unsigned)octave * 1233 >> 12) + 1 : 0;

    for (unsigned decade = length > digits ? length - digits : 0;
         decade <= DECADE_MAX; decade++) {
        uint64_t size = qres_abs64(
            soft_round(qres_soft_divide(x, qres_soft_power_of_ten(decade))));

        if (size <= 10 * least) {
            size += 9 * least * decade;
            return qres_int64(x.mantissa < 0 ? 0 - size : size);
        }
    }
    return 0;
}

int64_t qres_number_nearest(unsigned format, soft_float x) {
    if (format == NUMBER_FLOAT32) {
        return qres_float32_order(
            qres_float32_from_fixed(x.mantissa, x.exponent));
    }
    if (format == NUMBER_FLOAT64) {
        return qres_float64_order(
            qres_float64_from_fixed(x.mantissa, x.exponent));
    }
    return format == NUMBER_INTEGER ? soft_round(x) : digits_nearest(format, x);
}
