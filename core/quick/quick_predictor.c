/*
 * quick_predictor.c: chooses the predictor of a plane by encoding a sample.
 *
 * Module: quick. Spec: spec/quick.md 5.
 *
 * Filters come from the Levinson-Durbin recursion, which yields every order at
 * once. The reweighted least squares of the other levels would take longer than
 * encoding the page.
 */
#include "quick_encoder.h"

#include <string.h>

#define MEDIAN_COUNT    15
#define FILTER_ROWS_MIN 256
#define RUN_BITS        12 /* so that the products of a run fit 31 bits */
#define FIT_BITS        22 /* fraction bits of the recursion */
#define FIT_ONE         ((int64_t)1 << FIT_BITS)
#define SHIFT_USUAL     9

struct predictor_trial {
    struct quick_encoder *encoder;
    struct quick_predictor *best;
    const uint32_t *values;
    size_t runs;
    size_t rows; /* of the sequence */
    size_t size; /* of the plane with the best predictor */
};

static size_t estimate_plane(const struct predictor_trial *trial,
                             const struct quick_predictor *predictor) {
    struct quick_encoder *encoder = trial->encoder;
    uint32_t *residuals = encoder->residuals;
    size_t count = trial->runs * QUICK_RUN_SCORED;
    struct qres_writer out;

    if (!encoder->kernels->predict(predictor, trial->values,
                                   trial->runs * QUICK_RUN, residuals)) {
        return 0;
    }
    for (size_t i = 0; i < trial->runs; i++) {
        memmove(residuals + i * QUICK_RUN_SCORED,
                residuals + (i + 1) * QUICK_RUN - QUICK_RUN_SCORED,
                QUICK_RUN_SCORED * sizeof *residuals);
    }
    qres_writer_init(&out, encoder->trial, sizeof encoder->trial);
    qres_quick_stream_write(&encoder->streams, residuals, count, &out);
    return (out.position - 1) * trial->rows / count;
}

/* A filter takes time to decode, so it must save about 4 % and its own size. */
static void try_predictor(struct predictor_trial *trial,
                          const struct quick_predictor *predictor) {
    size_t size = estimate_plane(trial, predictor);

    if (predictor->kind > QUICK_DELTA) {
        size += size / 28 + 2 * predictor->kind;
    }
    if (size < trial->size) {
        trial->size = size;
        *trial->best = *predictor;
    }
}

/* Sorts some of the sample's values, or their differences. */
static void sort_some(const struct predictor_trial *trial, int is_delta,
                      int32_t sorted[MEDIAN_COUNT]) {
    for (size_t i = 0; i < MEDIAN_COUNT; i++) {
        size_t row = (i * trial->runs * QUICK_RUN / MEDIAN_COUNT) | 1;
        int32_t x = qres_int32(trial->values[row] -
                               (is_delta ? trial->values[row - 1] : 0));

        for (size_t j = 0; j < i; j++) { /* no branch depends on the data */
            int32_t other = sorted[j];

            sorted[j] = other < x ? other : x;
            x = other < x ? x : other;
        }
        sorted[i] = x;
    }
}

/* Adds the autocorrelation of a run's windowed differences. Each run is scaled
 * to the same size, because a code's length depends on the relative error. */
static void correlate_run(struct quick_fit *fit, const uint32_t *values,
                          uint32_t slope) {
    uint32_t any = 0;
    unsigned bits;
    unsigned up;

    fit->differences[0] = 0;
    for (size_t i = 1; i < QUICK_RUN; i++) {
        fit->differences[i] = qres_int32(values[i] - values[i - 1] - slope);
    }
    for (size_t i = 0; i < QUICK_RUN; i++) {
        any |= quick_zigzag((uint32_t)fit->differences[i]);
    }
    up = qres_clz32(any | 1);
    bits = 32 - up;
    fit->bits = bits > fit->bits ? bits : fit->bits;
    for (int i = 0; i < QUICK_RUN; i++) {
        int16_t window = (int16_t)(5 * i * (QUICK_RUN - i)); /* below 2^13 */
        int16_t x = (int16_t)qres_asr32(
            qres_int32((uint32_t)fit->differences[i] << up), 16);

        fit->run[i] = (int16_t)qres_asr32(x * window, 15 + 13 - RUN_BITS);
    }
    for (size_t lag = 0; lag <= QUICK_ORDER_MAX; lag++) {
        int32_t sum = 0;

        for (size_t i = 0; i < QUICK_RUN; i++) {
            sum += fit->run[i] * fit->run[i + lag];
        }
        fit->correlations[lag] += qres_asr32(sum, 5);
    }
}

