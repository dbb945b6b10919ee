/*
 * qres/model.h: the one model of a stream.
 *
 * Room: model (layer 2). Spec: spec/arithmetic.md 5.
 *
 * Every predictor of QRES lives here; codec, stream, gene and swarm call
 * qres_model_predict and qres_model_learn and own none. Both ends of a
 * stream make the same calls on the same samples and hold the same state.
 */
#ifndef QRES_MODEL_H
#define QRES_MODEL_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_LAG_COUNT  8
#define QRES_SCALE_MAX  48
#define QRES_STEP_MAX   ((uint64_t)1 << 47) /* 65,536 of them fit 64 bits */
#define QRES_SHIFT_MAX  37
#define QRES_WEIGHT_MAX 524288 /* |weight| <= 8.0, Q16.16 */

#define QRES_TAP_COUNT_MAX    6
#define QRES_TAP_MAX          67108864 /* |weight of a tap| <= 1024.0, Q16.16 */
#define QRES_COEFFICIENTS_MAX 16
#define QRES_COEFFICIENT_MAX  8388608 /* |fixed coefficient| <= 2^23 */
#define QRES_FRACTION_MAX     24      /* fraction bits of fixed coefficients */

/* What the bank chooses from. */
enum qres_candidate {
    QRES_CANDIDATE_LAST,   /* x1 */
    QRES_CANDIDATE_LINE,   /* 2 x1 - x2 */
    QRES_CANDIDATE_NEURON, /* x1 + weighted sum of the last differences */
    QRES_CANDIDATE_COUNT
};

/*
 * Normalised least mean squares over the last 8 differences, each
 * d = sat16(asr(x[t] - x[t-1], shift)).
 */
struct qres_neuron {
    int32_t weights[QRES_LAG_COUNT]; /* Q16.16, -8..8 */
    int16_t inputs[QRES_LAG_COUNT];  /* newest first */
    uint64_t energy;                 /* exact sum of the 8 squares */
    uint16_t shift;                  /* 0..QRES_SHIFT_MAX */
    uint16_t is_narrow;              /* all fits 32 bits: a CPU's own note */
    int32_t credit;                  /* saved lately against x[t-1], 2^-8 bit */
};

/* Decayed |e| of the predictions used, Q59.4; see qres_model_spread. */
struct qres_spread {
    uint64_t slow; /* 16 x mean over about 16 samples */
    uint64_t fast; /* over about 2 */
};

/*
 * Plain memory without pointers: a byte copy is a snapshot. Candidates are
 * kept as the difference from x[t-1] that they expect.
 */
struct qres_model {
    struct qres_neuron neuron;
    struct qres_spread spread;
    int64_t last;   /* x[t-1] */
    int64_t step;   /* x[t-1] - x[t-2], what the line expects */
    int64_t ahead;  /* what the neuron expects */
    int64_t chosen; /* what the candidate that was picked expects */
    uint64_t errors[QRES_CANDIDATE_COUNT]; /* decayed |e|, 16 x mean, Q4 */
};

/*
 * Starts a model at a sample that both ends know, with zero weights.
 *
 *   model  out
 *   first  in   the sample before the first predicted one
 *   scale  in   0..QRES_SCALE_MAX, from qres_model_scale
 *
 * Cost: O(1), no allocation. Formula: spec/arithmetic.md 5.1.
 */
QRES_API void qres_model_init(struct qres_model *model, int64_t first,
                              unsigned scale);

/* What the model predicts for the next sample, sample units, mod 2^64. */
static inline int64_t qres_model_predict(const struct qres_model *model) {
    return qres_add64_wrap(model->last, model->chosen);
}

/* Which way the sample may go, at last by the neuron: a coder's context. */
static inline int64_t qres_model_lean(const struct qres_model *model) {
    return model->chosen != 0 ? model->chosen : model->ahead;
}

/*
 * Learns a sample and predicts the one after it.
 *
 *   model   inout
 *   sample  in     sample units, any int64
 *
 * Cost: 17 multiplications, no division. Formula: spec/arithmetic.md 5.2
 * (NLMS; Haykin, Adaptive Filter Theory, 6.1), 5.3, 5.4.
 */
