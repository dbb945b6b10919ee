/*
 * qres/estimates.h: adaptive probabilities for the bits of a residual.
 *
 * Module: residual (layer 2). Spec: spec/format.md 5.5.
 *
 * These are the building blocks of qres/residual.h, the inner loop of level 1.
 * A residual is encoded as a zero flag, a sign, a class (its bit length, in
 * unary) and a mantissa. Each function has a compact form for QRES_RANGE_SMALL,
 * and a faster form that uses tables and branches on known bits.
 *
 * No function allocates. Threads must not share a coder.
 */
#ifndef QRES_ESTIMATES_H
#define QRES_ESTIMATES_H

#include "qres/range.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Dimensions of the tables of estimates. */
#define QRES_RESIDUAL_OCTAVES  10
#define QRES_RESIDUAL_CONTEXTS 12 /* selected by the residual scale */
#define QRES_RESIDUAL_STEPS    7  /* unary positions of a class */
#define QRES_RESIDUAL_SIZES    9  /* selected by recent bit lengths */
#define QRES_RESIDUAL_CLASSES  6  /* with a mantissa: 2 to 6, and higher */
#define QRES_RESIDUAL_NODES    3  /* for two bits after the leading one */

/*
 * The offset of each table in the arrays of qres_residual_coder. `lean` is the
 * predicted direction of change, and `comparison` relates the previous residual
 * to the residual scale.
 */
enum qres_residual_part {
    QRES_RESIDUAL_SLOW_ZERO = 0, /* [context][comparison] */
    QRES_RESIDUAL_SLOW_CLASS =
        QRES_RESIDUAL_SLOW_ZERO +
        3 * QRES_RESIDUAL_CONTEXTS, /* [context][comparison][step] */
    QRES_RESIDUAL_SLOW_SIGN =       /* [last sign][the sign before it] */
    QRES_RESIDUAL_SLOW_CLASS + 3 * QRES_RESIDUAL_CONTEXTS * QRES_RESIDUAL_STEPS,
    QRES_RESIDUAL_MANTISSA =
        QRES_RESIDUAL_SLOW_SIGN + 9, /* [class - 2][node - 1] */
    QRES_RESIDUAL_QUICK_ZERO =
        QRES_RESIDUAL_MANTISSA +
        QRES_RESIDUAL_NODES * QRES_RESIDUAL_CLASSES, /* [size][lean] */
    QRES_RESIDUAL_QUICK_CLASS =
        QRES_RESIDUAL_QUICK_ZERO + 3 * QRES_RESIDUAL_SIZES, /* [size][step] */
    QRES_RESIDUAL_QUICK_SIGN =
        QRES_RESIDUAL_QUICK_CLASS +
        QRES_RESIDUAL_SIZES * QRES_RESIDUAL_STEPS, /* [last sign][lean] */
    QRES_RESIDUAL_COUNT = QRES_RESIDUAL_QUICK_SIGN + 9,
    QRES_RESIDUAL_NONE = QRES_RESIDUAL_COUNT
};

/* The state of a residual coder. It has no pointers and may be copied. */
struct qres_residual_coder {
    uint16_t chance[QRES_RESIDUAL_COUNT]; /* probability of a 1, Q0.16 */
    uint8_t seen[QRES_RESIDUAL_COUNT];    /* bits observed, saturating */
    uint8_t sizes[3]; /* bit lengths of the last residuals, newest first */
    uint8_t signs[2]; /* 0: zero, 1: positive, 2: negative */
};

#define QRES_RESIDUAL_SLOW  7 /* final rate of slow estimates: 1/128 */
#define QRES_RESIDUAL_QUICK 5 /* final rate of quick estimates: 1/32 */

/*
 * In the following functions, `slow` and `quick` are the indices of the two
 * estimates for a bit. `even` marks a bit that is hard to predict; only then
 * may `quick` be QRES_RESIDUAL_NONE.
 */
#ifdef QRES_RANGE_SMALL

/* Returns octave - start, clamped to 0..QRES_RESIDUAL_STEPS - 1. */
static inline unsigned qres_residual_step(unsigned octave, unsigned start) {
    unsigned step = octave > start ? octave - start : 0;

    return step < QRES_RESIDUAL_STEPS ? step : QRES_RESIDUAL_STEPS - 1;
}