/*
 * Correlations are below 2^30. Reflections are at most 1, so coefficients add
 * up to at most 2^(8 + FIT_BITS), and all sums fit 61 bits.
 */
static void solve_filters(struct quick_fit *fit) {
    const int64_t *r = fit->correlations;

    fit->errors[0] = r[0] + qres_asr64(r[0], 16) + 1;
    for (size_t n = 0; n < QUICK_ORDER_MAX; n++) {
        const int64_t *before = fit->filters[n];
        int64_t k = r[n + 1] * FIT_ONE;

        for (size_t i = 0; i < n; i++) {
            k -= before[i] * r[n - i];
        }
        k /= fit->errors[n];
        k = qres_abs64(k) < FIT_ONE ? k : 0;
        for (size_t i = 0; i < n; i++) {
            fit->filters[n + 1][i] =
                before[i] - qres_asr64(k * before[n - 1 - i], FIT_BITS);
        }
        fit->filters[n + 1][n] = k;
        fit->errors[n + 1] =
            fit->errors[n] -
            qres_asr64(fit->errors[n] * qres_asr64(k * k, FIT_BITS), FIT_BITS);
    }
}

/* Turns a delta predictor into a filter; returns 0 if none is promising. */
static int fit_filter(const struct predictor_trial *trial,
                      struct quick_predictor *predictor) {
    struct quick_fit *fit = &trial->encoder->fit;
    int64_t rest = 0;
    unsigned order = 2;
    unsigned drop;

    memset(fit, 0, sizeof *fit);
    for (size_t i = 0; i < trial->runs; i++) {
        correlate_run(fit, trial->values + i * QUICK_RUN, predictor->bias);
    }
    solve_filters(fit);
    /* An eighth of the variance is a tenth of a bit per value. */
    while (7 * fit->errors[order] > 8 * fit->errors[QUICK_ORDER_MAX]) {
        order *= 2;
    }
    predictor->kind = order;
    /* A prediction must fit 32 bits before it is shifted. */
    predictor->shift = fit->bits > 27 ? 4 : 31 - fit->bits;
    predictor->shift =
        predictor->shift < SHIFT_USUAL ? predictor->shift : SHIFT_USUAL;
    drop = FIT_BITS - predictor->shift;
    for (size_t i = 0; i < order; i++) { /* the rounding errors cancel */
        int64_t exact = fit->filters[order][i] + rest;
        int64_t rounded = qres_asr64(qres_asr64(exact, drop - 1) + 1, 1);

        predictor->coefficients[i] = (uint32_t)rounded;
        rest = exact - rounded * ((int64_t)1 << drop);
    }
    return 8 * fit->errors[order] < 7 * fit->errors[0];
}

size_t qres_quick_predictor_choose(struct quick_encoder *encoder,
                                   struct quick_sequence *sequence,
                                   unsigned plane, size_t runs) {
    struct predictor_trial trial = {encoder,
                                    &sequence->header.predictors[plane],
                                    encoder->planes[plane],
                                    runs,
                                    sequence->count,
                                    0};
    struct quick_predictor other = *trial.best;
    int32_t *sorted = encoder->fit.differences;
    int64_t spread;

    QRES_ASSERT(runs >= 2 && runs <= QUICK_RUNS_MAX && runs % 2 == 0);
    trial.size = estimate_plane(&trial, trial.best);
    if (trial.size == 0) {
        return 0;
    }
    other.kind = QUICK_DELTA;
    if (plane == QUICK_OFFSET) {
        try_predictor(&trial, &other);
        return trial.size;
    }
    sort_some(&trial, 1, sorted);
    spread = (int64_t)sorted[MEDIAN_COUNT - 4] - sorted[3];
    if (sorted[1] > 0 || sorted[MEDIAN_COUNT - 2] < 0) {
        other.bias = (uint32_t)sorted[MEDIAN_COUNT / 2];
        try_predictor(&trial, &other);
    }
    other = *trial.best;
    if (trial.rows >= FILTER_ROWS_MIN && spread != 0 &&
        fit_filter(&trial, &other)) {
        try_predictor(&trial, &other);
    }
    sort_some(&trial, 0, sorted);
    if ((int64_t)sorted[MEDIAN_COUNT - 4] - sorted[3] <= 2 * spread) {
        other.kind = QUICK_CONSTANT;
        other.bias = (uint32_t)sorted[MEDIAN_COUNT / 2];
        try_predictor(&trial, &other);
    }
    return trial.size;
}
