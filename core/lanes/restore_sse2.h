/*
 * restore_sse2.h: integers from residuals and back, four lanes at a time.
 *
 * Room: lanes. Spec: spec/arithmetic.md 5.11. Same bits as the portable forms
 * in lanes_predict.c, which call this on processors without AVX2. SSE2 is part
 * of every x86-64.
 *
 * Inputs and weights lie in pairs of 16 bits, as in restore_simd.h.
 */
#ifndef QRES_RESTORE_SSE2_H
#define QRES_RESTORE_SSE2_H

#include "lane_state.h"

#include <emmintrin.h>

#define QUAD       4
#define QUAD_PAIRS (LANES_LAGS / 2)

static inline __m128i quad_load(const void *from) {
    return _mm_loadu_si128((const __m128i *)from);
}

static inline void quad_store(void *to, __m128i x) {
    _mm_storeu_si128((__m128i *)to, x);
}

static inline __m128i quad_unzigzag(__m128i z) {
    const __m128i one = _mm_set1_epi32(1);

    return _mm_xor_si128(
        _mm_srli_epi32(z, 1),
        _mm_sub_epi32(_mm_setzero_si128(), _mm_and_si128(z, one)));
}

static inline __m128i quad_zigzag(__m128i x) {
    return _mm_xor_si128(_mm_slli_epi32(x, 1), _mm_srai_epi32(x, 31));
}

/* -1, 0 or 1, in both halves of a lane. */
static inline __m128i quad_signs(__m128i x) {
    __m128i above = _mm_srli_epi32(_mm_sub_epi32(_mm_setzero_si128(), x), 31);
    __m128i signs = _mm_or_si128(above, _mm_srai_epi32(x, 31));

    signs = _mm_packs_epi32(signs, signs);
    return _mm_unpacklo_epi16(signs, signs);
}

/* What is the same for all lanes and steps. */
struct quad_rule {
    __m128i half; /* of the prediction's last place */
    __m128i shift;
    __m128i half_step; /* of a weight's */
    __m128i rate;
    __m128i most; /* of a difference before it is shifted up */
    __m128i right;
    __m128i left;
    unsigned adapts;
};

static inline struct quad_rule quad_rule_of(const struct lanes_plan *plan) {
    int up = plan->up;
    int most = lanes_input_most(up > 0 ? (unsigned)up : 0);
    struct quad_rule rule;

    rule.half = _mm_set1_epi32(1 << (LANES_WEIGHT + up - 1));
    rule.shift = _mm_cvtsi32_si128(LANES_WEIGHT + up);
    rule.half_step = _mm_set1_epi16((int16_t)((1U << plan->rate) >> 1));
    rule.rate = _mm_cvtsi32_si128(plan->rate);
    rule.most = _mm_set1_epi16((int16_t)most);
    rule.right = _mm_cvtsi32_si128(up < 0 ? -up : 0);
    rule.left = _mm_cvtsi32_si128(up > 0 ? up : 0);
    rule.adapts = plan->rate != 0;
    return rule;
}

/* Of four lanes; the newest inputs first. */
struct quad_neuron {
    __m128i newest; /* difference, 16 bits a lane */
    __m128i inputs[2 * QUAD_PAIRS - 1];
    __m128i weights[QUAD_PAIRS];
    __m128i reference_weights[QRES_TAP_COUNT_MAX];
};

static inline __m128i quad_weights(const int16_t *pair) {
    return _mm_set1_epi32(
        (int)((uint32_t)(uint16_t)pair[0] | (uint32_t)(uint16_t)pair[1] << 16));
}

static inline void quad_neuron_init(struct quad_neuron *neuron,
                                    const struct lanes_plan *plan) {
    neuron->newest = _mm_setzero_si128();
    for (unsigned i = 0; i < QUAD_PAIRS; i++) {
        neuron->weights[i] = quad_weights(plan->weights + 2 * i);
    }
    for (unsigned i = 0; i < 2 * QUAD_PAIRS - 1; i++) {
        neuron->inputs[i] = _mm_setzero_si128();
    }
    for (unsigned r = 0; r < QRES_TAP_COUNT_MAX; r++) {
        neuron->reference_weights[r] =
            quad_weights(plan->weights + LANES_LAGS + 2 * r);
    }
}

/* Signals of another column, of this step and the one before. */
static inline __m128i quad_pair(const int16_t *now, size_t width) {
    return _mm_unpacklo_epi16(
        _mm_loadl_epi64((const __m128i *)(const void *)now),
        _mm_loadl_epi64((const __m128i *)(const void *)(now - width)));
}

static inline __m128i quad_expect(const struct quad_rule *rule,
                                  const struct quad_neuron *neuron,
                                  const int16_t *signals, unsigned references,
                                  size_t width) {
    __m128i sum = rule->half;

    for (unsigned r = 0; r < references; r++) {
        sum = _mm_add_epi32(
            sum, _mm_madd_epi16(
                     neuron->reference_weights[r],
                     quad_pair(signals + r * (size_t)LANES_CELLS, width)));
    }
    for (unsigned i = QUAD_PAIRS; i-- > 0;) {
        sum = _mm_add_epi32(
            sum, _mm_madd_epi16(neuron->weights[i], neuron->inputs[2 * i]));
    }
    return _mm_sra_epi32(sum, rule->shift);
}

