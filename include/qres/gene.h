/*
 * qres/gene.h: serialises, validates and identifies predictors.
 *
 * Module: gene (layer 3). Spec: spec/gene.md 1, 2.
 *
 * A gene is a serialised predictor that nodes can exchange. It is identified by
 * its hash and validated before use. No function allocates, and all are
 * thread-safe for distinct outputs and scratch memory.
 */
#ifndef QRES_GENE_H
#define QRES_GENE_H

#include "qres/hash.h"
#include "qres/vm.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_GENE_VERSION     1     /* of the container format */
#define QRES_GENE_EXTRA       32    /* bytes of header and trailer */
#define QRES_GENE_SIZE_MAX    1000  /* bytes, except for bottleneck genes */
#define QRES_GENE_PARENT_SIZE 16    /* bytes kept of the parent's id */
#define QRES_GENE_UNMEASURED  65535 /* `fitness` if it is unknown */
#define QRES_GENE_LINEAR_SIZE 32    /* bytes of a linear gene's body */
#define QRES_GENE_LINEAR_LAGS 8     /* weights of a linear gene */
#define QRES_GENE_LINEAR_RATE 120   /* NLMS learning rate, in units of 2^-15 */
#define QRES_GENE_MEAN_MAX    ((int32_t)1 << 30) /* limit of |mean| */

/* The content of a gene's body. */
enum qres_gene_kind {
    QRES_GENE_LINEAR = 1,    /* a struct qres_linear */
    QRES_GENE_CODE = 2,      /* byte code; see qres/vm.h */
    QRES_GENE_SUMMARY = 3,   /* a compact global model; see qres/summary.h */
    QRES_GENE_BOTTLENECK = 4 /* see spec/gene.md 10 */
};

/* A gene in memory; `body` points into the caller's bytes. */
struct qres_gene {
    const uint8_t *body;
    uint16_t body_size;
    uint8_t kind;     /* enum qres_gene_kind */
    uint16_t fitness; /* bits per sample, Q8.8, or QRES_GENE_UNMEASURED */
    uint32_t epoch;
    uint8_t parent[QRES_GENE_PARENT_SIZE]; /* prefix of its id, or zeros */
};

/*
 * Serialises a gene with its checksum, and sets `*out_written` to the size,
 * body_size + QRES_GENE_EXTRA bytes.
 *
 * Returns 0, QRES_E_SPACE if `out` is too small, or an error of
 * qres_gene_unpack if the gene is invalid.
 */
QRES_MUST_CHECK QRES_API int qres_gene_pack(const struct qres_gene *gene,
                                            uint8_t *out, size_t out_size,
                                            size_t *out_written);

/*
 * Parses a gene and validates it, including its body, so that it is safe to
 * use. gene->body then points into `data`.
 *
 * Returns 0 or one of these errors, with `gene` unchanged:
 *
 *   QRES_E_END       the data is truncated
 *   QRES_E_DATA      not a gene, trailing bytes, or a malformed body
 *   QRES_E_VERSION   unknown version or kind
 *   QRES_E_CHECKSUM  checksum mismatch
 *   QRES_E_RANGE     a weight is outside -8..8
 *   QRES_E_LIMIT     the size or fuel (work per sample) exceeds its limit
 */
QRES_MUST_CHECK QRES_API int qres_gene_unpack(struct qres_gene *gene,
                                              const uint8_t *data, size_t size);

/* Computes a gene's id, the BLAKE3 hash of its bytes. `hash` is scratch. */
QRES_API void qres_gene_id(struct qres_blake3 *hash, const uint8_t *data,
                           size_t size, uint8_t id[QRES_BLAKE3_SIZE]);

/* ---- linear genes ----------------------------------------------------- */

/* A linear predictor: a weighted sum of past differences, plus a constant. */
struct qres_linear {
    int32_t weights[QRES_GENE_LINEAR_LAGS]; /* Q16.16, -8..8 */
    uint8_t lags[QRES_GENE_LINEAR_LAGS];    /* strictly ascending, 1..254 */
    int32_t mean;  /* the constant, in input units, Q16.16 */
    uint16_t rate; /* learning rate, 0 (none) to QRES_VM_RATE_MAX */
    uint8_t leak;  /* weight decay: 0 (none), or QRES_VM_LEAK_MIN..MAX */
};

/* Initialises an untrained NLMS predictor: lags 1 to 8, and zero weights. */
QRES_API void qres_linear_init(struct qres_linear *linear);

/*
 * Writes the body of a linear gene, rounding the weights to BFP-16. Returns 0,
 * QRES_E_RANGE if a weight is out of range, or QRES_E_DATA if another rule of
 * spec/gene.md 2 is violated. On error the output is unchanged.
 */
QRES_MUST_CHECK QRES_API int
qres_linear_pack(const struct qres_linear *linear,
                 uint8_t body[QRES_GENE_LINEAR_SIZE]);

/* Parses the body of a linear gene. Fails like qres_linear_pack. */
QRES_MUST_CHECK QRES_API int
qres_linear_unpack(struct qres_linear *linear,
                   const uint8_t body[QRES_GENE_LINEAR_SIZE]);

/*
 * Converts a linear or byte-code gene to an executable program. Returns 0, or
 * QRES_E_VERSION for another kind of gene.
 */
QRES_MUST_CHECK QRES_API int qres_gene_program(const struct qres_gene *gene,
                                               struct qres_program *program);

#ifdef __cplusplus
}
#endif

#endif
