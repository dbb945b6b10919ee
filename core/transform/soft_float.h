/*
 * soft_float.h: floating-point numbers with 62 bits, in integer arithmetic.
 *
 * Module: transform. Spec: spec/transforms.md 3.
 */
#ifndef QRES_SOFT_FLOAT_H
#define QRES_SOFT_FLOAT_H

#include "qres/fix.h"

#define SOFT_BITS 62

/* The exponent of zero: below that of any product, so sums need no branch. */
#define SOFT_ZERO_EXPONENT (-(1 << 24))

/* mantissa * 2^exponent, where |mantissa| has SOFT_BITS bits or is 0. */
typedef struct {
    int64_t mantissa;
    int32_t exponent;
} soft_float;

/*
 * A number format assigns consecutive integers, called ordinals, to the numbers
 * that it can represent. Formats 1 to 17 are the integers with at most that
 * many significant digits.
 */
enum number_format {
    NUMBER_INTEGER,
    NUMBER_DIGITS_MAX = 17,
    NUMBER_FLOAT32,
    NUMBER_FLOAT64
};

/* Negates `size` if `sign` is negative, without a branch. */
static inline int64_t soft_signed(uint64_t size, int64_t sign) {
    uint64_t mask = 0 - ((uint64_t)sign >> 63);

    return qres_int64((size ^ mask) - mask);
}

static inline soft_float soft_make(int64_t mantissa, int32_t exponent) {
    uint64_t size = qres_abs64(mantissa);
    soft_float x = {0, SOFT_ZERO_EXPONENT};

    if (size != 0) {
        unsigned zeros = qres_clz64(size);

        x.mantissa = soft_signed(size << zeros >> (64 - SOFT_BITS), mantissa);
        x.exponent = exponent - (int32_t)zeros + (64 - SOFT_BITS);
    }
    return x;
}

/* floor(x / 2^exponent), for an exponent of at least x.exponent. */
static inline int64_t soft_align(soft_float x, int32_t exponent) {
    int32_t shift = exponent - x.exponent;

    return qres_asr64(x.mantissa, shift < 63 ? (unsigned)shift : 63);
}

static inline soft_float soft_add(soft_float a, soft_float b) {
    int32_t exponent = a.exponent > b.exponent ? a.exponent : b.exponent;

    return soft_make(soft_align(a, exponent) + soft_align(b, exponent),
                     exponent);
}

static inline soft_float soft_subtract(soft_float a, soft_float b) {
    b.mantissa = -b.mantissa;
    return soft_add(a, b);
}

static inline soft_float soft_multiply(soft_float a, soft_float b) {
    uint64_t size = qres_multiply64(qres_abs64(a.mantissa) << 2,
                                    qres_abs64(b.mantissa) << 1)
                        .high;
    unsigned carry = (unsigned)(size >> SOFT_BITS); /* one bit at most */

    return (soft_float){soft_signed(size >> carry, a.mantissa ^ b.mantissa),
                        size != 0
                            ? a.exponent + b.exponent + 61 + (int32_t)carry
                            : SOFT_ZERO_EXPONENT};
}

/* The nearest integer, with ties upwards; 0 for magnitudes from 2^62. */
static inline int64_t soft_round(soft_float x) {
    if (x.exponent >= 0) {
        return x.exponent == 0 ? x.mantissa : 0;
    }
    return qres_asr64(soft_align(x, -1) + 1, 1);
}

/* a / b; 0 if b is 0. */
soft_float qres_soft_divide(soft_float a, soft_float b);
soft_float qres_soft_power_of_ten(unsigned exponent);

/* Both are total: every ordinal has a value, and every value an ordinal. */
soft_float qres_number_value(unsigned format, int64_t ordinal);
int64_t qres_number_nearest(unsigned format, soft_float x);

#define EXACT_DIGITS 18 /* of integers that soft floats hold exactly */

/* The integer of an ordinal of a digits format; INT64_MAX if it is too long. */
static inline int64_t number_expand_digits(unsigned digits, int64_t ordinal) {
    uint64_t least = qres_figures_powers[digits - 1];
    uint64_t size = qres_abs64(ordinal);
    /* NOLINTNEXTLINE(clang-analyzer-core.DivideZero): a power of ten */
    uint64_t decade = (size < least ? 0 : size - least) / (9 * least);

    return decade + digits <= EXACT_DIGITS
               ? soft_signed((size - decade * 9 * least) *
                                 qres_figures_powers[decade],
                             ordinal)
               : INT64_MAX;
}

/* The nearest such ordinal of an integer; INT64_MIN at a tie or if it is too
 * long. */
static inline int64_t number_round_digits(unsigned digits, int64_t integer) {
    uint64_t size = qres_abs64(integer);
    unsigned length = qres_figures_length(size);
    unsigned decade = length > digits ? length - digits : 0;
    uint64_t unit = qres_figures_powers[decade];

    if (length > EXACT_DIGITS || 2 * (size % unit) == unit) {
        return INT64_MIN;
    }
    return soft_signed(size / unit + (2 * (size % unit) > unit) +
                           9 * qres_figures_powers[digits - 1] * decade,
                       integer);
}

/* The ordinal of a cell of an integer or float column, and the reverse. */
static inline int64_t number_from_cell(unsigned format, int64_t cell) {
    return format == NUMBER_FLOAT32   ? qres_float32_order((uint32_t)cell)
           : format == NUMBER_FLOAT64 ? qres_float64_order((uint64_t)cell)
                                      : cell;
}

static inline int64_t number_to_cell(unsigned format, int64_t ordinal) {
    return format == NUMBER_FLOAT32
               ? qres_float32_unorder(qres_int32((uint32_t)ordinal))
               : number_from_cell(format, ordinal);
}

#endif
