/*
 * narrow_simd.h: passes over integers of 32 bits, a vector at a time.
 *
 * Module: codec. Spec: spec/format.md 4.3. Reference: page_narrow.c.
 *
 * Each kernel returns how many values it processed.
 */
#ifndef QRES_NARROW_SIMD_H
#define QRES_NARROW_SIMD_H

#include "qres/simd.h"

/* Lowers ends[0] to the least value, and raises ends[1] to the greatest. */
QRES_SIMD static size_t wide_find_ends(const int32_t *values, size_t count,
                                       int32_t ends[2]) {
    simd_u32 least = simd_splat((uint32_t)ends[0]);
    simd_u32 most = simd_splat((uint32_t)ends[1]);
    size_t i = 0;

    for (; i + SIMD_LANES <= count; i += SIMD_LANES) {
        least = simd_min_signed(least, simd_load(values + i));
        most = simd_max_signed(most, simd_load(values + i));
    }
    for (size_t l = 0; l < SIMD_LANES; l++) {
        int32_t low = qres_int32(least[l]);
        int32_t high = qres_int32(most[l]);

        ends[0] = low < ends[0] ? low : ends[0];
        ends[1] = high > ends[1] ? high : ends[1];
    }
    return i;
}

/* Extends the sign of each value, and keeps the bits of `mask`. */
QRES_SIMD static size_t wide_extend(const uint32_t *values, size_t count,
                                    uint64_t mask, int64_t *cells) {
    size_t i = 0;

    for (; i + SIMD_LANES / 2 <= count; i += SIMD_LANES / 2) {
        simd_store(cells + i, (simd_u32)(simd_load_i32(values + i) & mask));
    }
    return i;
}

/* From binary32 to binary64, up to a vector with a NaN. */
QRES_SIMD static size_t wide_promote(const uint32_t *floats, size_t count,
                                     int64_t *cells) {
    size_t i = 0;

    if (!simd_rounds_to_nearest()) {
        return 0;
    }
    for (; i + SIMD_LANES <= count; i += SIMD_LANES) {
        simd_u32 size = simd_load(floats + i) & INT32_MAX;

        if (simd_mask((simd_i32)size > 0x7f800000) != 0) {
            break;
        }
        simd_store(cells + i, (simd_u32)simd_load_f32(floats + i));
        simd_store(cells + i + SIMD_LANES / 2,
                   (simd_u32)simd_load_f32(floats + i + SIMD_LANES / 2));
    }
    return i;
}

#endif
