/*
 * noise_accuracy.c: the accuracy of a global model under differential privacy.
 *
 * Benchmark. Spec: spec/privacy.md 3, 6 and 7.
 *
 * Usage: noise_accuracy SEEDS EPSILON RELEASES BOUND GROUP < READINGS
 *
 * READINGS are 2,200 integers for each of 64 nodes, as native int64_t. A node
 * learns from the first half, and the global model predicts the second half.
 * Prints a line for each mode: its name, the planner's added error, and for
 * each seed the median squared error of the nodes, relative to zero weights.
 * Masks and proofs are left out, because they do not change a sum.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/reputation.h"
#include "qres/window.h"
#include "stability.h"
#include "swarm_privacy.h"

enum { NODES = 64, READINGS = 1100, LAGS = QRES_LAG_COUNT };
enum mode { EXACT, SHARED, UNSHARED, MODES };

struct node {
    int32_t weights[LAGS];
    double products[LAGS + 1][LAGS + 1]; /* of later differences, by lag */
};

struct experiment {
    struct qres_swarm_policy policy;
    struct privacy_fleet fleet; /* with shared noise */
    struct privacy_fleet unshared;
    struct noise_rules rules;
    struct privacy_price price;
    struct node nodes[NODES];
};

/* Takes the weights as member_models() does. */
static void learn(struct node *node, const int64_t *samples, uint64_t seed) {
    const struct qres_mind_config config = {.seed = seed};
    static struct qres_measure measure;
    static struct qres_mind_desk desk;
    static struct qres_mind mind;

    qres_mind_init(&mind, &config);
    for (unsigned t = 0; t < READINGS; t++) {
        (void)qres_mind_push(&mind, &desk, samples[t]);
    }
    qres_mind_weights(&mind, node->weights);
    qres_mind_measure(&mind, &desk, &measure);
    if (measure.none != 0) {
        (void)qres_measure_vouch(&measure, node->weights);
    }
    for (unsigned t = READINGS + LAGS + 1; t < 2 * READINGS; t++) {
        for (unsigned i = 0; i <= LAGS; i++) {
            for (unsigned k = 0; k <= LAGS; k++) {
                node->products[i][k] +=
                    (double)(samples[t - i] - samples[t - i - 1]) *
                    (double)(samples[t - k] - samples[t - k - 1]);
            }
        }
    }
}

static int compare(const void *left, const void *right) {
    double difference = *(const double *)left - *(const double *)right;

    return (difference > 0) - (difference < 0);
}

static double median_error(const struct node *nodes, const int32_t *model) {
    double filter[LAGS + 1] = {1};
    double errors[NODES] = {0};

    for (unsigned i = 0; i < LAGS; i++) {
        filter[i + 1] = -(double)model[i] / QRES_Q16_ONE;
    }
    for (unsigned n = 0; n < NODES; n++) {
        for (unsigned i = 0; i <= LAGS; i++) {
            for (unsigned k = 0; k <= LAGS; k++) {
                errors[n] += filter[i] * filter[k] * nodes[n].products[i][k] /
                             nodes[n].products[0][0];
            }
        }
    }
    qsort(errors, NODES, sizeof errors[0], compare);
    return (errors[NODES / 2 - 1] + errors[NODES / 2]) / 2;
}

static int fill_random(void *context, uint8_t *out, size_t size) {
    for (size_t i = 0; i < size; i++) {
        out[i] = (uint8_t)qres_rng_below(context, 256);
    }
    return QRES_OK;
}

static void replace_by_mean(int32_t (*updates)[LAGS], uint32_t count) {
    for (unsigned i = 0; i < LAGS; i++) {
        int32_t sum = 0;

        for (uint32_t n = 0; n < count; n++) {
            sum += updates[n][i];
        }
        for (uint32_t n = 0; n < count; n++) {
            updates[n][i] = sum / (int32_t)count;
        }
    }
}

