/*
 * exact_projection.c: projection and reconstruction in binary64.
 *
 * Module: swarm/member. Spec: spec/projection.md.
 *
 * Each operation is rounded once, and sums follow the order of the weights, so
 * the results equal those of the Python package.
 */
#include <float.h>
#include <math.h>
#include <stdlib.h>

#include "fault.h"
#include "model_array.h"

/* The buckets of consecutive weights. */
struct bucket_run {
    uint32_t count;
    uint32_t buckets[MODEL_CHUNK_COUNT];
    bool is_negated[MODEL_CHUNK_COUNT];
};

int exact_projection_open(struct exact_projection *projection,
                          const struct qres_training *training) {
    const uint32_t count = qres_training_coefficients(training);

    projection->training = training;
    projection->labels = malloc(count * sizeof *projection->labels);
    for (uint32_t k = 0; projection->labels != NULL && k < count; k++) {
        projection->labels[k] = (int32_t)k + 1;
    }
    return projection->labels == NULL ? QRES_E_MEMORY : QRES_OK;
}

/* Rebuilding zeros from the labels reveals each weight's bucket and sign. */
static int locate_buckets(const struct exact_projection *projection,
                          uint32_t first, uint32_t left,
                          struct bucket_run *run) {
    const struct qres_weight_span span = {
        .first = first,
        .count = left < MODEL_CHUNK_COUNT ? left : MODEL_CHUNK_COUNT,
        .type = QRES_WEIGHT_I32,
        .fraction_bits = projection->training->fraction_bits};
    int32_t labels[MODEL_CHUNK_COUNT] = {0};

    RETURN_IF_ERROR(qres_projection_rebuild(projection->training, &span, labels,
                                            projection->labels, labels));
    run->count = span.count;
    for (uint32_t i = 0; i < span.count; i++) {
        run->buckets[i] = (uint32_t)abs(labels[i]) - 1;
        run->is_negated[i] = labels[i] < 0;
    }
    return QRES_OK;
}

static double find_weight_change(const struct model_array *const arrays[3],
                                 uint32_t index) {
    double base = model_array_get(arrays[1], index);
    double trained = model_array_get(arrays[2], index);

    return model_array_is_averaged(arrays[0])
               ? batch_statistic_change(arrays[0]->role,
                                        model_array_get(arrays[0], index), base,
                                        trained)
               : trained - base;
}

int exact_projection_add(const struct exact_projection *projection,
                         const struct model_array *const arrays[3],
                         double *sums) {
    const struct qres_weight_span *span = &arrays[0]->span;
    struct bucket_run run;

    for (uint32_t at = 0; at < span->count; at += run.count) {
        RETURN_IF_ERROR(locate_buckets(projection, span->first + at,
                                       span->count - at, &run));
        for (uint32_t i = 0; i < run.count; i++) {
            double change = find_weight_change(arrays, at + i);

            sums[run.buckets[i]] += run.is_negated[i] ? -change : change;
        }
    }
    return QRES_OK;
}

int exact_projection_finish(const struct exact_projection *projection,
                            double *sums) {
    const struct qres_training *training = projection->training;
    const uint32_t count = qres_training_coefficients(training);
    const uint32_t blocks = training->weights / count;
    const uint32_t extra = training->weights % count;
    struct bucket_run last = {0};

    /* The incomplete last block adds one weight to `extra` adjacent buckets. */
    if (extra != 0) {
        RETURN_IF_ERROR(
            locate_buckets(projection, training->weights - extra, 1, &last));
    }
    for (uint32_t i = 0; i < count; i++) {
        double *sum = &sums[(last.buckets[0] + i) % count];

        *sum /= blocks + (i < extra);
        *sum *= training->gain / 256.0;
        if (!isfinite(*sum)) {
            return QRES_E_RANGE;
        }
    }
    return QRES_OK;
}

int exact_projection_rebuild(const struct exact_projection *projection,
                             const struct model_array *initial,
                             const double *coefficients,
                             struct model_array *array) {
    const struct qres_weight_span *span = &initial->span;
    struct bucket_run run;

    for (uint32_t at = 0; at < span->count; at += run.count) {
        RETURN_IF_ERROR(locate_buckets(projection, span->first + at,
                                       span->count - at, &run));
        for (uint32_t i = 0; i < run.count; i++) {
            double start = model_array_get(initial, at + i);
            double size = coefficients[run.buckets[i]];
            double offset = size == 0 ? 0 : run.is_negated[i] ? -size : size;

            model_array_set(
                array, at + i,
                model_array_is_averaged(initial)
                    ? batch_statistic_rebuild(initial->role, start, offset)
                    : fmax(-DBL_MAX, fmin(start + offset, DBL_MAX)));
        }
    }
    return QRES_OK;
}
