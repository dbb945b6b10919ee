/*
 * onset.c: since when something is added to a series of differences.
 *
 * Module: analysis/watch. A suspicion grows for hours or days before it is one.
 * What was added then, at once or as a slope, began where a step or a bend fits
 * the differences best, by least squares.
 */
#include <math.h>

#include "watcher_parts.h"

/*
 * The loss of fit, in residual variances, at the one-sided 95 % confidence
 * limit of a drift's start: 1.645^2, with one independent residual per day.
 */
#define LOSS_MAX (2.7 * WATCH_DAY)

/*
 * By how much the sum of squares falls if a constant becomes a constant and
 * `slope` times the distance from `at`, or a step there.
 */
static double gain(const double *y, size_t count, size_t at, bool grows) {
    double n = 0;
    double x1 = 0;
    double x2 = 0;
    double y1 = 0;
    double xy = 0;
    double spread;

    for (size_t i = 0; i < count; i++) {
        double x = i < at ? 0 : grows ? (double)(i - at + 1) : 1;

        if (!isnan(y[i])) {
            n++;
            x1 += x;
            x2 += x * x;
            y1 += y[i];
            xy += x * y[i];
        }
    }
    spread = x2 - x1 * x1 / fmax(n, 1);
    xy -= x1 * y1 / fmax(n, 1);
    return spread > 1e-9 ? xy * xy / spread : 0;
}

/* The variance that remains after a fit with the gain `best`. */
static double residual_variance(const double *y, size_t count, double best) {
    double n = 0;
    double sum = 0;
    double squares = 0;

    for (size_t i = 0; i < count; i++) {
        if (!isnan(y[i])) {
            n++;
            sum += y[i];
            squares += y[i] * y[i];
        }
    }
    return (squares - sum * sum / n - best) / n;
}

/*
 * Noise hides the first days of a drift, so the best fit precedes the true
 * start about half the time and would mark healthy readings as faulty.
 */
static size_t latest_start(const double *y, size_t count, size_t onset,
                           double best) {
    double least = best - LOSS_MAX * residual_variance(y, count, best);

    for (size_t at = onset + 1; at < count && gain(y, count, at, true) > least;
         at++) {
        onset = isnan(y[at]) ? onset : at;
    }
    return onset;
}

size_t watch_onset(const double *differences, size_t count, bool may_grow) {
    double best = 0;
    size_t onset = count;
    bool is_drift = false;

    for (size_t at = 1; at < count; at++) {
        double step = gain(differences, count, at, false);
        double bend = may_grow ? gain(differences, count, at, true) : 0;

        if (!isnan(differences[at]) && fmax(step, bend) > best) {
            best = fmax(step, bend);
            onset = at;
            is_drift = bend > step;
        }
    }
    return is_drift ? latest_start(differences, count, onset, best) : onset;
}
