/*
 * curve.h: sums of two multiples of points of Ed25519, by tables.
 *
 * Module: swarm/crypto. FOR PUBLIC DATA ONLY: time depends on it.
 *
 * Private to this module.
 */
#ifndef CURVE_H
#define CURVE_H

#include "swarm_crypto.h"

#ifdef __SIZEOF_INT128__
#define CURVE_IS_THERE 1

/*
 * Odd multiples of a point and of its products by 2^64, 2^128 and 2^192: a sum
 * takes 64 doublings with them, and 253 without.
 */
enum { CURVE_PARTS = 4, CURVE_MULTIPLES = 4 };

struct curve_table {
    struct {
        struct public_point point;
        struct public_number twice_z;
    } terms[CURVE_PARTS][CURVE_MULTIPLES];
};

/* A table of a point, or of its negative; `key` is that of a point. */
void curve_table_make(struct curve_table *table, const uint8_t key[32],
                      int is_negative);

/*
 * a * A + b * B, as bytes.
 *
 *   a, b  in  [32]  little-endian, below 2^253
 *
 * Returns 0 if 8 times the sum is nothing.
 */
int curve_sum(const struct curve_table *table_a, const uint8_t a[32],
              const struct curve_table *table_b, const uint8_t b[32],
              uint8_t out[32]);

#else
#define CURVE_IS_THERE 0 /* products of limbs have no type */

struct curve_table {
    uint8_t none;
};

#endif

#endif
