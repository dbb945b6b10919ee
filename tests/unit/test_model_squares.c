/*
 * test_model_squares.c: fits and scales against those of release 0.5.
 *
 * Tests: module model. Spec: spec/arithmetic.md 5.9. That release worked one
 * sample at a time, and gave the digests below.
 */
#include "qres/model.h"
#include "rows.h"

#define COUNT_MAX 700

static uint64_t seed;

static int64_t draw_bits(unsigned bits) {
    return qres_asr64(qres_int64(random_u64(&seed)), 64 - bits);
}

static uint64_t fold(uint64_t digest, int64_t value) {
    return (digest ^ digest >> 29) * 0x9e3779b97f4a7c15u + (uint64_t)value;
}

/* Noise of every size, with stretches at the limits of 16 bits. */
static void fits_keep_their_coefficients(void **state) {
    static int16_t signals[4 * COUNT_MAX];
    static struct qres_squares squares;
    uint64_t digest = 0;

    (void)state;
    seed = 1;
    for (unsigned turn = 0; turn < 1000; turn++) {
        const struct qres_squares_input input = {
            .own = signals,
            .references = signals + COUNT_MAX,
            .count = 1 + turn * 13 % COUNT_MAX};
        struct qres_fixed_plan plan = {.lags = (uint8_t)(1 + turn % 9),
                                       .references = turn % 4,
                                       .before = turn % 5 != 0,
                                       .period = turn % 7 < 3 ? 0 : 70};

        for (size_t i = 0; i < 4 * COUNT_MAX; i++) {
            signals[i] = (int16_t)(i % 400 >= turn % 11 * 8
                                       ? draw_bits(1 + turn % 17 % 16)
                                   : turn % 2 ? INT16_MIN
                                              : INT16_MAX);
        }
        qres_fixed_plan_fit(&plan, &input, &squares);
        for (unsigned j = 0; j < qres_fixed_plan_count(&plan); j++) {
            digest = fold(fold(digest, plan.fraction), plan.coefficients[j]);
        }
    }
    assert_int_equal(digest, 0x482523791e216c55u);
}

static void scales_keep_their_values(void **state) {
    int64_t samples[71];
    uint64_t digest = 0;

    (void)state;
    seed = 1;
    for (unsigned turn = 0; turn < 5000; turn++) {
        for (size_t i = 0; i < 71; i++) {
            samples[i] = i == turn % 201 ? INT64_MIN : draw_bits(1 + turn % 64);
        }
        digest = fold(digest, qres_model_scale(samples, turn % 71));
    }
    assert_int_equal(digest, 0x95720118dd71cc83u);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, fits_keep_their_coefficients);
    ROWS_TEST(&rows, scales_keep_their_values);
    return rows_run("model squares", &rows);
}