/* As lanes_adapt(): inputs and the half of 2^15 stay within 16 bits. */
static inline __m128i quad_adapt(const struct quad_rule *rule, __m128i weights,
                                 __m128i inputs, __m128i signs) {
    __m128i step =
        _mm_add_epi16(_mm_mullo_epi16(inputs, signs), rule->half_step);

    return _mm_adds_epi16(weights, _mm_sra_epi16(step, rule->rate));
}

static inline void quad_adapt_all(const struct quad_rule *rule,
                                  struct quad_neuron *neuron, __m128i error,
                                  const int16_t *signals, unsigned references,
                                  size_t width) {
    __m128i signs = quad_signs(error);

    for (unsigned r = 0; r < references; r++) {
        neuron->reference_weights[r] = quad_adapt(
            rule, neuron->reference_weights[r],
            quad_pair(signals + r * (size_t)LANES_CELLS, width), signs);
    }
    for (unsigned i = 0; i < QUAD_PAIRS; i++) {
        neuron->weights[i] =
            quad_adapt(rule, neuron->weights[i], neuron->inputs[2 * i], signs);
    }
}

/* A difference becomes an input. */
static inline void quad_keep(const struct quad_rule *rule,
                             struct quad_neuron *neuron, __m128i step) {
    __m128i newest = _mm_sra_epi32(step, rule->right);

    newest = _mm_min_epi16(_mm_packs_epi32(newest, newest), rule->most);
    newest =
        _mm_max_epi16(newest, _mm_sub_epi16(_mm_setzero_si128(), rule->most));
    newest = _mm_sll_epi16(newest, rule->left);
    for (unsigned i = 2 * QUAD_PAIRS - 2; i > 0; i--) {
        neuron->inputs[i] = neuron->inputs[i - 1];
    }
    neuron->inputs[0] = _mm_unpacklo_epi16(newest, neuron->newest);
    neuron->newest = newest;
}

/*
 * Residuals of four lanes to integers, or, if `out` is given, integers to
 * residuals there.
 */
static inline void quad_adaptive(struct lanes *lanes, size_t first,
                                 unsigned references, size_t steps,
                                 uint32_t *out) {
    const struct quad_rule rule = quad_rule_of(&lanes->plan);
    __m128i last = quad_load(lanes->cells + first);
    struct quad_neuron neuron;
    size_t width = lanes->width;

    quad_neuron_init(&neuron, &lanes->plan);
    for (size_t at = width + first; at < steps * width; at += width) {
        const int16_t *signals = lanes->references[0] + at;
        __m128i cell = quad_load(lanes->cells + at);
        __m128i ahead = quad_expect(&rule, &neuron, signals, references, width);
        __m128i error;
        __m128i step;

        if (out != NULL) {
            step = _mm_sub_epi32(cell, last);
            error = _mm_sub_epi32(step, ahead);
            last = cell;
            quad_store(out + at, quad_zigzag(error));
        } else {
            error = quad_unzigzag(cell);
            step = _mm_add_epi32(ahead, error);
            last = _mm_add_epi32(last, step);
            quad_store(lanes->cells + at, last);
        }
        if (rule.adapts) {
            quad_adapt_all(&rule, &neuron, error, signals, references, width);
        }
        quad_keep(&rule, &neuron, step);
    }
}

/* With few references all that four lanes know stays near. */
static void quad_predict(struct lanes *lanes, size_t steps, uint32_t *out) {
    unsigned references = lanes->plan.references;

    for (size_t l = 0; l < lanes->width; l += QUAD) {
        if (references == 0) {
            quad_adaptive(lanes, l, 0, steps, out);
        } else {
            quad_adaptive(lanes, l, references, steps, out);
        }
    }
}

/* x[t] = e[t] + center + last x[t-1] + line (x[t-1] - x[t-2]). */
static void quad_fixed(struct lanes *lanes) {
    unsigned predictor = lanes->plan.predictor;
    const __m128i center = _mm_set1_epi32((int)lanes->plan.center);
    const __m128i has_last = _mm_set1_epi32(-(predictor != LANES_CENTER));
    const __m128i has_line = _mm_set1_epi32(-(predictor == LANES_LINE));
    size_t width = lanes->width;

    for (size_t i = width; i < lanes->steps * width; i += QUAD) {
        uint32_t *cells = lanes->cells + i;
        __m128i last = quad_load(cells - width);
        __m128i older =
            quad_load(i < 2 * width ? cells - width : cells - 2 * width);
        __m128i x = _mm_add_epi32(quad_unzigzag(quad_load(cells)), center);

        x = _mm_add_epi32(x, _mm_and_si128(last, has_last));
        x = _mm_add_epi32(x,
                          _mm_and_si128(_mm_sub_epi32(last, older), has_line));
        quad_store(cells, x);
    }
}

static void quad_restore(struct lanes *lanes) {
    if (lanes->plan.predictor == LANES_ADAPTIVE) {
        quad_predict(lanes, lanes->steps, NULL);
    } else {
        quad_fixed(lanes);
    }
}

#endif
