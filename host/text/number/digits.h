/*
 * digits.h: the decimal digits that name a float.
 *
 * Module: text/number. Spec: spec/table.md 3.2.
 */
#ifndef QRES_DIGITS_H
#define QRES_DIGITS_H

#include <math.h>
#include <stdbool.h>
#include <stdint.h>

#define QRES_DIGITS_MAX 19 /* of an int64 */

/* d.ddd * 10^exponent */
struct qres_digits {
    bool negative;
    int exponent;
    unsigned count;                  /* 1..QRES_DIGITS_MAX */
    char digit[QRES_DIGITS_MAX + 1]; /* not terminated */
};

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

/* Rounded to `count` digits (1..17), exactly, ties to even; the value is a
 * finite float64. */
void qres_digits_round(struct qres_digits *digits, double value,
                       unsigned count);
/*
 * The digits of the fewest-digits name of a float64, or with `narrow` of the
 * float32 that the value is: the value rounded to 15, 16 or 17 (6 to 9)
 * digits, whichever first gives the value back.
 */
void qres_digits_shortest(struct qres_digits *digits, double value,
                          bool narrow);
/* Digits of an integer mantissa times 10^power. */
void qres_digits_integer(struct qres_digits *digits, uint64_t mantissa,
                         int power);

#endif
