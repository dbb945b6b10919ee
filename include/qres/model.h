/*
 * qres/model.h: linear predictors for a stream of integer samples.
 *
 * Module: model (layer 2). Spec: spec/arithmetic.md 5.
 *
 * The codec, stream, gene and swarm modules share these predictors. For each
 * sample, call qres_model_predict and then qres_model_learn. An encoder and a
 * decoder that make the same calls on the same samples have identical state.
 *
 * An input is the difference of consecutive samples, shifted right and
 * saturated to 16 bits. The spread is the residual scale, a moving average of
 * the absolute prediction error. No function allocates, and no predictor
 * contains pointers, so a byte copy is a snapshot. Threads must not share a
 * predictor.
 */
#ifndef QRES_MODEL_H
#define QRES_MODEL_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_LAG_COUNT  8  /* inputs of the NLMS predictor */
#define QRES_SCALE_MAX  48 /* largest result of qres_model_scale */
#define QRES_STEP_MAX   ((uint64_t)1 << 47) /* limit of a |difference| */
#define QRES_SHIFT_MAX  37                  /* largest input shift */
#define QRES_WEIGHT_MAX 524288              /* |weight| <= 8.0, Q16.16 */

#define QRES_TAP_COUNT_MAX    6        /* signals of other streams */
#define QRES_TAP_MAX          67108864 /* |weight of a tap| <= 1024.0, Q16.16 */
#define QRES_COEFFICIENTS_MAX 16       /* terms of a qres_fixed_plan */
#define QRES_COEFFICIENT_MAX  8388608  /* |fixed coefficient| <= 2^23 */
#define QRES_FRACTION_MAX     24       /* fraction bits of fixed coefficients */

/* The candidates of the predictor bank for sample x[t]. */
enum qres_candidate {
    QRES_CANDIDATE_LAST,   /* last value: x[t-1] */
    QRES_CANDIDATE_LINE,   /* linear extrapolation: 2 x[t-1] - x[t-2] */
    QRES_CANDIDATE_NEURON, /* NLMS: x[t-1] + a weighted sum of the inputs */
    QRES_CANDIDATE_COUNT
};

/*
 * The NLMS (normalised least mean squares) predictor, `neuron` in names. It
 * weights the last 8 inputs, each sat16(asr(x[t] - x[t-1], shift)).
 */
struct qres_neuron {
    int32_t weights[QRES_LAG_COUNT]; /* Q16.16, -8..8 */
    int16_t inputs[QRES_LAG_COUNT];  /* newest first */
    uint64_t energy;                 /* exact sum of the squared inputs */
    uint16_t shift;                  /* 0..QRES_SHIFT_MAX */
    uint16_t is_narrow;              /* cached: 32-bit arithmetic suffices */
    int32_t credit;                  /* recent bits saved over x[t-1], Q8 */
};

/* Moving averages of the absolute error, Q59.4; see qres_model_spread. */
struct qres_spread {
    uint64_t slow; /* over about 16 samples */
    uint64_t fast; /* over about 2 samples */
};

/*
 * The predictor bank, which selects a candidate by its recent errors.
 * Predictions are stored as differences from x[t-1].
 */
struct qres_model {
    struct qres_neuron neuron;
    struct qres_spread spread;
    int64_t last;   /* x[t-1] */
    int64_t step;   /* linear prediction: x[t-1] - x[t-2] */
    int64_t ahead;  /* NLMS prediction */
    int64_t chosen; /* prediction of the selected candidate */
    uint64_t errors[QRES_CANDIDATE_COUNT]; /* recent mean |error|, Q4 */
};

/*
 * Initialises a model with zero weights (spec/arithmetic.md 5.1).
 *
 *   first  in  the sample before the first predicted one, known to both the
 *              encoder and the decoder
 *   scale  in  0 to QRES_SCALE_MAX, from qres_model_scale
 */
QRES_API void qres_model_init(struct qres_model *model, int64_t first,
                              unsigned scale);

/* Returns the prediction of the next sample, modulo 2^64. */
static inline int64_t qres_model_predict(const struct qres_model *model) {
    return qres_add64_wrap(model->last, model->chosen);
}

/*
 * Returns the predicted change, or that of the NLMS predictor if the selected
 * candidate predicts none. Entropy coders use its sign as a context.
 */
static inline int64_t qres_model_lean(const struct qres_model *model) {
    return model->chosen != 0 ? model->chosen : model->ahead;
}

