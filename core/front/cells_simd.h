/*
 * cells_simd.h: decimals to floats by vector division.
 *
 * Module: front. Spec: spec/arithmetic.md 2.1. Reference: cells.c.
 *
 * If k and the odd part of D fit the mantissa, k / D is one division of exact
 * operands, which rounds as specified: to the nearest, ties to even.
 *
 * Each kernel returns how many cells it converted. It stops at a vector that
 * is incomplete or needs the scalar form.
 */
#ifndef QRES_CELLS_SIMD_H
#define QRES_CELLS_SIMD_H

#include "power_simd.h"
#include "qres/front.h"

struct wide_divisors {
    simd_f32 narrow;
    simd_f64 wide;
    int has_narrow;
    int is_one;
};

SIMD_INLINE struct wide_divisors
wide_divisors_of(const struct qres_decimal *decimal) {
    int fits = decimal->power >> 24 == 0;
    uint32_t narrow = fits ? (uint32_t)wide_divisor(decimal, 23, 127) : 0;

    return (struct wide_divisors){(simd_f32)simd_splat(narrow),
                                  wide_real(wide_divisor(decimal, 52, 1023)),
                                  fits, narrow == 0x3f800000};
}

/*
 * Converts a vector to binary32, or returns 0. Larger operands are divided in
 * binary64; rounding again is correct unless the quotient is exactly a tie.
 */
SIMD_INLINE int wide_divide32(const struct wide_divisors *divisors,
                              simd_u32 *k) {
    simd_u32 parts[2];
    simd_u32 sign;

    if (divisors->has_narrow && !simd_any((*k + (1 << 24)) >> 25)) {
        simd_f32 x = simd_f32_from_int(*k);

        *k = divisors->is_one ? (simd_u32)x : (simd_u32)(x / divisors->narrow);
        return 1;
    }
    sign = simd_asr(*k, 31);
    simd_zip(*k, sign, parts);
    simd_unzip(
        (simd_u32)(simd_f64_from_int((simd_u64)parts[0]) / divisors->wide),
        (simd_u32)(simd_f64_from_int((simd_u64)parts[1]) / divisors->wide),
        parts);
    *k = (((parts[1] - (WIDE_BIAS_GAP << 20)) << 3) +
          (((parts[0] >> 28) + 1) >> 1) + (sign << 31)) &
         (simd_u32)(*k != 0);
    return !simd_any((simd_u32)(parts[0] << 3 == 0x80000000u));
}

QRES_SIMD static size_t wide_round_narrow(const struct qres_decimal *decimal,
                                          uint32_t *cells, size_t count) {
    const struct wide_divisors divisors = wide_divisors_of(decimal);
    size_t i = 0;

    for (; i + SIMD_LANES <= count; i += SIMD_LANES) {
        simd_u32 k = simd_load(cells + i);

        if (!wide_divide32(&divisors, &k)) {
            break;
        }
        simd_store(cells + i, k);
    }
    return i;
}

/* Multiplies decimals by their step, or turns ordered integers into floats. */
QRES_SIMD static size_t wide_scale32(const struct qres_front_map *map,
                                     uint32_t *cells, size_t count) {
    uint32_t flipped = map->base == QRES_BASE_ORDERED ? INT32_MAX : 0;
    uint32_t step = flipped != 0 ? 1 : (uint32_t)map->step;
    size_t i = 0;

    for (; i + SIMD_LANES <= count; i += SIMD_LANES) {
        simd_u32 k = simd_load(cells + i) * step;

        simd_store(cells + i, k ^ (simd_asr(k, 31) & flipped));
    }
    return i;
}

QRES_SIMD static size_t wide_round32(const struct qres_decimal *decimal,
                                     int64_t *cells, size_t count) {
    const struct wide_divisors divisors = wide_divisors_of(decimal);
    size_t i = 0;

    for (; i + SIMD_LANES <= count; i += SIMD_LANES) {
        simd_u32 k[2];

        simd_unzip(simd_load(cells + i), simd_load(cells + i + WIDE_CELLS), k);
        if (simd_any(k[1] ^ simd_asr(k[0], 31)) ||
            !wide_divide32(&divisors, &k[0])) {
            break;
        }
        simd_zip(k[0], simd_splat(0), k);
        simd_store(cells + i, k[0]);
        simd_store(cells + i + WIDE_CELLS, k[1]);
    }
    return i;
}

QRES_SIMD static size_t wide_round64(const struct qres_decimal *decimal,
                                     int64_t *cells, size_t count) {
    const struct wide_divisors divisors = wide_divisors_of(decimal);
    size_t i = 0;

    for (; i + WIDE_CELLS <= count; i += WIDE_CELLS) {
        simd_u64 k = (simd_u64)simd_load(cells + i);
        simd_f64 x;

        if (simd_any((simd_u32)((k + ((uint64_t)1 << 50)) >> 51))) {
            break;
        }
        x = simd_f64_from_int(k);
        simd_store(cells + i, divisors.is_one ? (simd_u32)x
                                              : (simd_u32)(x / divisors.wide));
    }
    return i;
}

/*
 * Numbers of so many significant digits (spec/format.md 4.3), whose divisor
 * depends on their decade. With at most 12 digits, a rank is at least 2^-41 of
 * a decade from a boundary, which exceeds the error of the reciprocal. The
 * product of decade and span is exact, whether it is fused or not.
 */
SIMD_INLINE size_t wide_divide_digits(const uint64_t *tens, unsigned digits,
                                      int64_t *cells, size_t count) {
    simd_f64 one = wide_real(tens[0]);
    simd_f64 least = wide_real(tens[digits - 1]);
    simd_f64 span = wide_real(tens[digits]) - least;
    simd_f64 middle = (span - one) / (one + one);
    simd_f64 reciprocal = one / span;
    size_t i = 0;

    for (; i + WIDE_CELLS <= count; i += WIDE_CELLS) {
        simd_u64 base = (simd_u64)simd_load(cells + i);
        simd_u64 sign = (simd_u64)((simd_i64)base < 0);
        simd_u64 is_used = (simd_u64)(base != 0);
        simd_u64 rank = (base ^ sign) - sign + is_used; /* |base| - 1, or 0 */
        simd_f64 x = simd_f64_from_int(rank);
        simd_u64 decade = simd_f64_to_int((x - middle) * reciprocal);
        simd_u64 places = (QRES_DECIMAL_PLACES_MAX - decade) & is_used;
        simd_u64 divisor;

        if (simd_any((simd_u32)((rank | places | (WIDE_PLACES_MAX - places)) >>
                                48))) {
            break;
        }
#if WIDE_CELLS == 4
        divisor = (simd_u64){tens[places[0]], tens[places[1]], tens[places[2]],
                             tens[places[3]]};
#else
        divisor = (simd_u64){tens[places[0]], tens[places[1]]};
#endif
        x = (x + least - simd_f64_from_int(decade) * span) / (simd_f64)divisor;
        simd_store(cells + i, (simd_u32)(((simd_u64)x | sign << 63) & is_used));
    }
    return i;
}

QRES_SIMD static size_t wide_round_digits(unsigned digits, int64_t *cells,
                                          size_t count) {
    uint64_t tens[WIDE_PLACES_MAX + 1]; /* as binary64 */

    if (count < 32 || digits > 12) {
        return 0;
    }
    for (unsigned e = 0; e <= WIDE_PLACES_MAX; e++) {
        tens[e] = wide_ten_to(e);
    }
    return wide_divide_digits(tens, digits, cells, count);
}

#endif
