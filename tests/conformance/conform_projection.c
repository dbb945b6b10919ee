/*
 * conform_projection.c: projection and reconstruction of every type of weight.
 *
 * Tests: conformance. Spec: spec/projection.md.
 */
#include "conform.h"

#include "qres/fix.h"
#include "qres/projection.h"

enum { SPAN_COUNT = 20, BUCKETS_MAX = 13 };

union span_weights {
    uint64_t u64[SPAN_COUNT];
    uint32_t u32[SPAN_COUNT];
    uint16_t u16[SPAN_COUNT];
    uint8_t u8[SPAN_COUNT];
};

static void draw_weights(struct conform *c, unsigned type,
                         union span_weights *weights) {
    for (unsigned i = 0; i < SPAN_COUNT; i++) {
        int64_t x = qres_int64(conform_wild(c));

        if (type == QRES_WEIGHT_F64) {
            weights->u64[i] = qres_float64_from_fixed(x, -56);
        } else if (type == QRES_WEIGHT_F32) {
            weights->u32[i] = qres_float32_from_fixed(x, -56);
        } else if (type == QRES_WEIGHT_I32) {
            weights->u32[i] = (uint32_t)x;
        } else if (type == QRES_WEIGHT_I8) {
            weights->u8[i] = (uint8_t)x;
        } else {
            weights->u16[i] = (uint16_t)((uint64_t)x & 0xfbff); /* finite */
        }
    }
}

static void fold_weights(struct conform *c, unsigned type,
                         const union span_weights *weights) {
    int is_word = type == QRES_WEIGHT_F32 || type == QRES_WEIGHT_I32;

    for (unsigned i = 0; i < SPAN_COUNT; i++) {
        conform_u64(c, type == QRES_WEIGHT_F64  ? weights->u64[i]
                       : is_word                ? weights->u32[i]
                       : type == QRES_WEIGHT_I8 ? weights->u8[i]
                                                : weights->u16[i]);
    }
}

void conform_projection(struct conform *c) {
    conform_section(c, "projection");
    for (uint32_t trial = 0; trial < 120; trial++) {
        struct qres_training training = {
            .weights = UINT32_MAX >> (trial % 25),
            .gain = 1 + trial * trial,
            .coefficients = (uint16_t)(1 + trial % BUCKETS_MAX),
            .projection = QRES_PROJECTION_FIXED,
            .fraction_bits = (uint8_t)(8 + trial % 23)};
        const struct qres_weight_span span = {
            training.weights - SPAN_COUNT - trial, SPAN_COUNT,
            (uint8_t)(trial % 6), (uint8_t)(trial % 32)};
        union span_weights initial = {{0}};
        union span_weights rebuilt = {{0}};
        int32_t values[BUCKETS_MAX];
        int64_t sums[BUCKETS_MAX] = {0};

        qres_store64(training.seed, conform_random(c));
        qres_store64(training.seed + 8, conform_random(c));
        for (unsigned k = 0; k < BUCKETS_MAX; k++) {
            values[k] = qres_int32((uint32_t)conform_wild(c));
        }
        draw_weights(c, span.type, &initial);
        conform_i32(c, qres_projection_rebuild(&training, &span, &initial,
                                               values, &rebuilt));
        fold_weights(c, span.type, &rebuilt);
        conform_i32(
            c, qres_projection_add(&training, &span, &initial, &rebuilt, sums));
        conform_i32(c, qres_projection_finish(&training, sums, values));
        for (unsigned k = 0; k < BUCKETS_MAX; k++) {
            conform_i64(c, sums[k]);
            conform_i32(c, values[k]);
        }
    }
}
