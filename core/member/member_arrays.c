/*
 * member_arrays.c: converts between a model's arrays and its coefficients.
 *
 * Module: member. Spec: spec/projection.md.
 */
#include "member_private.h"

enum { MEMBER_CHUNK_COUNT = 16 }; /* weights that are rebuilt at a time */

static size_t member_weight_size(const struct qres_member_array *array) {
    return array->type == QRES_WEIGHT_F64   ? 8
           : array->type == QRES_WEIGHT_F32 ? 4
                                            : 2;
}

/* Returns more than UINT32_MAX for an invalid array. */
static uint64_t count_member_weights(const struct qres_member_array *array) {
    uint64_t count = 1;

    if (array->rank > sizeof array->shape / sizeof *array->shape ||
        array->type > QRES_WEIGHT_F16) {
        return UINT64_MAX;
    }
    for (unsigned i = 0; i < array->rank && count <= UINT32_MAX; i++) {
        count *= array->shape[i];
    }
    return count;
}

static int is_member_layout(const struct qres_member *member,
                            const struct qres_member_array *arrays,
                            size_t count) {
    uint64_t left = member->join.training.weights;

    for (size_t i = 0; i < count; i++) {
        uint64_t weights = count_member_weights(&arrays[i]);

        if (weights > left ||
            (weights != 0 && arrays[i].initial == arrays[i].weights)) {
            return 0;
        }
        left -= weights;
    }
    return left == 0 && member->base != NULL;
}

void qres_member_hash_arrays(const struct qres_member_array *arrays,
                             size_t count,
                             void (*update)(void *context, const uint8_t *bytes,
                                            size_t size),
                             void *context) {
    static const uint8_t prefix[] = "qres weights 1";
    const uint16_t one = 1;
    int is_little_endian = qres_load16((const uint8_t *)&one) == 1;

    update(context, prefix, sizeof prefix - 1);
    for (size_t i = 0; i < count; i++) {
        const uint8_t *in = arrays[i].initial;
        uint64_t weights = count_member_weights(&arrays[i]);
        size_t size = member_weight_size(&arrays[i]);
        uint8_t bytes[8] = {(uint8_t)size, arrays[i].rank};

        update(context, bytes, 2);
        if (weights > UINT32_MAX) {
            return; /* no swarm has this digest */
        }
        for (unsigned k = 0; k < arrays[i].rank; k++) {
            qres_store64(bytes, arrays[i].shape[k]);
            update(context, bytes, 8);
        }
        for (; weights != 0; weights--, in += size) {
            for (size_t k = 0; k < size; k++) {
                bytes[k] = in[is_little_endian ? k : size - 1 - k];
            }
            update(context, bytes, size);
        }
    }
}

int qres_member_load_arrays(struct qres_member *member,
                            const struct qres_member_array *arrays,
                            size_t count) {
    struct qres_weight_span span = {0};
    struct qres_member_model model;
    int result = QRES_OK;

    if (!is_member_layout(member, arrays, count)) {
        return QRES_E_ARG;
    }
    qres_member_get_model(member, &model);
    memcpy(member->base, model.values, model.count * sizeof *member->base);
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        span.first += span.count;
        span.count = (uint32_t)count_member_weights(&arrays[i]);
        span.type = arrays[i].type;
        result = qres_projection_rebuild(&member->join.training, &span,
                                         arrays[i].initial, member->base,
                                         arrays[i].weights);
    }
    member->has_base = result == QRES_OK;
    return result;
}

/* Rebuilding the loaded weights in chunks saves a second copy of the model. */
static int add_member_array(const struct qres_member *member,
                            const struct qres_member_array *array,
                            struct qres_weight_span *span, int64_t *sums) {
    const struct qres_training *training = &member->join.training;
    uint32_t left = (uint32_t)count_member_weights(array);
    uint64_t loaded[MEMBER_CHUNK_COUNT];
    size_t at = 0;
    int result = QRES_OK;

    span->type = array->type;
    while (left != 0 && result == QRES_OK) {
        span->count = left < MEMBER_CHUNK_COUNT ? left : MEMBER_CHUNK_COUNT;
        result = qres_projection_rebuild(training, span,
                                         (const uint8_t *)array->initial + at,
                                         member->base, loaded);
        if (result == QRES_OK) {
            result = qres_projection_add(training, span, loaded,
                                         (uint8_t *)array->weights + at, sums);
        }
        at += span->count * member_weight_size(array);
        span->first += span->count;
        left -= span->count;
    }
    return result;
}

int qres_member_submit_arrays(struct qres_member *member,
                              const struct qres_member_array *arrays,
                              size_t count, uint16_t error) {
    const struct qres_training *training = &member->join.training;
    struct qres_weight_span span = {0};
    int64_t *sums;
    int32_t *change;
    int result = QRES_OK;

    if (!is_member_layout(member, arrays, count)) {
        return QRES_E_ARG;
    }
    if (!member->has_base) {
        return QRES_E_STATE;
    }
    sums = member->protocol->scratch(member);
    change = (int32_t *)(sums + qres_training_coefficients(training));
    memset(sums, 0, qres_training_coefficients(training) * sizeof *sums);
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = add_member_array(member, &arrays[i], &span, sums);
    }
    if (result == QRES_OK) {
        result = qres_projection_finish(training, sums, change);
    }
    return result != QRES_OK
               ? result
               : qres_member_submit(member, change,
                                    qres_training_coefficients(training),
                                    error);
}
