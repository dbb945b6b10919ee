/*
 * wide_sum.c: exact weighted sums, which are divided and rounded once.
 *
 * Module: swarm. Spec: spec/exact_steps.md 5.
 *
 * This is the long accumulator of Kulisch, with carries deferred to the end.
 * Only the limbs in use are touched, so similar magnitudes cost a few limbs.
 */
#include "internal/wide_sum.h"

#include "qres/bits.h"
#include "qres/fix.h"

enum {
    WIDE_LIMB_BITS = 21, /* times a weight, a limb stays below 2^62 */
    WIDE_LIMB_MASK = (1 << WIDE_LIMB_BITS) - 1,
    WIDE_ORIGIN = 52 * WIDE_LIMB_BITS, /* the position of 2^0 */
    WIDE_TERM_LIMBS = 4,               /* 64 bits at any shift */
    WIDE_CARRY_LIMBS = 2
};

/* size * 2^(position - WIDE_ORIGIN) */
struct wide_number {
    uint64_t size;
    int position;
    int is_negative;
};

/* The position of the last bit of a subnormal number. */
static int least_position(struct float_format format) {
    return WIDE_ORIGIN + 2 - (1 << (format.exponent_bits - 1)) -
           format.fraction_bits;
}

static void add_wide(struct exact_sum *sum, struct wide_number term,
                     int64_t weight) {
    int index = term.position / WIDE_LIMB_BITS;
    int shift = term.position % WIDE_LIMB_BITS;
    int end = index + WIDE_TERM_LIMBS + WIDE_CARRY_LIMBS;
    int64_t factor = term.is_negative ? -weight : weight;
    uint64_t size = term.size;

    if (size == 0) {
        return;
    }
    QRES_ASSERT(index >= 0 && end <= WIDE_LIMB_COUNT);
    sum->first = sum->end == 0 || index < sum->first ? index : sum->first;
    sum->end = end > sum->end ? end : sum->end;
    sum->limbs[index] += (int64_t)(size << shift & WIDE_LIMB_MASK) * factor;
    for (size >>= WIDE_LIMB_BITS - shift; size != 0; size >>= WIDE_LIMB_BITS) {
        sum->limbs[++index] += (int64_t)(size & WIDE_LIMB_MASK) * factor;
    }
}

void qres_wide_add_float(struct exact_sum *sum, uint64_t bits,
                         struct float_format format, int64_t weight) {
    uint64_t hidden = UINT64_C(1) << format.fraction_bits;
    uint64_t high = bits >> format.fraction_bits;
    int exponent = (int)(high & ((1u << format.exponent_bits) - 1));
    struct wide_number term = {.size = bits & (hidden - 1),
                               .position = least_position(format),
                               .is_negative =
                                   high >> format.exponent_bits != 0};

    if (exponent != 0) {
        term.size += hidden;
        term.position += exponent - 1;
    }
    add_wide(sum, term, weight);
}

void qres_wide_add_integer(struct exact_sum *sum, int64_t value, int exponent,
                           int64_t weight) {
    add_wide(sum,
             (struct wide_number){qres_abs64(value), WIDE_ORIGIN + exponent,
                                  value < 0},
             weight);
}

/* Multiplies by 1 or -1 and carries. Returns 1 if the result is negative. */
static int carry_limbs(struct exact_sum *sum, int64_t sign) {
    int64_t carry = 0;

    for (int i = sum->first; i < sum->end; i++) {
        carry += sign * sum->limbs[i];
        sum->limbs[i] = (int64_t)((uint64_t)carry & WIDE_LIMB_MASK);
        carry = qres_asr64(carry, WIDE_LIMB_BITS);
    }
    return carry < 0;
}

/* Drops leading zeros, and returns the position after the highest set bit. */
static int trim_limbs(struct exact_sum *sum) {
    while (sum->end > sum->first && sum->limbs[sum->end - 1] == 0) {
        sum->end--;
    }
    return sum->end == sum->first
               ? 0
               : (sum->end - 1) * WIDE_LIMB_BITS +
                     (int)qres_bit_length64((uint64_t)sum->limbs[sum->end - 1]);
}

