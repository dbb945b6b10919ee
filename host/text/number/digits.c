/*
 * digits.c: the decimal digits that name a float.
 *
 * Module: text/number. Spec: spec/table.md 3.2.
 *
 * A float is m * 2^e. To have n digits it is scaled by 10^s = 5^s * 2^s; for
 * s up to 27 the product m * 5^s is exact in 128 bits, its high part is the
 * number of n digits and its low part t = -(e + s) bits say how to round and
 * how far the decimal is from the float. Larger floats below 2^61 are divided
 * by 10^-s. Other magnitudes go through printf and strtod,
 * which give the same digits.
 */
#include "text_number_private.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "digits.h"
#include "native_only.h"
#include "number_format.h"
#include "qres/fix.h"

#define PLACES_MAX QRES_DECIMAL_PLACES_MAX

/* A decimal near a float: quotient * 10^-scale. */
struct nearby {
    uint64_t quotient;
    bool back; /* it rounds back to the float */
};

/* product >> bits and the rest, 1 <= bits <= 127. */
static qres_u128 cut_bits(qres_u128 *product, unsigned bits) {
    qres_u128 high;

    if (bits >= 64) {
        high.high = 0;
        high.low = bits == 64 ? product->high : product->high >> (bits - 64);
        product->high &= bits == 64 ? 0 : ((uint64_t)1 << (bits - 64)) - 1;
    } else {
        high.high = product->high >> bits;
        high.low = product->high << (64 - bits) | product->low >> bits;
        product->high = 0;
        product->low &= ((uint64_t)1 << bits) - 1;
    }
    return high;
}

/* 2^bits - rest, for a rest below that. */
static qres_u128 complement(qres_u128 rest, unsigned bits) {
    qres_u128 whole = {bits >= 64 ? (uint64_t)1 << (bits - 64) : 0,
                       bits >= 64 ? 0 : (uint64_t)1 << bits};

    whole.high -= rest.high + (rest.low > whole.low);
    whole.low -= rest.low;
    return whole;
}

/* As scale_float, for a negative scale. Distances are in units of 2^-down. */
static bool divide_float(const struct qres_binary *binary, unsigned power,
                         struct nearby *nearby) {
    unsigned up = binary->exponent > 0 ? (unsigned)binary->exponent : 0;
    unsigned down = binary->exponent < 0 ? (unsigned)-binary->exponent : 0;

    if (qres_bit_length64(binary->mantissa) + up > 61) {
        return false;
    }
    uint64_t value = binary->mantissa << up;
    uint64_t unit = qres_number_power(power) << down;
    uint64_t rest = value % unit;
    bool below = 2 * rest + (value / unit & 1u) <= unit;
    uint64_t twice = below ? 2 * rest << binary->edge : 2 * (unit - rest);

    nearby->quotient = value / unit + !below;
    nearby->back = twice + (binary->mantissa & 1u) <= (uint64_t)1 << up;
    return true;
}

/* The integer nearest to the float times 10^scale; false: out of reach. */
static bool scale_float(const struct qres_binary *binary, int scale,
                        struct nearby *nearby) {
    int shift = -(binary->exponent + scale);
    uint64_t five;
    qres_u128 rest;
    qres_u128 other;
    qres_u128 high;
    bool below;

    if (scale < 0) {
        return NATIVE_ONLY(divide_float(binary, (unsigned)-scale, nearby));
    }
    if (scale > PLACES_MAX || shift > 127) {
        return false;
    }
    five = qres_decimal_at((unsigned)scale)->power;
    rest = qres_multiply64(binary->mantissa, five);
    if (shift < 1) { /* an integer of at most 18 digits */
        *nearby = (struct nearby){rest.low << -shift, true};
        return true;
    }
    high = cut_bits(&rest, (unsigned)shift);
    if (high.high != 0) {
        return false;
    }
    other = complement(rest, (unsigned)shift);
    below = rest.high < other.high ||
            (rest.high == other.high && rest.low < other.low) ||
            (rest.high == other.high && rest.low == other.low &&
             (high.low & 1u) == 0);
    nearby->quotient = high.low + !below;
    rest = below ? rest : other;
    /* Half a gap is five / 2 in these units, a quarter below an edge. */
    five >>= binary->edge && below;
    nearby->back = rest.high == 0 && rest.low <= five / 2 &&
                   (rest.low * 2 < five || (binary->mantissa & 1u) == 0);
    return true;
}