QRES_API void qres_model_learn(struct qres_model *model, int64_t sample);

/*
 * Decayed mean |e| in sample units with 4 fraction bits, 0..2^63: the one
 * source of the Rice parameter, the coder's context, surprise and regime.
 */
static inline uint64_t qres_model_spread(const struct qres_model *model) {
    return (model->spread.slow >> 1) + (model->spread.fast >> 1);
}

/*
 * Bit length of the mean of min(|difference|, QRES_STEP_MAX) of a run, the
 * one number from which a group sets its input shift and first spread.
 *
 *   samples  in  [count]  sample units, oldest first
 *   count    in           0..65,536; 0 for fewer than two
 *
 * Returns 0..QRES_SCALE_MAX. Cost: O(count). spec/arithmetic.md 5.1.
 */
QRES_API unsigned qres_model_scale(const int64_t *samples, size_t count);

/* ---- forward: the encoder solves, the decoder multiplies -------------- */

#define QRES_ORDER_MAX         16
#define QRES_FORWARD_BITS      56 /* samples: |x| < 2^56 */
#define QRES_FORWARD_SHIFT_MAX 57

/* What a page carries: coefficients in units of 2^-shift, |c| < 2^57. */
struct qres_forward_plan {
    int64_t coefficients[QRES_ORDER_MAX]; /* of x1, x2 ... */
    uint8_t order;                        /* 1..QRES_ORDER_MAX */
    uint8_t shift;                        /* 1..QRES_FORWARD_SHIFT_MAX */
    uint8_t scale;                        /* first spread, as qres_model_init */
    uint8_t levels;                       /* 1: a jump moves the level */
};

/*
 * Linear prediction of smooth samples that were rounded: the history holds
 * the prediction itself where it rounds to the sample, so it knows samples
 * better than their last digit. With levels, a residual far above the mean
 * is taken for a step of the ground: the history stays, the level moves.
 */
struct qres_forward {
    int64_t history[QRES_ORDER_MAX]; /* newest first, without the level */
    int32_t high[QRES_ORDER_MAX];    /* c = high * 2^30 + low */
    uint32_t low[QRES_ORDER_MAX];
    int64_t level;
    int64_t ahead;      /* expected next, without the level */
    int64_t prediction; /* with it, |p| < 2^56 */
    struct qres_spread spread;
    uint8_t order;
    uint8_t shift;
    uint8_t levels;
    uint8_t seen; /* samples of the history that are real */
};

/*
 * Starts at a sample that both ends know; the next `order` samples are
 * predicted by a line. plan as a page may carry it, |first| < 2^56.
 */
QRES_API void qres_forward_init(struct qres_forward *forward,
                                const struct qres_forward_plan *plan,
                                int64_t first);

static inline int64_t qres_forward_predict(const struct qres_forward *forward) {
    return forward->prediction;
}

/* As qres_model_spread. */
static inline uint64_t qres_forward_spread(const struct qres_forward *forward) {
    return (forward->spread.slow >> 1) + (forward->spread.fast >> 1);
}

/*
 * Learns a sample and predicts the one after it.
 *
 *   forward  inout
 *   sample   in     |x| < 2^56
 *   slack    in     half its rounding step: what it stands for is within
 *                   sample - slack .. sample + slack; below 2^56
 *
 * Cost: 4 multiplications a coefficient. Formula: spec/arithmetic.md 5.5.
 */
QRES_API void qres_forward_learn(struct qres_forward *forward, int64_t sample,
                                 int64_t slack);

/*
 * Finds coefficients by least squares (covariance method with a ridge,
 * refined on exact residuals; Makhoul, Linear Prediction, 1975).
 *
 *   plan     inout            order, levels and the highest shift are given
 *   samples  in    [count]    |x| < 2^56, oldest first
 *   count    in               up to 65,536
 *   work     -                [QRES_FORWARD_WORK_SIZE] aligned to 8
 *
 * Returns 0, or QRES_E_RANGE if the samples determine nothing. Cost: up to
 * 4 passes of order * (order + 12) / 2 multiplications a sample.
 */
