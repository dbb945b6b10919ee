/*
 * test_swarm_change.c: quantisation, validity and aggregation of changes.
 *
 * Tests: module swarm. Spec: spec/change.md; spec/reference/change.py writes
 * the expected values.
 */
#include "example.h"

#include <string.h>

#include "qres/change.h"

enum {
    COUNT_MAX = 70,
    ROW_SIZE = QRES_CHANGE_SIZE(COUNT_MAX, 8),
    VALUES_MAX = 1024
};

static uint8_t encoded[QRES_TRAINING_MEMBERS_MAX][ROW_SIZE];

static const uint8_t *get_row(const void *context, size_t member) {
    (void)context;
    return encoded[member];
}

static int aggregate(const struct qres_training *training, size_t count,
                     const uint8_t *previous, uint8_t *delta) {
    int32_t *work =
        test_malloc((training->coefficients + 2 * count) * sizeof *work);
    const struct qres_changes changes = {get_row, NULL, count, work};
    int result = qres_change_aggregate(training, &changes, previous, delta);

    test_free(work);
    return result;
}

static int32_t value_at(const struct qres_training *training, size_t index) {
    return qres_change_value(encoded[0], training->coefficients,
                             training->change_bits, index);
}

/* Fills `encoded` in reverse order, and returns the number of members. */
static size_t encode_example(const struct example *example,
                             struct qres_training training) {
    static int64_t values[VALUES_MAX];
    static int64_t norms[VALUES_MAX];
    static uint8_t expected[VALUES_MAX];
    size_t count = training.coefficients;
    size_t size = QRES_CHANGE_SIZE(count, training.change_bits);
    size_t members = example_integers(example, "norms", norms, VALUES_MAX);

    assert_int_equal(example_integers(example, "changes", values, VALUES_MAX),
                     members * count);
    assert_int_equal(example_bytes(example, "encoded", expected, VALUES_MAX),
                     members * size);
    for (size_t i = 0; i < members; i++) {
        uint8_t *row = encoded[members - 1 - i];
        int32_t change[COUNT_MAX] = {0};

        for (size_t k = 0; k < count; k++) {
            change[k] = (int32_t)values[i * count + k];
        }
        training.norm = INT32_MAX;
        assert_int_equal(qres_change_encode(&training, change, i, row), 0);
        assert_memory_equal(row, expected + i * size, size);
        training.norm = (uint32_t)norms[i];
        assert_true(qres_change_is_valid(&training, row));
        training.norm--;
        assert_false(qres_change_is_valid(&training, row));
    }
    return members;
}

static void check_example(const struct example *example) {
    struct qres_training training = {.faults = 2};
    int64_t numbers[COUNT_MAX];
    int32_t model[COUNT_MAX] = {0};
    uint8_t previous[ROW_SIZE];
    uint8_t expected[ROW_SIZE];
    uint8_t delta[ROW_SIZE];
    size_t size = example_bytes(example, "delta", expected, ROW_SIZE);

    assert_int_equal(example_integers(example, "policy", numbers, 5), 5);
    training.coefficients = (uint16_t)numbers[0];
    training.change_bits = (uint8_t)numbers[1];
    training.rule = (uint8_t)numbers[2];
    training.momentum = (uint8_t)numbers[3];
    training.is_masked = (uint8_t)numbers[4];
    assert_int_equal(example_bytes(example, "previous", previous, ROW_SIZE),
                     size);
    assert_int_equal(aggregate(&training, encode_example(example, training),
                               previous, delta),
                     0);
    assert_memory_equal(delta, expected, size);
    qres_change_apply(&training, delta, model);
    assert_int_equal(example_integers(example, "applied", numbers, COUNT_MAX),
                     training.coefficients);
    for (size_t k = 0; k < training.coefficients; k++) {
        assert_int_equal(model[k], numbers[k]);
    }
}

static void reference_is_reproduced(void **state) {
    static struct examples examples;

    (void)state;
    examples_load(&examples, "tests/golden/1.4/change.txt");
    assert_int_equal(examples.count, 8);
    for (size_t i = 0; i < examples.count; i++) {
        check_example(&examples.list[i]);
    }
}

static struct qres_training draw_format(uint64_t *seed) {
    uint64_t draw = random_u64(seed) >> 8;
    const struct qres_training training = {
        .coefficients = (uint16_t)(1 + draw % COUNT_MAX),
        .change_bits = (uint8_t)(2 + (draw >> 16) % 7),
        .is_masked = (uint8_t)(draw >> 40 & 1)};

    return training;
}

static void change_at_the_norm_limit_is_valid(void **state) {
    uint64_t seed = 1;

    (void)state;
    for (unsigned trial = 0; trial < 20000 / THINNED; trial++) {
        struct qres_training training = draw_format(&seed);
        int32_t change[COUNT_MAX] = {0};
        uint64_t squares = 0;

        for (size_t k = 0; k < training.coefficients; k++) {
            change[k] = qres_asr32(qres_int32((uint32_t)random_wide(&seed)),
                                   4 + trial % 28) |
                        (k == 0);
            squares += (uint64_t)((int64_t)change[k] * change[k]);
        }
        training.norm = qres_square_root64(squares - 1);
        encoded[0][0] = 255;
        assert_int_equal(
            qres_change_encode(&training, change, trial, encoded[0]),
            QRES_E_RANGE);
        assert_int_equal(encoded[0][0], 255);
        training.norm++;
        assert_int_equal(
            qres_change_encode(&training, change, trial, encoded[0]), 0);
        assert_true(qres_change_is_valid(&training, encoded[0]));
    }
}

static double decoded_squares(const struct qres_training *training) {
    double squares = 0;

    for (size_t k = 0; k < training->coefficients; k++) {
        squares += (double)value_at(training, k) * value_at(training, k);
    }
    return squares;
}

