/*
 * analysis_training_private.h: declarations that only this module uses.
 *
 * Module: analysis/training.
 */
#ifndef QRES_HOST_ANALYSIS_TRAINING_PRIVATE_H
#define QRES_HOST_ANALYSIS_TRAINING_PRIVATE_H

#include <stdbool.h>

#include "qres/base.h"

struct fault;
struct gene_shelf;
struct qres_buffer;
struct sample_set;

/* ==== Autoencoder (autoencoder.c) ========================================= */

/*
 * Trains the bottleneck of core/gene on given vectors. Spec: spec/gene.md 10.
 *
 * Training is in floating point and binds nobody: what comes out is integers,
 * and those alone are used. The same machine, vectors and seed give the same.
 */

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

/* ==== Gene lookup (gene_shelf.c) ========================================== */

/* The one blob whose id begins with these hex digits, 8 at least. */
int gene_shelf_find(const struct gene_shelf *shelf, const char *prefix,
                    const uint8_t **bytes, uint32_t *size, struct fault *fault);

/* ==== Sample set (sample_set.c) =========================================== */

/* Reads a whole file, unpacking gzip if `unpacks`. Free `bytes` in any case. */
int sample_bytes_read(struct qres_buffer *bytes, const char *path, bool unpacks,
                      struct fault *fault);
/* One of the interleaved samples as a number. */
double sample_set_value(const struct sample_set *set, size_t index);

#endif
