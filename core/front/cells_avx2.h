/*
 * cells_avx2.h: decimals to floats by division, in vectors of 256 bits.
 *
 * Room: front. Spec: spec/arithmetic.md 2.1. Same bits as the portable form in
 * cells.c, which calls this where the processor has AVX2.
 *
 * k / D is one division of two exact operands as long as k and the odd part of
 * D fit the mantissa, and such a division rounds as the text asks: to the
 * nearest, ties to even. A program may have set the processor to another rule,
 * which is looked at first.
 */
#ifndef QRES_CELLS_AVX2_H
#define QRES_CELLS_AVX2_H

#include "power_avx2.h"

/* Returns how many were turned; the next ones are too large, or too few. */
QRES_AVX2 static size_t wide_round32(const struct qres_decimal *decimal,
                                     int64_t *cells, size_t count) {
    const __m256i half = _mm256_set1_epi64x((int64_t)1 << 24);
    const __m256i outside = _mm256_set1_epi64x(-((int64_t)1 << 25));
    const __m256i evens = _mm256_setr_epi32(0, 2, 4, 6, 1, 3, 5, 7);
    __m256 divisor;
    size_t i = 0;

    if (decimal->power >> 24 != 0 || (_mm_getcsr() & WIDE_RULES) != 0) {
        return 0;
    }
    divisor = _mm256_castsi256_ps(
        _mm256_set1_epi32((int)(uint32_t)wide_divisor(decimal, 23, 127)));
    for (; i + 8 <= count; i += 8) {
        __m256i *at = (__m256i *)(void *)(cells + i);
        __m256i low = _mm256_loadu_si256(at);
        __m256i high = _mm256_loadu_si256(at + 1);
        __m256i far = _mm256_or_si256(_mm256_add_epi64(low, half),
                                      _mm256_add_epi64(high, half));
        __m256i bits;

        if (!_mm256_testz_si256(far, outside)) {
            break;
        }
        low = _mm256_permutevar8x32_epi32(low, evens);
        high = _mm256_permutevar8x32_epi32(high, evens);
        bits = _mm256_castps_si256(_mm256_div_ps(
            _mm256_cvtepi32_ps(_mm256_permute2x128_si256(low, high, 0x20)),
            divisor));
        _mm256_storeu_si256(
            at, _mm256_cvtepu32_epi64(_mm256_castsi256_si128(bits)));
        _mm256_storeu_si256(
            at + 1, _mm256_cvtepu32_epi64(_mm256_extracti128_si256(bits, 1)));
    }
    return i;
}

/* The same for integers of 32 bits. */
QRES_AVX2 static size_t wide_round_narrow(const struct qres_decimal *decimal,
                                          uint32_t *cells, size_t count) {
    const __m256i half = _mm256_set1_epi32(1 << 24);
    const __m256i outside = _mm256_set1_epi32(-(1 << 25));
    __m256 divisor;
    size_t i = 0;

    if (decimal->power >> 24 != 0 || (_mm_getcsr() & WIDE_RULES) != 0) {
        return 0;
    }
    divisor = _mm256_castsi256_ps(
        _mm256_set1_epi32((int)(uint32_t)wide_divisor(decimal, 23, 127)));
    for (; i + 8 <= count; i += 8) {
        __m256i *at = (__m256i *)(void *)(cells + i);
        __m256i k = _mm256_loadu_si256(at);

        if (!_mm256_testz_si256(_mm256_add_epi32(k, half), outside)) {
            break;
        }
        _mm256_storeu_si256(at, _mm256_castps_si256(_mm256_div_ps(
                                    _mm256_cvtepi32_ps(k), divisor)));
    }
    return i;
}

/*
 * The same for binary64, |k| below 2^50: added to 1.5 2^52 it is the fraction.
 */
