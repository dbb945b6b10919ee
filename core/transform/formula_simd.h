/*
 * formula_simd.h: evaluates formulas, a vector of rows at a time.
 *
 * Module: transform. Spec: spec/transforms.md 4.3. Reference: formula.c.
 *
 * Only the nearest integer or binary32 of a sum is needed, so binary64 can
 * replace soft floats unless the sum is near a tie. A term has at most five
 * roundings, and the sum seven more. If the magnitudes of the terms add up to
 * M, the error is therefore below 2^-49 M, with or without fused operations.
 * Soft floats err by less than 2^-55 M, plus 2^-18 in an integral up to
 * INTEGRAL_MAX. Both round alike at a distance of 2^-48 M from a tie, plus
 * 2^-16 for integers; other rows stay undecided.
 */
#ifndef QRES_FORMULA_SIMD_H
#define QRES_FORMULA_SIMD_H

#include "scan_simd.h"
#include "sequence.h"

#define OCTAVE_LIMIT 200 /* of a factor: no product overflows or underflows */

/* Bits of binary64 numbers, whose magnitudes are ordered like integers. */
#define POWER_BITS(n) ((int64_t)(1023 + (n)) << 52)
#define NEAR_TIE_BITS (POWER_BITS(-1) - ((int64_t)1 << 38)) /* 1/2 - 2^-16 */

