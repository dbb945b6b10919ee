/*
 * restore_simd.h: prediction and its inverse, a vector of lanes at a time.
 *
 * Module: lanes. Spec: spec/arithmetic.md 5.11. Reference: lanes_predict.c.
 *
 * Inputs and weights are pairs of 16 bits, the newer one in the low half, for
 * a multiplication that adds two products. Each step depends on the previous
 * one, so two vectors advance together.
 */
#ifndef QRES_RESTORE_SIMD_H
#define QRES_RESTORE_SIMD_H

#include "lanes_simd.h"

#include <string.h>

#define WIDE_PAIRS (LANES_LAGS / 2)
#define WIDE_RUN   64 /* steps before the history moves back */

/* Adds the products of pairs to a sum; only NEON needs both vectors for it. */
SIMD_INLINE void wide_dot(simd_u32 sum[2], simd_u32 a, simd_u32 b) {
#if defined(QRES_AVX2)
    sum[0] += (simd_u32)_mm256_madd_epi16((__m256i)a, (__m256i)b);
#elif defined(QRES_NEON)
    sum[0] = (simd_u32)vmlal_s16((int32x4_t)sum[0], vget_low_s16((int16x8_t)a),
                                 vget_low_s16((int16x8_t)b));
    sum[1] =
        (simd_u32)vmlal_high_s16((int32x4_t)sum[1], (int16x8_t)a, (int16x8_t)b);
#else
    sum[0] += (simd_u32)wasm_i32x4_dot_i16x8((v128_t)a, (v128_t)b);
#endif
}

SIMD_INLINE simd_u32 wide_dot_total(const simd_u32 sum[2]) {
#if defined(QRES_NEON)
    return (simd_u32)vpaddq_u32((uint32x4_t)sum[0], (uint32x4_t)sum[1]);
#else
    return sum[0];
#endif
}

/* weights + inputs * gain / 2^15, rounded half up and saturated. */
SIMD_INLINE simd_u32 wide_adapt(simd_u32 weights, simd_u32 inputs,
                                simd_u32 gain) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_adds_epi16(
        (__m256i)weights, _mm256_mulhrs_epi16((__m256i)inputs, (__m256i)gain));
#elif defined(QRES_NEON)
    return (simd_u32)vqaddq_s16(
        (int16x8_t)weights, vqrdmulhq_s16((int16x8_t)inputs, (int16x8_t)gain));
#else
    return (simd_u32)wasm_i16x8_add_sat(
        (v128_t)weights, wasm_i16x8_q15mulr_sat((v128_t)inputs, (v128_t)gain));
#endif
}

/* The pair of the low halves. */
SIMD_INLINE simd_u32 wide_pair(simd_u32 newer, simd_u32 older) {
#if defined(QRES_AVX2)
    return (simd_u32)_mm256_blend_epi16((__m256i)newer, (__m256i)(older << 16),
                                        0xaa);
#elif defined(QRES_NEON)
    return (simd_u32)vtrn1q_u16((uint16x8_t)newer, (uint16x8_t)older);
#else
    return (newer & 0xffff) | older << 16;
#endif
}

/* `size` with the sign of `error`, in both halves. */
SIMD_INLINE simd_u32 wide_gain(simd_u32 error, simd_u32 size) {
#if defined(QRES_AVX2)
    simd_u32 gain = (simd_u32)_mm256_sign_epi32((__m256i)size, (__m256i)error);

    return wide_pair(gain, gain);
#else
    return (wide_pair(size, size) & (simd_u32)((simd_i32)error > 0)) |
           (wide_pair(-size, -size) & simd_asr(error, 31));
#endif
}

/* A copy of the plan that stores cannot alias. */
struct wide_rule {
    unsigned shift; /* of the prediction */
    unsigned right; /* from differences to inputs */
    unsigned left;
    uint32_t most;
    uint32_t gain; /* 2^(15 - rate), or 0 for fixed weights */
    unsigned references;
    int is_inverse;
};

/* The state that should stay in registers. */
struct wide_filter {
    simd_u32 last;
    simd_u32 inputs; /* the newest pair */
    simd_u32 weights[WIDE_PAIRS];
};

/* The state in memory. */
struct wide_history {
    simd_u32 inputs[LANES_LAGS + WIDE_RUN]; /* the newest last */
    simd_u32 signals[QRES_TAP_COUNT_MAX];
    simd_u32 weights[QRES_TAP_COUNT_MAX]; /* of the signals */
};

