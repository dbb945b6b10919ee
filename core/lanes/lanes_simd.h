/*
 * lanes_simd.h: vector operations that only the kernels of this module need.
 *
 * Module: lanes. Spec: spec/arithmetic.md 1.
 */
#ifndef QRES_LANES_SIMD_H
#define QRES_LANES_SIMD_H

#include "lane_state.h"

#include "qres/simd.h"

#define GROUP_VECTORS    (LANES_GROUP / SIMD_LANES)
#define STEP_VECTORS_MAX (LANES_MAX / SIMD_LANES)

/* Kernels are compiled once for each width, except in small builds. */
#ifdef QRES_SMALL
#define WIDE_SPECIALISES 0
#define WIDE_UNROLL
#else
#define WIDE_SPECIALISES 1
#define WIDE_UNROLL      SIMD_UNROLL
#endif

SIMD_INLINE simd_u32 wide_zigzag(simd_u32 x) {
    return x << 1 ^ simd_asr(x, 31);
}

SIMD_INLINE simd_u32 wide_unzigzag(simd_u32 z) {
    return z >> 1 ^ simd_asr(z << 31, 31);
}

/* max(a - b, 0), for numbers below 2^16. */
SIMD_INLINE simd_u32 wide_excess(simd_u32 a, simd_u32 b) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_subs_epu16((__m256i)a, (__m256i)b);
#elif defined(QRES_NEON)
    return (simd_u32)vqsubq_u32((uint32x4_t)a, (uint32x4_t)b);
#else
    return (simd_u32)wasm_u16x8_sub_sat((v128_t)a, (v128_t)b);
#endif
}

/* 126 plus the bit length of 1 <= x <= 2^24, or 0 for 0. */
SIMD_INLINE simd_u32 wide_exponent(simd_u32 x) {
    return (simd_u32)simd_f32_from_int(x) >> 23;
}

/* x <= 2^31. */
SIMD_INLINE simd_u32 wide_bit_length(simd_u32 x) {
#if defined(QRES_NEON)
    return 32 - (simd_u32)vclzq_u32((uint32x4_t)x);
#else
    /* Without its second bit, no number rounds up to the next exponent. */
    return wide_excess(wide_exponent(x & ~(x >> 1)) & 255, simd_splat(126));
#endif
}

/* Selects from 16 bytes; the index 128 gives 0. */
SIMD_INLINE simd_u32 wide_pick_bytes(const void *bytes, simd_u32 indices) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_shuffle_epi8(
        _mm256_broadcastsi128_si256(_mm_loadu_si128(bytes)), (__m256i)indices);
#elif defined(QRES_NEON)
    return (simd_u32)vqtbl1q_u8((uint8x16_t)simd_load(bytes),
                                (uint8x16_t)indices);
#else
    return (simd_u32)wasm_i8x16_swizzle(wasm_v128_load(bytes), (v128_t)indices);
#endif
}

/* The number of lanes in a result of simd_mask(). */
SIMD_INLINE size_t wide_count(size_t mask) {
#if defined(QRES_NEON)
    return UINT64_C(0x4332322132212110) >> 4 * mask & 7;
#else
    return (size_t)__builtin_popcountll(mask);
#endif
}

/* ---- shifts -------------------------------------------------------------- */

/*
 * Shifts by one count. AVX2 needs half the operations if each lane has a copy
 * of it, which compilers do not know.
 */
SIMD_INLINE simd_u32 wide_left(simd_u32 x, unsigned bits) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_sllv_epi32((__m256i)x, (__m256i)simd_splat(bits));
#else
    return x << bits;
#endif
}

SIMD_INLINE simd_u32 wide_right(simd_u32 x, unsigned bits) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_srlv_epi32((__m256i)x, (__m256i)simd_splat(bits));
#else
    return x >> bits;
#endif
}

SIMD_INLINE simd_u32 wide_asr(simd_u32 x, unsigned bits) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_srav_epi32((__m256i)x, (__m256i)simd_splat(bits));
#else
    return simd_asr(x, bits);
#endif
}

/*
 * Shifts each lane by its own count of 0 to 7. WebAssembly has no such
 * instruction, and multiplies.
 */
SIMD_INLINE simd_u32 wide_left_each(simd_u32 x, simd_u32 bits) {
#if defined(__wasm_simd128__)
    const simd_u8 powers = {0, 1, 2, 4, 8, 16, 32, 64, 128};

    return x * wide_pick_bytes(&powers, bits + 1);
#else
    return x << bits;
#endif
}

/* x < 2^25. */
SIMD_INLINE simd_u32 wide_right_each(simd_u32 x, simd_u32 bits) {
#if defined(__wasm_simd128__)
    return wide_left_each(x, 7 - bits) >> 7;
#else
    return x >> bits;
#endif
}

/* ---- tables and contexts ------------------------------------------------- */

/* A gather would take longer on processors with side-channel mitigations. */
SIMD_INLINE simd_u32 wide_look_up(const uint32_t *table, simd_u32 index) {
#if defined(QRES_AVX2)
    __m256i x[4];

    SIMD_UNROLL
    for (size_t i = 0; i < 4; i++) {
        uint64_t pair = ((simd_u64)index)[i];

        /* One extraction for two indices; blends need no shuffle port. */
        __asm__("" : "+r"(pair));
        x[i] = _mm256_blend_epi32((__m256i)simd_splat(table[(uint32_t)pair]),
                                  (__m256i)simd_splat(table[pair >> 32]), 0xaa);
    }
    return (simd_u32)_mm256_blend_epi32(_mm256_blend_epi32(x[0], x[1], 0xcc),
                                        _mm256_blend_epi32(x[2], x[3], 0xcc),
                                        0xf0);
#else
    return (simd_u32){table[index[0]], table[index[1]], table[index[2]],
                      table[index[3]]};
#endif
}

struct wide_means {
    simd_u32 slow;
    simd_u32 fast;
};

/* As lanes_means_learn(). */
SIMD_INLINE void wide_means_learn(struct wide_means *means, simd_u32 value) {
    simd_u32 size = simd_min(value, simd_splat(LANES_SIZE_MAX)) << 4;

    means->slow += simd_asr(size - means->slow, 4);
    means->fast = (size + means->fast) >> 1;
}

/* As lanes_raw_bits(). */
SIMD_INLINE simd_u32 wide_raw_bits(simd_u32 token, unsigned mantissa) {
    return wide_excess(wide_right(token, mantissa), simd_splat(1));
}

#endif
