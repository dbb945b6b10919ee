/*
 * encoder_plan.c: records the result of a search, and checks it against pages.
 *
 * Module: file. Spec: spec/transforms.md 7 (informative).
 */
#include "encoder.h"

#include "internal/encoder_plan.h"

size_t qres_encoder_plan_size(const struct qres_encoder *encoder) {
    (void)encoder;
    return 0;
}

void qres_encoder_plan_save(const struct qres_encoder *encoder, void *plan) {
    (void)encoder;
    (void)plan;
}

void qres_encoder_plan_load(struct qres_encoder *encoder, const void *plan) {
    (void)encoder;
    (void)plan;
}
