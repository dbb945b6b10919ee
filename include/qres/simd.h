/*
 * qres/simd.h: portable vectors for the library's own kernels.
 *
 * Module: base (layer 0). Spec: spec/arithmetic.md 1.
 *
 * Not for applications. A vector has the native width: 256 bits with AVX2, and
 * 128 bits with NEON or WebAssembly SIMD. All three are little-endian. Kernels
 * use the compiler's operators, and these functions where it has none.
 *
 * QRES_SIMD is defined only if the target has vectors. It precedes each
 * function that uses them, which may be called only if simd_is_available().
 *
 * The IEEE 754 types serve only to accelerate conversions that the
 * specification defines in integers. Check simd_rounds_to_nearest() first, and
 * never add to a product directly: a compiler may fuse the two operations.
 */
#ifndef QRES_SIMD_H
#define QRES_SIMD_H

#include "qres/kernels.h"

#if defined(QRES_AVX2)
#include <immintrin.h>
#define QRES_SIMD __attribute__((target("avx2,bmi,bmi2")))
#define SIMD_SIZE 32
typedef __m256 simd_f32;
typedef __m256d simd_f64;
#elif defined(QRES_NEON)
#include <arm_neon.h>
#define QRES_SIMD
#define SIMD_SIZE 16
typedef float32x4_t simd_f32;
typedef float64x2_t simd_f64;
#elif defined(__wasm_simd128__)
#include <wasm_simd128.h>
#define QRES_SIMD
#define SIMD_SIZE 16
typedef __f32x4 simd_f32;
typedef __f64x2 simd_f64;
#endif

#ifdef QRES_SIMD

#define SIMD_LANES  (SIMD_SIZE / 4) /* of 32 bits */
#define SIMD_INLINE QRES_SIMD static inline __attribute__((always_inline))
#ifdef QRES_SANITIZED /* unrolled checks are slow to compile */
#define SIMD_UNROLL
#else
#define SIMD_UNROLL _Pragma("GCC unroll 16")
#endif

typedef uint8_t simd_u8 __attribute__((vector_size(SIMD_SIZE)));
typedef int8_t simd_i8 __attribute__((vector_size(SIMD_SIZE)));
typedef uint32_t simd_u32 __attribute__((vector_size(SIMD_SIZE)));
typedef int32_t simd_i32 __attribute__((vector_size(SIMD_SIZE)));
typedef uint64_t simd_u64 __attribute__((vector_size(SIMD_SIZE)));
typedef int64_t simd_i64 __attribute__((vector_size(SIMD_SIZE)));
typedef simd_u32 simd_unaligned __attribute__((aligned(1), may_alias));

/* Returns 1 if the processor supports the vector functions, or else 0. */
static inline int simd_is_available(void) {
#if defined(QRES_AVX2)
    return (qres_kernels_here() & QRES_KERNEL_AVX2) != 0;
#else
    return 1;
#endif
}

/* Whether rounding, subnormal numbers and traps have their default settings. */
static inline int simd_rounds_to_nearest(void) {
#if defined(QRES_AVX2)
    return (_mm_getcsr() & 0xffc0) == 0x1f80;
#elif defined(QRES_NEON)
    uint64_t control;

    __asm__ volatile("mrs %0, fpcr" : "=r"(control));
    return (control & 0x1c09f03) == 0;
#else
    return 1;
#endif
}

/* Loads SIMD_SIZE bytes, which need not be aligned. */
SIMD_INLINE simd_u32 simd_load(const void *from) {
    return *(const simd_unaligned *)from;
}

/* Stores SIMD_SIZE bytes, which need not be aligned. */
SIMD_INLINE void simd_store(void *to, simd_u32 x) {
    *(simd_unaligned *)to = x;
}

/* Copies `value` to every 32-bit lane. */
SIMD_INLINE simd_u32 simd_splat(uint32_t value) {
    simd_u32 zero = {0};

    return zero + value;
}

/* Copies `value` to every 64-bit lane. */
SIMD_INLINE simd_u64 simd_splat64(uint64_t value) {
    simd_u64 zero = {0};

    return zero + value;
}

/* The bits of `a` where `mask` has ones, and those of `b` elsewhere. */
SIMD_INLINE simd_u32 simd_select(simd_u32 mask, simd_u32 a, simd_u32 b) {
    return (a & mask) | (b & ~mask);
}

