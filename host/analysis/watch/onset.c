/*
 * onset.c: since when something is added to a series of differences.
 *
 * Host room: watch. A suspicion grows for hours or days before it is one. What
 * was added then, at once or as a slope, began where a step or a bend fits the
 * differences best, by least squares.
 */
#include <math.h>

#include "watcher_parts.h"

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

size_t watch_onset(const double *differences, size_t count, bool may_grow) {
    double best = 0;
    size_t onset = count;

    for (size_t at = 1; at < count; at++) {
        double step = gain(differences, count, at, false);
        double bend = may_grow ? gain(differences, count, at, true) : 0;

        if (!isnan(differences[at]) && fmax(step, bend) > best) {
            best = fmax(step, bend);
            onset = at;
        }
    }
    return onset;
}
