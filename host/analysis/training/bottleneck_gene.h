/*
 * bottleneck_gene.h: a model of vectors as a gene, and what it is worth.
 *
 * Module: analysis/training. Spec: spec/gene.md 10.
 */
#ifndef QRES_HOST_BOTTLENECK_GENE_H
#define QRES_HOST_BOTTLENECK_GENE_H

#include <stdbool.h>

#include "qres/gene.h"
#include "qres/summary.h"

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
    size_t length; /* at least 1; see bottleneck_blocks.h */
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
