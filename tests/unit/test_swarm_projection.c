/*
 * test_swarm_projection.c: the projection against the reference implementation
 * and the processor's floating-point arithmetic.
 *
 * Tests: module swarm. Spec: spec/projection.md.
 */
#include "rows.h"

#include <float.h>
#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/projection.h"

enum { COUNT_MAX = 70, LINE_SIZE = 16 * COUNT_MAX + 32 };

static struct qres_training policy_of(uint32_t weights, uint16_t coefficients) {
    return (struct qres_training){.seed = {7, [8] = 9},
                                  .weights = weights,
                                  .coefficients = coefficients,
                                  .projection = QRES_PROJECTION_FIXED,
                                  .fraction_bits = 20,
                                  .gain = 256};
}

/* Converts little-endian elements in hexadecimal to the processor's order. */
static char *parse_hex(char *text, size_t width, uint8_t *out) {
    const uint16_t one = 1;
    size_t mask = *(const uint8_t *)&one == 1 ? 0 : width - 1;

    for (size_t i = 0; *text > ' '; i++, text += 2) {
        const char pair[] = {text[0], text[1], 0};

        out[i ^ mask] = (uint8_t)strtoul(pair, NULL, 16);
    }
    return text;
}

/* Returns the text after the next keyword, or "" at the end of the file. */
static char *next_line(FILE *file) {
    static char line[LINE_SIZE];

    while (fgets(line, sizeof line, file) != NULL) {
        if (line[0] >= 'a') {
            return strchr(line, ' ') + 1;
        }
    }
    memset(line, 0, sizeof line);
    return line;
}

/* Processes the span backwards, in pieces of 1, 2, 3... weights. */
static void check_example(FILE *file, const struct qres_training *training,
                          struct qres_weight_span span, size_t width) {
    uint8_t weights[8 * COUNT_MAX] = {0};
    uint8_t base[8 * COUNT_MAX] = {0};
    uint8_t trained[8 * COUNT_MAX] = {0};
    int32_t values[COUNT_MAX] = {0};
    int32_t expected[COUNT_MAX] = {0};
    int64_t sums[COUNT_MAX] = {0};
    struct qres_weight_span piece = span;

    parse_hex(next_line(file), width, weights);
    parse_hex(next_line(file), 4, (uint8_t *)values);
    parse_hex(next_line(file), width, base);
    parse_hex(next_line(file), width, trained);
    parse_hex(next_line(file), 4, (uint8_t *)expected);
    for (uint32_t at = span.count, size = 1; at != 0; size++) {
        piece.count = size < at ? size : at;
        at -= piece.count;
        piece.first = span.first + at;
        assert_int_equal(qres_projection_rebuild(training, &piece,
                                                 weights + at * width, values,
                                                 weights + at * width),
                         QRES_OK);
        assert_int_equal(qres_projection_add(training, &piece,
                                             base + at * width,
                                             trained + at * width, sums),
                         QRES_OK);
    }
    assert_memory_equal(weights, base, sizeof base);
    assert_int_equal(qres_projection_finish(training, sums, values), QRES_OK);
    assert_memory_equal(values, expected, sizeof expected);
}

static void reference_is_reproduced(void **state) {
    static const char codes[] = "fdebhi";
    static const size_t widths[] = {4, 8, 2, 1, 2, 4};
    FILE *file = fopen("tests/golden/1.4/projection.txt", "r");
    unsigned examples = 0;

    (void)state;
    assert_non_null(file);
    for (char *text; *(text = next_line(file)) != 0; examples++) {
        struct qres_training training = policy_of(0, 0);
        struct qres_weight_span span;

        text = parse_hex(text, 1, training.seed);
        training.weights = (uint32_t)strtoul(text, &text, 10);
        training.coefficients = (uint16_t)strtoul(text, &text, 10);
        training.fraction_bits = (uint8_t)strtoul(text, &text, 10);
        training.gain = (uint32_t)strtoul(text, &text, 10);
        text = next_line(file);
        span.type = (uint8_t)(strchr(codes, *text) - codes);
        span.fraction_bits = (uint8_t)strtoul(text + 1, &text, 10);
        span.first = (uint32_t)strtoul(text, &text, 10);
        span.count = (uint32_t)strtoul(text, &text, 10);
        check_example(file, &training, span, widths[span.type]);
    }
    (void)fclose(file);
    assert_int_equal(examples, 24);
}

static uint32_t draw_below(uint64_t *seed, uint32_t limit) {
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(*seed >> 32) % limit;
}

/* Sums of a few powers of two provoke ties, carries and cancellation. */
static double draw_sparse(uint64_t *seed, int exponent, uint32_t spread) {
    double x = 0;

    for (uint32_t terms = draw_below(seed, 5); terms != 0; terms--) {
        double sign = draw_below(seed, 2) != 0 ? 1 : -1;

        x += ldexp(sign, exponent - (int)draw_below(seed, spread));
    }
    return x;
}

