/*
 * order_simd.h: transposes rows to steps and back.
 *
 * Module: lanes. Spec: spec/format.md 5.14. Reference: lanes.c and
 * lanes_take.c, which also transpose the steps that are left.
 */
#ifndef QRES_ORDER_SIMD_H
#define QRES_ORDER_SIMD_H

#include "lanes_simd.h"

#define WIDE_TILE_STEPS 128 /* whose cells stay in the first-level cache */

/* Writes four lanes from `lane` on, as integers of `size` bytes. */
SIMD_INLINE void wide_give_tile(const struct lanes *lanes, size_t lane,
                                size_t from, size_t end, size_t size,
                                void *values) {
    size_t width = lanes->width;
    size_t steps = lanes->steps;
    /* Rows to prefetch ahead; the last lane lacks up to `width` of them. */
    size_t ahead = end + width + 32 <= steps ? 32 : 0;

    for (size_t t = from; t < end; t += SIMD_LANES) {
        const uint32_t *cells = lanes->cells + t * width + lane;
        uint32_t block[4 * SIMD_LANES];

        if (size == 4) {
            uint32_t *to = (uint32_t *)values + lane * steps + t;

            SIMD_UNROLL
            for (size_t l = 0; l < 4; l++) {
                __builtin_prefetch(to + l * steps + ahead, 1);
            }
            simd_transpose(cells, width, to, steps);
            continue;
        }
        simd_transpose(cells, width, block, SIMD_LANES);
        SIMD_UNROLL
        for (size_t i = 0; i < 4 * SIMD_LANES; i += SIMD_LANES / 2) {
            size_t row = (lane + i / SIMD_LANES) * steps + t + i % SIMD_LANES;

            simd_store((int64_t *)values + row,
                       (simd_u32)simd_load_i32(block + i));
        }
    }
}

/* Writes up to `steps` steps of all lanes, and returns how many. */
QRES_SIMD static inline size_t
wide_give(const struct lanes *lanes, size_t steps, size_t size, void *values) {
    steps -= steps % SIMD_LANES;
    for (size_t t = 0; t < steps; t += WIDE_TILE_STEPS) {
        size_t end = steps - t < WIDE_TILE_STEPS ? steps : t + WIDE_TILE_STEPS;

        for (size_t l = 0; l < lanes->width; l += 4) {
            wide_give_tile(lanes, l, t, end, size, values);
        }
    }
    return steps;
}

/* The inverse of wide_give(), for the low halves of the values. */
QRES_SIMD static inline size_t wide_arrange(struct lanes *lanes, size_t steps,
                                            const int64_t *values) {
    size_t stride = lanes->steps;
    size_t width = lanes->width;

    steps -= steps % 2;
    for (size_t l = 0; l < width; l += SIMD_LANES) {
        for (size_t t = 0; t < steps; t += 2) {
            uint32_t halves[4 * SIMD_LANES];
            uint32_t *to = lanes->cells + t * width + l;

            simd_transpose((const void *)(values + l * stride + t), 2 * stride,
                           halves, SIMD_LANES);
            simd_store(to, simd_load(halves));
            simd_store(to + width, simd_load(halves + 2 * SIMD_LANES));
        }
    }
    return steps;
}

/* The number of first values, in whole vectors, that fit 32 bits. */
QRES_SIMD static inline size_t wide_count_narrow(const int64_t *values,
                                                 size_t count) {
    size_t i = 0;

    for (; i + SIMD_LANES <= count; i += SIMD_LANES) {
        simd_u64 a = (simd_u64)simd_load(values + i);
        simd_u64 b = (simd_u64)simd_load(values + i + SIMD_LANES / 2);

        if (simd_any(
                (simd_u32)(((a + 0x80000000u) | (b + 0x80000000u)) >> 32))) {
            break;
        }
    }
    return i;
}

/*
 * Adds `more` to values of 32 bits until one is 2^31 or further from its
 * predecessor, which is `low` for the first. Returns how many it changed.
 */
QRES_SIMD static inline size_t wide_widen(int64_t *values, size_t count,
                                          int64_t low, int64_t more) {
    const size_t half = SIMD_LANES / 2;
    simd_u64 before = simd_splat64((uint64_t)low);
    size_t i = 0;

    for (size_t l = 1; l < half && l < count; l++) {
        before[l] = (uint64_t)values[l - 1];
    }
    for (; i + SIMD_LANES <= count; i += half) {
        simd_u64 x = (simd_u64)simd_load(values + i);

        if (simd_any((simd_u32)((x - before + 0x80000000u) >> 32))) {
            break;
        }
        before = (simd_u64)simd_load(values + i + half - 1);
        simd_store(values + i, (simd_u32)(x + (uint64_t)more));
    }
    return i;
}

