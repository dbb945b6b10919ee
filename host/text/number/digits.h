/*
 * digits.h: the decimal digits of numbers.
 *
 * Module: text/number.
 */
#ifndef QRES_HOST_DIGITS_H
#define QRES_HOST_DIGITS_H

#include <math.h>
#include <stdbool.h>
#include <stdint.h>

#include "qres/base.h"

/* ==== Digits (digits.c) =================================================== */

/* The decimal digits that name a float. Spec: spec/table.md 3.2. */

#define QRES_DIGITS_MAX 19 /* of an int64 */

/* Eight digits, 0 to 9 each, the first in the lowest byte; value < 10^8. */
static inline uint64_t qres_digits_split(uint32_t value) {
    uint64_t fours = value / 10000 | (uint64_t)(value % 10000) << 32;
    /* Exact quotients by 100 below 10^4, and by 10 below 100. */
    uint64_t high = fours * 10486 >> 20 & 0x0000007f0000007f;
    uint64_t twos = high | (fours - high * 100) << 16;

    high = twos * 103 >> 10 & 0x000f000f000f000f;
    return high | (twos - high * 10) << 8;
}

#define QRES_DIGITS_POWER_MAX 22 /* of ten that is exact as a float64 */

static inline double qres_digits_power(unsigned n) {
    static const double powers[QRES_DIGITS_POWER_MAX + 1] = {
        1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8,  1e9,  1e10, 1e11,
        1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22};

    return powers[n];
}

/*
 * Rounds value * 10^places to an integer of `count` digits, at most 15. False
 * if it has more or fewer, or if the product's own error could affect it.
 */
static inline bool qres_digits_scale(double value, int places, unsigned count,
                                     uint64_t *rounded) {
    double scaled;
    int64_t nearest;

    if (places < 0 || places > QRES_DIGITS_POWER_MAX) {
        return false;
    }
    scaled = value * qres_digits_power((unsigned)places);
    if (!(scaled >= qres_digits_power(count - 1) &&
          scaled + 0.5 < qres_digits_power(count))) {
        return false;
    }
    nearest = (int64_t)(scaled + 0.5);
    *rounded = (uint64_t)nearest;
    return fabs(scaled - (double)nearest) < 0.5 - scaled * 0x1p-51;
}

/* ==== Power of ten ======================================================== */

/* Powers of ten that do not depend on the C library's pow(). */

/* 10^exponent; correctly rounded from 10^-22 to 10^22. */
static inline double qres_power_of_ten(int exponent) {
    double power = 1;

    for (int left = exponent < 0 ? -exponent : exponent; left != 0; left--) {
        power *= 10;
    }
    return exponent < 0 ? 1 / power : power;
}

/* ==== Shortest decimals (shortest.c) ====================================== */

/*
 * The decimal of fewest digits that names a float, as an integer. Spec:
 * spec/table.md 3.2.
 */

/* mantissa * 10^power; at the end of `count` digits there may be zeros. */
struct qres_shortest {
    uint64_t mantissa;
    int power;
    unsigned count;
};

/*
 * The magnitude of a finite value rounded to 15, 16 or 17 digits (`narrow`: 6
 * to 9), whichever first gives it back. False for the few that 64 bits do not
 * settle: zero, powers of two, very small and very large ones.
 */
bool qres_shortest_find(struct qres_shortest *found, double value, bool narrow);
/* Likewise, but rounded to exactly `count` digits, 1 to 17. */
bool qres_shortest_round(struct qres_shortest *found, double value,
                         unsigned count);

/* ==== Three-digit groups (threes.c) ======================================= */

/* The numbers 0 to 999 as text. Spec: spec/table.md 3. */

/* Four bytes each, so that a copy is one instruction. */
struct qres_three {
    uint8_t whole[4]; /* without zeros in front, and how many digits */
    uint8_t part[4];  /* three decimals, and how many without zeros behind */
};

extern const struct qres_three qres_threes[1000];

#endif
