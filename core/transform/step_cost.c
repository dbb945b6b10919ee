/*
 * step_cost.c: estimates the time that pages take to decode.
 *
 * Module: transform. Spec: spec/transforms.md.
 */
#include "step_decoder.h"

uint64_t qres_transform_leaf_cost(const uint8_t *page, size_t rows,
                                  unsigned signals) {
    static const uint16_t costs[16] = {
        [QRES_METHOD_RAW] = 1,      [QRES_METHOD_CONSTANT] = 1,
        [QRES_METHOD_PACKED] = 4,   [QRES_METHOD_RICE] = 16,
        [QRES_METHOD_RANGE] = 128,  [QRES_METHOD_MIX] = 2048,
        [QRES_METHOD_SMOOTH] = 128, [QRES_METHOD_DIRECT] = 128,
        [QRES_METHOD_LANES] = 6,    [QRES_METHOD_SWIFT] = 4,
        [QRES_METHOD_LISTED] = 6,   [QRES_METHOD_QUICK] = 2};

    return (uint64_t)rows * costs[page[0] & 15] * (4 + signals) / 4;
}

uint32_t qres_step_cost(unsigned kind, const struct sequence *sequence) {
    static const uint8_t costs[QRES_TRANSFORM_COUNT] = {
        [QRES_TRANSFORM_SYMBOLS] = 48,   [QRES_TRANSFORM_PARTITION] = 4,
        [QRES_TRANSFORM_KEY] = 20,       [QRES_TRANSFORM_PERIOD] = 10,
        [QRES_TRANSFORM_DECIMAL] = 4,    [QRES_TRANSFORM_GRID] = 6,
        [QRES_TRANSFORM_FORMULA] = 12,   [QRES_TRANSFORM_DIVIDE] = 1,
        [QRES_TRANSFORM_DICTIONARY] = 1, [QRES_TRANSFORM_RUNS] = 2,
        [QRES_TRANSFORM_MATCHES] = 1,    [QRES_TRANSFORM_DELTA] = 1,
        [QRES_TRANSFORM_WRAP] = 2,       [QRES_TRANSFORM_SPARSE] = 1,
        [QRES_TRANSFORM_FILTER] = 3,     [QRES_TRANSFORM_CODES] = 16,
        [QRES_TRANSFORM_TOKENS] = 4};
    int needs_soft_floats =
        sequence->format != NUMBER_INTEGER &&
        (kind == QRES_TRANSFORM_GRID || kind == QRES_TRANSFORM_FORMULA);

    return sequence->count * costs[kind] * (needs_soft_floats ? 8 : 1);
}

uint64_t qres_transform_cost(const struct qres_transform_context *context) {
    const struct step_decoder *decoder = context->work;

    return decoder->cost;
}
