/*
 * swarm_proof_private.h: declarations that only this module uses.
 *
 * Module: swarm/proof. Other modules include swarm_proof.h.
 */
#ifndef QRES_HOST_SWARM_PROOF_PRIVATE_H
#define QRES_HOST_SWARM_PROOF_PRIVATE_H

#include "swarm_proof.h"

/* ==== Transcript (transcript.c) =========================================== */

/*
 * Challenges that depend on all that was said before them. Spec: spec/proof.md.
 * The prover draws its challenges from the hash of the conversation (Fiat and
 * Shamir); the verifier repeats it. What is not absorbed before a challenge can
 * be chosen after it, and then the proof proves nothing: so the whole statement
 * comes first, and both ends call the same functions in "Norm relation".
 */

struct transcript {
    struct qres_blake3 hash;
};

/* Starts the conversation of a purpose, "qres/1/np1". */
void transcript_init(struct transcript *transcript, const char *purpose);

/* Takes in a message; label and size keep any two apart. */
void transcript_absorb(struct transcript *transcript, const char *label,
                       const void *data, size_t size);

/* Gives a challenge of 1..64 bytes; the next one depends on it. */
void transcript_squeeze(struct transcript *transcript, const char *label,
                        uint8_t *out, size_t size);

/* ==== Norm relation (norm_relation.c) ===================================== */

/*
 * What prover and verifier of a norm proof both compute. Spec: spec/proof.md.
 *
 * The d values, their bits and the bits of the slack s = B^2 - sum x_j^2 lie in
 * n slots:
 *
 *     0 .. d-1         x_j
 *     d + j b + k      bit k of x_j + 2^(b-1)
 *     d + d b + k      bit k of s
 *     the others       bits that are 0
 *
 * The vector a_L holds them; a_R holds x_j again and bit - 1. That bits are
 * bits, that they make up x and s, and that the norm is B^2 - s, are equations
 * weighted with powers of challenges: if their sum holds, all hold. It has the
 * form <l, r> = t, which is proved by folding both vectors to one number each.
 */

struct norm_shape {
    uint32_t dimension;  /* d */
    uint32_t value_bits; /* b, of each value */
    uint32_t slack_bits; /* beta */
    uint32_t slots;      /* n, a power of two */
    uint32_t folds;      /* log2 n */
    size_t size;         /* of the proof */
};

/* 0, or QRES_E_ARG if there is no such proof. */
QRES_MUST_CHECK int norm_shape_make(struct norm_shape *shape,
                                    uint32_t dimension, uint64_t bound_squared);

/* The same for a statement; QRES_E_ARG also if it has too few generators. */
QRES_MUST_CHECK int norm_statement_shape(const struct norm_statement *statement,
                                         struct norm_shape *shape);

/* Where the parts of a proof begin. A fold has L and R. */
#define NORM_AT_FOLD(k)    (POINT_SIZE + (size_t)(k)*2 * POINT_SIZE)
#define NORM_AT_END(folds) NORM_AT_FOLD(folds) /* A', B', a, b, delta */

/* ---- the conversation ---------------------------------------------------- */

struct norm_challenges {
    struct scalar zeta;  /* parts V from A */
    struct scalar y;     /* parts the slots */
    struct scalar z;     /* parts the linear equations */
    struct scalar omega; /* parts the inner product from the vectors */
    struct scalar fold[NORM_FOLDS_MAX];
    struct scalar fold_inverse[NORM_FOLDS_MAX];
    struct scalar e; /* hides the last two numbers */
};

/*
 * Each takes in what the prover has sent and draws what follows. They return 0,
 * or QRES_E_STATE if a challenge is zero. `param` gets the 24 bytes of the
 * rule.
 */
void norm_param(const struct norm_statement *statement,
                const struct norm_shape *shape, uint8_t param[24]);
QRES_MUST_CHECK int norm_begin(struct transcript *transcript,
                               const struct norm_statement *statement,
                               const struct norm_shape *shape,
                               const uint8_t commitment[POINT_SIZE],
                               const uint8_t *proof,
                               struct norm_challenges *challenges);
QRES_MUST_CHECK int norm_fold(struct transcript *transcript,
                              const uint8_t *proof, uint32_t fold,
                              struct norm_challenges *challenges);
QRES_MUST_CHECK int norm_end(struct transcript *transcript,
                             const uint8_t *proof, uint32_t folds,
                             struct norm_challenges *challenges);

/* ---- the equation -------------------------------------------------------- */

/* With D, which scales the slots: l = l^ + left and r = D r^ + right. */
struct norm_weights {
    struct scalar *scale;   /* D */
    struct scalar *inverse; /* 1 / D */
    struct scalar *left;    /* c_R / D */
    struct scalar *right;   /* c_L */
    struct scalar constant; /* kappa0 */
    struct scalar product;  /* t0 = <l, r> */
};

/* Allocates the four arrays. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int norm_weights_open(struct norm_weights *weights,
                                      size_t slots);
void norm_weights_close(struct norm_weights *weights);

/* Computes them from zeta, y and z. */
void norm_weigh(struct norm_weights *weights, const struct norm_shape *shape,
                uint64_t bound_squared,
                const struct norm_challenges *challenges);

/* ==== Norm equation (norm_equation.c) ===================================== */

/*
 * A norm proof as one sum of points that must be the identity. Spec:
 * spec/proof.md. The sums of several proofs, each times a random weight, are
 * one: they share the generators.
 */

/* A proof taken apart: valid points and scalars. */
struct norm_parts {
    struct norm_shape shape;
    struct point commitment; /* V */
    struct point slots;      /* A */
    struct point folds[2 * NORM_FOLDS_MAX];
    struct point last[2];      /* A', B' */
    struct scalar left, right; /* a, b */
    struct scalar blinding;    /* delta' */
};

/* 0, QRES_E_ARG or QRES_E_DATA, as norm_verify. */
QRES_MUST_CHECK int norm_parts_decode(struct norm_parts *parts,
                                      const struct norm_claim *claim);

/* All challenges of a proof: 0, or QRES_E_STATE if one is zero. */
QRES_MUST_CHECK int norm_draw(const struct norm_claim *claim,
                              const struct norm_shape *shape,
                              struct norm_challenges *challenges);

/* H, U, G and K come first; then what the proofs have of their own. */
struct norm_equation {
    struct scalar *scalars;
    struct public_point *points;
    size_t slots; /* generators of each kind */
    size_t count;
    int is_false;                /* it holds a point that is none */
    struct norm_weights weights; /* of the proof at hand */
    struct scalar *products;     /* of its folds */
};

/* An equation for so many proofs, or NULL. */
struct norm_equation *norm_equation_open(const struct generators *generators,
                                         size_t proofs);
void norm_equation_close(struct norm_equation *equation); /* or NULL */

/* Begins again without proofs. */
void norm_equation_clear(struct norm_equation *equation);

/* Adds weight times a proof. Returns 0, or QRES_E_CHECKSUM. */
QRES_MUST_CHECK int norm_equation_add(struct norm_equation *equation,
                                      const struct norm_claim *claim,
                                      const struct norm_parts *parts,
                                      const struct scalar *weight);

/* 1 or 0. The equation is to be cleared then. */
int norm_equation_holds(struct norm_equation *equation);

#endif