/* Every node publishes once; `order` assigns the nodes to their groups. */
static void update_model(const struct experiment *experiment, enum mode mode,
                         const unsigned *order,
                         const struct qres_random *random, int32_t *model) {
    uint32_t size = experiment->fleet.group;
    const struct noise_group group = {noise_honest(size),
                                      experiment->policy.norm, LAGS};
    int32_t updates[NODES][LAGS];
    int32_t column[NODES];

    for (unsigned n = 0; n < NODES; n++) {
        memcpy(updates[n], experiment->nodes[order[n]].weights,
               sizeof updates[n]);
        if ((mode == SHARED &&
             noise_share_draw(&experiment->rules, &group, updates[n], model,
                              random) != QRES_OK) ||
            (mode == UNSHARED &&
             qres_release_make(&experiment->price.release, updates[n], model,
                               LAGS, random) != QRES_OK)) {
            abort();
        }
    }
    for (unsigned n = 0; mode == SHARED && n < NODES; n += size) {
        replace_by_mean(updates + n, size);
    }
    for (unsigned n = 0; n < NODES; n++) {
        qres_weights_stabilise(updates[n], experiment->policy.norm, 0);
    }
    for (unsigned i = 0; i < LAGS; i++) {
        for (unsigned n = 0; n < NODES; n++) {
            column[n] = updates[n][i];
        }
        model[i] = qres_merge_trimmed(column, NODES);
    }
}

static double run(const struct experiment *experiment, enum mode mode,
                  uint64_t seed) {
    struct qres_rng rng;
    const struct qres_random random = {fill_random, &rng};
    unsigned order[NODES] = {0};
    int32_t model[LAGS] = {0};

    qres_rng_init(&rng, seed, 0);
    for (unsigned n = 0; n < NODES; n++) {
        unsigned other = (unsigned)qres_rng_below(&rng, n + 1);

        order[n] = order[other];
        order[other] = n;
    }
    for (uint32_t i = 0; i < experiment->fleet.terms.releases; i++) {
        update_model(experiment, mode, order, &random, model);
    }
    return median_error(experiment->nodes, model);
}

static void report(const struct experiment *experiment, enum mode mode,
                   unsigned long seeds) {
    static const char *const names[MODES] = {"exact", "shared", "unshared"};
    const struct privacy_fleet *fleet =
        mode == SHARED ? &experiment->fleet : &experiment->unshared;
    struct privacy_plan plan = {0};

    if (mode != EXACT && privacy_plan(&plan, fleet) != QRES_OK) {
        abort();
    }
    (void)printf("%s %.4f", names[mode], plan.harm);
    for (unsigned long seed = 0; seed < seeds; seed++) {
        (void)printf(" %.4f", run(experiment, mode, seed));
    }
    (void)printf("\n");
}

static bool read_arguments(struct experiment *experiment, char **argv) {
    struct privacy_fleet *fleet = &experiment->fleet;

    qres_policy_init(&experiment->policy);
    *fleet = (struct privacy_fleet){
        .terms = {.epsilon = strtod(argv[2], NULL),
                  .releases = (uint32_t)strtoul(argv[3], NULL, 10),
                  .bound = strtod(argv[4], NULL),
                  .dimension = LAGS},
        .nodes = NODES,
        .authors = experiment->policy.authors,
        .norm = (double)experiment->policy.norm / QRES_Q16_ONE,
        .group = (uint32_t)strtoul(argv[5], NULL, 10)};
    experiment->unshared = *fleet;
    experiment->unshared.group = 0;
    privacy_terms_complete(&experiment->unshared.terms);
    noise_terms_complete(&fleet->terms);
    return (fleet->group == 16 || fleet->group == 32) &&
           noise_rules_make(&experiment->rules, &fleet->terms) == QRES_OK &&
           privacy_price(&experiment->price, &experiment->unshared.terms) ==
               QRES_OK;
}

int main(int argc, char **argv) {
    static struct experiment experiment;
    static int64_t samples[2 * READINGS];

    if (argc != 6 || !read_arguments(&experiment, argv)) {
        (void)fputs("usage: noise_accuracy SEEDS EPSILON RELEASES BOUND 16|32 "
                    "< READINGS\n",
                    stderr);
        return 2;
    }
    for (unsigned n = 0; n < NODES; n++) {
        bool is_read = fread(samples, sizeof samples, 1, stdin) == 1;

        learn(&experiment.nodes[n], samples, n);
        if (!is_read || !(experiment.nodes[n].products[0][0] > 0)) {
            (void)fprintf(stderr, "node %u: missing or constant readings\n", n);
            return 1;
        }
    }
    for (unsigned mode = EXACT; mode < MODES; mode++) {
        report(&experiment, (enum mode)mode, strtoul(argv[1], NULL, 10));
    }
    return 0;
}