/* Divides down to a position, and returns 1 if anything remains below it. */
static int divide_limbs(struct exact_sum *sum, uint64_t divisor, int position) {
    int last = position / WIDE_LIMB_BITS;
    uint64_t rest = 0;

    for (int i = sum->end - 1; i >= last; i--) {
        rest = (rest << WIDE_LIMB_BITS) + (uint64_t)sum->limbs[i];
        sum->limbs[i] = (int64_t)(rest / divisor);
        rest %= divisor;
    }
    for (int i = sum->first; i < last && i < sum->end; i++) {
        rest |= (uint64_t)sum->limbs[i];
        sum->limbs[i] = 0;
    }
    sum->first = last < sum->first ? last : sum->first;
    return rest != 0;
}

/* Returns the bits from a position up, rounded, and empties the sum. */
static uint64_t extract_limbs(struct exact_sum *sum, int position,
                              int is_inexact) {
    uint64_t size = 0;
    int has_half = 0;

    for (int i = sum->first; i < sum->end; i++) {
        uint64_t limb = (uint64_t)sum->limbs[i];
        int below = position - i * WIDE_LIMB_BITS; /* bits that are dropped */

        if (below <= 0) {
            size |= limb << -below;
        } else if (below > WIDE_LIMB_BITS) {
            is_inexact |= limb != 0;
        } else {
            size |= limb >> below;
            has_half = (limb >> (below - 1) & 1) != 0;
            is_inexact |= (limb & ((UINT64_C(1) << (below - 1)) - 1)) != 0;
        }
        sum->limbs[i] = 0;
    }
    sum->first = 0;
    sum->end = 0;
    return size +
           (has_half && (is_inexact || size % 2 != 0) && size != UINT64_MAX);
}

static int last_position(int length, int precision, int least) {
    return length - precision > least ? length - precision : least;
}

/* Rounds the quotient to `precision` bits, none of them below `least`. */
static struct wide_number take_wide(struct exact_sum *sum, uint64_t divisor,
                                    int precision, int least) {
    struct wide_number result = {.is_negative = carry_limbs(sum, 1)};
    int shortest;
    int is_inexact;

    QRES_ASSERT(divisor != 0);
    if (result.is_negative) {
        (void)carry_limbs(sum, -1);
    }
    shortest = trim_limbs(sum) - (int)qres_bit_length64(divisor);
    is_inexact = sum->end != sum->first &&
                 divide_limbs(sum, divisor,
                              last_position(shortest, precision, least) - 1);
    result.position = last_position(trim_limbs(sum), precision, least);
    result.size = extract_limbs(sum, result.position, is_inexact);
    return result;
}

uint64_t qres_wide_take_float(struct exact_sum *sum, uint64_t divisor,
                              struct float_format format) {
    int least = least_position(format);
    struct wide_number number =
        take_wide(sum, divisor, format.fraction_bits + 1, least);
    uint64_t sign = UINT64_C(1)
                    << (format.exponent_bits + format.fraction_bits);
    uint64_t largest = sign - (UINT64_C(1) << format.fraction_bits) - 1;
    /* The hidden bit, and a carry out of the fraction, raise the exponent. */
    uint64_t bits =
        ((uint64_t)(number.position - least) << format.fraction_bits) +
        number.size;

    return (bits < largest ? bits : largest) | (number.is_negative ? sign : 0);
}

int64_t qres_wide_take_integer(struct exact_sum *sum, uint64_t divisor,
                               int exponent) {
    struct wide_number number =
        take_wide(sum, divisor, 64, WIDE_ORIGIN + exponent);

    if (number.position != WIDE_ORIGIN + exponent || number.size > INT64_MAX) {
        return number.is_negative ? INT64_MIN : INT64_MAX;
    }
    return number.is_negative ? -(int64_t)number.size : (int64_t)number.size;
}