/* Shifts each lane right arithmetically. */
SIMD_INLINE simd_u32 simd_asr(simd_u32 x, unsigned bits) {
    return (simd_u32)((simd_i32)x >> (int)bits);
}

/* The unsigned minimum in each lane. */
SIMD_INLINE simd_u32 simd_min(simd_u32 a, simd_u32 b) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_min_epu32((__m256i)a, (__m256i)b);
#elif defined(QRES_NEON)
    return (simd_u32)vminq_u32((uint32x4_t)a, (uint32x4_t)b);
#else
    return (simd_u32)wasm_u32x4_min((v128_t)a, (v128_t)b);
#endif
}

/* The signed minimum in each lane. */
SIMD_INLINE simd_u32 simd_min_signed(simd_u32 a, simd_u32 b) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_min_epi32((__m256i)a, (__m256i)b);
#elif defined(QRES_NEON)
    return (simd_u32)vminq_s32((int32x4_t)a, (int32x4_t)b);
#else
    return (simd_u32)wasm_i32x4_min((v128_t)a, (v128_t)b);
#endif
}

/* The signed maximum in each lane. */
SIMD_INLINE simd_u32 simd_max_signed(simd_u32 a, simd_u32 b) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_max_epi32((__m256i)a, (__m256i)b);
#elif defined(QRES_NEON)
    return (simd_u32)vmaxq_s32((int32x4_t)a, (int32x4_t)b);
#else
    return (simd_u32)wasm_i32x4_max((v128_t)a, (v128_t)b);
#endif
}

/* Loads SIMD_LANES unsigned integers of 16 bits. */
SIMD_INLINE simd_u32 simd_load_u16(const void *from) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_cvtepu16_epi32(
        _mm_loadu_si128((const __m128i *)from));
#elif defined(QRES_NEON)
    return (simd_u32)vmovl_u16(vld1_u16((const uint16_t *)from));
#else
    return (simd_u32)wasm_u32x4_load16x4(from);
#endif
}

/* Stores SIMD_LANES signed integers, saturated to 16 bits. */
SIMD_INLINE void simd_store_i16(void *to, simd_u32 x) {
#if defined(QRES_AVX2)
    _mm_storeu_si128((__m128i *)to,
                     _mm_packs_epi32(_mm256_castsi256_si128((__m256i)x),
                                     _mm256_extracti128_si256((__m256i)x, 1)));
#elif defined(QRES_NEON)
    vst1_s16((int16_t *)to, vqmovn_s32((int32x4_t)x));
#else
    wasm_v128_store64_lane(to, wasm_i16x8_narrow_i32x4((v128_t)x, (v128_t)x),
                           0);
#endif
}

/* Loads SIMD_LANES / 2 signed integers of 32 bits. */
SIMD_INLINE simd_u64 simd_load_i32(const void *from) {
#if defined(QRES_AVX2)
    return (simd_u64)_mm256_cvtepi32_epi64(
        _mm_loadu_si128((const __m128i *)from));
#elif defined(QRES_NEON)
    return (simd_u64)vmovl_s32(vld1_s32((const int32_t *)from));
#else
    return (simd_u64)wasm_i64x2_load32x2(from);
#endif
}

/* Loads SIMD_LANES / 2 binary32 values. */
SIMD_INLINE simd_f64 simd_load_f32(const void *from) {
#if defined(QRES_AVX2)
    return _mm256_cvtps_pd((__m128)_mm_loadu_si128((const __m128i *)from));
#elif defined(QRES_NEON)
    return vcvt_f64_f32((float32x2_t)vld1_u32((const uint32_t *)from));
#else
    return (simd_f64)wasm_f64x2_promote_low_f32x4(wasm_v128_load64_zero(from));
#endif
}

/* Whether any bit is set. */
SIMD_INLINE int simd_any(simd_u32 x) {
#if defined(QRES_AVX2)
    return !_mm256_testz_si256((__m256i)x, (__m256i)x);
#elif defined(QRES_NEON)
    return vmaxvq_u32((uint32x4_t)x) != 0;
#else
    return wasm_v128_any_true((v128_t)x);
#endif
}