/*
 * Adapts one estimate to `bit`. `*seen` counts the bits until the rate has
 * fallen to 2^-rate_max.
 */
QRES_RANGE_HOT void qres_residual_move(uint16_t *chance, uint8_t *seen,
                                       unsigned bit, unsigned rate_max) {
    unsigned rate = 32 - qres_clz32((uint32_t)*seen + 1);

    *chance = qres_bit_model_move(*chance, bit, rate);
    *seen = (uint8_t)(*seen + (rate < rate_max));
}

/* Returns the probability of a 1, in units of 2^-12. */
QRES_RANGE_HOT uint32_t qres_residual_chance(
    const struct qres_residual_coder *coder, unsigned slow, unsigned quick) {
    uint32_t sum = coder->chance[slow];

    sum += coder->chance[quick != QRES_RESIDUAL_NONE ? quick : slow];
    return qres_bit_chance(sum >> 5);
}

/* Adapts `slow` to `bit`, and also `quick` unless it is QRES_RESIDUAL_NONE. */
QRES_RANGE_HOT void qres_residual_update(struct qres_residual_coder *coder,
                                         unsigned slow, unsigned quick,
                                         unsigned bit) {
    qres_residual_move(&coder->chance[slow], &coder->seen[slow], bit,
                       QRES_RESIDUAL_SLOW);
    if (quick != QRES_RESIDUAL_NONE) {
        qres_residual_move(&coder->chance[quick], &coder->seen[quick], bit,
                           QRES_RESIDUAL_QUICK);
    }
}

/* Writes a bit to the range encoder `context`, and adapts the estimates. */
static inline void qres_residual_put_bit(void *context,
                                         struct qres_residual_coder *coder,
                                         unsigned slow, unsigned quick,
                                         unsigned bit, unsigned even) {
    struct qres_range_encoder *out = (struct qres_range_encoder *)context;
    uint32_t chance = qres_residual_chance(coder, slow, quick);

    if (even) {
        qres_range_put_even_at(out, chance, bit);
    } else {
        qres_range_put_now(out, chance, bit);
    }
    qres_residual_update(coder, slow, quick, bit);
}

/* Decodes and returns a bit, and adapts the estimates. */
static inline unsigned qres_residual_get_bit(struct qres_range_decoder *in,
                                             struct qres_residual_coder *coder,
                                             unsigned slow, unsigned quick,
                                             unsigned even) {
    uint32_t chance = qres_residual_chance(coder, slow, quick);
    unsigned bit = even ? qres_range_get_even_at(in, chance)
                        : qres_range_get_now(in, chance);

    qres_residual_update(coder, slow, quick, bit);
    return bit;
}

#else

/* Returns octave - start, clamped to 0..QRES_RESIDUAL_STEPS - 1. */
static inline unsigned qres_residual_step(unsigned octave, unsigned start) {
    static const uint8_t steps[129] = {
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5,
        6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6,
        6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6,
        6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6};

    return steps[60 + octave - start];
}
/*
 * Indexed by the number of bits seen, n. The low byte is the rate shift, the
 * bit length of n + 1; the high byte is the next value of n.
 */
static const uint16_t qres_residual_rates[1 << (QRES_RESIDUAL_SLOW - 1)] = {
    0x0101, 0x0202, 0x0302, 0x0403, 0x0503, 0x0603, 0x0703, 0x0804,
    0x0904, 0x0a04, 0x0b04, 0x0c04, 0x0d04, 0x0e04, 0x0f04, 0x1005,
    0x1105, 0x1205, 0x1305, 0x1405, 0x1505, 0x1605, 0x1705, 0x1805,
    0x1905, 0x1a05, 0x1b05, 0x1c05, 0x1d05, 0x1e05, 0x1f05, 0x2006,
    0x2106, 0x2206, 0x2306, 0x2406, 0x2506, 0x2606, 0x2706, 0x2806,
    0x2906, 0x2a06, 0x2b06, 0x2c06, 0x2d06, 0x2e06, 0x2f06, 0x3006,
    0x3106, 0x3206, 0x3306, 0x3406, 0x3506, 0x3606, 0x3706, 0x3806,
    0x3906, 0x3a06, 0x3b06, 0x3c06, 0x3d06, 0x3e06, 0x3f06, 0x3f07};