/* The rows of a tile as binary64. NaN marks what only soft floats can do. */
struct formula_tile {
    int64_t product[FORMULA_TILE];
    int64_t sum[FORMULA_TILE];
    int64_t magnitude[FORMULA_TILE];
    int64_t operand[1 + FORMULA_TILE]; /* begins with the previous row */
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

/* The binary32 numbers in the low halves of cells. */
SIMD_INLINE simd_f64 tile_widen(const int64_t *cells) {
    simd_u64 x = (simd_u64)simd_load(cells);
    simd_i64 size = (simd_i64)x & INT32_MAX;
    simd_i64 is_outside = (simd_i64)((size < 0x800000) | (size >= 0x7f800000));
    simd_i64 wide =
        (simd_i64)(x >> 31 << 63) | ((size << 29) + POWER_BITS(-127));

    return (simd_f64)((wide | is_outside) & (simd_i64)(size != 0));
}

SIMD_INLINE simd_f64 tile_operand(const int64_t *cells, unsigned format) {
    return format == NUMBER_FLOAT32
               ? tile_widen(cells)
               : tile_number(cells, format != NUMBER_FLOAT64);
}

/* Loads a factor's cells, with digits as integers, and returns their format. */
static unsigned tile_gather(struct formula_tile *tile, unsigned factor,
                            const struct sequence *sequence, size_t first) {
    const int64_t *cells = sequence->operands->cells[(factor & 7) - 1];
    unsigned format = sequence->operands->formats[(factor & 7) - 1];
    const uint16_t *rows = sequence->rows + first;

    tile->operand[0] = cells[*(rows - (first != 0))];
    SIMD_UNROLL
    for (size_t i = 0; i < FORMULA_TILE; i++) {
        tile->operand[1 + i] = cells[rows[i]];
    }
    if (format != NUMBER_INTEGER && format <= NUMBER_DIGITS_MAX) {
        for (size_t i = 0; i <= FORMULA_TILE; i++) {
            tile->operand[i] = number_expand_digits(format, tile->operand[i]);
        }
    }
    return format;
}

/* Multiplies the products by a factor. */
QRES_SIMD static void tile_scale(struct formula_tile *tile, unsigned factor,
                                 const struct sequence *sequence,
                                 size_t first) {
    unsigned format = tile_gather(tile, factor, sequence, first);
    unsigned view = factor >> 3 & 3;

    for (size_t i = 0; i < FORMULA_TILE; i += SCAN_LANES) {
        simd_f64 x = tile_operand(tile->operand + 1 + i, format);
        simd_f64 product = tile_load(tile->product + i);

        if (view >= FACTOR_DIFFERENCE) {
            simd_f64 before = tile_operand(tile->operand + i, format);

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
}

SIMD_INLINE void tile_add(struct formula_tile *tile, int is_first) {
    for (size_t i = 0; i < FORMULA_TILE; i += SCAN_LANES) {
        simd_f64 sum = tile_load(tile->product + i);
        simd_f64 size = (simd_f64)tile_magnitude(sum);

        if (!is_first) {
            sum += tile_load(tile->sum + i);
            size += tile_load(tile->magnitude + i);
        }
        simd_store(tile->sum + i, (simd_u32)sum);
        simd_store(tile->magnitude + i, (simd_u32)size);
    }
}

SIMD_INLINE simd_f64 tile_margin(const struct formula_tile *tile, size_t i) {
    return tile_load(tile->magnitude + i) *
           (simd_f64)simd_splat64(POWER_BITS(-48));
}

SIMD_INLINE void tile_decide(int64_t *sums, simd_i64 is_certain,
                             simd_u64 nearest) {
    simd_store(sums, simd_select((simd_u32)is_certain, (simd_u32)nearest,
                                 (simd_u32)simd_splat64((uint64_t)UNDECIDED)));
}

QRES_SIMD static void tile_round(const struct formula_tile *tile,
                                 int64_t *sums) {
    for (size_t i = 0; i < FORMULA_TILE; i += SCAN_LANES) {
        simd_f64 sum = tile_load(tile->sum + i);
        simd_u64 nearest = simd_f64_to_int(sum);
        simd_i64 distance = tile_magnitude(sum - simd_f64_from_int(nearest));

        distance = tile_magnitude((simd_f64)distance + tile_margin(tile, i));
        tile_decide(sums + i, (simd_i64)(distance < NEAR_TIE_BITS), nearest);
    }
}

/* Decides the rows where both ends of the margin give one normal binary32. */
QRES_SIMD static void tile_round32(const struct formula_tile *tile,
                                   int64_t *sums) {
    const uint64_t offset = POWER_BITS(-127) - (1 << 28);

    for (size_t i = 0; i < FORMULA_TILE; i += SCAN_LANES) {
        simd_f64 sum = tile_load(tile->sum + i);
        simd_f64 margin = tile_margin(tile, i);
        simd_i64 size = tile_magnitude(sum);
        simd_u64 low = ((simd_u64)((simd_f64)size - margin) - offset) >> 29;
        simd_u64 high = ((simd_u64)((simd_f64)size + margin) - offset) >> 29;
        simd_i64 is_zero = (simd_i64)((simd_i64)margin == 0);

        tile_decide(
            sums + i,
            is_zero | (simd_i64)((low == high) & (size > POWER_BITS(-125)) &
                                 (size < POWER_BITS(127))),
            (high ^ (simd_u64)((simd_i64)sum < 0)) & (simd_u64)~is_zero);
    }
}

/* Whether a formula only converts between integers and digits. */
static int tile_is_copy(const struct formula *formula,
                        const struct sequence *sequence) {
    soft_float one = soft_make(1, 0);

    return formula->term_count == 1 && !formula->is_integral &&
           formula->terms[0] == FACTOR(1, FACTOR_VALUE) &&
           formula->coefficients[0].mantissa == one.mantissa &&
           formula->coefficients[0].exponent == one.exponent &&
           sequence->operands->formats[0] <= NUMBER_DIGITS_MAX &&
           sequence->format <= NUMBER_DIGITS_MAX;
}

/* Rounds the sums of the terms in FORMULA_TILE rows, or returns 0. */
QRES_SIMD static int tile_evaluate(struct formula_tile *tile,
                                   const struct formula *formula,
                                   const struct sequence *sequence,
                                   size_t first, int64_t *sums) {
    if (tile_is_copy(formula, sequence)) {
        (void)tile_gather(tile, formula->terms[0], sequence, first);
        for (size_t i = 0; i < FORMULA_TILE; i += SCAN_LANES) {
            simd_u64 x = scan_load(tile->operand + 1 + i);

            tile_decide(sums + i, (simd_i64)(scan_abs(x) >> 60 == 0), x);
        }
        return 1;
    }
    for (unsigned t = 0; t < formula->term_count; t++) {
        soft_float c = formula->coefficients[t];
        uint64_t bits = qres_float64_from_fixed(c.mantissa, c.exponent);

        if (qres_abs64(c.exponent + SOFT_BITS) > OCTAVE_LIMIT) {
            return 0;
        }
        SIMD_UNROLL
        for (size_t i = 0; i < FORMULA_TILE; i += SCAN_LANES) {
            simd_store(tile->product + i, (simd_u32)simd_splat64(bits));
        }
        for (unsigned term = formula->terms[t]; term != 0;
             term >>= FACTOR_BITS) {
            tile_scale(tile, term, sequence, first);
        }
        tile_add(tile, t == 0);
    }
    (sequence->format == NUMBER_FLOAT32 ? tile_round32 : tile_round)(tile,
                                                                     sums);
    return 1;
}

#endif
