/*
 * bottleneck_gene.h: trains genes with a bottleneck layer.
 *
 * Module: analysis/training.
 */
#ifndef QRES_HOST_BOTTLENECK_GENE_H
#define QRES_HOST_BOTTLENECK_GENE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres/gene.h"
#include "qres/summary.h"

/* ==== Bottleneck blocks (bottleneck_blocks.c) ============================= */

/*
 * Cuts a vector into blocks that share a bottleneck gene. Spec:
 * spec/first_estimate.md 1.
 */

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

/* ==== Bottleneck gene (bottleneck_gene.c) ================================= */

/* A model of vectors as a gene, and what it is worth. Spec: spec/gene.md 10. */

#define BOTTLENECK_GENE_MAX (QRES_BOTTLENECK_BODY_MAX + QRES_GENE_EXTRA)

/* Of the vectors that were held back. */
struct bottleneck_figures {
    size_t held;
    double error;         /* of codes alone: root mean square, in deviations */
    uint64_t lossy_bytes; /* codes alone */
    uint64_t exact_bytes;
    uint64_t delta_bytes; /* differences to the vector before */
};

/* The training data of a gene. */
struct bottleneck_vectors {
    const int32_t *values; /* [count][length] */
    size_t count;
    size_t length; /* at least 1; see bottleneck_blocks.c */
    bool is_model; /* use wider hidden layers, and a fixed training effort */
};

/*
 * Trains on two vectors of three and measures on the others.
 *
 *   gene       out  [BOTTLENECK_GENE_MAX]
 *   gene_size  out
 *
 * Returns 0, QRES_E_ARG, QRES_E_DATA for fewer than 6 vectors, QRES_E_MEMORY,
 * or QRES_E_STATE if one did not come back.
 */
QRES_MUST_CHECK int
bottleneck_gene_train(const struct bottleneck_vectors *vectors, uint8_t *gene,
                      size_t *gene_size, struct bottleneck_figures *figures);

#endif
