/*
 * learned_step.c: a step that anyone can take again who has the samples.
 *
 * Module: swarm/proof. Spec: spec/proof.md 10.
 */
#include "learned_step.h"

#include "qres/hash.h"
#include "qres/neuron.h"

int learned_step_take(const struct learned_step *step, int32_t *values) {
    struct qres_model model;

    if (step->count < 2) {
        return QRES_E_RANGE;
    }
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        if (step->parent[i] < -QRES_WEIGHT_MAX ||
            step->parent[i] >= QRES_WEIGHT_MAX) {
            return QRES_E_RANGE;
        }
    }
    qres_model_init(&model, step->samples[0],
                    qres_model_scale(step->samples, step->count));
    qres_weights_install(&model, step->parent);
    for (size_t i = 1; i < step->count; i++) {
        qres_model_learn(&model, step->samples[i]);
    }
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        values[i] = model.neuron.weights[i] - step->parent[i];
    }
    return QRES_OK;
}

struct scalar learned_step_blinding(const struct learned_step *step,
                                    const uint8_t nonce[32]) {
    static const char purpose[] = "qres/1/learned";
    struct qres_blake3 hash;
    struct scalar blinding;
    uint8_t bytes[WIDE_SIZE];

    qres_blake3_init_derive(&hash, purpose, sizeof purpose - 1);
    qres_blake3_push(&hash, nonce, 32);
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        qres_store32(bytes, (uint32_t)step->parent[i]);
        qres_blake3_push(&hash, bytes, 4);
    }
    for (size_t i = 0; i < step->count; i++) {
        qres_store64(bytes, (uint64_t)step->samples[i]);
        qres_blake3_push(&hash, bytes, 8);
    }
    qres_blake3_pull(&hash, 0, bytes, sizeof bytes);
    blinding = scalar_wide(bytes);
    ristretto_wipe(&hash, sizeof hash);
    ristretto_wipe(bytes, sizeof bytes);
    return blinding;
}
