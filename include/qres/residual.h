/*
 * qres/residual.h: range-codes residuals with scale-free contexts.
 *
 * Module: residual (layer 2). Spec: spec/format.md 5.5.
 *
 * A residual e is encoded as a zero flag, a sign, its class (the bit length of
 * |e| >> s) in unary, the two bits below the leading one, and the remaining
 * bits verbatim. The flag, sign and class use the mean of two probability
 * estimates, which are selected mainly by:
 *
 *   slow   the residual scale (`spread`), and the previous residual's size
 *          relative to it
 *   quick  the largest of the previous three residuals
 *
 * The scale selects a context and the shift s. Up to a scale of 64, there is
 * one context per octave and s = 0. Above it, the two bits below the leading
 * one select the context, and s makes the distribution the same at every scale.
 * A prior sets the initial estimates and their adaptation rates.
 *
 * Pages and packets use this coder as the inner loop of level 1, so it is
 * inline. A residual requires about 5 binary decisions. No function allocates.
 * Threads must not share a coder.
 */
#ifndef QRES_RESIDUAL_H
#define QRES_RESIDUAL_H

#include "qres/estimates.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The size of a prior, with one byte per estimate: its probability in the upper
 * six bits, and its confidence in the lower two (spec/format.md 5.11).
 */
#define QRES_PRIOR_SIZE 414

/*
 * Returns the probability, Q16, of a prior's code, 0..63. There are four codes
 * per octave of the less likely outcome.
 */
QRES_API uint16_t qres_prior_chance(unsigned code);

/* Returns the built-in prior, a static array of QRES_PRIOR_SIZE bytes. */
QRES_API const uint8_t *qres_residual_prior(void);

/*
 * Initialises a coder from a prior of QRES_PRIOR_SIZE bytes. NULL selects the
 * built-in prior.
 */
QRES_API void qres_residual_init(struct qres_residual_coder *coder,
                                 const uint8_t *prior);

/* The context of a residual, which both ends know in advance. */
struct qres_residual_view {
    unsigned shift;
    unsigned base;     /* classes below it share an estimate */
    unsigned row;      /* context and comparison */
    unsigned size;     /* class of the largest of the last three residuals */
    unsigned size_row; /* `size`, clamped to the table */
    unsigned lean;     /* the prediction: 0 no change, 1 a rise, 2 a fall */
};

/* Returns the context of the next residual; see qres_residual_encode. */
static inline struct qres_residual_view
qres_residual_look(const struct qres_residual_coder *coder, uint64_t spread,
                   int64_t lean) {
    unsigned bits = qres_bit_length64(spread);
    unsigned mean = bits > 4 ? bits - 4 : 0; /* bit length of spread / 16 */
    unsigned before = coder->sizes[0];
    unsigned size = before;
    struct qres_residual_view view = {0, 0, 0, 0, 0, 0};
    unsigned context = bits > 3 ? bits - 3 : 0;

    if (bits > QRES_RESIDUAL_OCTAVES) {
        view.shift = bits - QRES_RESIDUAL_OCTAVES;
        view.base = 2;
        context = 8 + (unsigned)(spread >> (bits - 3) & 3);
    } else if (bits > 8) {
        view.base = bits - 8;
    }
    view.row = 3 * context + (before + 1 >= mean) + (before > mean);
    size = coder->sizes[1] > size ? coder->sizes[1] : size;
    size = coder->sizes[2] > size ? coder->sizes[2] : size;
    view.size = size > view.shift ? size - view.shift : 0;
    view.size_row =
        view.size < QRES_RESIDUAL_SIZES ? view.size : QRES_RESIDUAL_SIZES - 1;
    view.lean = lean == 0 ? 0 : lean > 0 ? 1 : 2;
    return view;
}

/* Returns the index of the slow estimate for unary class bit `octave`. */
static inline unsigned
qres_residual_slow_step(const struct qres_residual_view *view,
                        unsigned octave) {
    /* Without a shift class 0 is zero and has its own bit. */
    unsigned low = view->base + (view->shift == 0);

    return QRES_RESIDUAL_SLOW_CLASS + QRES_RESIDUAL_STEPS * view->row +
           qres_residual_step(octave, low);
}

