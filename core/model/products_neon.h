/*
 * products_neon.h: products_sum on ARM64, eight sums at a time.
 *
 * Module: model. Spec: spec/arithmetic.md 5.9. Reference: products.h.
 */
#ifndef QRES_PRODUCTS_NEON_H
#define QRES_PRODUCTS_NEON_H

#include "products.h"

#include <arm_neon.h>

static inline void products_sum(products_row rows[PRODUCTS_ROWS],
                                unsigned count,
                                int32_t sums[][PRODUCTS_TERMS]) {
    for (size_t k = 0; k < count; k += 8) {
        int16x8_t terms[PRODUCTS_ROWS];

#pragma GCC unroll 16
        for (size_t r = 0; r < PRODUCTS_ROWS; r++) {
            terms[r] = vld1q_s16(rows[r] + k);
        }
        for (size_t j = k; j < count; j++) {
            int32x4_t low = vdupq_n_s32(0);
            int32x4_t high = low;

#pragma GCC unroll 16
            for (size_t r = 0; r < PRODUCTS_ROWS; r++) {
                low = vmlal_n_s16(low, vget_low_s16(terms[r]), rows[r][j]);
                high = vmlal_high_n_s16(high, terms[r], rows[r][j]);
            }
            vst1q_s32(sums[j] + k, low);
            vst1q_s32(sums[j] + k + 4, high);
        }
    }
}

#endif
