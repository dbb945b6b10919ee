/*
 * forecaster.c: tests the methods on past hours and chooses among them.
 *
 * Module: analysis/hourly. Spec: spec/forecasting.md 4 and 5.
 */
#include "analysis_hourly_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define TRAINING_MIN 72 /* hours before the first test of own weights */
#define TEST_BLOCKS  2  /* own weights are fitted again for each */

#define ERROR_MAX 100.0 /* scales; one spike must not decide the tests */

#define VETO_TESTS_MIN   12  /* unverified weights are dropped after as many */
#define VETO_ERROR       1.5 /* tests with this relative error */
#define LOCAL_RADIUS_MIN 336 /* tests that replace the fleet's quantile */
#define LOG_QUANTILE_MAX 10.0

_Static_assert(FORECAST_HORIZON_LENGTH == FORECAST_INPUT_COUNT + 1 &&
                   FORECAST_VECTOR_LENGTH ==
                       FORECAST_HOURS_MAX * FORECAST_HORIZON_LENGTH,
               "the layout of the vector");

/* The results of forecasting past hours with one set of weights. */
struct score {
    double error_sum;
    double persistence_sum;
    unsigned count;
    enum forecast_method method;
    struct forecast_target *targets; /* receive the forecasts, unless NULL */
};

int forecaster_init(struct forecaster *forecaster, const double *values,
                    size_t count, struct fault *fault) {
    *forecaster = (struct forecaster){0};
    QRES_ASSERT(count == 0 || !isnan(values[count - 1]));
    while (count > FORECAST_HISTORY_MAX || (count != 0 && isnan(values[0]))) {
        values++;
        count--;
    }
    for (size_t i = 0; i < count; i++) {
        forecaster->known += isnan(values[i]) ? 0 : 1;
        if (values[i] < 0) {
            forecaster->floor = -INFINITY;
        }
    }
    if (count < FORECAST_HISTORY_MIN ||
        forecaster->known < FORECAST_HISTORY_MIN) {
        return fault_set(fault, QRES_E_STATE,
                         "too little history: %zu hour%s with values, but a "
                         "forecast requires %d; record more data",
                         forecaster->known, forecaster->known == 1 ? "" : "s",
                         FORECAST_HISTORY_MIN);
    }
    forecaster->origins = calloc(count, sizeof *forecaster->origins);
    forecaster->errors = calloc(count, sizeof *forecaster->errors);
    forecaster->blender = forecast_blender_new(values, count);
    if (forecaster->blender == NULL || forecaster->origins == NULL ||
        forecaster->errors == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    forecaster->count = count;
    for (size_t i = 0; i < count; i++) {
        forecast_origin_init(&forecaster->origins[i], values, i);
    }
    return QRES_OK;
}

void forecaster_free(struct forecaster *forecaster) {
    free(forecaster->origins);
    free(forecaster->errors);
    free(forecaster->blender);
    *forecaster = (struct forecaster){0};
}

/* ---- tests on past hours ------------------------------------------------ */

static void test_weights(struct forecaster *forecaster, const double *weights,
                         unsigned hours, size_t first, size_t end,
                         struct score *score) {
    for (size_t i = first; i < end && i + hours < forecaster->count; i++) {
        const struct forecast_origin *origin = &forecaster->origins[i];

        if (forecast_model_has_example(origin, hours)) {
            double change = origin[hours].value - origin->value;
            double predicted =
                origin->scale * forecast_model_predict(weights, origin, hours);
            double error = fabs(change - predicted);

            if (score->targets != NULL) {
                score->targets[i].parts[score->method] =
                    origin->value + predicted;
            }
            score->error_sum += fmin(error, ERROR_MAX * origin->scale);
            score->persistence_sum +=
                fmin(fabs(change), ERROR_MAX * origin->scale);
            forecaster->errors[score->count++] = error / origin->scale;
        }
    }
}

/* Each block is forecast with weights that were fitted to earlier hours. */
static struct score test_own(struct forecaster *forecaster, unsigned hours,
                             struct forecast_target *targets, size_t *first) {
    size_t count = forecaster->count;
    size_t start = count > 2 * (size_t)FORECAST_TEST_HOURS
                       ? count - FORECAST_TEST_HOURS
                       : count / 2;
    struct score score = {.method = FORECAST_OWN, .targets = targets};

    start = start < TRAINING_MIN + hours ? TRAINING_MIN + hours : start;
    for (size_t block = 0; block < TEST_BLOCKS && start < count; block++) {
        size_t begin = start + (count - start) * block / TEST_BLOCKS;
        size_t end = start + (count - start) * (block + 1) / TEST_BLOCKS;
        double weights[FORECAST_INPUT_COUNT];

        if (forecast_model_fit(forecaster->origins, begin + 1, hours,
                               weights)) {
            *first = score.count == 0 ? begin : *first;
            test_weights(forecaster, weights, hours, begin, end, &score);
        }
    }
    return score;
}

static struct score test_fleet(struct forecaster *forecaster,
                               const double *weights, unsigned hours,
                               size_t first, struct forecast_target *targets) {
    struct score score = {.method = FORECAST_FLEET, .targets = targets};

    test_weights(forecaster, weights, hours, first, forecaster->count, &score);
    return score;
}

static double relative_error(const struct score *score) {
    return score->persistence_sum > 0
               ? score->error_sum / score->persistence_sum
               : (double)NAN;
}

static size_t first_recent_hour(const struct forecaster *forecaster) {
    return forecaster->count > FORECAST_TEST_HOURS
               ? forecaster->count - FORECAST_TEST_HOURS
               : 0;
}

static size_t collect_changes(struct forecaster *forecaster, unsigned hours,
                              size_t first) {
    const struct forecast_origin *origins = forecaster->origins;
    size_t count = 0;

    for (size_t i = first; i + hours < forecaster->count; i++) {
        forecaster->errors[count] =
            fabs(origins[i + hours].value - origins[i].value);
        count += isnan(forecaster->errors[count]) ? 0 : 1;
    }
    return count;
}

/*
 * Without enough pairs of values `hours` apart, the nearest distance that has
 * them is scaled like a random walk. The last resort is the range of values.
 */
static double persistence_radius(struct forecaster *forecaster,
                                 unsigned hours) {
    double low = INFINITY;
    double high = -INFINITY;

    for (unsigned i = 1; i <= FORECAST_HOURS_MAX; i++) {
        unsigned apart = i <= hours ? hours + 1 - i : i;
        size_t count =
            collect_changes(forecaster, apart, first_recent_hour(forecaster));

        if (count >= FORECAST_TESTS_MIN) {
            return forecast_error_quantile(forecaster->errors, count) *
                   sqrt(apart < hours ? (double)hours / apart : 1);
        }
    }
    for (size_t i = 0; i < forecaster->count; i++) {
        low = fmin(low, forecaster->origins[i].value);
        high = fmax(high, forecaster->origins[i].value);
    }
    return high - low;
}

/* ---- the choice --------------------------------------------------------- */

/* The margin, which shrinks with the evidence, keeps chance from deciding. */
static bool is_clearly_below(const struct score *score, double error) {
    return score->count >= FORECAST_EVIDENCE_MIN &&
           relative_error(score) < error * (1 - 1 / sqrt(score->count));
}

static bool keeps_trust(const struct score *score) {
    if (score->count >= FORECAST_EVIDENCE_MIN) {
        return score->error_sum < score->persistence_sum;
    }
    return score->count < VETO_TESTS_MIN ||
           score->error_sum < VETO_ERROR * score->persistence_sum;
}

static enum forecast_method choose_method(const struct score *own,
                                          const struct score *fleet,
                                          bool is_trusted) {
    if (is_trusted && keeps_trust(fleet)) {
        return is_clearly_below(own, relative_error(fleet)) ? FORECAST_OWN
                                                            : FORECAST_FLEET;
    }
    if (is_clearly_below(own, 1)) {
        return is_clearly_below(fleet, relative_error(own)) ? FORECAST_FLEET
                                                            : FORECAST_OWN;
    }
    return is_clearly_below(fleet, 1) ? FORECAST_FLEET : FORECAST_PERSISTENCE;
}

static double apply_weights(const struct forecast_origin *present,
                            const double *weights, unsigned hours) {
    return present->value +
           present->scale * forecast_model_predict(weights, present, hours);
}

/* Adds the models' forecasts to `targets`; returns the method to beat. */
static enum forecast_method run_models(struct forecaster *forecaster,
                                       const double *shared, bool is_trusted,
                                       unsigned hours,
                                       struct forecast_target *targets,
                                       struct forecast_point *point) {
    const struct forecast_origin *present =
        &forecaster->origins[forecaster->count - 1];
    double *next = targets[forecaster->count - 1].parts;
    size_t first = first_recent_hour(forecaster);
    struct score own = test_own(forecaster, hours, targets, &first);
    struct score fleet = {0};
    double weights[FORECAST_INPUT_COUNT];
    enum forecast_method method;

    if (own.count < FORECAST_EVIDENCE_MIN) { /* no rival: use all hours */
        first = first_recent_hour(forecaster);
    }
    if (shared != NULL) {
        fleet = test_fleet(forecaster, shared, hours, first, targets);
    }
    *point = (struct forecast_point){
        .own_error = relative_error(&own),
        .fleet_error = relative_error(&fleet),
        .tests = own.count > fleet.count ? own.count : fleet.count};
    if (present->scale == 0) {
        return FORECAST_PERSISTENCE;
    }
    method = choose_method(&own, &fleet, is_trusted);
    if (method == FORECAST_FLEET) {
        next[FORECAST_FLEET] = apply_weights(present, shared, hours);
    } else if (own.count >= FORECAST_EVIDENCE_MIN &&
               forecast_model_fit(forecaster->origins, forecaster->count, hours,
                                  weights)) {
        next[FORECAST_OWN] = apply_weights(present, weights, hours);
    }
    return isnan(next[method]) ? FORECAST_PERSISTENCE : method;
}

void forecaster_predict(struct forecaster *forecaster,
                        const struct forecast_fleet *fleet, unsigned hours,
                        struct forecast_point *point) {
    size_t now = forecaster->count - 1;
    struct forecast_blend *blend = &point->blend;
    struct forecast_target *targets;
    const double *shared = NULL;
    enum forecast_method method;
    bool is_trusted = fleet->vector != NULL && fleet->is_trusted;

    QRES_ASSERT(hours >= 1 && hours <= FORECAST_HOURS_MAX);
    if (fleet->vector != NULL) {
        shared = fleet->vector + (size_t)(hours - 1) * FORECAST_HORIZON_LENGTH;
    }
    targets = forecast_blender_start(forecaster->blender, hours);
    /* Only other idle periods show what follows one, such as a weekend. */
    for (size_t i = 0; i < now && forecaster->origins[now].is_constant; i++) {
        if (!forecaster->origins[i].is_constant) {
            targets[i].parts[FORECAST_PERSISTENCE] = NAN;
        }
    }
    method = run_models(forecaster, shared, is_trusted, hours, targets, point);
    /* A few local tests are weaker evidence than the history of a fleet. */
    if ((method == FORECAST_FLEET && point->tests < FORECAST_EVIDENCE_MIN) ||
        !forecast_blender_choose(forecaster->blender, method, blend)) {
        *blend = (struct forecast_blend){
            .method = method,
            .value = targets[now].parts[method],
            .radius = persistence_radius(forecaster, hours),
            .error = NAN};
        blend->shares[method] = 1;
    }
    if (blend->method == FORECAST_FLEET && is_trusted &&
        point->tests < LOCAL_RADIUS_MIN) {
        blend->radius =
            forecaster->origins[now].scale *
            exp(fmin(shared[FORECAST_INPUT_COUNT], LOG_QUANTILE_MAX));
    }
    if (blend->method != method || blend->tests > point->tests) {
        point->tests = blend->tests;
    }
    point->is_verified = point->tests >= FORECAST_EVIDENCE_MIN;
    blend->value = fmax(blend->value, forecaster->floor);
    point->low = fmax(blend->value - blend->radius, forecaster->floor);
    point->high = blend->value + blend->radius;
}

int forecaster_fit_vector(struct forecaster *forecaster,
                          double vector[FORECAST_VECTOR_LENGTH],
                          struct fault *fault) {
    if (forecaster->known < FORECAST_SHARING_MIN) {
        return fault_set(fault, QRES_E_STATE,
                         "%zu hours with values, but sharing weights requires "
                         "%d",
                         forecaster->known, FORECAST_SHARING_MIN);
    }
    for (unsigned hours = 1; hours <= FORECAST_HOURS_MAX; hours++) {
        double *part = vector + (size_t)(hours - 1) * FORECAST_HORIZON_LENGTH;
        size_t first = 0;
        struct score score = test_own(forecaster, hours, NULL, &first);

        if (score.count < FORECAST_EVIDENCE_MIN ||
            !forecast_model_fit(forecaster->origins, forecaster->count, hours,
                                part)) {
            return fault_set(fault, QRES_E_STATE,
                             "the recent values are constant or have too many "
                             "gaps to fit weights");
        }
        part[FORECAST_INPUT_COUNT] = fmin(
            log(fmax(forecast_error_quantile(forecaster->errors, score.count),
                     exp(-LOG_QUANTILE_MAX))),
            LOG_QUANTILE_MAX);
    }
    return QRES_OK;
}