#define QRES_FORWARD_WORK_SIZE 8192
QRES_MUST_CHECK QRES_API int qres_forward_fit(struct qres_forward_plan *plan,
                                              const int64_t *samples,
                                              size_t count, void *work);
/* What the neuron expects as it stands, a difference of inputs, Q16. */
static inline int64_t qres_neuron_sum(const struct qres_neuron *neuron) {
    int64_t sum = 0;

    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        sum += (int64_t)neuron->weights[i] * neuron->inputs[i];
    }
    return sum;
}

/* ---- least squares ---------------------------------------------------- */

#define QRES_REGRESS_MAX  32
#define QRES_REGRESS_BITS 24 /* fraction of weights and predictions */

/*
 * A target from up to 32 inputs by least squares over the last samples: sums
 * decay by 2^-window a sample (faster at first), and every `period` samples
 * the weights are solved for anew. Plain memory without pointers.
 */
struct qres_regress {
    int64_t covariance[QRES_REGRESS_MAX][QRES_REGRESS_MAX]; /* j <= i */
    int64_t cross[QRES_REGRESS_MAX];
    int64_t weights[QRES_REGRESS_MAX]; /* Q24, |w| <= 2^42 */
    int64_t pivots[QRES_REGRESS_MAX];  /* of the factor, scratch as it is */
    int64_t inverses[QRES_REGRESS_MAX];
    int64_t halves[QRES_REGRESS_MAX];
    int32_t factor[QRES_REGRESS_MAX][QRES_REGRESS_MAX];
    int32_t exponents[QRES_REGRESS_MAX];
    int64_t energy; /* of the target */
    uint32_t age;   /* samples learned */
    uint32_t count;
    uint32_t window;
    uint32_t period;
    uint32_t kernels; /* that may run, QRES_KERNEL_* */
};

/* 0..32 inputs, a window of 2^window samples (0..15), a period from 1 up. */
QRES_API void qres_regress_init(struct qres_regress *regress, unsigned count,
                                unsigned window, unsigned period);

/* The target that the weights expect, Q24. */
QRES_API int64_t qres_regress_predict(const struct qres_regress *regress,
                                      const int16_t *inputs);

/*
 * Cost: count^2 / 2 multiplications, and every `period` samples count^3 / 6
 * and `count` divisions. Formula: spec/arithmetic.md 5.10 (Cholesky factor of
 * the scaled covariance with a ridge; Golub and Van Loan, 4.2).
 */
QRES_API void qres_regress_learn(struct qres_regress *regress,
                                 const int16_t *inputs, int16_t target);

/* ---- prediction across streams ---------------------------------------- */

/*
 * What a model hands to others of the same instant: its newest input, that
 * is, its last difference in 16 bits.
 */
static inline int16_t qres_model_signal(const struct qres_model *model) {
    return model->neuron.inputs[0];
}

/*
 * Taps of one model on the signals of up to six others, a second layer of its
 * neuron with weights and an energy of its own. Plain memory; it belongs to
 * one model and is called around it for each sample:
 *
 *     qres_cross_predict    the signals of this instant, then
 *     qres_model_predict    as ever
 *     qres_cross_learn      instead of qres_model_learn
 */
struct qres_cross {
    int32_t weights[QRES_TAP_COUNT_MAX]; /* Q16.16, -1024..1024 */
    int16_t inputs[QRES_TAP_COUNT_MAX];
    uint32_t count;  /* 1..QRES_TAP_COUNT_MAX */
    uint64_t energy; /* 512 x decayed sum of the squared inputs */
};

QRES_API void qres_cross_init(struct qres_cross *cross, unsigned count);

/*
 *   signals  in  [count]  what the others did since the last sample of the
 *                         model, each the sum of their signals
 *
 * Cost of both: 14 multiplications for 6 taps. Formula: spec/arithmetic.md
 * 5.7.
 */
QRES_API void qres_cross_predict(struct qres_cross *cross,
                                 struct qres_model *model,
                                 const int16_t *signals);
QRES_API void qres_cross_learn(struct qres_cross *cross,
                               struct qres_model *model, int64_t sample);

