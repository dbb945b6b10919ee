/*
 * project_weights.c: the two conversions of a training step in firmware.
 *
 * The initial weights stay in flash. RAM holds one copy of the model and 16
 * bytes per coefficient. main() stands in for a swarm with a single member.
 */
#include <string.h>

#include "qres/projection.h"

enum { WEIGHTS = 4096, K = 64, PIECE = 32 };

static const float initial[WEIGHTS] = {0.5f, -0.25f};
static float weights[WEIGHTS];
static int32_t base[K]; /* a copy: the swarm may advance during training */

/* Before training: `global` comes from qres_committee_get_model(). */
static int load_model(const struct qres_training *training,
                      const int32_t global[K]) {
    const struct qres_weight_span all = {0, WEIGHTS, QRES_WEIGHT_F32, 0};

    memcpy(base, global, sizeof base);
    return qres_projection_rebuild(training, &all, initial, base, weights);
}

/* After training: `change` goes to qres_committee_submit(). */
static int project_model(const struct qres_training *training,
                         int32_t change[K]) {
    int64_t sums[K] = {0};

    for (uint32_t at = 0; at < WEIGHTS; at += PIECE) {
        const struct qres_weight_span span = {
            at, WEIGHTS - at < PIECE ? WEIGHTS - at : PIECE, QRES_WEIGHT_F32,
            0};
        float before[PIECE];
        int result = qres_projection_rebuild(training, &span, initial + at,
                                             base, before);

        if (result == QRES_OK) {
            result = qres_projection_add(training, &span, before, weights + at,
                                         sums);
        }
        if (result != QRES_OK) {
            return result;
        }
    }
    return qres_projection_finish(training, sums, change);
}

/* One gradient step towards a sum of 100. Returns the error before it. */
static float train(void) {
    float error = -100;

    for (size_t i = 0; i < WEIGHTS; i++) {
        error += weights[i];
    }
    for (size_t i = 0; i < WEIGHTS; i++) {
        weights[i] -= 0.5f * error / WEIGHTS;
    }
    return error;
}

int main(void) {
    /* A member obtains this from qres_training_read(). */
    const struct qres_training training = {.seed = {1, [8] = 2},
                                           .weights = WEIGHTS,
                                           .gain = 256 * WEIGHTS / K,
                                           .coefficients = K,
                                           .projection = QRES_PROJECTION_FIXED,
                                           .fraction_bits = 20};
    int32_t global[K] = {0};
    int32_t change[K];
    float error = 0;

    for (int step = 0; step < 30; step++) {
        if (load_model(&training, global) != QRES_OK) {
            return 1;
        }
        error = train();
        if (project_model(&training, change) != QRES_OK) {
            return 1;
        }
        for (size_t k = 0; k < K; k++) {
            global[k] += change[k];
        }
    }
    return error > -0.01f && error < 0.01f ? 0 : 1;
}