QRES_AVX2 static size_t wide_round64(const struct qres_decimal *decimal,
                                     int64_t *cells, size_t count) {
    const __m256i magic = _mm256_set1_epi64x(0x4338000000000000);
    const __m256i half = _mm256_set1_epi64x((int64_t)1 << 50);
    const __m256i outside = _mm256_set1_epi64x(-((int64_t)1 << 51));
    __m256d divisor;
    size_t i = 0;

    if (decimal->power >> 53 != 0 || (_mm_getcsr() & WIDE_RULES) != 0) {
        return 0;
    }
    divisor = _mm256_castsi256_pd(
        _mm256_set1_epi64x((int64_t)wide_divisor(decimal, 52, 1023)));
    for (; i + 4 <= count; i += 4) {
        __m256i *at = (__m256i *)(void *)(cells + i);
        __m256i k = _mm256_loadu_si256(at);
        __m256d number;

        if (!_mm256_testz_si256(_mm256_add_epi64(k, half), outside)) {
            break;
        }
        number = _mm256_sub_pd(_mm256_castsi256_pd(_mm256_add_epi64(k, magic)),
                               _mm256_castsi256_pd(magic));
        _mm256_storeu_si256(
            at, _mm256_castpd_si256(_mm256_div_pd(number, divisor)));
    }
    return i;
}

/*
 * Numbers of so many significant digits (spec/format.md 4.3), whose divisor
 * depends on their decade. Powers of ten are exact up to 10^22. With at most 12
 * digits, a quotient cannot be rounded up into the next decade.
 */
QRES_AVX2 static size_t wide_divide_digits(const int64_t tens[23],
                                           unsigned digits, int64_t *cells,
                                           size_t count) {
    const __m256i magic = _mm256_set1_epi64x(0x4330000000000000);
    const __m256i zero = _mm256_setzero_si256();
    __m256d least = _mm256_castsi256_pd(_mm256_set1_epi64x(tens[digits - 1]));
    __m256d span = _mm256_sub_pd(
        _mm256_castsi256_pd(_mm256_set1_epi64x(tens[digits])), least);
    size_t i = 0;

    if (digits > 12 || (_mm_getcsr() & WIDE_RULES) != 0) {
        return 0;
    }
    for (; i + 4 <= count; i += 4) {
        __m256i *at = (__m256i *)(void *)(cells + i);
        __m256i base = _mm256_loadu_si256(at);
        __m256i sign = _mm256_cmpgt_epi64(zero, base);
        __m256i rank =
            _mm256_add_epi64(_mm256_xor_si256(base, sign),
                             _mm256_cmpeq_epi64(sign, zero)); /* |base| - 1 */
        __m256d number;
        __m256d decade;
        uint64_t e[4];

        if (!_mm256_testz_si256(rank,
                                _mm256_set1_epi64x(-((int64_t)1 << 48)))) {
            break;
        }
        number =
            _mm256_sub_pd(_mm256_castsi256_pd(_mm256_or_si256(rank, magic)),
                          _mm256_castsi256_pd(magic));
        decade = _mm256_floor_pd(_mm256_div_pd(number, span));
        _mm256_storeu_si256(
            (__m256i *)(void *)e,
            _mm256_sub_epi64(_mm256_add_epi64(magic, _mm256_set1_epi64x(27)),
                             _mm256_castpd_si256(_mm256_add_pd(
                                 decade, _mm256_castsi256_pd(magic)))));
        if (e[0] > 22 || e[1] > 22 || e[2] > 22 || e[3] > 22) {
            break;
        }
        number = _mm256_add_pd(
            _mm256_sub_pd(number, _mm256_mul_pd(decade, span)), least);
        number = _mm256_div_pd(
            number, _mm256_castsi256_pd(_mm256_setr_epi64x(
                        tens[e[0]], tens[e[1]], tens[e[2]], tens[e[3]])));
        _mm256_storeu_si256(at, _mm256_or_si256(_mm256_castpd_si256(number),
                                                _mm256_slli_epi64(sign, 63)));
    }
    return i;
}

QRES_AVX2 static size_t wide_round_digits(unsigned digits, int64_t *cells,
                                          size_t count) {
    int64_t tens[23]; /* as binary64 */

    if (count < 32) {
        return 0;
    }
    for (unsigned e = 0; e < 23; e++) {
        tens[e] = (int64_t)wide_divisor(qres_decimal_at(e), 52, 1023);
    }
    return wide_divide_digits(tens, digits, cells, count);
}

#endif
