/*
 * internal/encoder_plan.h: carries the result of a search to another encoder.
 *
 * Module: file. Spec: spec/transforms.md 7 (informative).
 *
 * A plan holds each column's transform, references, steps and page methods. It
 * is only a hint: any plan may be loaded into any encoder, and changes only the
 * compressed bytes. Columns that do not match it by position, name and type,
 * and pages that outgrow its estimates, are searched again.
 */
#ifndef QRES_INTERNAL_ENCODER_PLAN_H
#define QRES_INTERNAL_ENCODER_PLAN_H

#include "qres/file.h"

/* Returns the size of the current plan. 0: the encoder has not searched yet, or
 * its level has no plans. */
QRES_API size_t qres_encoder_plan_size(const struct qres_encoder *encoder);

/* Copies the plan to `plan` [qres_encoder_plan_size], which is aligned to 8
 * bytes. It covers the row groups that were encoded, so flush or finish first.
 * It is valid only within this process. */
QRES_API void qres_encoder_plan_save(const struct qres_encoder *encoder,
                                     void *plan);

/* Copies a saved plan into an encoder that has no rows yet. */
QRES_API void qres_encoder_plan_load(struct qres_encoder *encoder,
                                     const void *plan);

#endif
