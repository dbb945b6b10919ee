/*
 * cells_sse2.h: decimals to binary32 by division, four at a time.
 *
 * Room: front. Spec: spec/arithmetic.md 2.1. Same bits as the portable form in
 * cells.c, which calls this on processors without AVX2; cells_simd.h says why
 * they are.
 */
#ifndef QRES_CELLS_SSE2_H
#define QRES_CELLS_SSE2_H

#include "power_simd.h"

/* Returns how many were turned; the next ones are too large, or too few. */
static inline size_t quad_round32(const struct qres_decimal *decimal,
                                  uint32_t *cells, size_t count) {
    const __m128i half = _mm_set1_epi32(1 << 24);
    __m128 divisor;
    size_t i = 0;

    if (decimal->power >> 24 != 0 || !simd_rounds_to_nearest()) {
        return 0;
    }
    divisor = _mm_castsi128_ps(
        _mm_set1_epi32((int)(uint32_t)wide_divisor(decimal, 23, 127)));
    for (; i + 4 <= count; i += 4) {
        __m128i *at = (__m128i *)(void *)(cells + i);
        __m128i k = _mm_loadu_si128(at);
        __m128i far = _mm_srli_epi32(_mm_add_epi32(k, half), 25);

        if (_mm_movemask_epi8(_mm_cmpeq_epi32(far, _mm_setzero_si128())) !=
            0xffff) {
            break;
        }
        _mm_storeu_si128(
            at, _mm_castps_si128(_mm_div_ps(_mm_cvtepi32_ps(k), divisor)));
    }
    return i;
}

#endif
