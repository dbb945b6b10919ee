/*
 * internal/wide_sum.h: exact weighted sums, which are divided and rounded once.
 *
 * Module: swarm. Spec: spec/exact_steps.md 5.
 *
 * Floating-point numbers are finite bit patterns. The magnitudes of all weights
 * of a sum add up to at most 2^41, and a divisor is from 1 to 2^41.
 */
#ifndef QRES_INTERNAL_WIDE_SUM_H
#define QRES_INTERNAL_WIDE_SUM_H

#include <stdint.h>

/* A binary format like those of IEEE 754. The hidden bit is not counted. */
struct float_format {
    uint8_t exponent_bits;
    uint8_t fraction_bits;
};

#define FLOAT_BINARY64 ((struct float_format){11, 52})
#define FLOAT_BINARY32 ((struct float_format){8, 23})

enum { WIDE_LIMB_COUNT = 108 };

/* A fixed-point number that spans all of binary64. Zeros are an empty sum. */
struct exact_sum {
    int64_t limbs[WIDE_LIMB_COUNT];
    int first; /* the limbs in use */
    int end;
};

void qres_wide_add_float(struct exact_sum *sum, uint64_t bits,
                         struct float_format format, int64_t weight);
/* Adds weight * value * 2^exponent. The exponent is from -1000 to 900. */
void qres_wide_add_integer(struct exact_sum *sum, int64_t value, int exponent,
                           int64_t weight);

/*
 * These return sum / divisor, rounded to nearest even and limited to the range
 * of the result. They empty the sum. The integer counts units of 2^exponent.
 */
uint64_t qres_wide_take_float(struct exact_sum *sum, uint64_t divisor,
                              struct float_format format);
int64_t qres_wide_take_integer(struct exact_sum *sum, uint64_t divisor,
                               int exponent);

#endif