/* Returns the index of the quick estimate for unary class bit `octave`. */
static inline unsigned
qres_residual_quick_step(const struct qres_residual_view *view,
                         unsigned octave) {
    return QRES_RESIDUAL_QUICK_CLASS + QRES_RESIDUAL_STEPS * view->size_row +
           qres_residual_step(octave + 4, view->size);
}

/* Returns the index of the estimate for a bit below the leading one. */
static inline unsigned qres_residual_mantissa(unsigned octave, unsigned node) {
    unsigned row = octave < 7 ? octave - 2 : QRES_RESIDUAL_CLASSES - 1;

    return QRES_RESIDUAL_MANTISSA + QRES_RESIDUAL_NODES * row + node - 1;
}

/* Adds a residual, whose magnitude is `size`, to the coder's history. */
static inline void qres_residual_note(struct qres_residual_coder *coder,
                                      int64_t residual, uint64_t size) {
    coder->sizes[2] = coder->sizes[1];
    coder->sizes[1] = coder->sizes[0];
    coder->sizes[0] = (uint8_t)qres_bit_length64(size);
    coder->signs[1] = coder->signs[0];
    coder->signs[0] = residual == 0 ? 0 : residual < 0 ? 2 : 1;
}

/*
 * Receives one bit of a residual and the indices of its estimates, and must
 * update the coder. `even` is 1 if the bit is hard to predict.
 */
typedef void qres_residual_visitor(void *context,
                                   struct qres_residual_coder *coder,
                                   unsigned slow, unsigned quick, unsigned bit,
                                   unsigned even);

/*
 * Passes each modelled bit of a residual to `visit`, with `context`. Returns
 * the number of remaining low bits, which are equally likely.
 */
static inline unsigned
qres_residual_visit(struct qres_residual_coder *coder,
                    const struct qres_residual_view *view, int64_t residual,
                    qres_residual_visitor *visit, void *context) {
    uint64_t size = qres_abs64(residual);
    uint64_t scaled = size >> view->shift;
    unsigned octave_max = 64 - view->shift;
    unsigned octave = qres_bit_length64(scaled);
    unsigned node = 1;
    unsigned rest = octave > 0 ? octave - 1 : 0;

    visit(context, coder, QRES_RESIDUAL_SLOW_ZERO + view->row,
          QRES_RESIDUAL_QUICK_ZERO + 3 * view->size_row + view->lean, size != 0,
          0);
    if (size == 0) {
        qres_residual_note(coder, 0, 0);
        return 0;
    }
    visit(context, coder,
          QRES_RESIDUAL_SLOW_SIGN + 3u * coder->signs[0] + coder->signs[1],
          QRES_RESIDUAL_QUICK_SIGN + 3u * coder->signs[0] + view->lean,
          residual < 0, 1);
    qres_residual_note(coder, residual, size);
    for (unsigned i = view->shift == 0; i < octave_max && i <= octave; i++) {
        visit(context, coder, qres_residual_slow_step(view, i),
              qres_residual_quick_step(view, i), i < octave, 0);
    }
    while (rest > 0 && node <= QRES_RESIDUAL_NODES) {
        unsigned bit = scaled >> --rest & 1;

        visit(context, coder, qres_residual_mantissa(octave, node),
              QRES_RESIDUAL_NONE, bit, 1);
        node = 2 * node + bit;
    }
    return rest + view->shift;
}

/*
 * Encodes a residual. qres_range_encoder_finish reports errors.
 *
 *   coder     inout  from qres_residual_init
 *   residual  in     sample - prediction, modulo 2^64
 *   spread    in     qres_model_spread before the sample was learned
 *   lean      in     prediction - previous sample; only its sign is used
 */
static inline void qres_residual_encode(struct qres_residual_coder *coder,
                                        struct qres_range_encoder *out,
                                        int64_t residual, uint64_t spread,
                                        int64_t lean) {
    struct qres_residual_view view = qres_residual_look(coder, spread, lean);
    unsigned rest =
        qres_residual_visit(coder, &view, residual, qres_residual_put_bit, out);

    qres_range_put_bits(out, qres_abs64(residual), rest);
}

