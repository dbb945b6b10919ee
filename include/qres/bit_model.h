/*
 * qres/bit_model.h: the adaptive probability of a bit.
 *
 * Module: range (layer 1). Spec: spec/format.md 2.5.
 *
 * No function allocates or fails. Threads must not share a model.
 */
#ifndef QRES_BIT_MODEL_H
#define QRES_BIT_MODEL_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Linkage of the range coder's functions. They are normally inline, for speed.
 * On 32-bit targets, only QRES_RANGE_HOT functions are; the others have one
 * copy in range.c, to save flash.
 */
#if defined(__GNUC__) && UINTPTR_MAX <= UINT32_MAX
#define QRES_RANGE_CALL QRES_API
#define QRES_RANGE_HOT  static inline __attribute__((always_inline))
#define QRES_RANGE_SMALL
#else
#define QRES_RANGE_CALL static inline
#define QRES_RANGE_HOT  static inline
#endif

/*
 * The probability that the next bit is 1, as the mean of a fast and a slow
 * 16-bit estimate. The coder uses 12 bits of it, clamped to 4..4092.
 *
 * During the warm-up, the first 31 bits, bit n updates only `slow`, at a rate
 * of about 1/n, and `fast` counts the bits. Afterwards `fast` is never below
 * 31.
 */
struct qres_bit_model {
    uint16_t fast; /* an estimate, or 0..30: bits seen in the warm-up */
    uint16_t slow; /* in units of 2^-16 */
};

#define QRES_BIT_WARM_UP    31 /* bits */
#define QRES_BIT_FAST_SHIFT 5  /* `fast` adapts at a rate of 1/32 */
#define QRES_BIT_SLOW_SHIFT 7  /* `slow` adapts at a rate of 1/128 */

/* Clamps a probability in units of 2^-12 to the coder's range, 4..4092. */
static inline uint32_t qres_bit_chance(uint32_t p) {
    return p < 4 ? 4 : p > 4092 ? 4092 : p;
}

/* Initialises a model with probability 1/2. */
static inline void qres_bit_model_init(struct qres_bit_model *model) {
    model->fast = 0;
    model->slow = 1u << 15;
}

/*
 * Returns the probability of a 1 in units of 2^-12. No clamp is needed after
 * the warm-up: estimates that start in 127..65408 stay at least 31 (fast) or
 * 127 (slow) from either limit, so the result is in 4..4091.
 */
static inline uint32_t
qres_bit_model_probability(const struct qres_bit_model *model) {
    if (model->fast < QRES_BIT_WARM_UP) {
        return qres_bit_chance((uint32_t)model->slow >> 4);
    }
    return ((uint32_t)model->fast + model->slow) >> 5;
}

/* Returns the bit length of x, which must be 0 to 32. */
QRES_RANGE_HOT unsigned qres_bit_length_small(uint32_t x) {
#ifdef QRES_RANGE_SMALL
    return 32 - qres_clz32(x);
#else
    static const uint8_t lengths[33] = {0, 1, 2, 2, 3, 3, 3, 3, 4, 4, 4,
                                        4, 4, 4, 4, 4, 5, 5, 5, 5, 5, 5,
                                        5, 5, 5, 5, 5, 5, 5, 5, 5, 5, 6};

    return lengths[x];
#endif
}

/*
 * Returns `estimate` moved by 2^-n of its distance to 65535 if `bit` is 1, or
 * to 0 if `bit` is 0.
 */
QRES_RANGE_HOT uint16_t qres_bit_model_move(uint32_t estimate, unsigned bit,
                                            unsigned n) {
    /* Mirrored for a 1, so that no branch depends on the bit. */
    uint32_t mirror = (0u - bit) & 65535u;
    uint32_t distance = estimate ^ mirror;

    return (uint16_t)((distance - (distance >> n)) ^ mirror);
}

/* Adapts the model to an observed bit, 0 or 1. */
static inline void qres_bit_model_update(struct qres_bit_model *model,
                                         unsigned bit) {
    if (model->fast < QRES_BIT_WARM_UP) {
        unsigned n = qres_bit_length_small((uint32_t)model->fast + 1);

        model->slow = qres_bit_model_move(model->slow, bit, n);
        model->fast++;
        if (model->fast == QRES_BIT_WARM_UP) {
            model->fast = model->slow;
        }
        return;
    }
    model->fast = qres_bit_model_move(model->fast, bit, QRES_BIT_FAST_SHIFT);
    model->slow = qres_bit_model_move(model->slow, bit, QRES_BIT_SLOW_SHIFT);
}

#ifdef __cplusplus
}
#endif

#endif
