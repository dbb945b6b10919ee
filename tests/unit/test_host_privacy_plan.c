/*
 * test_host_privacy_plan.c: the planner predicts what recorders do.
 *
 * Tests: host module privacy. Spec: spec/privacy.md 6 and 7.
 */
#include "rows.h"

#include "qres/window.h"
#include "swarm_privacy_private.h"

#include <math.h>
#include <string.h>

static const struct privacy_terms terms = {.epsilon = 8,
                                           .delta = 1e-6,
                                           .bound = 0.5,
                                           .releases = 4,
                                           .dimension = 8,
                                           .standing_s = 7 * 86400};

static int pour(void *context, uint8_t *out, size_t size) {
    for (size_t i = 0; i < size; i++) {
        out[i] = (uint8_t)(random_u64(context) >> 56);
    }
    return QRES_OK;
}

enum { AUTHORS = 64, NODES_MAX = 160, TRIALS = 60 };

static const struct layout {
    const char *name;
    uint32_t nodes;
    uint32_t group;
} layouts[] = {{"one group of 7", 7, 7},
               {"two groups of 32", 64, 32},
               {"three unequal groups", 50, 17},
               {"four groups of 16", 64, 16},
               {"more nodes than a global model has", 160, 32}};

/* Sets what each node publishes if its model is 0: the mean of its group. */
static void publish_means(const struct layout *layout,
                          const struct noise_rules *rules, uint64_t *seed,
                          int32_t published[NODES_MAX][8]) {
    const struct qres_random random = {pour, seed};
    const int32_t common[8] = {0};
    uint32_t groups = (layout->nodes + layout->group - 1) / layout->group;

    for (uint32_t k = 0; k < groups; k++) {
        uint32_t first = k * layout->nodes / groups;
        uint32_t size = (k + 1) * layout->nodes / groups - first;
        const struct noise_group group = {noise_honest(size), 2 << 16, 8};
        int32_t sum[8] = {0};

        for (uint32_t i = 0; i < size; i++) {
            int32_t update[8] = {0};

            assert_int_equal(
                noise_share_draw(rules, &group, update, common, &random),
                QRES_OK);
            for (unsigned j = 0; j < 8; j++) {
                sum[j] += update[j];
            }
        }
        for (uint32_t i = 0; i < 8 * size; i++) {
            published[first + i / 8][i % 8] = sum[i % 8] / (int32_t)size;
        }
    }
}

/* The trimmed mean of one weight over a sample of at most AUTHORS nodes. */
static double merge(int32_t published[NODES_MAX][8], uint32_t nodes,
                    unsigned weight, uint64_t *seed) {
    int32_t values[AUTHORS];
    uint32_t count = 0;

    for (uint32_t i = 0; i < nodes; i++) {
        if ((random_u64(seed) >> 32) % (nodes - i) < AUTHORS - count) {
            values[count++] = published[i][weight];
        }
    }
    return (double)qres_merge_trimmed(values, count) / QRES_Q16_ONE;
}

/* 480 values give the deviation to within 3.2 %; the tolerance is 10 %. */
static void predicts_the_measured_noise(void **state) {
    static int32_t published[NODES_MAX][8];
    const struct layout *layout = *state;
    const struct privacy_fleet fleet = {.terms = terms,
                                        .nodes = layout->nodes,
                                        .group = layout->group,
                                        .authors = AUTHORS,
                                        .norm = 2};
    struct noise_rules rules;
    struct privacy_plan plan;
    uint64_t seed = 7;
    double square = 0;

    assert_int_equal(privacy_plan(&plan, &fleet), QRES_OK);
    assert_int_equal(noise_rules_make(&rules, &terms), QRES_OK);
    for (unsigned trial = 0; trial < TRIALS; trial++) {
        publish_means(layout, &rules, &seed, published);
        for (unsigned j = 0; j < 8; j++) {
            square += pow(merge(published, layout->nodes, j, &seed), 2);
        }
    }
    assert_in_range(lround(100 * sqrt(square / (8 * TRIALS)) / plan.noise), 90,
                    110);
}

