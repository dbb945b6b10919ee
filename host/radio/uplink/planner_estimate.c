/*
 * planner_estimate.c: a first prior of a column, from robust statistics.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 3.3.
 */
#include "radio_uplink_private.h"

#include <math.h>
#include <stdlib.h>

#define TERM_COUNT      3 /* two earlier changes, and that of another column */
#define ITERATION_COUNT 8
#define PART_COUNT      4 /* of the sample, whose medians show the drift */
#define OUTLIER_FACTOR  200
#define DRIFT_MIN       2

/* A change of the column, and those from which it is predicted. */
struct observation {
    double change;
    double terms[TERM_COUNT];
    double importance;
    size_t row;
};

/* NaN if either value is missing. */
static double change_at(const struct planner_rows *rows, size_t row,
                        size_t column) {
    int32_t from = rows->values[(row - 1) * rows->width + column];
    int32_t to = rows->values[row * rows->width + column];

    return from == UPLINK_MISSING || to == UPLINK_MISSING ? (double)NAN
                                                          : (double)to - from;
}

/*
 * The cost of a residual is about the logarithm of its size, so an error counts
 * relative to the changes around it. That also limits the effect of outliers.
 */
static size_t observe(const struct planner_rows *rows, size_t column,
                      struct observation *out) {
    size_t count = 0;
    double activity = 0;

    for (size_t row = 3; row < rows->count; row++) {
        struct observation next = {.change = change_at(rows, row, column),
                                   .terms = {change_at(rows, row - 1, column),
                                             change_at(rows, row - 2, column)},
                                   .row = row};
        double size =
            fabs(next.change) + fabs(next.terms[0]) + fabs(next.terms[1]);

        if (!isnan(size)) {
            activity += (size / 3 - activity) / (count == 0 ? 1 : 4);
            next.importance = 1 / (1 + activity);
            out[count++] = next;
        }
    }
    return count;
}

static double residual_of(const struct observation *observation,
                          const double weights[TERM_COUNT]) {
    double residual = observation->change;

    for (size_t i = 0; i < TERM_COUNT; i++) {
        residual -= weights[i] * observation->terms[i];
    }
    return fabs(residual);
}

static void accumulate(double equations[TERM_COUNT][TERM_COUNT + 1],
                       const struct observation *observation, double share) {
    for (size_t i = 0; i < TERM_COUNT; i++) {
        for (size_t k = 0; k < TERM_COUNT; k++) {
            equations[i][k] +=
                share * observation->terms[i] * observation->terms[k];
        }
        equations[i][TERM_COUNT] +=
            share * observation->terms[i] * observation->change;
    }
}

/* Gauss-Seidel, which also copes with terms that are constant or collinear. */
static void solve(double equations[TERM_COUNT][TERM_COUNT + 1],
                  double weights[TERM_COUNT]) {
    for (size_t step = 0; step < (size_t)32 * TERM_COUNT; step++) {
        size_t i = step % TERM_COUNT;
        double rest = equations[i][TERM_COUNT];

        for (size_t k = 0; k < TERM_COUNT; k++) {
            rest -= k != i ? equations[i][k] * weights[k] : 0;
        }
        weights[i] = equations[i][i] > 0 ? rest / equations[i][i] : 0;
    }
}

/*
 * Least absolute error by reweighted least squares. Returns that error.
 * Smoothing keeps the rows that fit the initial weights exactly from pinning
 * them.
 */
static double regress(const struct observation *observations, size_t count,
                      double weights[TERM_COUNT]) {
    double error = 0;

    for (unsigned iteration = 0; iteration < ITERATION_COUNT; iteration++) {
        double equations[TERM_COUNT][TERM_COUNT + 1] = {{0}};
        double smoothing = ldexp(1, -(int)iteration);

        error = 0;
        for (const struct observation *at = observations;
             at != observations + count; at++) {
            double residual = residual_of(at, weights);
            double share =
                at->importance / (residual + smoothing / at->importance);

            error += at->importance * residual;
            accumulate(equations, at, share);
        }
        solve(equations, weights);
    }
    return error;
}

static int32_t to_weight(double weight) {
    return (int32_t)lround(
        fmax(-PLANNER_WEIGHT_MAX,
             fmin(PLANNER_WEIGHT_MAX, weight * UPLINK_WEIGHT_ONE)));
}

/*
 * A few huge changes of the other column would force its weight to 0. The usual
 * size is a geometric mean, which they hardly affect.
 */