/* As many digits as `count`; *back: they name the float. Shorter ones that do
 * not are left out if `strict`. */
static bool round_exactly(struct qres_digits *digits,
                          const struct qres_binary *binary, unsigned count,
                          bool strict, bool *back) {
    int top = (int)qres_bit_length64(binary->mantissa) - 1 + binary->exponent;
    int exponent = (int)qres_asr32(top * 1233, 12); /* log10(2) */
    uint64_t least = qres_number_power(count - 1);
    struct nearby nearby;

    for (unsigned i = 0; i < 4; i++) {
        if (!scale_float(binary, (int)count - 1 - exponent, &nearby)) {
            return false;
        }
        if (nearby.quotient >= least * 10) {
            exponent++;
        } else if (nearby.quotient < least) {
            exponent--;
        } else {
            if (nearby.back || !strict) {
                qres_digits_integer(digits, nearby.quotient,
                                    exponent - (int)count + 1);
            }
            *back = nearby.back;
            return true;
        }
    }
    return false;
}

static void round_printed(struct qres_digits *digits, double value,
                          unsigned count) {
    char text[40];

    (void)snprintf(text, sizeof text, "%.*e", (int)count - 1, fabs(value));
    digits->count = count;
    digits->digit[0] = text[0];
    if (count > 1) {
        memcpy(digits->digit + 1, text + 2, count - 1);
    }
    digits->exponent =
        (int)strtol(text + count + (count > 1 ? 2 : 1), NULL, 10);
}

static bool names_value(const struct qres_digits *digits, double value,
                        bool narrow) {
    char text[48];

    (void)snprintf(text, sizeof text, "%.*se%d", (int)digits->count,
                   digits->digit, digits->exponent - (int)digits->count + 1);
    return (narrow ? (double)strtof(text, NULL) : strtod(text, NULL)) ==
           fabs(value);
}

static bool round_either(struct qres_digits *digits, double value, bool narrow,
                         unsigned count, bool strict) {
    struct qres_binary binary = qres_binary_split(value, narrow);
    bool back = true;

    digits->negative = signbit(value) != 0;
    if (binary.mantissa == 0) {
        memset(digits->digit, '0', count);
        digits->count = count;
        digits->exponent = 0;
    } else if (!round_exactly(digits, &binary, count, strict, &back)) {
        round_printed(digits, value, count);
        back = !strict || names_value(digits, value, narrow);
    }
    return back;
}

void qres_digits_round(struct qres_digits *digits, double value,
                       unsigned count) {
    (void)round_either(digits, value, false, count, false);
}

void qres_digits_shortest(struct qres_digits *digits, double value,
                          bool narrow) {
    unsigned least = narrow ? 6 : 15;
    unsigned most = narrow ? 9 : 17;
    struct qres_shortest name;

    if (qres_shortest_find(&name, value, narrow)) {
        digits->negative = signbit(value) != 0;
        qres_digits_integer(digits, name.mantissa, name.power);
        return;
    }
    for (unsigned count = least; count <= most; count++) {
        if (round_either(digits, value, narrow, count, count < most)) {
            return;
        }
    }
}

void qres_digits_integer(struct qres_digits *digits, uint64_t mantissa,
                         int power) {
    uint8_t text[3 * 8 + sizeof digits->digit] = {0};
    uint64_t rest = mantissa % 10000000000000000u;
    uint64_t words[3] = {
        mantissa == rest
            ? 0
            : qres_digits_split((uint32_t)(mantissa / 10000000000000000u)),
        qres_digits_split((uint32_t)(rest / 100000000u)),
        qres_digits_split((uint32_t)(rest % 100000000u))};
    unsigned from = 0;

    while (from < 2 && words[from] == 0) {
        from++;
    }
    for (unsigned i = 0; i < 3; i++) {
        qres_store64(text + 8 * (size_t)i, words[i] | 0x3030303030303030u);
    }
    /* The first digit that is no zero, or the last of all. */
    from =
        words[from] == 0
            ? 23
            : 8 * from + (63 - qres_clz64(words[from] & (0 - words[from]))) / 8;
    digits->count = 24 - from;
    memcpy(digits->digit, text + from, sizeof digits->digit);
    digits->exponent = mantissa == 0 ? 0 : power + (int)digits->count - 1;
}
