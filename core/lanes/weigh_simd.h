/*
 * weigh_simd.h: logarithms of errors, a vector at a time.
 *
 * Module: lanes. Spec: spec/format.md 5.14; the choice of a predictor is not
 * part of the format. Reference: lanes_choose.c.
 */
#ifndef QRES_WEIGH_SIMD_H
#define QRES_WEIGH_SIMD_H

#include "lanes_simd.h"

/* Sum of lanes_log(1 + error); `count` is a multiple of 8. */
QRES_SIMD static uint64_t wide_weigh(const uint32_t *errors, size_t count) {
    simd_u32 sums = {0}; /* below LANES_CELLS * 24 * 2^8 in total */

    for (size_t i = 0; i < count; i += SIMD_LANES) {
        simd_u32 x =
            simd_min(simd_load(errors + i), simd_splat(LANES_ERROR_MAX));

        sums += ((simd_u32)simd_f32_from_int(x + 1) >> 15) - (127 << 8);
    }
    return simd_sum(sums);
}

#endif