/*
 * Updates the model with a sample, which may be any int64, and predicts the
 * next.
 *
 * Cost: 17 multiplications and no division. See spec/arithmetic.md 5.2 to 5.4,
 * and Haykin, Adaptive Filter Theory, 6.1.
 */
QRES_API void qres_model_learn(struct qres_model *model, int64_t sample);

/*
 * Returns the residual scale in sample units, Q4, from 0 to 2^63. The Rice
 * parameter, coder context, anomaly score and regime are derived from it.
 */
static inline uint64_t qres_model_spread(const struct qres_model *model) {
    return (model->spread.slow >> 1) + (model->spread.fast >> 1);
}

/*
 * Returns the scale of a run, 0 to QRES_SCALE_MAX: the bit length of the mean
 * of min(|difference|, QRES_STEP_MAX). It determines a model's input shift and
 * initial spread (spec/arithmetic.md 5.1).
 *
 *   samples  in  [count]  oldest first
 *   count    in           at most 65,536, so that the sum fits in 64 bits
 *
 * The result is 0 for fewer than two samples. Cost: O(count).
 */
QRES_API unsigned qres_model_scale(const int64_t *samples, size_t count);

/* ---- forward-adaptive linear prediction ---------------------------------- */

#define QRES_ORDER_MAX         16 /* coefficients */
#define QRES_FORWARD_BITS      56 /* samples: |x| < 2^56 */
#define QRES_FORWARD_SHIFT_MAX 57

/*
 * The parameters that the encoder fits and stores in a page. Coefficients are
 * in units of 2^-shift, with magnitudes below 2^57.
 */
struct qres_forward_plan {
    int64_t coefficients[QRES_ORDER_MAX]; /* of x[t-1], x[t-2] ... */
    uint8_t order;                        /* 1..QRES_ORDER_MAX */
    uint8_t shift;                        /* 1..QRES_FORWARD_SHIFT_MAX */
    uint8_t scale;                        /* as for qres_model_init */
    uint8_t levels;                       /* 1: treat jumps as level shifts */
};

/*
 * A linear predictor for rounded samples of a smooth signal. If a prediction
 * rounds to the sample, the history stores the prediction, which recovers
 * precision beyond the last digit. With `levels`, a residual far above the mean
 * is treated as a level shift: it changes `level` instead of the history.
 */
struct qres_forward {
    int64_t history[QRES_ORDER_MAX]; /* newest first, without the level */
    int32_t high[QRES_ORDER_MAX];    /* c = high * 2^30 + low */
    uint32_t low[QRES_ORDER_MAX];
    int64_t level;      /* the sum of the level shifts */
    int64_t ahead;      /* prediction without the level */
    int64_t prediction; /* with the level; magnitude below 2^56 */
    struct qres_spread spread;
    uint8_t order;
    uint8_t shift;
    uint8_t levels;
    uint8_t seen; /* valid samples in `history` */
};

/*
 * Initialises a predictor from a valid plan and a first sample, |first| < 2^56,
 * that both the encoder and the decoder know. The next `order` samples are
 * predicted by linear extrapolation.
 */
QRES_API void qres_forward_init(struct qres_forward *forward,
                                const struct qres_forward_plan *plan,
                                int64_t first);

/* Returns the prediction of the next sample. */
static inline int64_t qres_forward_predict(const struct qres_forward *forward) {
    return forward->prediction;
}

/* Returns the residual scale, like qres_model_spread. */
static inline uint64_t qres_forward_spread(const struct qres_forward *forward) {
    return (forward->spread.slow >> 1) + (forward->spread.fast >> 1);
}

/*
 * Updates the predictor with a sample, and predicts the next.
 *
 *   sample  in  magnitude below 2^56
 *   slack   in  half the rounding step, below 2^56: the true value is within
 *               `slack` of the sample
 *
 * Cost: 4 multiplications per coefficient. See spec/arithmetic.md 5.5.
 */
QRES_API void qres_forward_learn(struct qres_forward *forward, int64_t sample,
                                 int64_t slack);

/* Bytes of working memory for qres_forward_fit. */
#define QRES_FORWARD_WORK_SIZE 8192

/*
 * Fits coefficients by least squares: the covariance method with a ridge term,
 * refined on exact residuals (Makhoul, Linear Prediction, 1975).
 *
 *   plan     inout    on entry, set `order`, `levels` and the largest `shift`
 *   samples  in       [count]  oldest first; magnitudes below 2^56
 *   count    in       at most 65,536
 *   work     scratch  [QRES_FORWARD_WORK_SIZE]  aligned to 8 bytes
 *
 * Returns 0, or QRES_E_RANGE if the samples do not determine a solution. Cost:
 * up to 4 passes of order * (order + 12) / 2 multiplications per sample.
 */
