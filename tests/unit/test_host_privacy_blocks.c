/*
 * test_host_privacy_blocks.c: how far one block moves the lanes, and its price.
 *
 * Tests: host module privacy. Spec: spec/privacy.md 9.
 */
#include "rows.h"

#include "qres/training.h"
#include "swarm_privacy.h"

#include <math.h>

#include "fault.h"

enum { UNIT = 1 << 16, TRIALS = 6000 }; /* the coarsest units allowed */

static double uniform(uint64_t *seed) {
    return ldexp((double)(random_u64(seed) >> 11), -53);
}

static double distance(const int32_t *left, const int32_t *right,
                       uint32_t count) {
    double sum = 0;

    for (uint32_t i = 0; i < count; i++) {
        sum += pow((double)left[i] - right[i], 2);
    }
    return sqrt(sum);
}

/*
 * Makes two sums at distance 1, rounded to float32 and then to units. The first
 * has about `length` times the clipping norm, and every lane just below a tie.
 * The block raises all lanes, or only the first, which clipping then spreads.
 */
static void make_neighbours(const struct change_lanes *lanes, double length,
                            uint64_t *seed, int32_t sums[2][CHANGE_LANES_MAX]) {
    double lane = (double)lanes->clip / lanes->bound;
    double level = length * lanes->bound / sqrt(lanes->count);
    uint32_t moved = uniform(seed) < 0.5 ? lanes->count : 1;

    for (uint32_t i = 0; i < lanes->count; i++) {
        double value =
            (floor(uniform(seed) < 0.5 ? level : -level) + 0.499) * lane;

        sums[0][i] = (int32_t)floorf((float)value);
        sums[1][i] = (int32_t)ceilf(
            (float)(value + (i < moved ? UNIT / sqrt(moved) : 0)));
    }
}

static void matches_the_example_of_the_spec(void **state) {
    const struct change_lanes lanes = {
        .clip = 100, .bound = 10, .norm = 10, .count = 3, .has_blocks = true};
    int32_t values[] = {300, -400, 50};
    const int32_t update[] = {5, -7, 1};

    (void)state;
    assert_int_equal(change_lanes_draw(&lanes, values, values, NULL), QRES_OK);
    assert_memory_equal(values, update, sizeof values);
}

static void no_block_exceeds_the_sensitivity(void **state) {
    static const int32_t origin[CHANGE_LANES_MAX];
    static const double lengths[] = {0, 0.5, 0.99, 0.999, 1, 1.001, 2, 8};
    uint64_t seed = 5;
    double worst = 0; /* where rounding is most of the sensitivity */

    (void)state;
    for (unsigned trial = 0; trial < TRIALS; trial++) {
        uint32_t blocks = (uint32_t)pow(PRIVACY_BLOCKS_MAX + 1, uniform(&seed));
        uint32_t masked = (uint32_t)pow(CHANGE_LANES_NORM + 1, uniform(&seed));
        const struct change_lanes lanes = {
            .clip = blocks * UNIT,
            .bound = trial % 3 == 0 ? blocks * UNIT : masked,
            .norm = UINT32_MAX,
            .count = (uint32_t)pow(CHANGE_LANES_MAX + 1, uniform(&seed)),
            .has_blocks = true};
        uint32_t limit =
            change_lanes_sensitivity(lanes.bound, lanes.count, blocks);
        int32_t sums[2][CHANGE_LANES_MAX];
        double part;

        make_neighbours(&lanes, lengths[trial % 8], &seed, sums);
        for (unsigned i = 0; i < 2; i++) {
            assert_int_equal(change_lanes_draw(&lanes, sums[i], sums[i], NULL),
                             QRES_OK);
            assert_true(distance(sums[i], origin, lanes.count) <= lanes.bound);
        }
        part = distance(sums[0], sums[1], lanes.count) / limit;
        if (part > 1) {
            fail_msg("trial %u of seed 5: %g times the sensitivity", trial,
                     part);
        }
        worst = limit > 2.0 * lanes.bound / blocks ? fmax(worst, part) : worst;
    }
    assert_true(worst > 0.9); /* otherwise the inputs miss the worst case */
}

/* Epsilon 1 at delta 1e-6 requires noise of 4.53 times the sensitivity. */
static void
the_noise_covers_the_sensitivity_and_matches_the_plan(void **state) {
    (void)state;
    for (uint32_t blocks = 1; blocks <= PRIVACY_BLOCKS_MAX; blocks *= 10) {
        struct privacy_fleet fleet = {
            .terms = {.epsilon = 1, .dimension = 60, .blocks = blocks},
            .nodes = 16,
            .group = 16,
            .is_training = true};
        struct privacy_price price;
        struct noise_rules rules;
        struct privacy_plan plan;
        double deviation;

        privacy_complete_training(&fleet);
        assert_int_equal(privacy_price(&price, &fleet.terms), QRES_OK);
        assert_true(
            sqrt((double)price.release.variance) >=
            4.53 * change_lanes_sensitivity(price.release.bound, 60, blocks));
        assert_true(change_lanes_alone(&price, 1, 60).has_blocks);
        assert_int_equal(change_lanes_rules(&rules, &fleet.terms, 16), QRES_OK);
        deviation = sqrt((double)rules.variance);
        assert_true(deviation >=
                    4.53 * change_lanes_sensitivity(rules.bound, 60, blocks));
        assert_true(change_lanes_of(&rules, 1, 60, 16).has_blocks);
        assert_int_equal(privacy_plan(&plan, &fleet), QRES_OK);
        assert_true(
            fabs(deviation * blocks / rules.bound / plan.deviation - 1) < 0.06);
        assert_in_range(privacy_member_budget(&fleet.terms, 6),
                        0.0243 * 6 * blocks * blocks, 3 * blocks * blocks);
        rules.variance--;
        assert_false(noise_rules_are_valid(&rules));
    }
}

static void refuses_swarms_outside_the_proof(void **state) {
    const struct qres_training valid = {.weights = 60,
                                        .coefficients = 60,
                                        .gain = 256,
                                        .fraction_bits = 16,
                                        .norm = 50 * UNIT};
    struct qres_training invalid[] = {valid, valid, valid, valid};
    struct fault fault = {0};

    (void)state;
    invalid[0].weights++;
    invalid[1].gain++;
    invalid[2].fraction_bits--;
    invalid[3].norm--;
    assert_int_equal(privacy_blocks_check(50, &valid, &fault), QRES_OK);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(privacy_blocks_check(50, &invalid[i], &fault),
                         QRES_E_RANGE);
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, matches_the_example_of_the_spec);
    ROWS_TEST(&rows, no_block_exceeds_the_sensitivity);
    ROWS_TEST(&rows, the_noise_covers_the_sensitivity_and_matches_the_plan);
    ROWS_TEST(&rows, refuses_swarms_outside_the_proof);
    return rows_run("host_privacy_blocks", &rows);
}
