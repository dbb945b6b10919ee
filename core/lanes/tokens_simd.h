/*
 * tokens_simd.h: residuals as tokens, a vector of lanes at a time.
 *
 * Module: lanes. Spec: spec/format.md 5.14. Reference: lanes_tokens.c.
 */
#ifndef QRES_TOKENS_SIMD_H
#define QRES_TOKENS_SIMD_H

#include "lanes_simd.h"

QRES_SIMD static void wide_split(struct lanes *lanes) {
    simd_u32 start = simd_splat(1u << lanes->plan.spread);
    unsigned mantissa = lanes->plan.mantissa;
    unsigned cut = lanes->plan.cut;
    size_t width = lanes->width;
    size_t end = lanes->steps * width;

    for (size_t l = 0; l < width; l += SIMD_LANES) {
        struct wide_means means = {start, start};

        for (size_t at = width + l; at < end; at += width) {
            simd_u32 value = wide_right(simd_load(lanes->residuals + at), cut);
            simd_u32 raw = wide_bit_length(wide_right(value, mantissa + 1));
            simd_u32 token = wide_left(raw, mantissa) + (value >> raw);
            simd_u32 octave = wide_excess(
                wide_exponent(means.slow + means.fast), simd_splat(126));

            simd_store_i16(lanes->codes + at, octave * LANES_TOKENS + token);
            wide_means_learn(&means, value);
        }
    }
}

#endif