/* The sum of all lanes, mod 2^32. */
SIMD_INLINE uint32_t simd_sum(simd_u32 x) {
#if defined(QRES_AVX2)
    __m128i sum = _mm_add_epi32(_mm256_castsi256_si128((__m256i)x),
                                _mm256_extracti128_si256((__m256i)x, 1));

    sum = _mm_add_epi32(sum, _mm_shuffle_epi32(sum, 0x4e));
    sum = _mm_add_epi32(sum, _mm_shuffle_epi32(sum, 0xb1));
    return (uint32_t)_mm_cvtsi128_si32(sum);
#elif defined(QRES_NEON)
    return vaddvq_u32((uint32x4_t)x);
#else
    x += __builtin_shufflevector(x, x, 2, 3, 0, 1);
    return x[0] + x[1];
#endif
}

/* The result of a comparison as one bit per lane. */
SIMD_INLINE uint32_t simd_mask(simd_i32 x) {
#if defined(QRES_AVX2)
    return (uint32_t)_mm256_movemask_ps((__m256)x);
#elif defined(QRES_NEON)
    const simd_u32 bits = {1, 2, 4, 8};

    return simd_sum((simd_u32)x & bits);
#else
    return (uint32_t)wasm_i32x4_bitmask((v128_t)x);
#endif
}

/* The result of a comparison as one bit per byte. */
SIMD_INLINE uint32_t simd_mask8(simd_i8 x) {
#if defined(QRES_AVX2)
    return (uint32_t)_mm256_movemask_epi8((__m256i)x);
#elif defined(QRES_NEON)
    uint8x16_t bits = (uint8x16_t)((simd_u64)x & 0x8040201008040201u);

    return vaddvq_u16((uint16x8_t)vzip1q_u8(bits, vextq_u8(bits, bits, 8)));
#else
    return (uint32_t)wasm_i8x16_bitmask((v128_t)x);
#endif
}

/* Lane i becomes the sum of lanes 0 to i. */
SIMD_INLINE simd_u32 simd_prefix_sum(simd_u32 x) {
    x += (simd_u32)((simd_u64)x << 32);
#if defined(QRES_AVX2)
    const simd_u32 pairs = {~0u, ~0u, 0x07060504, 0x07060504,
                            ~0u, ~0u, 0x07060504, 0x07060504};
    const simd_u32 upper = {0, 0, 0, 0, ~0u, ~0u, ~0u, ~0u};

    x += (simd_u32)_mm256_shuffle_epi8((__m256i)x, (__m256i)pairs);
    return x + (upper & (simd_u32)_mm256_permutevar8x32_epi32(
                            (__m256i)x, _mm256_set1_epi32(3)));
#else
    const simd_u32 upper = {0, 0, ~0u, ~0u};

    return x + (upper & x[1]);
#endif
}

/* The last lane in all lanes. */
SIMD_INLINE simd_u32 simd_last(simd_u32 x) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_permutevar8x32_epi32((__m256i)x,
                                                 _mm256_set1_epi32(7));
#else
    return simd_splat(x[3]);
#endif
}

/* Interleaves two vectors within each 128 bits. */
SIMD_INLINE void simd_zip128(simd_u32 a, simd_u32 b, simd_u32 out[2]) {
#if defined(QRES_AVX2)
    out[0] = (simd_u32)_mm256_unpacklo_epi32((__m256i)a, (__m256i)b);
    out[1] = (simd_u32)_mm256_unpackhi_epi32((__m256i)a, (__m256i)b);
#elif defined(QRES_NEON)
    out[0] = (simd_u32)vzip1q_u32((uint32x4_t)a, (uint32x4_t)b);
    out[1] = (simd_u32)vzip2q_u32((uint32x4_t)a, (uint32x4_t)b);
#else
    out[0] = __builtin_shufflevector(a, b, 0, 4, 1, 5);
    out[1] = __builtin_shufflevector(a, b, 2, 6, 3, 7);
#endif
}

/* Interleaves two vectors: a0, b0, a1, b1 and so on. */
SIMD_INLINE void simd_zip(simd_u32 a, simd_u32 b, simd_u32 out[2]) {
#if defined(QRES_AVX2)
    a = (simd_u32)_mm256_permute4x64_epi64((__m256i)a, 0xd8);
    b = (simd_u32)_mm256_permute4x64_epi64((__m256i)b, 0xd8);
#endif
    simd_zip128(a, b, out);
}