static inline struct wide_rule wide_rule_of(const struct lanes_plan *plan) {
    struct wide_rule rule = {0};

    rule.shift = (unsigned)(LANES_WEIGHT + plan->up);
    rule.right = plan->up < 0 ? (unsigned)-plan->up : 0;
    rule.left = plan->up > 0 ? (unsigned)plan->up : 0;
    rule.most = (uint32_t)lanes_input_most(rule.left);
    rule.gain = plan->rate != 0 ? 32768u >> plan->rate : 0;
    rule.references = plan->references;
    return rule;
}

SIMD_INLINE simd_u32 wide_weights(const int16_t *pair) {
    return simd_splat((uint16_t)pair[0] | (uint32_t)pair[1] << 16);
}

SIMD_INLINE void wide_filter_init(struct wide_filter *filter,
                                  struct wide_history *history,
                                  const struct lanes *lanes, size_t first) {
    const int16_t *weights = lanes->plan.weights;

    filter->last = simd_load(lanes->cells + first);
    filter->inputs = simd_splat(0);
    SIMD_UNROLL
    for (size_t i = 0; i < WIDE_PAIRS; i++) {
        filter->weights[i] = wide_weights(weights + 2 * i);
    }
    memset(history->inputs + WIDE_RUN, 0, LANES_LAGS * sizeof(simd_u32));
    for (size_t r = 0; r < lanes->plan.references; r++) {
        history->weights[r] = wide_weights(weights + LANES_LAGS + 2 * r);
        history->signals[r] = simd_load_u16(lanes->references[r] + first);
    }
}

/* Step `t` of a run: turns integers into residuals, or the inverse. */
SIMD_INLINE simd_u32 wide_filter_step(const struct wide_rule *rule,
                                      struct wide_filter *filter,
                                      struct wide_history *history, size_t t,
                                      const struct lanes *lanes, size_t at) {
    simd_u32 *newest = history->inputs + LANES_LAGS - 1 + t;
    simd_u32 cell = simd_load(lanes->cells + at);
    simd_u32 sum[2] = {{0}, {0}};
    simd_u32 expected;
    simd_u32 error;
    simd_u32 step;

    for (size_t r = 0; r < rule->references; r++) {
        history->signals[r] = wide_pair(
            simd_load_u16(lanes->references[r] + at), history->signals[r]);
        wide_dot(sum, history->weights[r], history->signals[r]);
    }
    SIMD_UNROLL
    for (size_t i = 1; i < WIDE_PAIRS; i++) {
        wide_dot(sum, filter->weights[i], *(newest - 2 * i));
    }
    wide_dot(sum, filter->weights[0], filter->inputs);
    expected =
        wide_asr(wide_dot_total(sum) + (1u << rule->shift >> 1), rule->shift);
    error =
        rule->is_inverse ? wide_unzigzag(cell) : cell - filter->last - expected;
    step = expected + error;
    filter->last += step;
    if (rule->gain != 0) {
        simd_u32 gain = wide_gain(error, simd_splat(rule->gain));

        SIMD_UNROLL
        for (size_t i = 0; i < WIDE_PAIRS; i++) {
            filter->weights[i] =
                wide_adapt(filter->weights[i],
                           i == 0 ? filter->inputs : *(newest - 2 * i), gain);
        }
        for (size_t r = 0; r < rule->references; r++) {
            history->weights[r] =
                wide_adapt(history->weights[r], history->signals[r], gain);
        }
    }
    step = simd_min_signed(wide_asr(step, rule->right), simd_splat(rule->most));
    step = simd_max_signed(step, simd_splat(0 - rule->most));
    filter->inputs = wide_pair(wide_left(step, rule->left), filter->inputs);
    newest[1] = filter->inputs;
    return rule->is_inverse ? filter->last : wide_zigzag(error);
}

