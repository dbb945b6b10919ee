/*
 * internal/predictor_choice.h: encodes lanes by a known predictor.
 *
 * Module: lanes. Spec: spec/transforms.md 7 (informative).
 */
#ifndef QRES_INTERNAL_PREDICTOR_CHOICE_H
#define QRES_INTERNAL_PREDICTOR_CHOICE_H

#include "qres/lanes.h"

struct predictor_choice {
    uint8_t is_known; /* 0: the predictors are compared */
    uint8_t predictor;
    uint8_t rate;
    uint8_t has_favourites;
};

/* Like qres_lanes_encode_brief. Uses `choice` if it is known and applies, and
 * sets it. Weights and tables are always fitted to these values. */
QRES_MUST_CHECK int qres_lanes_encode_chosen(const struct qres_lanes_run *run,
                                             const int64_t *values, void *work,
                                             struct predictor_choice *choice,
                                             struct qres_bit_writer *bits);

#endif
