/*
 * autoencoder.h: trains the bottleneck of core/gene on given vectors.
 *
 * Module: analysis/training. Spec: spec/gene.md 10.
 *
 * Training is in floating point and binds nobody: what comes out is integers,
 * and those alone are used. The same machine, vectors and seed give the same.
 */
#ifndef QRES_HOST_AUTOENCODER_H
#define QRES_HOST_AUTOENCODER_H

#include <stddef.h>
#include <stdint.h>

#include "qres/summary.h"

struct qres_autoencoder_config {
    unsigned inputs; /* 1..QRES_BOTTLENECK_INPUTS_MAX */
    unsigned hidden; /* 0: half of the inputs */
    unsigned codes;  /* 0: 16 */
    unsigned bits;   /* of a code; 0: 11 */
    unsigned passes; /* over all vectors; 0: 600 */
    uint64_t seed;
};

/*
 * Trains on vectors[count][inputs] (Adam; Kingma and Ba, 2015), rounds to 8
 * bits, and chooses the parameters of the exact part.
 *
 *   body       out  [QRES_BOTTLENECK_BODY_MAX]
 *   body_size  out
 *
 * Returns 0, QRES_E_ARG, or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int
qres_autoencoder_train(const struct qres_autoencoder_config *config,
                       const int32_t *vectors, size_t count, uint8_t *body,
                       size_t *body_size);

#endif
