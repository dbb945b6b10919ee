/*
 * merging_rules.c: the default rule, and those of the literature beside it.
 *
 * Bench. Where a rule has to be told how many may lie, it is told the most that
 * its paper allows.
 */
#include "merging.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "qres/aggregate.h"

#define LAGS      QRES_LAG_COUNT
#define STEPS     100     /* of rules that come nearer step by step */
#define RADIUS    3276.8  /* 0.05: honest words of a kind are within it */
#define NO_LENGTH 0.65536 /* a distance of 0 would weigh without end */

struct point {
    double at[LAGS];
};

static double distance(const struct point *from, const struct word *to) {
    double sum = 0;

    for (unsigned i = 0; i < LAGS; i++) {
        double d = to->weights[i] - from->at[i];

        sum += d * d;
    }
    return sqrt(sum);
}

static struct point point_of(const struct word *word) {
    struct point point;

    for (unsigned i = 0; i < LAGS; i++) {
        point.at[i] = word->weights[i];
    }
    return point;
}

static struct word word_of(const struct point *point) {
    struct word word;

    for (unsigned i = 0; i < LAGS; i++) {
        word.weights[i] = (int32_t)lround(point->at[i]);
    }
    return word;
}

/* ---- a coordinate at a time ---------------------------------------------- */

static void merge_default(const struct word *words, unsigned count,
                          struct word *merged) {
    int32_t column[WORDS_MAX];

    for (unsigned i = 0; i < LAGS; i++) {
        for (unsigned k = 0; k < count; k++) {
            column[k] = words[k].weights[i];
        }
        merged->weights[i] = qres_merge_trimmed(column, count);
    }
}

static void merge_mean(const struct word *words, unsigned count,
                       struct word *merged) {
    struct point sum = {{0}};

    for (unsigned i = 0; i < LAGS; i++) {
        for (unsigned k = 0; k < count; k++) {
            sum.at[i] += words[k].weights[i];
        }
        sum.at[i] /= count;
    }
    *merged = word_of(&sum);
}

static int by_value(const void *left, const void *right) {
    int32_t a = *(const int32_t *)left;
    int32_t b = *(const int32_t *)right;

    return (a > b) - (a < b);
}

/* Yin et al., Byzantine-Robust Distributed Learning, 2018. */
static void merge_median(const struct word *words, unsigned count,
                         struct word *merged) {
    int32_t column[WORDS_MAX];

    for (unsigned i = 0; i < LAGS; i++) {
        for (unsigned k = 0; k < count; k++) {
            column[k] = words[k].weights[i];
        }
        qsort(column, count, sizeof column[0], by_value);
        merged->weights[i] =
            (int32_t)(((int64_t)column[(count - 1) / 2] + column[count / 2]) /
                      2);
    }
}

/* ---- whole words --------------------------------------------------------- */

struct score {
    double sum;
    unsigned word;
};

static int by_score(const void *left, const void *right) {
    const struct score *a = left;
    const struct score *b = right;

    return a->sum != b->sum ? (a->sum > b->sum) - (a->sum < b->sum)
                            : (a->word > b->word) - (a->word < b->word);
}

static int by_size(const void *left, const void *right) {
    double a = *(const double *)left;
    double b = *(const double *)right;

    return (a > b) - (a < b);
}

/*
 * Blanchard et al., Machine Learning with Adversaries: Byzantine Tolerant
 * Gradient Descent, 2017. A word's score is the sum of the squared distances to
 * its n - f - 2 nearest ones, and n > 2 f + 2. The mean of the `best` with the
 * lowest scores; Krum takes one.
 */
static void merge_nearest(const struct word *words, unsigned count,
                          unsigned best, struct word *merged) {
    struct score scores[WORDS_MAX];
    struct word chosen[WORDS_MAX];
    unsigned near = count - (count - 3) / 2 - 2;

    for (unsigned i = 0; i < count; i++) {
        struct point from = point_of(&words[i]);
        double squares[WORDS_MAX];

        for (unsigned k = 0; k < count; k++) {
            squares[k] = pow(distance(&from, &words[k]), 2);
        }
        qsort(squares, count, sizeof squares[0], by_size);
        scores[i] = (struct score){0, i};
        for (unsigned k = 1; k <= near; k++) { /* the first one is itself */
            scores[i].sum += squares[k];
        }
    }
    qsort(scores, count, sizeof scores[0], by_score);
    for (unsigned i = 0; i < best; i++) {
        chosen[i] = words[scores[i].word];
    }
    merge_mean(chosen, best, merged);
}

static void merge_krum(const struct word *words, unsigned count,
                       struct word *merged) {
    merge_nearest(words, count, 1, merged);
}

static void merge_multi_krum(const struct word *words, unsigned count,
                             struct word *merged) {
    merge_nearest(words, count, count - (count - 3) / 2 - 2, merged);
}

/*
 * The point with the least sum of distances, by the steps of Weiszfeld, with
 * the smoothing of Pillutla et al., Robust Aggregation for Federated Learning,
 * 2019.
 */
static void merge_geometric(const struct word *words, unsigned count,
                            struct word *merged) {
    struct point point;

    merge_mean(words, count, merged);
    point = point_of(merged);
    for (unsigned step = 0; step < STEPS; step++) {
        struct point next = {{0}};
        double total = 0;

        for (unsigned k = 0; k < count; k++) {
            double weight = 1 / fmax(distance(&point, &words[k]), NO_LENGTH);

            for (unsigned i = 0; i < LAGS; i++) {
                next.at[i] += weight * words[k].weights[i];
            }
            total += weight;
        }
        for (unsigned i = 0; i < LAGS; i++) {
            point.at[i] = next.at[i] / total;
        }
    }
    *merged = word_of(&point);
}

/*
 * Karimireddy et al., Learning from History for Byzantine Robust Optimization,
 * 2021: each word pulls by its distance, but by no more than a radius. A swarm
 * has no earlier state to begin from, so it begins at zeros and takes more
 * steps.
 */
static void merge_clipped(const struct word *words, unsigned count,
                          struct word *merged) {
    struct point point = {{0}};

    for (unsigned step = 0; step < STEPS; step++) {
        struct point pull = {{0}};

        for (unsigned k = 0; k < count; k++) {
            double part =
                fmin(1, RADIUS / fmax(distance(&point, &words[k]), NO_LENGTH));

            for (unsigned i = 0; i < LAGS; i++) {
                pull.at[i] += part * (words[k].weights[i] - point.at[i]);
            }
        }
        for (unsigned i = 0; i < LAGS; i++) {
            point.at[i] += pull.at[i] / count;
        }
    }
    *merged = word_of(&point);
}

/* QRES_RULE_CLIPPED: the same from the median, with an adaptive radius. */
static void merge_clipped_mean(const struct word *words, unsigned count,
                               struct word *merged) {
    struct qres_aggregate_work work;
    const struct qres_updates updates = {
        .context = words, .count = count, .length = LAGS, .work = &work};

    qres_aggregate(&updates, QRES_RULE_CLIPPED, merged->weights);
}

const struct merging_rule merging_rules[MERGING_RULE_COUNT] = {
    {"default", merge_default},
    {"clipped mean", merge_clipped_mean},
    {"mean", merge_mean},
    {"median", merge_median},
    {"Krum", merge_krum},
    {"multi-Krum", merge_multi_krum},
    {"geometric median", merge_geometric},
    {"centred clipping", merge_clipped}};
