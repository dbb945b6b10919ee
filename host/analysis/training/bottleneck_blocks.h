/*
 * bottleneck_blocks.h: cuts a vector into blocks that share a bottleneck gene.
 *
 * Module: analysis/training. Spec: spec/first_estimate.md 1.
 */
#ifndef QRES_HOST_BOTTLENECK_BLOCKS_H
#define QRES_HOST_BOTTLENECK_BLOCKS_H

#include "qres/summary.h"

/* Most bytes of the codes of one block. */
#define BOTTLENECK_CODES_SIZE_MAX (2 * QRES_BOTTLENECK_CODES_MAX)

/* Blocks of a vector of `length` values, at least 1. */
static inline size_t bottleneck_block_count(size_t length) {
    return (length - 1) / QRES_BOTTLENECK_INPUTS_MAX + 1;
}

/* Values per block, which is the number of inputs of the gene. */
static inline unsigned bottleneck_block_width(size_t length) {
    return (unsigned)((length - 1) / bottleneck_block_count(length) + 1);
}

/*
 * Copies block `index` of a vector, rounded to Q16.16 and padded with zeros.
 *
 *   vector    in   [length]
 *   fraction  in             the vector is in units of 2^-fraction, 16 to 62
 *   block     out  [bottleneck_block_width(length)]
 */
void bottleneck_block_get(const int32_t *vector, size_t length,
                          unsigned fraction, size_t index, int32_t *block);

/* Stores block `index`, without its padding, in vector[length]. */
void bottleneck_block_put(const int32_t *block, size_t index, int32_t *vector,
                          size_t length);

#endif