/* Limits integers of 16 bits to -most..most, and shifts them left. */
SIMD_INLINE simd_u32 wide_inputs(simd_u32 x, int16_t most, unsigned up) {
#if defined(QRES_AVX2)
    __m256i y = _mm256_min_epi16((__m256i)x, _mm256_set1_epi16(most));

    y = _mm256_max_epi16(y, _mm256_set1_epi16((int16_t)-most));
    return (simd_u32)_mm256_mullo_epi16(y,
                                        _mm256_set1_epi16((int16_t)(1 << up)));
#elif defined(QRES_NEON)
    int16x8_t y = vminq_s16((int16x8_t)x, vdupq_n_s16(most));

    y = vmaxq_s16(y, vdupq_n_s16((int16_t)-most));
    return (simd_u32)vshlq_s16(y, vdupq_n_s16((int16_t)up));
#else
    v128_t y = wasm_i16x8_min((v128_t)x, wasm_i16x8_splat(most));

    y = wasm_i16x8_max(y, wasm_i16x8_splat((int16_t)-most));
    return (simd_u32)wasm_i16x8_shl(y, (uint8_t)up);
#endif
}

/* Interleaves integers of 16 bits within each 128 bits. */
SIMD_INLINE void wide_zip16(simd_u32 a, simd_u32 b, simd_u32 out[2]) {
#if defined(QRES_AVX2)
    out[0] = (simd_u32)_mm256_unpacklo_epi16((__m256i)a, (__m256i)b);
    out[1] = (simd_u32)_mm256_unpackhi_epi16((__m256i)a, (__m256i)b);
#elif defined(QRES_NEON)
    out[0] = (simd_u32)vzip1q_u16((uint16x8_t)a, (uint16x8_t)b);
    out[1] = (simd_u32)vzip2q_u16((uint16x8_t)a, (uint16x8_t)b);
#else
    out[0] = (simd_u32)wasm_i16x8_shuffle(a, b, 0, 8, 1, 9, 2, 10, 3, 11);
    out[1] = (simd_u32)wasm_i16x8_shuffle(a, b, 4, 12, 5, 13, 6, 14, 7, 15);
#endif
}

/* Three such rounds transpose eight rows. */
SIMD_INLINE void wide_zip_rows(const simd_u32 from[8], simd_u32 to[8]) {
    SIMD_UNROLL
    for (size_t i = 0; i < 4; i++) {
        wide_zip16(from[i], from[i + 4], to + 2 * i);
    }
}

/* Stores eight inputs; an upper half belongs eight steps later. */
SIMD_INLINE void wide_store_inputs(int16_t *to, size_t width, simd_u32 x) {
#if defined(QRES_AVX2)
    _mm_storeu_si128((void *)to, _mm256_castsi256_si128((__m256i)x));
    _mm_storeu_si128((void *)(to + 8 * width),
                     _mm256_extracti128_si256((__m256i)x, 1));
#else
    (void)width;
    simd_store(to, x);
#endif
}

/* Turns the signals of eight lanes into inputs; returns the steps done. */
QRES_SIMD static inline size_t wide_take(const struct lanes *lanes,
                                         size_t first, size_t steps,
                                         const int16_t *signals, unsigned up,
                                         int16_t *inputs) {
    const size_t block = SIMD_SIZE / 2;
    int16_t most = (int16_t)lanes_input_most(up);
    size_t stride = lanes->steps;
    size_t width = lanes->width;

    if (steps < block) {
        return 0;
    }
    for (size_t next = 0; next < steps; next += block) {
        /* The last block overlaps the one before it. */
        size_t t = next < steps - block ? next : steps - block;
        simd_u32 a[8];
        simd_u32 b[8];

        SIMD_UNROLL
        for (size_t l = 0; l < 8; l++) {
            a[l] = wide_inputs(simd_load(signals + (first + l) * stride + t),
                               most, up);
        }
        wide_zip_rows(a, b);
        wide_zip_rows(b, a);
        wide_zip_rows(a, b);
        SIMD_UNROLL
        for (size_t i = 0; i < 8; i++) {
            wide_store_inputs(inputs + (t + i) * width + first, width, b[i]);
        }
    }
    return steps;
}

#endif
