/*
 * exact.c: combines IEEE 754 binary64 numbers in integer arithmetic.
 *
 * Module: swarm. Spec: spec/change.md 6.
 *
 * Each coordinate has its own exponent, so a weight keeps its precision beside
 * weights of any size. Every rounding here is part of the protocol.
 */
#include "exact.h"

#include "qres/aggregate.h"
#include "qres/bits.h"
#include "qres/fix.h"

#define EXACT_SIGN    (UINT64_C(1) << 63)
#define EXACT_HIDDEN  (UINT64_C(1) << 52) /* the implicit leading bit */
#define EXACT_LARGEST UINT64_C(0x7fefffffffffffff)
#define EXACT_LIMB    (INT64_C(1) << EXACT_LIMB_BITS)

enum {
    EXACT_BIAS = 1023,
    EXACT_BITS = 53,
    EXACT_ALIGNED_BITS = 62,
    EXACT_LIMB_BITS = 21, /* times weights below 2^41 fits into int64_t */
    EXACT_OUTLIER_RADII = 3
};

/* ---- single numbers ------------------------------------------------------ */

static int exact_exponent(uint64_t number) {
    return (int)(number >> 52 & 0x7ff);
}

/* The significand as 62 bits at its own exponent, or fewer at a higher one. */
static uint64_t exact_align(uint64_t number, int exponent) {
    int shift = exponent - exact_exponent(number);

    return exact_exponent(number) == 0 || shift >= 64
               ? 0
               : (number % EXACT_HIDDEN + EXACT_HIDDEN)
                         << (EXACT_ALIGNED_BITS - EXACT_BITS) >>
                     shift;
}

/* Rounds half to even. The shift is from 1 to 63. */
static uint64_t exact_shift_down(uint64_t size, int shift) {
    uint64_t half = UINT64_C(1) << (shift - 1);

    return (size >> shift) + (size % (2 * half) + (size >> shift & 1) > half);
}

/* The inverse of exact_align(). */
static uint64_t exact_pack(uint64_t size, int exponent, int is_negative) {
    int length = (int)qres_bit_length64(size);
    uint64_t number;

    exponent += length - EXACT_ALIGNED_BITS;
    if (size == 0 || exponent <= 0) {
        return 0;
    }
    number = (uint64_t)(exponent - 1) * EXACT_HIDDEN +
             (length > EXACT_BITS ? exact_shift_down(size, length - EXACT_BITS)
                                  : size << (EXACT_BITS - length));
    return (number < EXACT_LARGEST ? number : EXACT_LARGEST) |
           (is_negative ? EXACT_SIGN : 0);
}

/* The exponent at which an aligned significand counts units. */
static int exact_unit_exponent(unsigned fraction_bits) {
    return EXACT_BIAS + EXACT_ALIGNED_BITS - 1 - (int)fraction_bits;
}

uint64_t qres_exact_from_units(int32_t units, unsigned fraction_bits) {
    return exact_pack(qres_abs64(units), exact_unit_exponent(fraction_bits),
                      units < 0);
}

int32_t qres_exact_to_units(uint64_t number, unsigned fraction_bits) {
    int exponent = exact_exponent(number);
    int shift = exact_unit_exponent(fraction_bits) - exponent;
    uint64_t size =
        shift >= 64 ? 0
        : shift < 1 ? UINT64_MAX
                    : exact_shift_down(exact_align(number, exponent), shift);

    if (size > INT32_MAX) {
        return number >= EXACT_SIGN ? INT32_MIN : INT32_MAX;
    }
    return number >= EXACT_SIGN ? -(int32_t)size : (int32_t)size;
}

/* ---- sums ---------------------------------------------------------------- */

/* (base * base_weight + the sum of numbers * weights) / divisor */
struct exact_terms {
    const uint64_t *numbers;
    const uint32_t *weights;
    size_t count;
    uint64_t base;
    uint64_t base_weight;
    uint64_t divisor; /* below 2^40, and at least half the sum of all weights */
};

static void exact_accumulate(int64_t limbs[3], uint64_t number, uint64_t weight,
                             int exponent) {
    uint64_t size = weight == 0 ? 0 : exact_align(number, exponent);
    int64_t factor = number >= EXACT_SIGN ? -(int64_t)weight : (int64_t)weight;

    limbs[0] += (int64_t)(size & (EXACT_LIMB - 1)) * factor;
    limbs[1] += (int64_t)(size >> EXACT_LIMB_BITS & (EXACT_LIMB - 1)) * factor;
    limbs[2] += (int64_t)(size >> 2 * EXACT_LIMB_BITS) * factor;
}

