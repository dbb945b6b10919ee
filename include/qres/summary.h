/*
 * qres/summary.h: summary genes, and an autoencoder that compresses vectors.
 *
 * Module: gene (layer 3). Spec: spec/gene.md 9, 10.
 *
 * A summary gene carries the global model to a joining node, in 74 bytes for
 * eight weights. No function allocates, and all are thread-safe for distinct
 * outputs.
 */
#ifndef QRES_SUMMARY_H
#define QRES_SUMMARY_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- the summary gene --------------------------------------------------- */

/* The most coordinates, and the bytes of a digest and of a packed summary. */
#define QRES_SUMMARY_DIMENSION_MAX   16
#define QRES_SUMMARY_HASH_SIZE       32
#define QRES_SUMMARY_SIZE(dimension) (42 + 4 * (size_t)(dimension))

/* The global model (`consensus`) of one round, and its variance. */
struct qres_summary {
    uint64_t round;
    uint8_t digest[QRES_SUMMARY_HASH_SIZE];        /* spec/protocol.md 6.3 */
    uint8_t dimension;                             /* 1..16 */
    int32_t consensus[QRES_SUMMARY_DIMENSION_MAX]; /* Q16.16 */
    int32_t variance[QRES_SUMMARY_DIMENSION_MAX];  /* Q16.16, not below 0 */
};

/*
 * Writes the body of a summary gene, QRES_SUMMARY_SIZE(own->dimension) bytes,
 * with its values rounded to BFP-16. Returns 0, or QRES_E_ARG if the dimension
 * is out of range or a variance is negative.
 */
QRES_MUST_CHECK QRES_API int qres_summary_pack(const struct qres_summary *own,
                                               uint8_t *out);

/*
 * Parses the body of a summary gene, giving the rounded values.
 *
 * Returns 0, QRES_E_DATA if the size or a block is invalid or a variance is
 * negative, or QRES_E_RANGE if a value exceeds Q16.16. On error `own` is
 * unchanged.
 */
QRES_MUST_CHECK QRES_API int
qres_summary_unpack(struct qres_summary *own, const uint8_t *in, size_t size);

/* ---- the autoencoder ----------------------------------------------------- */

/* Limits on the layer widths, and the header and maximum body size in bytes. */
#define QRES_BOTTLENECK_INPUTS_MAX 40
#define QRES_BOTTLENECK_HIDDEN_MAX 32
#define QRES_BOTTLENECK_CODES_MAX  24
#define QRES_BOTTLENECK_HEAD_SIZE  8
#define QRES_BOTTLENECK_BODY_MAX   8192

/*
 * An autoencoder (`bottleneck`) of four integer layers: inputs -> hidden ->
 * codes -> hidden -> inputs. The body of its gene holds all its state.
 */
struct qres_bottleneck {
    const uint8_t *body;
    uint16_t size;
    uint8_t inputs;
    uint8_t hidden;
    uint8_t codes;
    uint8_t bits; /* per code, 2..16 */
};

/*
 * Validates a gene body of `size` bytes, which must outlive `own`. Returns 0,
 * QRES_E_END if it is truncated, or QRES_E_DATA if it is malformed.
 */
QRES_MUST_CHECK QRES_API int qres_bottleneck_open(struct qres_bottleneck *own,
                                                  const uint8_t *body,
                                                  size_t size);

/* Returns the bytes of a lossy vector: 22 for 16 codes of 11 bits. */
static inline size_t qres_bottleneck_size(const struct qres_bottleneck *own) {
    return ((size_t)own->codes * own->bits + 7) / 8;
}

/* The maximum size in bytes of a lossless vector. */
#define QRES_BOTTLENECK_EXACT_MAX(inputs) (128 + 11 * (size_t)(inputs))

/*
 * Encodes a vector. Cost: one multiplication per weight.
 *
 *   values       in   [own->inputs]
 *   exact        in   1: append residuals, which make it lossless
 *   out          out  [out_size]
 *   out_written  out  the size in bytes
 *
 * Returns 0, or QRES_E_SPACE if `out` is too small.
 */
QRES_MUST_CHECK QRES_API int
qres_bottleneck_pack(const struct qres_bottleneck *own, const int32_t *values,
                     int exact, uint8_t *out, size_t out_size,
                     size_t *out_written);

/*
 * Decodes `size` bytes into own->inputs values: exactly if residuals follow the
 * codes, and otherwise approximately.
 *
 * Returns 0, or QRES_E_END or QRES_E_DATA, with `values` undefined, if the data
 * is truncated or malformed.
 */
QRES_MUST_CHECK QRES_API int
qres_bottleneck_unpack(const struct qres_bottleneck *own, const uint8_t *in,
                       size_t size, int32_t *values);

#ifdef __cplusplus
}
#endif

#endif
