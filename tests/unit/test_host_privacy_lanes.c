/*
 * test_host_privacy_lanes.c: clipping and noise for a user's model.
 *
 * Tests: host module privacy. Spec: spec/privacy.md 8.
 */
#include "rows.h"

#include "swarm_privacy.h"

#include <math.h>
#include <string.h>

enum { COUNT = CHANGE_LANES_MAX, CLIP = 1 << 17 };

static int pour(void *context, uint8_t *out, size_t size) {
    for (size_t i = 0; i < size; i++) {
        out[i] = (uint8_t)(random_u64(context) >> 56);
    }
    return QRES_OK;
}

static int run_dry(void *context, uint8_t *out, size_t size) {
    uint64_t *state = context; /* a seed, and the calls that succeed */

    return state[1]-- == 0 ? QRES_E_IO : pour(state, out, size);
}

static double dot(const int32_t *left, const int32_t *right) {
    double sum = 0;

    for (unsigned i = 0; i < COUNT; i++) {
        sum += (double)left[i] * right[i];
    }
    return sum;
}

static void fill(int32_t *change, unsigned shift, uint64_t *seed) {
    for (unsigned i = 0; i < COUNT; i++) {
        change[i] = qres_asr32(qres_int32((uint32_t)random_u64(seed)), shift);
    }
}

static struct privacy_fleet make_fleet(double epsilon, uint32_t nodes,
                                       uint32_t group) {
    struct privacy_fleet fleet = {
        .terms = {.epsilon = epsilon, .dimension = COUNT},
        .nodes = nodes,
        .group = group,
        .is_training = true};

    privacy_complete_training(&fleet);
    return fleet;
}

static void matches_the_example_of_the_spec(void **state) {
    const struct change_lanes lanes = {
        .clip = 100, .bound = 10, .norm = 10, .count = 3};
    int32_t values[] = {300, -400, 50};
    const int32_t update[] = {6, -7, 1};
    const int32_t mean[] = {15, -18, 3};

    (void)state;
    assert_int_equal(change_lanes_draw(&lanes, values, values, NULL), QRES_OK);
    assert_memory_equal(values, update, sizeof values);
    change_lanes_mean(&lanes, values, 4, 1000, values);
    assert_memory_equal(values, mean, sizeof values);
}

/* B is unlimited here, so the final clipping cannot hide an excess. */
static void no_change_exceeds_the_sensitivity(void **state) {
    static const uint32_t bounds[] = {1, 11, 22, 160, 8191, 1 << 20};
    static const uint32_t clips[] = {1, 105, CLIP, INT32_MAX, UINT32_MAX};
    uint64_t seed = 65;

    (void)state;
    for (unsigned trial = 0; trial < 30 * 33; trial++) {
        const struct change_lanes lanes = {.clip = clips[trial % 5],
                                           .bound = bounds[trial % 6],
                                           .norm = UINT32_MAX,
                                           .count = COUNT};
        int32_t values[COUNT];

        fill(values, trial / 30 % 32, &seed);
        for (unsigned i = 0; trial / 30 == 32 && i < COUNT; i++) {
            values[i] = INT32_MIN;
        }
        assert_int_equal(change_lanes_draw(&lanes, values, values, NULL),
                         QRES_OK);
        assert_true(dot(values, values) <= (double)lanes.bound * lanes.bound);
    }
}

static const struct setting {
    const char *name;
    double epsilon;
    uint32_t group;
    double kept; /* of a clipped change, along its direction */
} settings[] = {{"epsilon 8, group of 16", 8, 16, 0.997},
                {"epsilon 1, group of 16", 1, 16, 0.95},
                {"epsilon 20, group of 32", 20, 32, 0.999},
                {"epsilon 4, group of 5", 4, 5, 0.98}};

static void lanes_fit_and_keep_the_signal(void **state) {
    const struct setting *row = *state;
    const struct privacy_fleet fleet =
        make_fleet(row->epsilon, row->group, row->group);
    struct noise_rules rules;
    struct change_lanes lanes;
    int32_t change[COUNT];
    int32_t back[COUNT];
    uint64_t seed = 1;
    double norm;

    assert_int_equal(change_lanes_rules(&rules, &fleet.terms, row->group),
                     QRES_OK);
    assert_true(noise_rules_are_valid(&rules));
    lanes = change_lanes_of(&rules, CLIP, COUNT, row->group);
    assert_true(lanes.variance * noise_honest(row->group) >= rules.variance);
    norm = lanes.bound + sqrt((double)lanes.variance * (512 + 2 * 192 + 144));
    assert_true(norm <= 8191 && norm > 0.95 * 8191);
    lanes.variance += lanes.variance / 8;
    assert_false(change_lanes_fit(&lanes));

    lanes.variance = 0;
    fill(change, 10, &seed);
    assert_int_equal(change_lanes_draw(&lanes, change, back, NULL), QRES_OK);
    change_lanes_mean(&lanes, back, 1, INT32_MAX, back);
    assert_true(dot(change, back) / sqrt(dot(change, change)) >
                row->kept * CLIP);
}