static void observe_other(const struct planner_rows *rows, size_t other,
                          struct observation *observations, size_t count) {
    double log_sum = 0;
    double moves = 0;
    double limit;

    for (size_t i = 0; i < count; i++) {
        double change = change_at(rows, observations[i].row, other);

        observations[i].terms[2] = change;
        if (fabs(change) > 0) {
            log_sum += log(fabs(change));
            moves++;
        }
    }
    limit = OUTLIER_FACTOR * exp(log_sum / fmax(moves, 1));
    for (size_t i = 0; i < count; i++) {
        if (!(fabs(observations[i].terms[2]) <= limit)) {
            observations[i].terms[2] = 0;
        }
    }
}

/* Tries no other column, then each earlier one. */
static void estimate_weights(const struct planner_rows *rows, size_t column,
                             struct observation *observations, size_t count,
                             struct uplink_prior *prior) {
    double least = INFINITY;

    for (size_t other = 0; other <= column; other++) {
        double weights[TERM_COUNT] = {0};
        double error;

        if (other != 0) {
            observe_other(rows, other - 1, observations, count);
        }
        error = regress(observations, count, weights);
        if (error < least) {
            least = error;
            prior->weights[0] = to_weight(weights[0]);
            prior->weights[1] = to_weight(weights[1]);
            prior->other = other != 0 ? (int32_t)other - 1 : 0;
            prior->other_weight = to_weight(weights[2]);
        }
    }
}

static double sort_for_median(double *numbers, size_t count) {
    qsort(numbers, count, sizeof *numbers, compare_doubles);
    return numbers[count / 2];
}

static int32_t to_scale(double magnitude) {
    return (int32_t)lround(
        fmin(UPLINK_SCALE_MAX, 2 * log2(magnitude + 0.25) + 10));
}

/* `values` are those that are present, in the order of their rows. */
static void estimate_level(double *values, size_t count,
                           struct planner_estimate *estimate) {
    size_t part_size = count / PART_COUNT;
    double lowest = INFINITY;
    double highest = -INFINITY;
    double centre;

    for (size_t i = 0; i < PART_COUNT && part_size != 0; i++) {
        double median = sort_for_median(values + i * part_size, part_size);

        lowest = fmin(lowest, median);
        highest = fmax(highest, median);
    }
    estimate->drift =
        (int32_t)fmin(INT32_MAX, fmax(DRIFT_MIN, highest - lowest));
    centre = sort_for_median(values, count);
    for (size_t i = 0; i < count; i++) {
        values[i] = fabs(values[i] - centre);
    }
    estimate->prior.centre = (int32_t)centre;
    estimate->prior.reach =
        to_scale(sort_for_median(values, count) + estimate->drift / 2.0);
}

/* The other column's distance from its centre predicts a first value too. */
static size_t collect_levels(const struct planner_rows *rows, size_t column,
                             const struct planner_estimate *estimates,
                             double *out) {
    const struct uplink_prior *prior = &estimates[column].prior;
    double other_centre = estimates[prior->other].prior.centre;
    size_t count = 0;

    for (size_t i = 0; i < rows->count; i++) {
        const int32_t *row = &rows->values[i * rows->width];
        double distance = row[prior->other] != UPLINK_MISSING
                              ? row[prior->other] - other_centre
                              : 0;
        double level =
            row[column] - distance * prior->other_weight / UPLINK_WEIGHT_ONE;

        out[count] = fmax(-INT32_MAX, fmin(INT32_MAX, round(level)));
        count += row[column] != UPLINK_MISSING;
    }
    return count;
}

int planner_estimate_column(const struct planner_rows *rows, size_t column,
                            struct planner_estimate *estimates) {
    struct planner_estimate *estimate = &estimates[column];
    struct observation *observations =
        calloc(rows->count, sizeof *observations);
    double *numbers = calloc(rows->count, sizeof *numbers);
    bool has_memory = observations != NULL && numbers != NULL;
    size_t count = has_memory ? observe(rows, column, observations) : 0;

    *estimate = (struct planner_estimate){.prior = PLANNER_NO_PRIOR};
    if (count != 0) {
        for (size_t i = 0; i < count; i++) {
            numbers[i] = fabs(observations[i].change);
        }
        estimate->prior.scale = to_scale(sort_for_median(numbers, count));
        estimate_weights(rows, column, observations, count, &estimate->prior);
    }
    count = has_memory ? collect_levels(rows, column, estimates, numbers) : 0;
    if (count != 0) {
        estimate_level(numbers, count, estimate);
    }
    free(numbers);
    free(observations);
    return has_memory ? QRES_OK : QRES_E_MEMORY;
}