QRES_MUST_CHECK QRES_API int qres_forward_fit(struct qres_forward_plan *plan,
                                              const int64_t *samples,
                                              size_t count, void *work);
/* Returns the NLMS prediction of the next input, Q16. */
static inline int64_t qres_neuron_sum(const struct qres_neuron *neuron) {
    int64_t sum = 0;

    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        sum += (int64_t)neuron->weights[i] * neuron->inputs[i];
    }
    return sum;
}

/* ---- least squares ---------------------------------------------------- */

#define QRES_REGRESS_MAX  32 /* inputs */
#define QRES_REGRESS_BITS 24 /* fraction bits of weights and predictions */

/*
 * Online least-squares regression of a target on up to 32 inputs. Its sums
 * decay by 2^-window per sample (faster at first), and the weights are
 * recomputed every `period` samples.
 */
struct qres_regress {
    int64_t covariance[QRES_REGRESS_MAX][QRES_REGRESS_MAX]; /* j <= i */
    int64_t cross[QRES_REGRESS_MAX];
    int64_t weights[QRES_REGRESS_MAX]; /* Q24, |w| <= 2^42 */
    int64_t pivots[QRES_REGRESS_MAX];  /* scratch for the factorisation */
    int64_t inverses[QRES_REGRESS_MAX];
    int64_t halves[QRES_REGRESS_MAX];
    int32_t factor[QRES_REGRESS_MAX][QRES_REGRESS_MAX];
    int32_t exponents[QRES_REGRESS_MAX];
    int64_t energy; /* of the target */
    uint32_t age;   /* samples learned */
    uint32_t count; /* inputs */
    uint32_t window;
    uint32_t period;
    uint32_t kernels; /* enabled QRES_KERNEL_* flags */
};

/*
 * Initialises a regression.
 *
 *   count   in  number of inputs, 0 to QRES_REGRESS_MAX
 *   window  in  log2 of the window length in samples, 0 to 15
 *   period  in  samples between updates of the weights, at least 1
 */
QRES_API void qres_regress_init(struct qres_regress *regress, unsigned count,
                                unsigned window, unsigned period);

/* Returns the predicted target for `count` inputs, Q24. */
QRES_API int64_t qres_regress_predict(const struct qres_regress *regress,
                                      const int16_t *inputs);

/*
 * Adds an observation of `count` inputs and their target.
 *
 * Cost: count^2 / 2 multiplications. Every `period` samples, a Cholesky
 * factorisation of the scaled covariance with a ridge term adds count^3 / 6
 * multiplications and `count` divisions. See spec/arithmetic.md 5.10, and Golub
 * and Van Loan, 4.2.
 */
QRES_API void qres_regress_learn(struct qres_regress *regress,
                                 const int16_t *inputs, int16_t target);

/* ---- prediction across streams ---------------------------------------- */

/*
 * Returns a model's signal, its newest input, from which other streams predict
 * their samples in the same row.
 */
static inline int16_t qres_model_signal(const struct qres_model *model) {
    return model->neuron.inputs[0];
}

/*
 * Cross-column prediction for one model: a second NLMS stage with one tap
 * (weight) for each signal of up to six other streams. For each sample, call:
 *
 *   qres_cross_predict  with the signals of the current row
 *   qres_model_predict  to obtain the prediction
 *   qres_cross_learn    instead of qres_model_learn
 */
struct qres_cross {
    int32_t weights[QRES_TAP_COUNT_MAX]; /* Q16.16, -1024..1024 */
    int16_t inputs[QRES_TAP_COUNT_MAX];
    uint32_t count;  /* 1..QRES_TAP_COUNT_MAX */
    uint64_t energy; /* 512 x decayed sum of the squared inputs */
};

/* Initialises `count` taps, 1 to QRES_TAP_COUNT_MAX, with zero weights. */
QRES_API void qres_cross_init(struct qres_cross *cross, unsigned count);

/*
 * Refines the model's prediction with the signals of other streams.
 *
 *   signals  in  [count]  for each stream, the sum of its signals since this
 *                         model's last sample
 *
 * Cost, including qres_cross_learn: 14 multiplications for 6 taps. See
 * spec/arithmetic.md 5.7.
 */
QRES_API void qres_cross_predict(struct qres_cross *cross,
                                 struct qres_model *model,
                                 const int16_t *signals);

/* Updates the taps and the model with a sample. */
QRES_API void qres_cross_learn(struct qres_cross *cross,
                               struct qres_model *model, int64_t sample);