/* Weight 0 has the sign +1 under a seed of zeros. */
static void rounding_equals_the_processors(void **state) {
    const struct qres_weight_span wide = {0, 1, QRES_WEIGHT_F64, 0};
    const struct qres_weight_span narrow = {0, 1, QRES_WEIGHT_F32, 0};
    struct qres_training training = policy_of(1, 1);
    uint64_t seed = 1;

    (void)state;
    if (FLT_EVAL_METHOD != 0) {
        skip();
    }
    memset(training.seed, 0, sizeof training.seed);
    for (unsigned i = 0; i < 300000; i++) {
        double x = draw_sparse(&seed, 60 - (int)draw_below(&seed, 200), 56);
        double y = draw_sparse(&seed, 26, 80);
        int32_t z = (int32_t)draw_sparse(&seed, 28, 29);
        float single = (float)x;
        float single_sum = (float)((double)single + ldexp(z, -20));
        double sum = x + ldexp(z, -20);
        bool fits = fabs(y - x) <= 0x1p30;
        int64_t units = 0;

        assert_int_equal(qres_projection_add(&training, &wide, &x, &y, &units),
                         fits ? QRES_OK : QRES_E_RANGE);
        assert_true(!fits || units == llrint(ldexp(y - x, 32)));
        assert_int_equal(qres_projection_rebuild(&training, &wide, &x, &z, &x),
                         QRES_OK);
        assert_memory_equal(&x, &sum, sizeof x);
        assert_int_equal(
            qres_projection_rebuild(&training, &narrow, &single, &z, &single),
            QRES_OK);
        assert_memory_equal(&single, &single_sum, sizeof single);
    }
}

/* A layer whose rows have K weights is the worst case for a block structure. */
static void columns_spread_over_buckets_and_signs(void **state) {
    enum { K = 64, ROWS = 4096 };
    const struct qres_training training = policy_of(K * ROWS, K);
    static unsigned counts[K][2 * K + 1];
    int32_t labels[K];

    (void)state;
    for (int32_t k = 0; k < K; k++) {
        labels[k] = k + 1;
    }
    for (uint32_t row = 0; row < ROWS; row++) {
        const struct qres_weight_span span = {row * K, K, QRES_WEIGHT_I32, 20};
        int32_t weights[K] = {0};
        uint64_t buckets = 0;

        assert_int_equal(
            qres_projection_rebuild(&training, &span, weights, labels, weights),
            QRES_OK);
        for (size_t column = 0; column < K; column++) {
            counts[column][K + weights[column]]++;
            buckets |= (uint64_t)1 << (abs(weights[column]) - 1);
        }
        assert_int_equal(buckets, UINT64_MAX);
    }
    for (size_t column = 0; column < K; column++) {
        unsigned squares = 0;

        for (size_t cell = 0; cell <= 2 * K; cell++) {
            squares += counts[column][cell] * counts[column][cell];
        }
        /* Chi-squared with 127 degrees of freedom, within four deviations. */
        assert_in_range(squares * 2 * K / ROWS - ROWS, 63, 191);
    }
}

static void invalid_arguments_are_refused(void **state) {
    static const struct qres_weight_span spans[] = {
        {0, 5, 0, 0},
        {5, 0, 0, 0},
        {2, UINT32_MAX, 0, 0},
        {0, 1, QRES_WEIGHT_I32 + 1, 0},
        {0, 1, QRES_WEIGHT_I8, 32}};
    struct qres_training training = policy_of(4, 2);
    float weights[4] = {0};
    int32_t values[2] = {0};
    int64_t sums[2] = {0};

    (void)state;
    for (size_t i = 0; i < sizeof spans / sizeof spans[0]; i++) {
        assert_int_equal(qres_projection_rebuild(&training, &spans[i], weights,
                                                 values, weights),
                         QRES_E_ARG);
        assert_int_equal(
            qres_projection_add(&training, &spans[i], weights, weights, sums),
            QRES_E_ARG);
    }
    training.projection = QRES_PROJECTION_NONE;
    assert_int_equal(qres_projection_finish(&training, sums, values),
                     QRES_E_ARG);
}

static void diverged_weights_are_refused(void **state) {
    static const double pairs[][2] = {{NAN, 0},
                                      {0, NAN},
                                      {INFINITY, INFINITY},
                                      {-DBL_MAX, DBL_MAX},
                                      {0, 0x1.000001p29}};
    const struct qres_weight_span span = {0, 1, QRES_WEIGHT_F64, 0};
    struct qres_training training = policy_of(2, 1);
    int64_t sum = 0;
    int32_t value = 0;
    double weight = INFINITY;

    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        assert_int_equal(qres_projection_add(&training, &span, &pairs[i][0],
                                             &pairs[i][1], &sum),
                         QRES_E_RANGE);
    }
    assert_int_equal(
        qres_projection_rebuild(&training, &span, &weight, &value, &weight),
        QRES_E_RANGE);
    sum = (int64_t)INT32_MAX * 8192 + 4095;
    assert_int_equal(qres_projection_finish(&training, &sum, &value), QRES_OK);
    assert_int_equal(value, INT32_MAX);
    sum++;
    assert_int_equal(qres_projection_finish(&training, &sum, &value),
                     QRES_E_RANGE);
    sum = INT64_MIN;
    training.gain = UINT32_MAX;
    assert_int_equal(qres_projection_finish(&training, &sum, &value),
                     QRES_E_RANGE);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, reference_is_reproduced);
    ROWS_TEST(&rows, rounding_equals_the_processors);
    ROWS_TEST(&rows, columns_spread_over_buckets_and_signs);
    ROWS_TEST(&rows, invalid_arguments_are_refused);
    ROWS_TEST(&rows, diverged_weights_are_refused);
    return rows_run("projection", &rows);
}