/* The inverse: the even lanes of `a` and `b`, then their odd lanes. */
SIMD_INLINE void simd_unzip(simd_u32 a, simd_u32 b, simd_u32 out[2]) {
#if defined(QRES_AVX2)
    __m256 even = _mm256_shuffle_ps((__m256)a, (__m256)b, 0x88);
    __m256 odd = _mm256_shuffle_ps((__m256)a, (__m256)b, 0xdd);

    out[0] = (simd_u32)_mm256_permute4x64_epi64((__m256i)even, 0xd8);
    out[1] = (simd_u32)_mm256_permute4x64_epi64((__m256i)odd, 0xd8);
#elif defined(QRES_NEON)
    out[0] = (simd_u32)vuzp1q_u32((uint32x4_t)a, (uint32x4_t)b);
    out[1] = (simd_u32)vuzp2q_u32((uint32x4_t)a, (uint32x4_t)b);
#else
    out[0] = __builtin_shufflevector(a, b, 0, 2, 4, 6);
    out[1] = __builtin_shufflevector(a, b, 1, 3, 5, 7);
#endif
}

/* Transposes SIMD_LANES rows of four values; strides count values. */
SIMD_INLINE void simd_transpose(const uint32_t *from, size_t from_stride,
                                uint32_t *to, size_t to_stride) {
    simd_u32 rows[4];
    simd_u32 pairs[4];

    SIMD_UNROLL
    for (size_t i = 0; i < 4; i++) {
        const void *row = from + i * from_stride;
#if defined(QRES_AVX2)
        const void *upper = from + (i + 4) * from_stride;

        rows[i] = (simd_u32)_mm256_inserti128_si256(
            _mm256_castsi128_si256(_mm_loadu_si128((const __m128i *)row)),
            _mm_loadu_si128((const __m128i *)upper), 1);
#else
        rows[i] = simd_load(row);
#endif
    }
    simd_zip128(rows[0], rows[2], pairs);
    simd_zip128(rows[1], rows[3], pairs + 2);
    simd_zip128(pairs[0], pairs[2], rows);
    simd_zip128(pairs[1], pairs[3], rows + 2);
    SIMD_UNROLL
    for (size_t i = 0; i < 4; i++) {
        simd_store(to + i * to_stride, rows[i]);
    }
}

/* Signed integers as binary32. */
SIMD_INLINE simd_f32 simd_f32_from_int(simd_u32 x) {
#if defined(QRES_AVX2)
    return _mm256_cvtepi32_ps((__m256i)x);
#elif defined(QRES_NEON)
    return vcvtq_f32_s32((int32x4_t)x);
#else
    return (simd_f32)wasm_f32x4_convert_i32x4((v128_t)x);
#endif
}

/* The nearest signed integers, ties to even; |x| < 2^31. */
SIMD_INLINE simd_u32 simd_f32_to_int(simd_f32 x) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_cvtps_epi32(x);
#elif defined(QRES_NEON)
    return (simd_u32)vcvtnq_s32_f32(x);
#else
    return (simd_u32)wasm_i32x4_trunc_sat_f32x4(wasm_f32x4_nearest((v128_t)x));
#endif
}

/* 1.5 * 2^52: an integer that is added to it appears in the low bits. */
#define SIMD_F64_BIAS UINT64_C(0x4338000000000000)

/* Signed integers as binary64; |x| < 2^51. */
SIMD_INLINE simd_f64 simd_f64_from_int(simd_u64 x) {
    return (simd_f64)(x + SIMD_F64_BIAS) -
           (simd_f64)simd_splat64(SIMD_F64_BIAS);
}

/* The nearest signed integers, ties to even; |x| < 2^51. */
SIMD_INLINE simd_u64 simd_f64_to_int(simd_f64 x) {
#if defined(QRES_NEON)
    return (simd_u64)vcvtnq_s64_f64(x);
#else
#if defined(QRES_AVX2)
    __asm__("" : "+x"(x)); /* prevents a fused multiply-add */
#endif
    return (simd_u64)(x + (simd_f64)simd_splat64(SIMD_F64_BIAS)) -
           SIMD_F64_BIAS;
#endif
}

#endif
#endif