/* Even from a global model above the norm limit, the noise is not clipped. */
static void the_norm_bound_leaves_room_for_the_noise(void **state) {
    const struct noise_group group = {6, 2 << 16, 8};
    const int32_t common[8] = {2 << 16, 2 << 16, 2 << 16, 2 << 16};
    uint64_t seed = 3;
    const struct qres_random random = {pour, &seed};
    struct noise_rules rules;
    double room;

    (void)state;
    assert_int_equal(noise_rules_make(&rules, &terms), QRES_OK);
    assert_true(6 * noise_share_variance(&rules, 6) >= rules.variance);
    room = 6 * sqrt((double)noise_share_variance(&rules, 6));
    for (unsigned trial = 0; trial < 200; trial++) {
        int32_t update[8] = {INT32_MAX, INT32_MAX, INT32_MAX, INT32_MAX};
        double square = 0;

        assert_int_equal(
            noise_share_draw(&rules, &group, update, common, &random), QRES_OK);
        for (unsigned j = 0; j < 8; j++) {
            square += (double)update[j] * update[j];
        }
        assert_true(sqrt(square) + room <
                    (double)noise_share_norm(&rules, &group));
    }
}

static void suggestions_are_useful(void **state) {
    static const uint32_t sizes[] = {5, 7, 33, 64, 1000};
    struct privacy_fleet fleet = {.terms = terms, .authors = 64, .norm = 2};
    struct privacy_fleet better;
    struct privacy_plan plan;

    (void)state;
    fleet.terms.epsilon = 1;
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        fleet.nodes = sizes[i];
        assert_true(privacy_suggest(&better, &fleet));
        assert_int_equal(privacy_plan(&plan, &better), QRES_OK);
        assert_int_equal(privacy_verdict(&plan), PRIVACY_USEFUL);
        assert_int_equal(better.terms.epsilon > 1, sizes[i] < 16);
    }
    fleet.nodes = 4;
    assert_false(privacy_suggest(&better, &fleet));
}

/* One small step cannot reach the weights, however little noise it has. */
static void clipping_counts_as_harm(void **state) {
    struct privacy_fleet fleet = {
        .terms = terms, .nodes = 64, .authors = 64, .norm = 2};
    struct privacy_plan plan;

    (void)state;
    fleet.terms.releases = 1;
    fleet.terms.bound = 0.05;
    assert_int_equal(privacy_plan(&plan, &fleet), QRES_OK);
    assert_int_equal(privacy_verdict(&plan), PRIVACY_WEAK);
    assert_false(plan.epsilon_least > 0);
    assert_true(plan.releases_most > 1);
}

/* Without groups: the middle of 16 words. What is advised is what it takes. */
static void advice_is_exact(void **state) {
    struct privacy_fleet fleet = {
        .terms = terms, .nodes = 16, .authors = 64, .norm = 2};
    struct privacy_plan plan;
    struct privacy_plan other;

    (void)state;
    assert_int_equal(privacy_plan(&plan, &fleet), QRES_OK);
    assert_true(fabs(plan.noise - plan.deviation * 1.2533 / 4) < 1e-4);
    assert_false(plan.is_cut);
    assert_true(plan.releases_most >= 1);
    fleet.terms.releases = plan.releases_most;
    assert_int_equal(privacy_plan(&other, &fleet), QRES_OK);
    assert_true(other.harm <= PRIVACY_HARM_MOST);
    fleet.terms.releases = plan.releases_most + 1;
    assert_int_equal(privacy_plan(&other, &fleet), QRES_OK);
    assert_true(other.harm > PRIVACY_HARM_MOST);
    fleet.terms = terms;
    fleet.terms.epsilon = plan.epsilon_least;
    assert_int_equal(privacy_plan(&other, &fleet), QRES_OK);
    assert_true(fabs(other.harm / PRIVACY_HARM_MOST - 1) < 0.01);
}

/* As simulated: who says more noise than the rules let through says nothing. */
static void long_noise_is_useless(void **state) {
    struct privacy_fleet fleet = {
        .terms = terms, .nodes = 64, .authors = 64, .norm = 2};
    struct privacy_plan plan;

    (void)state;
    fleet.terms.epsilon = 2;
    assert_int_equal(privacy_plan(&plan, &fleet), QRES_OK);
    assert_true(plan.is_cut && plan.length > 2);
    assert_int_equal(privacy_verdict(&plan), PRIVACY_USELESS);
    assert_true(fabs(plan.noise - 2 / sqrt(8) * 1.2533 / 8) < 1e-4);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, predicts_the_measured_noise, layouts);
    ROWS_TEST(&rows, the_norm_bound_leaves_room_for_the_noise);
    ROWS_TEST(&rows, suggestions_are_useful);
    ROWS_TEST(&rows, clipping_counts_as_harm);
    ROWS_TEST(&rows, advice_is_exact);
    ROWS_TEST(&rows, long_noise_is_useless);
    return rows_run("host_privacy_plan", &rows);
}
