/*
 * test_autoencoder.c: a trained bottleneck gives near what it was given.
 *
 * Tests: room host/analysis/training. Spec: spec/gene.md 10.
 */
#include <string.h>

#include "analysis_training_private.h"
#include "qres/summary.h"
#include "rows.h"

#define INPUTS 12
#define COUNT  300

/* 12 numbers that hang on 3, and noise of 1 %. */
static void draw(int32_t vectors[COUNT][INPUTS]) {
    uint64_t random = 3;

    for (unsigned row = 0; row < COUNT; row++) {
        int32_t cause[3];

        for (unsigned i = 0; i < 3; i++) {
            cause[i] = (int32_t)(random_u64(&random) >> 48) - 32768;
        }
        for (unsigned i = 0; i < INPUTS; i++) {
            vectors[row][i] = 1000 * (int32_t)i +
                              cause[i % 3] * (int32_t)(1 + i / 3) +
                              cause[(i + 1) % 3] / 2 +
                              (int32_t)(random_u64(&random) >> 55) - 256;
        }
    }
}

static void held_vectors_come_near(void **state) {
    static int32_t vectors[COUNT][INPUTS];
    const struct qres_autoencoder_config config = {
        .inputs = INPUTS, .codes = 4, .passes = 150, .seed = 2};
    uint8_t body[QRES_BOTTLENECK_BODY_MAX];
    struct qres_bottleneck own;
    size_t size = 0;
    double error = 0;

    (void)state;
    draw(vectors);
    assert_int_equal(
        qres_autoencoder_train(&config, vectors[0], 200, body, &size), QRES_OK);
    assert_int_equal(qres_bottleneck_open(&own, body, size), QRES_OK);
    assert_int_equal(qres_bottleneck_size(&own), 6);
    for (unsigned row = 200; row < COUNT; row++) {
        uint8_t coded[64];
        int32_t back[INPUTS];
        size_t written;

        assert_int_equal(qres_bottleneck_pack(&own, vectors[row], 0, coded,
                                              sizeof coded, &written),
                         QRES_OK);
        assert_int_equal(qres_bottleneck_unpack(&own, coded, written, back),
                         QRES_OK);
        for (unsigned i = 0; i < INPUTS; i++) {
            double far = (double)back[i] - vectors[row][i];
            double deviation =
                qres_load32(body + QRES_BOTTLENECK_HEAD_SIZE + 9 * i + 4);

            error += far * far / deviation / deviation;
        }
    }
    assert_true(error / 100 / INPUTS < 0.04);
}

static void arguments_are_judged(void **state) {
    const int32_t vector[INPUTS] = {0};
    static const struct qres_autoencoder_config wrong[] = {
        {.inputs = 0},
        {.inputs = QRES_BOTTLENECK_INPUTS_MAX + 1},
        {.inputs = INPUTS, .hidden = QRES_BOTTLENECK_HIDDEN_MAX + 1},
        {.inputs = INPUTS, .codes = QRES_BOTTLENECK_CODES_MAX + 1},
        {.inputs = INPUTS, .bits = 1},
        {.inputs = INPUTS, .bits = 17},
    };
    const struct qres_autoencoder_config right = {.inputs = INPUTS};
    uint8_t body[QRES_BOTTLENECK_BODY_MAX];
    size_t size;

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(
            qres_autoencoder_train(&wrong[i], vector, 1, body, &size),
            QRES_E_ARG);
    }
    assert_int_equal(qres_autoencoder_train(&right, vector, 0, body, &size),
                     QRES_E_ARG);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, held_vectors_come_near);
    ROWS_TEST(&rows, arguments_are_judged);
    return rows_run("autoencoder", &rows);
}
