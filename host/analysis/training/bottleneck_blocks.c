/*
 * bottleneck_blocks.c: cuts a vector into blocks that share a bottleneck gene.
 *
 * Module: analysis/training. Spec: spec/first_estimate.md 1.
 */
#include "bottleneck_gene.h"

void bottleneck_block_get(const int32_t *vector, size_t length,
                          unsigned fraction, size_t index, int32_t *block) {
    unsigned width = bottleneck_block_width(length);
    unsigned shift = fraction - 16;
    int64_t half;

    QRES_ASSERT(fraction >= 16 && fraction <= 62);
    QRES_ASSERT(index < bottleneck_block_count(length));
    half = ((int64_t)1 << shift) / 2;
    for (size_t i = 0, at = index * width; i < width; i++, at++) {
        block[i] =
            at < length ? (int32_t)qres_asr64(vector[at] + half, shift) : 0;
    }
}

void bottleneck_block_put(const int32_t *block, size_t index, int32_t *vector,
                          size_t length) {
    unsigned width = bottleneck_block_width(length);

    for (size_t i = 0, at = index * width; i < width && at < length; i++) {
        vector[at++] = block[i];
    }
}
