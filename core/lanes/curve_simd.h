/*
 * curve_simd.h: a step of curves, a vector of lanes at a time.
 *
 * Module: lanes. Spec: spec/arithmetic.md 5.12. Reference: lanes_curve.c.
 */
#ifndef QRES_CURVE_SIMD_H
#define QRES_CURVE_SIMD_H

#include "lanes_curve.h"
#include "lanes_simd.h"

/* Adds signed products to sums of 64 bits, in the order of curve_join(). */
SIMD_INLINE void curve_add_products(simd_u64 sums[2], simd_u32 x,
                                    int32_t factor) {
#if defined(QRES_AVX2)
    __m256i factors = _mm256_set1_epi32(factor);

    sums[0] += (simd_u64)_mm256_mul_epi32((__m256i)x, factors);
    sums[1] += (simd_u64)_mm256_mul_epi32(
        _mm256_shuffle_epi32((__m256i)x, 0xf5), factors);
#elif defined(QRES_NEON)
    sums[0] = (simd_u64)vmlal_n_s32((int64x2_t)sums[0],
                                    vget_low_s32((int32x4_t)x), factor);
    sums[1] =
        (simd_u64)vmlal_high_n_s32((int64x2_t)sums[1], (int32x4_t)x, factor);
#else
    v128_t factors = wasm_i32x4_splat(factor);

    sums[0] += (simd_u64)wasm_i64x2_extmul_low_i32x4((v128_t)x, factors);
    sums[1] += (simd_u64)wasm_i64x2_extmul_high_i32x4((v128_t)x, factors);
#endif
}

/* The low halves of such sums. */
SIMD_INLINE simd_u32 curve_join(simd_u64 a, simd_u64 b) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_blend_epi32((__m256i)a, (__m256i)(b << 32), 0xaa);
#else
    simd_u32 halves[2];

    simd_unzip((simd_u32)a, (simd_u32)b, halves);
    return halves[0];
#endif
}

SIMD_INLINE simd_u32 curve_expect(const struct lanes_curve *curve,
                                  int32_t (*rows)[LANES_MAX], size_t t,
                                  size_t l) {
    simd_u64 half = simd_splat64((uint64_t)1 << (curve->shift - 1));
    simd_u64 sums[2] = {half, half};

    if (t < curve->order) {
        return 2 * simd_load(rows[0] + l) - simd_load(rows[1] + l);
    }
    /* The newest last, so that the others need not wait for it. */
    for (size_t i = curve->order; i-- > 0;) {
        curve_add_products(sums, simd_load(rows[i] + l),
                           curve->coefficients[i]);
    }
    return curve_join(sums[0] >> curve->shift, sums[1] >> curve->shift);
}

/* As order_of(). */
SIMD_INLINE simd_u32 curve_order(unsigned top, simd_u32 sample) {
    simd_u32 sign = simd_asr(sample, 31);
    simd_u32 size = (sample ^ sign) - sign;
    simd_u32 length = wide_bit_length(size);
    simd_u32 order = ((size << (-length & 31) >> 7) + 1) >> 1;

    order += (length + (top - CURVE_BITS - 1)) << 23;
    return simd_max_signed(order & (simd_u32)(size != 0), simd_splat(0)) ^ sign;
}

/* As learn(). A depth of 31 leaves nothing, like one of 32. */
SIMD_INLINE simd_u32 curve_learn(unsigned top, simd_u32 base,
                                 simd_u32 expected) {
    simd_u32 sign = simd_asr(base, 31);
    simd_u32 size = base ^ sign;
    simd_u32 depth = simd_min(top - (size >> 23), simd_splat(31));
    simd_u32 slack = simd_splat(1 << (CURVE_BITS - 25)) >> depth;
    simd_u32 sample =
        ((size & 0x7fffff) | 0x800000) << (CURVE_BITS - 24) >> depth;

    sample = (sample ^ sign) - sign;
    return simd_min_signed(simd_max_signed(expected, sample - slack),
                           sample + slack);
}

/*
 * Step `t`, which fills rows[0] from the history after it. Residuals go to
 * `out`; if that is NULL, the cells are residuals and become integers.
 */
SIMD_INLINE void curve_step(struct lanes *lanes, unsigned top,
                            int32_t (*rows)[LANES_MAX], size_t t,
                            uint32_t *out) {
    size_t width = lanes->width;

    for (size_t l = 0; l < width; l += SIMD_LANES) {
        simd_u32 expected = curve_expect(&lanes->curve, rows + 1, t, l);
        simd_u32 order = curve_order(top, expected);
        simd_u32 base = simd_load(lanes->cells + t * width + l);

        if (out != NULL) {
            simd_store(out + t * width + l, wide_zigzag(base - order));
        } else {
            base = order + wide_unzigzag(base);
            simd_store(lanes->cells + t * width + l, base);
        }
        simd_store(rows[0] + l, curve_learn(top, base, expected));
    }
}

#endif
