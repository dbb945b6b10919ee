/*
 * forecast_model.c: inputs that tolerate gaps, and robust ridge regression.
 *
 * Module: analysis/hourly. Spec: spec/forecasting.md 2 and 3.
 */
#include "analysis_hourly_private.h"

#include <math.h>
#include <string.h>

#define INPUTS       FORECAST_INPUT_COUNT
#define WINDOW_COUNT (FORECAST_LOOKBACK + 1)
#define DAY          24

/* These define the inputs, so all members of a swarm must agree on them. */
#define GAP_MAX    6   /* missing hours that are interpolated */
#define HOLD_MAX   2   /* hours by which a value extends into a longer gap */
#define STEPS_MIN  12  /* between adjacent hours, for a scale */
#define JUMP_SHARE 0.4 /* of all steps together */

#define PENALTY    5.0 /* of the ridge, in examples of average size */
#define FIT_PASSES 3
#define CHANGE_MAX 1e9 /* in units of the scale */

/* ---- inputs ------------------------------------------------------------- */

/* window[k] is the value k hours before window[0], which is known. */
static void fill_gaps(double window[WINDOW_COUNT]) {
    size_t known = 0;

    for (size_t k = 1; k <= WINDOW_COUNT; k++) {
        if (k < WINDOW_COUNT && isnan(window[k])) {
            continue;
        }
        for (size_t i = known + 1; i < k; i++) {
            if (k < WINDOW_COUNT && k - known - 1 <= GAP_MAX) {
                window[i] = window[known] + (window[k] - window[known]) *
                                                (double)(i - known) /
                                                (double)(k - known);
            } else if (i - known <= HOLD_MAX) {
                window[i] = window[known];
            }
        }
        known = k;
    }
}

/* Steps across gaps count too: a spike can lie between missing hours. */
static bool has_jump(const double window[WINDOW_COUNT]) {
    double known = window[0];
    double largest = 0;
    double sum = 0;

    for (size_t k = 1; k < WINDOW_COUNT; k++) {
        if (!isnan(window[k])) {
            double step = fabs(window[k] - known);

            largest = step > largest ? step : largest;
            sum += step;
            known = window[k];
        }
    }
    return largest > JUMP_SHARE * sum;
}

static float mean_of_known(const float *past, size_t count) {
    double sum = 0;
    double known = 0;

    for (size_t k = 0; k < count; k++) {
        if (!isnan(past[k])) {
            sum += (double)past[k];
            known++;
        }
    }
    return (float)(sum / known);
}

void forecast_origin_init(struct forecast_origin *origin, const double *values,
                          size_t index) {
    double window[WINDOW_COUNT];
    double scale = 0;
    unsigned steps = 0;

    *origin = (struct forecast_origin){.value = values[index]};
    for (size_t k = 0; k < WINDOW_COUNT; k++) {
        window[k] = k <= index ? values[index - k] : (double)NAN;
        if (k != 0 && !isnan(window[k] - window[k - 1])) {
            scale += fabs(window[k] - window[k - 1]);
            steps++;
        }
    }
    if (isnan(origin->value) || steps < STEPS_MIN) {
        return;
    }
    origin->has_jump = has_jump(window);
    scale /= steps;
    /* Means of equal readings can differ by their rounding errors. */
    origin->is_constant = scale <= 1e-12 * fabs(origin->value);
    fill_gaps(window);
    if (origin->is_constant || origin->has_jump ||
        (isnan(window[DAY]) && isnan(window[FORECAST_LOOKBACK]))) {
        return;
    }
    for (size_t k = 0; k < WINDOW_COUNT; k++) {
        double change = (window[k] - origin->value) / scale;

        if (fabs(change) > CHANGE_MAX) {
            return;
        }
        origin->past[k] = (float)change;
    }
    origin->means[0] = mean_of_known(origin->past, DAY);
    origin->means[1] = mean_of_known(origin->past, FORECAST_LOOKBACK);
    origin->scale = scale;
}

static double first_known(float first, float second) {
    return (double)(!isnan(first) ? first : !isnan(second) ? second : 0);
}