/* Hill climbing towards the longest valid encoding. */
static void valid_encoding_has_a_bounded_norm(void **state) {
    uint64_t seed = 2;

    (void)state;
    for (unsigned trial = 0; trial < 140 / THINNED; trial++) {
        struct qres_training training = draw_format(&seed);
        size_t size =
            QRES_CHANGE_SIZE(training.coefficients, training.change_bits);
        double limit = 1 + 6.364 / ((1 << (training.change_bits - 1)) - 1);
        double best = 0;

        training.norm = (uint32_t)INT32_MAX >> trial % 20;
        limit *= training.norm;
        memset(encoded[0], 0, ROW_SIZE);
        for (unsigned i = 0; i < 3000; i++) {
            uint8_t *byte = &encoded[0][random_u64(&seed) % size];
            uint8_t before = *byte;

            *byte = (uint8_t)(random_u64(&seed) >> 56);
            if (qres_change_is_valid(&training, encoded[0]) &&
                decoded_squares(&training) >= best) {
                best = decoded_squares(&training);
            } else {
                *byte = before;
            }
        }
        assert_true(best > 0 && best <= limit * limit);
    }
}

/* The standard error of each mean is below 4. */
static void stochastic_rounding_is_unbiased(void **state) {
    const struct qres_training training = {
        .norm = 2000, .coefficients = 4, .change_bits = 2};
    const int32_t change[] = {1000, -300, 40, -777};
    int64_t errors[4] = {0};

    (void)state;
    for (unsigned seed = 0; seed < 20000; seed++) {
        assert_int_equal(
            qres_change_encode(&training, change, seed, encoded[0]), 0);
        for (size_t k = 0; k < 4; k++) {
            errors[k] += value_at(&training, k) - change[k];
        }
    }
    for (size_t k = 0; k < 4; k++) {
        assert_in_range(qres_abs64(errors[k]) / 20000, 0, 12);
    }
}

static void stray_bits_are_invalid(void **state) {
    const struct qres_training training = {
        .norm = 1000, .coefficients = 1, .change_bits = 4};
    const uint8_t cases[][2] = {{1, 0x01}, {1, 0x11}, {0, 0x01}};

    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(qres_change_is_valid(&training, cases[i]), i == 0);
    }
}

static void extreme_values_saturate(void **state) {
    const struct qres_training training = {.norm = INT32_MAX,
                                           .coefficients = 2,
                                           .change_bits = 2,
                                           .momentum = 255};
    const uint8_t previous[] = {255, 0x7f, 0x80};
    const int32_t change[] = {INT32_MAX, 0};
    int32_t model[] = {5, INT32_MIN + 5};
    uint8_t delta[3];

    (void)state;
    assert_int_equal(qres_change_encode(&training, change, 0, encoded[0]), 0);
    assert_true(qres_change_is_valid(&training, encoded[0]));
    assert_int_equal(value_at(&training, 0), INT32_MAX);
    assert_int_equal(aggregate(&training, 1, previous, delta), 0);
    qres_change_apply(&training, delta, model);
    assert_true(model[0] == INT32_MAX && model[1] == INT32_MIN);
}

static void masked_change_needs_confirmation(void **state) {
    const struct qres_training training = {.norm = 1000,
                                           .coefficients = 1,
                                           .change_bits = 8,
                                           .faults = 2,
                                           .is_masked = 1};
    const int32_t changes[] = {900, 7, 900, 7, 7};
    uint8_t delta[2];

    (void)state;
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(
            qres_change_encode(&training, &changes[i], i, encoded[i]), 0);
    }
    assert_int_equal(aggregate(&training, 4, NULL, delta), QRES_E_STATE);
    assert_int_equal(aggregate(&training, 5, NULL, delta), 0);
    assert_int_equal(qres_change_value(delta, 1, 8, 0), 7);
}

static void precise_changes_keep_small_values(void **state) {
    const struct qres_training training = {.norm = INT32_MAX,
                                           .coefficients = 3,
                                           .change_bits = QRES_PRECISE_BITS,
                                           .rule = QRES_RULE_MEAN};
    const int32_t changes[2][3] = {{0x7fffff, -3, 65536}, {1, -1, 65536}};
    const uint8_t expected[] = {1, 0, 0, 0x40, 0xfe, 0xff, 0xff, 0, 0, 1};
    const uint8_t extreme[] = {255, 0, 0, 0x80, 0xff, 0xff, 0x7f, 0, 0, 0};
    uint8_t delta[QRES_CHANGE_SIZE(3, QRES_PRECISE_BITS)];
    int32_t model[3] = {0};

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(
            qres_change_encode(&training, changes[i], i, encoded[i]), 0);
        assert_true(qres_change_is_valid(&training, encoded[i]));
    }
    assert_int_equal(aggregate(&training, 2, NULL, delta), 0);
    assert_memory_equal(delta, expected, sizeof delta);
    assert_false(qres_change_is_valid(&training, extreme));
    qres_change_apply(&training, extreme, model);
    assert_true(model[0] == INT32_MIN && model[1] == INT32_MAX);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, reference_is_reproduced);
    ROWS_TEST(&rows, change_at_the_norm_limit_is_valid);
    ROWS_TEST(&rows, valid_encoding_has_a_bounded_norm);
    ROWS_TEST(&rows, stochastic_rounding_is_unbiased);
    ROWS_TEST(&rows, stray_bits_are_invalid);
    ROWS_TEST(&rows, extreme_values_saturate);
    ROWS_TEST(&rows, masked_change_needs_confirmation);
    ROWS_TEST(&rows, precise_changes_keep_small_values);
    return rows_run("change", &rows);
}
