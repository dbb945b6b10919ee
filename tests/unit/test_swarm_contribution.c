/*
 * test_swarm_contribution.c: the weights and the combined loss of a step.
 *
 * Tests: module swarm. Spec: spec/change.md 5; spec/reference/contribution.py
 * writes the expected values.
 */
#include "example.h"

#include "../../core/swarm/contribution.h"

static size_t read_words(const struct example *example, const char *key,
                         uint32_t *words) {
    int64_t values[QRES_TRAINING_MEMBERS_MAX];
    size_t count =
        example_integers(example, key, values, QRES_TRAINING_MEMBERS_MAX);

    for (size_t i = 0; i < count; i++) {
        words[i] = (uint32_t)values[i];
    }
    return count;
}

static void results_match_the_reference(void **state) {
    static struct examples examples;
    static uint32_t weights[QRES_TRAINING_MEMBERS_MAX];
    static uint32_t losses[QRES_TRAINING_MEMBERS_MAX];
    static uint32_t expected[QRES_TRAINING_MEMBERS_MAX];

    (void)state;
    examples_load(&examples, "tests/golden/1.4/contribution.txt");
    assert_int_equal(examples.count, 9);
    for (size_t i = 0; i < examples.count; i++) {
        const struct example *example = &examples.list[i];
        size_t count = read_words(example, "examples", weights);

        qres_contribution_weigh(weights, count);
        assert_int_equal(read_words(example, "weights", expected), count);
        assert_memory_equal(weights, expected, count * sizeof *weights);
        assert_int_equal(read_words(example, "losses", losses), count);
        assert_int_equal(read_words(example, "mean", expected), 1);
        assert_int_equal(qres_loss_mean(losses, weights, count), expected[0]);
        assert_int_equal(read_words(example, "median", expected), 1);
        assert_int_equal(qres_loss_median(losses, count), expected[0]);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(results_match_the_reference)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