/* ---- fixed coefficients ----------------------------------------------- */

/*
 * A fourth candidate, made by the encoder: a weighted sum of `lags` last
 * inputs, then of `references` signals of this instant, then, if `before` is
 * 1, of those of the instant before, then, if `period` is not 0, of the input
 * that is one period older than the sample. 1..QRES_COEFFICIENTS_MAX terms.
 */
struct qres_fixed_plan {
    uint8_t lags;
    uint8_t references; /* 0..QRES_TAP_COUNT_MAX */
    uint8_t before;     /* 0 or 1 */
    uint8_t fraction;   /* bits of the coefficients, 0..QRES_FRACTION_MAX */
    uint32_t period;    /* samples, 0: none */
    int32_t coefficients[QRES_COEFFICIENTS_MAX];
};

static inline unsigned
qres_fixed_plan_count(const struct qres_fixed_plan *plan) {
    return plan->lags + plan->references * (1u + plan->before) +
           (plan->period != 0);
}

struct qres_fixed {
    struct qres_fixed_plan plan;
    int16_t older[QRES_LAG_COUNT];       /* inputs behind those of the neuron */
    int16_t signals[QRES_LAG_COUNT];     /* of the instant before */
    int16_t high[QRES_COEFFICIENTS_MAX]; /* those of lags: high 2^12 + low */
    int16_t low[QRES_COEFFICIENTS_MAX];
    int64_t ahead;  /* the difference from x[t-1] that it expects */
    int64_t other;  /* and what was chosen before it was asked */
    uint64_t error; /* decayed |e|, as those of the model */
};

QRES_API void qres_fixed_init(struct qres_fixed *fixed,
                              const struct qres_fixed_plan *plan);

/*
 * Called around the model: predict behind qres_cross_predict, learn instead
 * of qres_cross_learn and qres_model_learn.
 *
 *   signals  in     [references]
 *   season   in     the input one period before the sample to come, 0 without
 *   cross    inout  the model's taps, NULL if it has none
 *
 * Cost: a multiplication a term. Formula: spec/arithmetic.md 5.8.
 */
QRES_API void qres_fixed_predict(struct qres_fixed *fixed,
                                 struct qres_model *model,
                                 const int16_t *signals, int16_t season);
QRES_API void qres_fixed_learn(struct qres_fixed *fixed,
                               struct qres_cross *cross,
                               struct qres_model *model, int64_t sample);

/*
 * Inputs by their usual size, clipped: 64 x input / (16 x decayed mean
 * |input| + 1), -64..64. What seasons and references are found by.
 */
QRES_API void qres_levels_make(const int16_t *inputs, size_t count,
                               int8_t *levels);

/*
 * The period at which a run of inputs resembles itself most, 0 if the
 * correlation is below 1/10. Looks at 2,048 samples from the middle of it.
 *
 *   inputs      in  [count]
 *   period_min  in  1 and more; the longest is 512
 *   levels      -   [2048] scratch
 */
QRES_API uint32_t qres_season_find(const int16_t *inputs, size_t count,
                                   size_t period_min, int8_t *levels);

/*
 * Weighted least squares: the coefficients of a plan whose other fields
 * stand, for a run of inputs.
 *
 *   own         in  [count]  inputs of the model, own[0] that of no sample
 *   references  in  [references][count]  signals at the same samples
 *   memory      -   scratch
 *
 * Cost: at most 7,168 samples of 153 multiplications. How:
 * spec/arithmetic.md 5.9; no reader needs it.
 */
struct qres_squares {
    uint64_t memory[768];
};
struct qres_squares_input {
    const int16_t *own;
    const int16_t *references;
    size_t count;
};
QRES_API void qres_fixed_plan_fit(struct qres_fixed_plan *plan,
                                  const struct qres_squares_input *input,
                                  struct qres_squares *memory);
/* The same, several times faster and less precisely. */
QRES_API void qres_fixed_plan_fit_brief(struct qres_fixed_plan *plan,
                                        const struct qres_squares_input *input,
                                        struct qres_squares *squares);

#ifdef __cplusplus
}
#endif

#endif