/*
 * Adapts one estimate to `bit`. `*seen` counts the bits until the rate has
 * fallen to 2^-rate_max.
 */
static inline void qres_residual_move(uint16_t *chance, uint8_t *seen,
                                      unsigned bit, unsigned rate_max) {
    unsigned rate = qres_residual_rates[*seen];

    *chance = qres_bit_model_move(*chance, bit, rate & 31);
    *seen = rate_max == QRES_RESIDUAL_SLOW
                ? (uint8_t)(rate >> 8)
                : (uint8_t)(*seen + (*seen < (1u << (rate_max - 1)) - 1));
}

/*
 * Returns the probability of a 1, in units of 2^-12. In this form, `quick` must
 * not be QRES_RESIDUAL_NONE.
 */
static inline uint32_t
qres_residual_chance(const struct qres_residual_coder *coder, unsigned slow,
                     unsigned quick) {
    uint32_t p = ((uint32_t)coder->chance[slow] + coder->chance[quick]) >> 5;

    if (p - 4 > 4088) { /* rare, so the branch is well predicted */
        return p < 4 ? 4 : 4092;
    }
    return p;
}

/* Like qres_residual_update, but requires both estimates. */
static inline void qres_residual_learn(struct qres_residual_coder *coder,
                                       unsigned slow, unsigned quick,
                                       unsigned bit) {
    qres_residual_move(&coder->chance[slow], &coder->seen[slow], bit,
                       QRES_RESIDUAL_SLOW);
    qres_residual_move(&coder->chance[quick], &coder->seen[quick], bit,
                       QRES_RESIDUAL_QUICK);
}

/* Adapts `slow` to `bit`, and also `quick` unless it is QRES_RESIDUAL_NONE. */
static inline void qres_residual_update(struct qres_residual_coder *coder,
                                        unsigned slow, unsigned quick,
                                        unsigned bit) {
    if (quick != QRES_RESIDUAL_NONE) {
        qres_residual_learn(coder, slow, quick, bit);
    } else {
        qres_residual_move(&coder->chance[slow], &coder->seen[slow], bit,
                           QRES_RESIDUAL_SLOW);
    }
}

/* Writes a bit to the range encoder `context`, and adapts the estimates. */
static inline void qres_residual_put_bit(void *context,
                                         struct qres_residual_coder *coder,
                                         unsigned slow, unsigned quick,
                                         unsigned bit, unsigned even) {
    struct qres_range_encoder *out = (struct qres_range_encoder *)context;
    uint32_t chance = qres_residual_chance(
        coder, slow, even && quick == QRES_RESIDUAL_NONE ? slow : quick);

    /* Branching on the bit makes it a constant in each update. */
    if (even) {
        qres_range_put_even_at(out, chance, bit);
        qres_residual_update(coder, slow, quick, bit);
    } else if (bit) {
        qres_range_put_now(out, chance, 1);
        qres_residual_learn(coder, slow, quick, 1);
    } else {
        qres_range_put_now(out, chance, 0);
        qres_residual_learn(coder, slow, quick, 0);
    }
}

/* Decodes and returns a bit, and adapts the estimates. */
static inline unsigned qres_residual_get_bit(struct qres_range_decoder *in,
                                             struct qres_residual_coder *coder,
                                             unsigned slow, unsigned quick,
                                             unsigned even) {
    uint32_t chance = qres_residual_chance(
        coder, slow, even && quick == QRES_RESIDUAL_NONE ? slow : quick);
    uint32_t bound = (in->range >> 12) * chance;

    if (even) {
        unsigned bit = qres_range_get_even_at(in, chance);

        qres_residual_update(coder, slow, quick, bit);
        return bit;
    }
    if (in->code < (uint64_t)bound << 32) {
        in->range = bound;
        qres_range_decoder_fill(in);
        qres_residual_learn(coder, slow, quick, 1);
        return 1;
    }
    in->code -= (uint64_t)bound << 32;
    in->range -= bound;
    qres_range_decoder_fill(in);
    qres_residual_learn(coder, slow, quick, 0);
    return 0;
}

#endif

#ifdef __cplusplus
}
#endif

#endif