/* Decodes and returns the magnitude of a non-zero residual. */
static inline uint64_t
qres_residual_get_size(struct qres_residual_coder *coder,
                       const struct qres_residual_view *view,
                       struct qres_range_decoder *in) {
    unsigned octave_max = 64 - view->shift;
    unsigned octave = view->shift == 0;
    unsigned node = 1;
    unsigned rest;
    uint64_t scaled;

    while (octave < octave_max &&
           qres_residual_get_bit(in, coder,
                                 qres_residual_slow_step(view, octave),
                                 qres_residual_quick_step(view, octave), 0)) {
        octave++;
    }
    scaled = octave > 0;
    rest = octave > 0 ? octave - 1 : 0;
    while (rest > 0 && node <= QRES_RESIDUAL_NODES) {
        unsigned bit = qres_residual_get_bit(
            in, coder, qres_residual_mantissa(octave, node), QRES_RESIDUAL_NONE,
            1);

        node = 2 * node + bit;
        scaled = scaled << 1 | bit;
        rest--;
    }
    rest += view->shift;
    return (rest < 64 ? scaled << rest : 0) | qres_range_get_bits(in, rest);
}

/* Decodes and returns a residual, given the encoder's `spread` and `lean`. */
static inline int64_t qres_residual_decode(struct qres_residual_coder *coder,
                                           struct qres_range_decoder *in,
                                           uint64_t spread, int64_t lean) {
    struct qres_residual_view view = qres_residual_look(coder, spread, lean);
    unsigned negative;
    uint64_t size;
    int64_t residual;

    if (!qres_residual_get_bit(
            in, coder, QRES_RESIDUAL_SLOW_ZERO + view.row,
            QRES_RESIDUAL_QUICK_ZERO + 3 * view.size_row + view.lean, 0)) {
        qres_residual_note(coder, 0, 0);
        return 0;
    }
    negative = qres_residual_get_bit(
        in, coder,
        QRES_RESIDUAL_SLOW_SIGN + 3u * coder->signs[0] + coder->signs[1],
        QRES_RESIDUAL_QUICK_SIGN + 3u * coder->signs[0] + view.lean, 1);
    size = qres_residual_get_size(coder, &view, in);
    residual = qres_int64(negative ? 0 - size : size);
    qres_residual_note(coder, residual, size);
    return residual;
}

/*
 * The next two functions are inline, except with QRES_RANGE_SMALL, where all
 * callers share one copy to save flash.
 */
#ifdef QRES_RANGE_SMALL
/* Encodes a residual like qres_residual_encode. */
QRES_API void qres_residual_put(struct qres_residual_coder *coder,
                                struct qres_range_encoder *out,
                                int64_t residual, uint64_t spread,
                                int64_t lean);
/* Decodes a residual like qres_residual_decode. */
QRES_API int64_t qres_residual_get(struct qres_residual_coder *coder,
                                   struct qres_range_decoder *in,
                                   uint64_t spread, int64_t lean);
#else
static inline void qres_residual_put(struct qres_residual_coder *coder,
                                     struct qres_range_encoder *out,
                                     int64_t residual, uint64_t spread,
                                     int64_t lean) {
    qres_residual_encode(coder, out, residual, spread, lean);
}

static inline int64_t qres_residual_get(struct qres_residual_coder *coder,
                                        struct qres_range_decoder *in,
                                        uint64_t spread, int64_t lean) {
    return qres_residual_decode(coder, in, spread, lean);
}
#endif

/*
 * Corrections of rounded numbers have one residual scale per binary exponent,
 * modulo this count.
 */
#define QRES_CORRECTION_OCTAVES 16
/* Returns the entry for `exponent` in spreads[QRES_CORRECTION_OCTAVES]. */
static inline uint64_t *qres_correction_spread(uint64_t *spreads,
                                               int32_t exponent) {
    return &spreads[(uint32_t)exponent % QRES_CORRECTION_OCTAVES];
}
/* Updates a residual scale, Q4, with a correction. */
static inline void qres_correction_learn(uint64_t *spread, int64_t correction) {
    const uint64_t most = (uint64_t)1 << 40;
    uint64_t size = qres_abs64(correction);

    *spread += (size < most ? size : most) - (*spread >> 4);
}

#ifdef __cplusplus
}
#endif

#endif
