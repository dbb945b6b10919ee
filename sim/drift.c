/*
 * drift.c: how far attackers move the model that a swarm merges.
 *
 * Simulator. Beside it, how far they would move that of Krum (Blanchard et al.,
 * Machine Learning with Adversaries, 2017): the word that is nearest to others.
 */
#include "drift.h"

#include <math.h>
#include <stdlib.h>

#include "base_collections.h"

static double distance2(const double *a, const double *b, size_t count) {
    double sum = 0;

    for (size_t i = 0; i < count; i++) {
        sum += (a[i] - b[i]) * (a[i] - b[i]);
    }
    return sum;
}

/* Index of the word with the least sum of distances to its nearest ones. */
static unsigned choose_by_krum(const struct drift_words *words) {
    unsigned near = words->count - (words->count - 3) / 2 - 2;
    double least = INFINITY;
    unsigned best = 0;

    for (unsigned i = 0; i < words->count; i++) {
        double distances[QRES_AUTHORS_MAX] = {0};
        double sum = 0;

        for (unsigned k = 0; k < words->count; k++) {
            distances[k] =
                distance2(words->values[i], words->values[k], words->dimension);
        }
        qsort(distances, words->count, sizeof *distances, compare_doubles);
        for (unsigned k = 1; k <= near; k++) { /* the first one is itself */
            sum += distances[k];
        }
        if (sum < least) {
            least = sum;
            best = i;
        }
    }
    return best;
}

/* The mean of the honest words, and how far they are from it, squared. */
static double find_centre(const struct drift_words *words, double *centre) {
    double spread = 0;
    unsigned honest = words->count - words->lies;

    for (size_t i = 0; i < words->dimension; i++) {
        centre[i] = 0;
        for (unsigned k = 0; k < words->count; k++) {
            centre[i] += words->is_lie[k] ? 0 : words->values[k][i] / honest;
        }
    }
    for (unsigned k = 0; k < words->count; k++) {
        spread += words->is_lie[k]
                      ? 0
                      : distance2(words->values[k], centre, words->dimension) /
                            honest;
    }
    return spread;
}

/* Whether a coordinate is beyond all that honest authors say of it. */
static int is_outside(const struct drift_words *words) {
    for (size_t i = 0; i < words->dimension; i++) {
        double least = INFINITY;
        double most = -INFINITY;

        for (unsigned k = 0; k < words->count; k++) {
            if (!words->is_lie[k]) {
                least = fmin(least, words->values[k][i]);
                most = fmax(most, words->values[k][i]);
            }
        }
        if (words->merged[i] < least || words->merged[i] > most) {
            return 1;
        }
    }
    return 0;
}

int drift_measure(const struct drift_words *words, struct drift *drift) {
    double centre[QRES_DIMENSION_MAX];
    double spread;

    if (words->count < QRES_STATE_AUTHORS_MIN || words->lies == 0 ||
        words->lies == words->count) {
        return 0;
    }
    spread = find_centre(words, centre);
    if (spread <= 0) {
        return 0;
    }
    drift->merged =
        sqrt(distance2(words->merged, centre, words->dimension) / spread);
    drift->krum = sqrt(distance2(words->values[choose_by_krum(words)], centre,
                                 words->dimension) /
                       spread);
    drift->is_broken =
        words->lies <= 9 * words->count / 20 && is_outside(words);
    return 1;
}

/* The state counts from the oldest slot on. */
const struct qres_held *drift_held(struct qres_window *window,
                                   const struct qres_state *state,
                                   unsigned index) {
    return qres_window_held(window,
                            window->count - 1u - state->work.chosen[index]);
}
