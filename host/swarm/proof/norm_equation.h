/*
 * norm_equation.h: a norm proof as one sum of points that must be the identity.
 *
 * Module: swarm/proof. Spec: spec/proof.md. The sums of several proofs,
 * each times a random weight, are one: they share the generators.
 */
#ifndef NORM_EQUATION_H
#define NORM_EQUATION_H

#include "norm_relation.h"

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