/* Leaves the sign in the highest limb. */
static void exact_carry(int64_t limbs[3]) {
    for (int i = 0; i < 2; i++) {
        int64_t carry = qres_asr64(limbs[i], EXACT_LIMB_BITS);

        limbs[i + 1] += carry;
        limbs[i] -= carry * EXACT_LIMB;
    }
}

static uint64_t exact_combine(const struct exact_terms *terms) {
    int exponent = terms->base_weight != 0 ? exact_exponent(terms->base) : 0;
    int64_t limbs[3] = {0};
    uint64_t quotient = 0;
    uint64_t rest = 0;
    int is_negative;

    for (size_t i = 0; i < terms->count; i++) {
        int own =
            terms->weights[i] != 0 ? exact_exponent(terms->numbers[i]) : 0;

        exponent = own > exponent ? own : exponent;
    }
    exact_accumulate(limbs, terms->base, terms->base_weight, exponent);
    for (size_t i = 0; i < terms->count; i++) {
        exact_accumulate(limbs, terms->numbers[i], terms->weights[i], exponent);
    }
    exact_carry(limbs);
    is_negative = limbs[2] < 0;
    if (is_negative) {
        for (int i = 0; i < 3; i++) {
            limbs[i] = -limbs[i];
        }
        exact_carry(limbs);
    }
    for (int i = 2; i >= 0; i--) {
        rest = (rest << EXACT_LIMB_BITS) + (uint64_t)limbs[i];
        quotient = (quotient << EXACT_LIMB_BITS) + rest / terms->divisor;
        rest %= terms->divisor;
    }
    return exact_pack(quotient, exponent, is_negative);
}

static int64_t exact_align_signed(uint64_t number, int exponent) {
    int64_t size = (int64_t)exact_align(number, exponent);

    return number >= EXACT_SIGN ? -size : size;
}

/* exact_combine() for two terms of weight 1, whose sum needs no limbs. */
static uint64_t exact_add(uint64_t a, uint64_t b, uint64_t divisor) {
    int exponent = exact_exponent(a) > exact_exponent(b) ? exact_exponent(a)
                                                         : exact_exponent(b);
    int64_t sum =
        exact_align_signed(a, exponent) + exact_align_signed(b, exponent);

    return exact_pack(qres_abs64(sum) / divisor, exponent, sum < 0);
}

static uint64_t exact_total(const uint32_t *weights, size_t count) {
    uint64_t total = 0;

    for (size_t i = 0; i < count; i++) {
        total += weights[i];
    }
    return total;
}

uint64_t qres_exact_mean(const uint64_t *numbers, const uint32_t *weights,
                         size_t count) {
    return exact_combine(&(struct exact_terms){
        numbers, weights, count, .divisor = exact_total(weights, count)});
}

/* Maps numbers to integers in the same order. */
static uint64_t exact_rank(uint64_t number) {
    return number >= EXACT_SIGN ? ~number : number | EXACT_SIGN;
}

uint64_t qres_exact_median(uint64_t *numbers, size_t count) {
    for (size_t i = 1; i < count; i++) {
        uint64_t own = numbers[i];
        size_t at = i;

        for (; at > 0 && exact_rank(numbers[at - 1]) > exact_rank(own); at--) {
            numbers[at] = numbers[at - 1];
        }
        numbers[at] = own;
    }
    return numbers[count / 2];
}

/* ---- vectors ------------------------------------------------------------- */

/* The changes of a step. Each array has one element per change. */
struct exact_rows {
    const uint8_t **rows;
    uint32_t *weights;
    uint64_t *column;
    uint64_t *distances;
    size_t count;
    size_t size; /* of a row, in bytes */
};

static void exact_read_column(const struct exact_rows *all, size_t at) {
    for (size_t i = 0; i < all->count; i++) {
        all->column[i] = qres_load64(all->rows[i] + at);
    }
}