/* Filters one or two vectors, from lane `first` on. */
SIMD_INLINE void wide_filter_lanes(const struct wide_rule *rule,
                                   const struct lanes *lanes, size_t first,
                                   size_t vectors, size_t steps,
                                   uint32_t *out) {
    struct wide_history histories[2];
    struct wide_filter filters[2];
    size_t width = lanes->width;

    SIMD_UNROLL
    for (size_t v = 0; v < vectors; v++) {
        wide_filter_init(&filters[v], &histories[v], lanes,
                         first + v * SIMD_LANES);
    }
    for (size_t done = 1; done < steps; done += WIDE_RUN) {
        size_t count = steps - done < WIDE_RUN ? steps - done : WIDE_RUN;

        for (size_t v = 0; v < vectors; v++) {
            memcpy(histories[v].inputs, histories[v].inputs + WIDE_RUN,
                   LANES_LAGS * sizeof(simd_u32));
        }
        for (size_t t = 0; t < count; t++) {
            SIMD_UNROLL
            for (size_t v = 0; v < vectors; v++) {
                size_t at = (done + t) * width + first + v * SIMD_LANES;

                simd_store(out + at,
                           wide_filter_step(rule, &filters[v], &histories[v], t,
                                            lanes, at));
            }
        }
    }
}

SIMD_INLINE void wide_adaptive(const struct lanes *lanes, int is_inverse,
                               size_t steps, uint32_t *out) {
    struct wide_rule rule = wide_rule_of(&lanes->plan);

    rule.is_inverse = is_inverse;
    if (GROUP_VECTORS == 1 && lanes->width == LANES_GROUP) {
        wide_filter_lanes(&rule, lanes, 0, 1, steps, out);
        return;
    }
    for (size_t l = 0; l < lanes->width; l += 2 * SIMD_LANES) {
        if (WIDE_SPECIALISES && rule.references == 0) {
            rule.references = 0; /* a constant removes their loops */
            wide_filter_lanes(&rule, lanes, l, 2, steps, out);
        } else {
            wide_filter_lanes(&rule, lanes, l, 2, steps, out);
        }
    }
}

QRES_SIMD static void wide_predict(const struct lanes *lanes, size_t steps,
                                   uint32_t *out) {
    wide_adaptive(lanes, 0, steps, out);
}

/* The other predictors. A line has a slope from cell `flat` on. */
QRES_SIMD static void wide_subtract(const struct lanes *lanes, size_t flat,
                                    size_t end, uint32_t *out) {
    uint32_t has_last = lanes->plan.predictor != LANES_CENTER ? UINT32_MAX : 0;
    uint32_t center = lanes->plan.center;
    size_t width = lanes->width;

    for (size_t i = width; i < end; i += SIMD_LANES) {
        const uint32_t *cells = lanes->cells + i;
        simd_u32 expected = simd_load(cells - width) & has_last;

        if (i >= flat) {
            expected += expected - simd_load(cells - 2 * width);
        }
        simd_store(out + i, wide_zigzag(simd_load(cells) - center - expected));
    }
}

/* Inverts the other predictors: no, one or two running sums. */
SIMD_INLINE void wide_fixed(struct lanes *lanes, size_t width) {
    const uint32_t *end = lanes->cells + lanes->steps * width;
    uint32_t has_last = lanes->plan.predictor != LANES_CENTER ? UINT32_MAX : 0;
    uint32_t has_line = lanes->plan.predictor == LANES_LINE ? UINT32_MAX : 0;
    uint32_t center = lanes->plan.center;
    simd_u32 step[STEP_VECTORS_MAX] = {{0}};
    simd_u32 last[STEP_VECTORS_MAX] = {{0}};

    for (size_t v = 0; v < width / SIMD_LANES; v++) {
        last[v] = simd_load(lanes->cells + v * SIMD_LANES);
    }
    for (uint32_t *row = lanes->cells + width; row < end; row += width) {
        WIDE_UNROLL
        for (size_t v = 0; v < width / SIMD_LANES; v++) {
            simd_u32 error = wide_unzigzag(simd_load(row + v * SIMD_LANES));

            step[v] = (step[v] & has_line) + error;
            last[v] = (last[v] & has_last) + step[v];
            simd_store(row + v * SIMD_LANES, last[v] + center);
        }
    }
}

QRES_SIMD static void wide_restore(struct lanes *lanes) {
    if (lanes->plan.predictor == LANES_ADAPTIVE) {
        wide_adaptive(lanes, 1, lanes->steps, lanes->cells);
    } else if (!WIDE_SPECIALISES) {
        wide_fixed(lanes, lanes->width);
    } else if (lanes->width == 8) {
        wide_fixed(lanes, 8);
    } else if (lanes->width == 16) {
        wide_fixed(lanes, 16);
    } else {
        wide_fixed(lanes, 32);
    }
}

#endif