/* ---- fixed coefficients ----------------------------------------------- */

/*
 * The parameters of a fourth candidate, which the encoder fits: a weighted sum
 * of 1 to QRES_COEFFICIENTS_MAX terms, in this order:
 *
 *   - the last `lags` inputs;
 *   - the `references` signals of the current row;
 *   - if `before` is 1, the signals of the previous row;
 *   - if `period` is not 0, the input one period before the sample.
 */
struct qres_fixed_plan {
    uint8_t lags;
    uint8_t references; /* 0..QRES_TAP_COUNT_MAX */
    uint8_t before;     /* 0 or 1 */
    uint8_t fraction;   /* fraction bits, 0..QRES_FRACTION_MAX */
    uint32_t period;    /* samples, 0: none */
    int32_t coefficients[QRES_COEFFICIENTS_MAX];
};

/* Returns the number of terms in a plan. */
static inline unsigned
qres_fixed_plan_count(const struct qres_fixed_plan *plan) {
    return plan->lags + plan->references * (1u + plan->before) +
           (plan->period != 0);
}

/* The state of a candidate with fixed coefficients. */
struct qres_fixed {
    struct qres_fixed_plan plan;
    int16_t older[QRES_LAG_COUNT];       /* inputs before the last 8 */
    int16_t signals[QRES_LAG_COUNT];     /* of the previous row */
    int16_t high[QRES_COEFFICIENTS_MAX]; /* for lags: high * 2^12 + low */
    int16_t low[QRES_COEFFICIENTS_MAX];
    int64_t ahead;  /* predicted difference from x[t-1] */
    int64_t other;  /* the model's choice without this candidate */
    uint64_t error; /* like `errors` in struct qres_model */
};

/* Initialises the candidate with a copy of `plan`. */
QRES_API void qres_fixed_init(struct qres_fixed *fixed,
                              const struct qres_fixed_plan *plan);

/*
 * Adds the candidate to the model's choice for the next sample. Call it after
 * any qres_cross_predict and before qres_model_predict.
 *
 *   signals  in  [references]
 *   season   in  the input one period before that sample; 0 without a period
 *
 * Cost: one multiplication per term. See spec/arithmetic.md 5.8.
 */
QRES_API void qres_fixed_predict(struct qres_fixed *fixed,
                                 struct qres_model *model,
                                 const int16_t *signals, int16_t season);

/*
 * Updates the candidate, the taps and the model with a sample. Call it instead
 * of qres_cross_learn or qres_model_learn. `cross` is NULL if there are no
 * taps.
 */
QRES_API void qres_fixed_learn(struct qres_fixed *fixed,
                               struct qres_cross *cross,
                               struct qres_model *model, int64_t sample);

/*
 * Normalises `count` inputs for finding periods and references. Each level is
 * about 256 * input / (m + 1), clamped to -64..64, where m is a moving average
 * of |input|.
 */
QRES_API void qres_levels_make(const int16_t *inputs, size_t count,
                               int8_t *levels);

/*
 * Returns the period, up to 512, with the highest autocorrelation, or 0 if that
 * is below 0.1. Examines up to 2,048 inputs from the middle of the run.
 *
 *   inputs      in       [count]
 *   period_min  in       at least 1
 *   levels      scratch  [2048]
 */
QRES_API uint32_t qres_season_find(const int16_t *inputs, size_t count,
                                   size_t period_min, int8_t *levels);

/* Scratch memory for qres_fixed_plan_fit. */
struct qres_squares {
    uint64_t memory[768];
};

/* The data to which a plan is fitted. */
struct qres_squares_input {
    const int16_t *own; /* [count] model inputs; own[0] is a placeholder */
    const int16_t *references; /* [references][count] signals of those rows */
    size_t count;
};

/*
 * Fits the coefficients of `plan` by weighted least squares; set its other
 * fields first. Decoders do not require this function.
 *
 * Cost: 153 multiplications for each of at most 7,168 samples. See
 * spec/arithmetic.md 5.9.
 */
QRES_API void qres_fixed_plan_fit(struct qres_fixed_plan *plan,
                                  const struct qres_squares_input *input,
                                  struct qres_squares *memory);
/* Like qres_fixed_plan_fit, but several times faster and less precise. */
QRES_API void qres_fixed_plan_fit_brief(struct qres_fixed_plan *plan,
                                        const struct qres_squares_input *input,
                                        struct qres_squares *squares);

#ifdef __cplusplus
}
#endif

#endif