/* Replaces each number of `out` by the terms, with `base` at its position. */
static void exact_combine_rows(const struct exact_rows *all,
                               struct exact_terms terms, const uint8_t *base,
                               uint8_t *out) {
    terms.numbers = all->column;
    terms.weights = all->weights;
    terms.count = all->count;
    for (size_t at = 0; at < all->size; at += EXACT_SIZE) {
        exact_read_column(all, at);
        terms.base = qres_load64(base + at);
        qres_store64(out + at, exact_combine(&terms));
    }
}

static uint64_t exact_offset(const uint8_t *row, const uint8_t *centre) {
    return exact_add(qres_load64(row), qres_load64(centre) ^ EXACT_SIGN, 1);
}

/* The Euclidean distance, from 21 bits of the largest offset. */
uint64_t qres_exact_distance(const uint8_t *row, const uint8_t *centre,
                             size_t size) {
    uint64_t squares = 0; /* 2^42 * 2^20 at most */
    int exponent = 0;

    for (size_t at = 0; at < size; at += EXACT_SIZE) {
        int own = exact_exponent(exact_offset(row + at, centre + at));

        exponent = own > exponent ? own : exponent;
    }
    exponent += EXACT_ALIGNED_BITS - EXACT_LIMB_BITS;
    for (size_t at = 0; at < size; at += EXACT_SIZE) {
        uint64_t part =
            exact_align(exact_offset(row + at, centre + at), exponent);

        squares += part * part;
    }
    return exact_pack(qres_square_root64(squares), exponent, 0);
}

uint32_t qres_exact_clipping_factor(uint64_t distance, uint64_t radius) {
    int exponent = exact_exponent(distance) + 30; /* leaves 32 bits */
    uint64_t outer;
    uint64_t inner;

    if (distance <= radius) {
        return QRES_UNCLIPPED;
    }
    outer = exact_align(distance, exponent);
    inner = exact_align(radius, exponent);
    return outer != 0 && outer <= EXACT_OUTLIER_RADII * inner
               ? (uint32_t)(inner * QRES_UNCLIPPED / outer)
               : 0;
}

/* The rule of aggregate.c. */
static void exact_clipped_mean(const struct exact_rows *all, uint8_t *centre) {
    struct exact_terms terms = {.divisor =
                                    all->count * (uint64_t)QRES_UNCLIPPED};

    for (size_t at = 0; at < all->size; at += EXACT_SIZE) {
        uint64_t upper;

        exact_read_column(all, at);
        upper = qres_exact_median(all->column, all->count);
        qres_store64(centre + at,
                     exact_add(all->column[(all->count - 1) / 2], upper, 2));
    }
    for (int round = 0; round < EXACT_CLIPPING_ITERATIONS; round++) {
        uint64_t radius;

        for (size_t i = 0; i < all->count; i++) {
            all->distances[i] =
                qres_exact_distance(all->rows[i], centre, all->size);
            all->column[i] = all->distances[i];
        }
        radius = qres_exact_median(all->column, all->count);
        for (size_t i = 0; i < all->count; i++) {
            all->weights[i] =
                qres_exact_clipping_factor(all->distances[i], radius);
        }
        terms.base_weight =
            terms.divisor - exact_total(all->weights, all->count);
        exact_combine_rows(all, terms, centre, centre);
    }
}

void qres_exact_aggregate(const struct qres_training *training,
                          const struct qres_changes *changes,
                          const uint8_t *parent, uint8_t *out) {
    size_t count = changes->count;
    uint64_t *column = (uint64_t *)(void *)changes->work + (count + 1) / 2;
    const struct exact_rows all = {
        .rows = (const uint8_t **)(void *)(column + 2 * count),
        .weights = (uint32_t *)changes->work,
        .column = column,
        .distances = column + count,
        .count = count,
        .size = (size_t)qres_training_coefficients(training) * EXACT_SIZE};
    uint64_t total = exact_total(all.weights, count);

    QRES_ASSERT(count >= 1 && count <= QRES_TRAINING_MEMBERS_MAX);
    for (size_t i = 0; i < count; i++) {
        all.rows[i] = changes->get(changes->context, i);
    }
    if (training->rule == QRES_RULE_MEAN) {
        exact_combine_rows(
            &all, (struct exact_terms){.base_weight = total, .divisor = total},
            parent, out);
        return;
    }
    exact_clipped_mean(&all, out);
    for (size_t at = 0; at < all.size; at += EXACT_SIZE) {
        qres_store64(out + at, exact_add(qres_load64(parent + at),
                                         qres_load64(out + at), 1));
    }
}
