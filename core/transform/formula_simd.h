/*
 * formula_simd.h: formulas with integer results, a vector of rows at a time.
 *
 * Module: transform. Spec: spec/transforms.md 4.3. Reference: formula.c.
 *
 * Only the nearest integer of a sum is needed, so binary64 can replace soft
 * floats unless the sum is near a tie. A term has at most five roundings, and
 * the sum seven more. If the magnitudes of the terms add up to less than 2^30,
 * the error is therefore below 2^-19, with or without fused operations. Soft
 * floats err by less than 2^-18, even in an integral up to INTEGRAL_MAX. Both
 * round alike at a distance of 2^-16 from a tie; other rows stay undecided.
 */
#ifndef QRES_FORMULA_SIMD_H
#define QRES_FORMULA_SIMD_H

#include "qres/simd.h"
#include "sequence.h"

#include <string.h>

#define FORMULA_LANES (SIMD_LANES / 2)
#define OCTAVE_LIMIT  200 /* of a factor: no product overflows or underflows */

/* Bits of binary64 numbers, whose magnitudes are ordered like integers. */
#define POWER_BITS(n) ((int64_t)(1023 + (n)) << 52)
#define NEAR_TIE_BITS (POWER_BITS(-1) - ((int64_t)1 << 38)) /* 1/2 - 2^-16 */

/* The rows of a tile as binary64. NaN marks what only soft floats can do. */
struct formula_tile {
    int64_t operand[1 + FORMULA_TILE]; /* begins with the previous row */
    int64_t product[FORMULA_TILE];
    int64_t sum[FORMULA_TILE];
    int64_t magnitude[FORMULA_TILE];
};

SIMD_INLINE simd_f64 tile_load(const int64_t *from) {
    return (simd_f64)simd_load(from);
}

SIMD_INLINE simd_i64 tile_magnitude(simd_f64 x) {
    return (simd_i64)x & INT64_MAX;
}

SIMD_INLINE simd_f64 tile_number(const int64_t *cells, int is_integer) {
    simd_i64 x = (simd_i64)simd_load(cells);
    simd_i64 size = x & INT64_MAX;
    simd_i64 is_null;
    simd_i64 is_outside;

    if (is_integer) {
        is_null = (simd_i64)(x == INT64_MIN);
        is_outside = (simd_i64)(((simd_u64)x + ((uint64_t)1 << 50)) >> 51 != 0);
        x = (simd_i64)simd_f64_from_int((simd_u64)x);
    } else {
        is_null = (simd_i64)((x == 0x7ff8000000000000) | (size == 0));
        is_outside = (simd_i64)((size > POWER_BITS(OCTAVE_LIMIT)) |
                                (size < POWER_BITS(-OCTAVE_LIMIT)));
    }
    return (simd_f64)((x | is_outside) & ~is_null);
}

/* Multiplies the products by a factor. Returns 0 for an unsupported format. */
QRES_SIMD static int tile_scale(struct formula_tile *tile, unsigned factor,
                                const struct sequence *sequence, size_t first) {
    const int64_t *cells = sequence->operands->cells[(factor & 7) - 1];
    unsigned format = sequence->operands->formats[(factor & 7) - 1];
    const uint16_t *rows = sequence->rows + first;
    unsigned view = factor >> 3 & 3;

    if (format != NUMBER_INTEGER && format <= NUMBER_DIGITS_MAX) {
        return 0;
    }
    tile->operand[0] = cells[*(rows - (first != 0))];
    SIMD_UNROLL
    for (size_t i = 0; i < FORMULA_TILE; i++) {
        tile->operand[1 + i] = cells[rows[i]];
    }
    for (size_t i = 0; format == NUMBER_FLOAT32 && i <= FORMULA_TILE; i++) {
        uint32_t bits = (uint32_t)tile->operand[i];

        tile->operand[i] = (bits & INT32_MAX) < 0x7f800000
                               ? qres_int64(qres_float32_widen(bits))
                               : -1;
    }
    for (size_t i = 0; i < FORMULA_TILE; i += FORMULA_LANES) {
        simd_f64 x =
            tile_number(tile->operand + 1 + i, format == NUMBER_INTEGER);
        simd_f64 product = tile_load(tile->product + i);

        if (view >= FACTOR_DIFFERENCE) {
            simd_f64 before =
                tile_number(tile->operand + i, format == NUMBER_INTEGER);

            x = view == FACTOR_DIFFERENCE ? x - before : x + before;
        }
        if (view == FACTOR_RECIPROCAL) {
            /* Division by zero must give zero, so divide by infinity. */
            simd_i64 is_zero = (simd_i64)((simd_i64)x == 0);

            product /= (simd_f64)((simd_i64)x | (is_zero & POWER_BITS(1024)));
        } else {
            product *= x;
        }
        simd_store(tile->product + i, (simd_u32)product);
    }
    return 1;
}

QRES_SIMD static void tile_round(const struct formula_tile *tile,
                                 int64_t *sums) {
    for (size_t i = 0; i < FORMULA_TILE; i += FORMULA_LANES) {
        simd_f64 sum = tile_load(tile->sum + i);
        simd_u64 nearest = simd_f64_to_int(sum);
        simd_i64 distance = tile_magnitude(sum - simd_f64_from_int(nearest));
        simd_i64 size = tile_magnitude(tile_load(tile->magnitude + i));

        simd_store(sums + i,
                   simd_select((simd_u32)((distance < NEAR_TIE_BITS) &
                                          (size < POWER_BITS(30))),
                               (simd_u32)nearest,
                               (simd_u32)simd_splat64((uint64_t)UNDECIDED)));
    }
}

/* Rounds the sums of the terms in FORMULA_TILE rows, or returns 0. */
QRES_SIMD static int tile_evaluate(struct formula_tile *tile,
                                   const struct formula *formula,
                                   const struct sequence *sequence,
                                   size_t first, int64_t *sums) {
    memset(tile->sum, 0, sizeof tile->sum);
    memset(tile->magnitude, 0, sizeof tile->magnitude);
    for (unsigned t = 0; t < formula->term_count; t++) {
        soft_float c = formula->coefficients[t];
        uint64_t bits = qres_float64_from_fixed(c.mantissa, c.exponent);

        if (qres_abs64(c.exponent + SOFT_BITS) > OCTAVE_LIMIT) {
            return 0;
        }
        for (size_t i = 0; i < FORMULA_TILE; i += FORMULA_LANES) {
            simd_store(tile->product + i, (simd_u32)simd_splat64(bits));
        }
        for (unsigned term = formula->terms[t]; term != 0;
             term >>= FACTOR_BITS) {
            if (!tile_scale(tile, term, sequence, first)) {
                return 0;
            }
        }
        for (size_t i = 0; i < FORMULA_TILE; i += FORMULA_LANES) {
            simd_f64 product = tile_load(tile->product + i);

            simd_store(tile->sum + i,
                       (simd_u32)(tile_load(tile->sum + i) + product));
            simd_store(tile->magnitude + i,
                       (simd_u32)(tile_load(tile->magnitude + i) +
                                  (simd_f64)tile_magnitude(product)));
        }
    }
    tile_round(tile, sums);
    return 1;
}

#endif
