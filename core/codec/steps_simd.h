/*
 * steps_simd.h: differences of integers as signals, a vector at a time.
 *
 * Module: codec. Spec: spec/format.md 5.9. Reference: page_side_info.c.
 *
 * Both kernels read values[-1], and return how many steps they wrote. They
 * stop at a vector that is incomplete or has a difference beyond 32 bits.
 */
#ifndef QRES_STEPS_SIMD_H
#define QRES_STEPS_SIMD_H

#include "qres/simd.h"

SIMD_INLINE simd_u32 wide_difference(const int64_t *values, unsigned shift) {
    const uint64_t sign = (uint64_t)1 << 63;
    simd_u64 step =
        (simd_u64)simd_load(values) - (simd_u64)simd_load(values - 1);

    /* AVX2 has no arithmetic shift of 64 bits. */
    return (simd_u32)(((step ^ sign) >> shift) - (sign >> shift));
}

QRES_SIMD static size_t wide_put_steps(const int64_t *values, size_t count,
                                       unsigned shift, int16_t *steps) {
    size_t i = 0;

    for (; i + SIMD_LANES <= count; i += SIMD_LANES) {
        simd_u32 halves[2];

        simd_unzip(wide_difference(values + i, shift),
                   wide_difference(values + i + SIMD_LANES / 2, shift), halves);
        if (simd_any(halves[1] ^ simd_asr(halves[0], 31))) {
            break;
        }
        simd_store_i16(steps + i, halves[0]);
    }
    return i;
}

/* shift < 32. */
QRES_SIMD static size_t wide_put_narrow(const int32_t *values, size_t count,
                                        unsigned shift, int16_t *steps) {
    size_t i = 0;

    for (; i + SIMD_LANES <= count; i += SIMD_LANES) {
        simd_u32 now = simd_load(values + i);
        simd_u32 last = simd_load(values + i - 1);
        simd_u32 step = now - last;

        if (simd_any(((now ^ last) & (now ^ step)) >> 31)) {
            break;
        }
        simd_store_i16(steps + i, simd_asr(step, shift));
    }
    return i;
}

#endif