static void load_inputs(const struct forecast_origin *origin, unsigned hours,
                        double inputs[INPUTS]) {
    const float *past = origin->past;
    float yesterday = past[DAY - hours] - past[DAY];
    float before = past[FORECAST_LOOKBACK - hours] - past[FORECAST_LOOKBACK];

    inputs[0] = first_known(past[1], 0);
    inputs[1] = first_known(past[2], 0);
    inputs[2] = first_known(past[6], 0);
    inputs[3] = first_known(past[DAY - 1], past[FORECAST_LOOKBACK - 1]);
    inputs[4] = first_known(past[DAY], past[FORECAST_LOOKBACK]);
    inputs[5] = (double)origin->means[0];
    inputs[6] = (double)origin->means[1];
    inputs[7] = first_known(yesterday, before);
    inputs[8] = first_known(before, yesterday);
}

static double dot(const double left[INPUTS], const double right[INPUTS]) {
    double sum = 0;

    for (size_t i = 0; i < INPUTS; i++) {
        sum += left[i] * right[i];
    }
    return sum;
}

double forecast_model_predict(const double weights[FORECAST_INPUT_COUNT],
                              const struct forecast_origin *origin,
                              unsigned hours) {
    double inputs[INPUTS];

    load_inputs(origin, hours, inputs);
    return dot(weights, inputs);
}

bool forecast_model_has_example(const struct forecast_origin *origin,
                                unsigned hours) {
    return origin->scale > 0 && !isnan(origin[hours].value);
}

/* ---- fitting ------------------------------------------------------------ */

/* The normal equations; only the lower triangle of the matrix is used. */
struct equations {
    double matrix[INPUTS][INPUTS];
    double vector[INPUTS];
    size_t count;
};

/* Adds the ridge and solves by Cholesky decomposition, in place. */
static bool solve(struct equations *equations, double weights[INPUTS]) {
    double(*lower)[INPUTS] = equations->matrix;
    double ridge = 0;

    for (size_t i = 0; i < INPUTS; i++) {
        ridge += lower[i][i] * PENALTY / (double)(INPUTS * equations->count);
    }
    for (size_t i = 0; i < INPUTS; i++) {
        weights[i] = equations->vector[i];
        lower[i][i] += ridge;
        for (size_t j = 0; j <= i; j++) {
            for (size_t k = 0; k < j; k++) {
                lower[i][j] -= lower[i][k] * lower[j][k];
            }
            if (j < i) {
                lower[i][j] /= lower[j][j];
                weights[i] -= lower[i][j] * weights[j];
            }
        }
        if (!(lower[i][i] > 0)) {
            return false;
        }
        lower[i][i] = sqrt(lower[i][i]);
        weights[i] /= lower[i][i];
    }
    for (size_t i = INPUTS; i-- > 0;) {
        for (size_t j = i + 1; j < INPUTS; j++) {
            weights[i] -= lower[j][i] * weights[j];
        }
        weights[i] /= lower[i][i];
    }
    return isfinite(dot(weights, weights));
}

/* An example counts less the more its error exceeds `typical` (Huber). */
static void add_example(struct equations *equations,
                        const struct forecast_origin *origin, unsigned hours,
                        const double weights[INPUTS], double typical) {
    double target = (origin[hours].value - origin->value) / origin->scale;
    double inputs[INPUTS];
    double error;
    double share;

    load_inputs(origin, hours, inputs);
    error = fabs(target - dot(weights, inputs));
    share = 1 / (error > typical ? error : typical);
    for (size_t i = 0; i < INPUTS; i++) {
        double weighted = share * inputs[i];

        for (size_t j = 0; j <= i; j++) {
            equations->matrix[i][j] += weighted * inputs[j];
        }
        equations->vector[i] += weighted * target;
    }
    equations->count++;
}

bool forecast_model_fit(const struct forecast_origin *origins, size_t count,
                        unsigned hours, double weights[FORECAST_INPUT_COUNT]) {
    /* The error of a random walk, which no outlier in the data can inflate. */
    double typical = sqrt(hours);

    memset(weights, 0, INPUTS * sizeof *weights);
    for (unsigned pass = 0; pass < FIT_PASSES; pass++) {
        struct equations equations = {0};

        for (size_t i = 0; i + hours < count; i++) {
            if (forecast_model_has_example(&origins[i], hours)) {
                add_example(&equations, &origins[i], hours, weights, typical);
            }
        }
        if (equations.count < FORECAST_EXAMPLES_MIN ||
            !solve(&equations, weights)) {
            return false;
        }
    }
    return true;
}