static void a_short_change_keeps_its_length(void **state) {
    const struct noise_rules none = {0};
    const struct change_lanes lanes = change_lanes_of(&none, CLIP, COUNT, 5);
    int32_t change[COUNT];
    int32_t back[COUNT];
    uint64_t seed = 2;

    (void)state;
    assert_true(change_lanes_fit(&lanes));
    fill(change, 20, &seed);
    assert_int_equal(change_lanes_draw(&lanes, change, back, NULL), QRES_OK);
    change_lanes_mean(&lanes, back, 1, INT32_MAX, back);
    for (unsigned i = 0; i < COUNT; i++) {
        assert_true(qres_abs64(back[i] - change[i]) <= CLIP / 8191 / 2);
    }
}

static void any_mean_is_within_the_norm_limit(void **state) {
    const struct change_lanes lanes = {
        .clip = UINT32_MAX, .bound = 1, .count = COUNT};
    int32_t values[COUNT] = {INT32_MIN, INT32_MAX};

    (void)state;
    change_lanes_mean(&lanes, values, 1, 1000, values);
    assert_true(values[0] == -707 && values[1] == 707);
}

static void failed_randomness_releases_nothing(void **state) {
    const struct change_lanes lanes = {4096, CLIP, 160, 8191, COUNT, false};
    uint64_t source[2] = {3, 500};
    const struct qres_random random = {run_dry, source};
    int32_t values[COUNT];

    (void)state;
    fill(values, 10, source);
    assert_int_equal(change_lanes_draw(&lanes, values, values, &random),
                     QRES_E_IO);
    assert_true(dot(values, values) < 1);
}

static void regrouping_keeps_the_price(void **state) {
    struct privacy_fleet fleet = make_fleet(8, 16, 16);
    struct noise_rules small;
    struct noise_rules large;

    (void)state;
    assert_int_equal(change_lanes_rules(&small, &fleet.terms, 5), QRES_OK);
    assert_int_equal(change_lanes_rules(&large, &fleet.terms, 32), QRES_OK);
    assert_true(small.bound < large.bound);
    assert_int_equal(noise_rules_even_price(&small).loss,
                     noise_rules_even_price(&large).loss);
    assert_true(noise_rules_even_price(&small).loss >=
                noise_rules_price(&small).loss);
    fleet.terms.epsilon = 0.01;
    assert_int_equal(change_lanes_rules(&small, &fleet.terms, 5), QRES_E_RANGE);
}

/* Groups of 9 and 10 rely on 3 and 4 honest members. */
static void the_plan_predicts_the_noise(void **state) {
    const struct privacy_fleet fleet = make_fleet(8, 19, 10);
    uint64_t seed = 4;
    const struct qres_random random = {pour, &seed};
    struct privacy_plan plan;
    struct noise_rules rules;
    double squares = 0;

    (void)state;
    assert_int_equal(privacy_plan(&plan, &fleet), QRES_OK);
    assert_int_equal(change_lanes_rules(&rules, &fleet.terms, 9), QRES_OK);
    for (unsigned step = 0; step < 16; step++) {
        struct change_lanes lanes;
        int32_t sum[COUNT] = {0};

        for (unsigned member = 0; member < 19; member++) {
            int32_t update[COUNT] = {0};

            lanes = change_lanes_of(&rules, CLIP, COUNT, member < 9 ? 9 : 10);
            assert_int_equal(change_lanes_draw(&lanes, update, update, &random),
                             QRES_OK);
            for (unsigned i = 0; i < COUNT; i++) {
                sum[i] += update[i];
            }
        }
        change_lanes_mean(&lanes, sum, 19, INT32_MAX, sum);
        squares += dot(sum, sum) / COUNT / 16;
    }
    assert_true(
        fabs(sqrt(squares) / CLIP * fleet.terms.bound / plan.noise - 1) < 0.03);
}

static void the_advice_makes_a_small_swarm_useful(void **state) {
    struct privacy_fleet fleet = make_fleet(4, 16, 16);
    struct privacy_plan advice;
    struct privacy_plan plan;

    (void)state;
    assert_int_equal(privacy_plan(&advice, &fleet), QRES_OK);
    assert_int_equal(privacy_verdict(&advice), PRIVACY_USELESS);
    for (uint32_t nodes = advice.nodes_least - 1; nodes <= 256; nodes += 31) {
        fleet = make_fleet(4, nodes, 32);
        assert_int_equal(privacy_plan(&plan, &fleet), QRES_OK);
        assert_int_equal(privacy_verdict(&plan) == PRIVACY_USEFUL,
                         nodes >= advice.nodes_least);
    }
    fleet = make_fleet(advice.epsilon_least + 0.01, 16, 16);
    assert_int_equal(privacy_plan(&plan, &fleet), QRES_OK);
    assert_int_equal(privacy_verdict(&plan), PRIVACY_USEFUL);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, matches_the_example_of_the_spec);
    ROWS_TEST(&rows, no_change_exceeds_the_sensitivity);
    ROWS_TABLE(&rows, lanes_fit_and_keep_the_signal, settings);
    ROWS_TEST(&rows, a_short_change_keeps_its_length);
    ROWS_TEST(&rows, any_mean_is_within_the_norm_limit);
    ROWS_TEST(&rows, failed_randomness_releases_nothing);
    ROWS_TEST(&rows, regrouping_keeps_the_price);
    ROWS_TEST(&rows, the_plan_predicts_the_noise);
    ROWS_TEST(&rows, the_advice_makes_a_small_swarm_useful);
    return rows_run("host_privacy_lanes", &rows);
}
