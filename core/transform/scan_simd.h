/*
 * scan_simd.h: vector operations on the values of sequences.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 */
#ifndef QRES_SCAN_SIMD_H
#define QRES_SCAN_SIMD_H

#include "qres/simd.h"

#if defined(QRES_SIMD) && !defined(QRES_SMALL)
#define SCAN_SIMD
#define SCAN_LANES (SIMD_LANES / 2) /* of 64 bits */

/* Whether vectors may be used, including their floating-point operations. */
static inline int scan_has_floats(void) {
    return simd_is_available() && simd_rounds_to_nearest();
}

SIMD_INLINE simd_u64 scan_load(const int64_t *from) {
    return (simd_u64)simd_load(from);
}

/* The differences between values and their predecessors. */
SIMD_INLINE simd_u64 scan_steps(const int64_t *from) {
    return scan_load(from) - scan_load(from - 1);
}

SIMD_INLINE simd_u64 scan_abs(simd_u64 x) {
    simd_u64 sign = (simd_u64)((simd_i64)x < 0);

    return (x ^ sign) - sign;
}

/* The bit lengths of signed magnitudes up to 2^24, which binary32 holds. */
SIMD_INLINE simd_u32 scan_short_lengths(simd_u32 x) {
    return simd_max_signed(((simd_u32)simd_f32_from_int(x) << 1 >> 24) - 126,
                           simd_splat(0));
}

/* The bit lengths of the magnitudes in `a`, then of those in `b`. */
SIMD_INLINE simd_u32 scan_lengths(simd_u64 a, simd_u64 b) {
    simd_u32 halves[2];
    simd_u32 is_low;
    simd_u32 word;

    simd_unzip((simd_u32)scan_abs(a), (simd_u32)scan_abs(b), halves);
    is_low = (simd_u32)(halves[1] == 0);
    word = halves[1] | (halves[0] & is_low);
    /* A zero after the leading bit keeps rounding from reaching it. A word of
     * 32 bits becomes negative, and its sign bit exceeds any exponent. */
    word = (simd_u32)simd_f32_from_int(word & ~(word >> 1)) >> 23;
    return simd_min(simd_max_signed(word - 126, simd_splat(0)),
                    simd_splat(32)) +
           (~is_low & 32);
}

/* Likewise for difference_bits. */
SIMD_INLINE simd_u32 scan_code_lengths(simd_u64 a, simd_u64 b) {
    simd_u32 lengths = scan_lengths(a, b);

    return lengths + ((simd_u32)((simd_i32)lengths > 0) & 2);
}

/* Calls a kernel, which returns how many values it has done. */
#define SCAN_VECTORS(call) (simd_is_available() ? (call) : 0)
#define SCAN_FLOATS(call)  (scan_has_floats() ? (call) : 0)
#else
#define SCAN_VECTORS(call) 0
#define SCAN_FLOATS(call)  0
#endif

#endif
