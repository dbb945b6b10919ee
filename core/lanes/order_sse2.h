/*
 * order_sse2.h: rows to steps and back, in vectors of 128 bits.
 *
 * Room: lanes. Spec: spec/format.md 5.14. Same bits as the portable forms in
 * lanes.c and lanes_take.c, which call this and do what is left. SSE2 is part
 * of every x86-64.
 */
#ifndef QRES_ORDER_SSE2_H
#define QRES_ORDER_SSE2_H

#include "lane_state.h"

#include <emmintrin.h>

/* The last block ends with the steps, and does some of them once more. */
static inline size_t next_block(size_t t, size_t steps) {
    return t + 8 < steps && t + 16 > steps ? steps - 8 : t + 8;
}

/*
 * Signals of eight lanes to inputs of their steps; returns the steps that are
 * done: all, or none below eight.
 */
static inline size_t quad_take(const struct lanes *lanes, size_t first,
                               size_t steps, const int16_t *signals,
                               unsigned up, int16_t *inputs) {
    const __m128i most = _mm_set1_epi16((int16_t)lanes_input_most(up));
    const __m128i least = _mm_set1_epi16((int16_t)-lanes_input_most(up));
    const __m128i shift = _mm_cvtsi32_si128((int)up);

    if (steps < 8) {
        return 0;
    }
    for (size_t t = 0; t < steps; t = next_block(t, steps)) {
        __m128i rows[8];
        __m128i pairs[8];
        __m128i fours[8];

        for (size_t l = 0; l < 8; l++) {
            rows[l] = _mm_loadu_si128((
                const __m128i *)(const void *)(signals +
                                               (first + l) * lanes->steps + t));
            rows[l] = _mm_max_epi16(_mm_min_epi16(rows[l], most), least);
            rows[l] = _mm_sll_epi16(rows[l], shift);
        }
        for (unsigned i = 0; i < 8; i += 2) {
            pairs[i] = _mm_unpacklo_epi16(rows[i], rows[i + 1]);
            pairs[i + 1] = _mm_unpackhi_epi16(rows[i], rows[i + 1]);
        }
        for (unsigned i = 0; i < 8; i += 4) {
            fours[i] = _mm_unpacklo_epi32(pairs[i], pairs[i + 2]);
            fours[i + 1] = _mm_unpackhi_epi32(pairs[i], pairs[i + 2]);
            fours[i + 2] = _mm_unpacklo_epi32(pairs[i + 1], pairs[i + 3]);
            fours[i + 3] = _mm_unpackhi_epi32(pairs[i + 1], pairs[i + 3]);
        }
        for (size_t i = 0; i < 4; i++) {
            int16_t *to = inputs + (t + 2 * i) * lanes->width + first;

            _mm_storeu_si128((__m128i *)(void *)to,
                             _mm_unpacklo_epi64(fours[i], fours[i + 4]));
            _mm_storeu_si128((__m128i *)(void *)(to + lanes->width),
                             _mm_unpackhi_epi64(fours[i], fours[i + 4]));
        }
    }
    return steps;
}

/* Four steps of four lanes to their rows, `rows` apart. */
static inline void quad_give_block(const uint32_t *cells, size_t width,
                                   int32_t *to, size_t rows) {
    __m128i steps[4];
    __m128i pairs[4];

    for (size_t i = 0; i < 4; i++) {
        steps[i] =
            _mm_loadu_si128((const __m128i *)(const void *)(cells + i * width));
    }
    for (size_t i = 0; i < 4; i += 2) {
        pairs[i] = _mm_unpacklo_epi32(steps[i], steps[i + 1]);
        pairs[i + 1] = _mm_unpackhi_epi32(steps[i], steps[i + 1]);
    }
    for (size_t i = 0; i < 2; i++) {
        int32_t *row = to + 2 * i * rows;

        _mm_storeu_si128((__m128i *)(void *)row,
                         _mm_unpacklo_epi64(pairs[i], pairs[i + 2]));
        _mm_storeu_si128((__m128i *)(void *)(row + rows),
                         _mm_unpackhi_epi64(pairs[i], pairs[i + 2]));
    }
}

/* Integers of all lanes to their rows; returns the steps that are done. */
static inline size_t quad_give32(const struct lanes *lanes, size_t steps,
                                 int32_t *values) {
    size_t t = 0;

    for (; t + 4 <= steps; t += 4) {
        for (size_t l = 0; l < lanes->width; l += 4) {
            quad_give_block(lanes->cells + t * lanes->width + l, lanes->width,
                            values + l * lanes->steps + t, lanes->steps);
        }
    }
    return t;
}

#endif
