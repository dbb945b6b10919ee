/*
 * norm_equation.c: the last equation of norm proofs.
 *
 * Module: swarm/proof. Spec: spec/proof.md. All here is public.
 */
#include "swarm_proof_private.h"

#include <stdlib.h>
#include <string.h>

enum {
    AT_H = 0,
    AT_U = 1,
    AT_G = 2,
    OWN_MAX = 2 * NORM_FOLDS_MAX + 4 /* V, A, L and R, A', B' */
};

/* ---- bytes --------------------------------------------------------------- */

static int decode_points(struct point *points, const uint8_t *bytes,
                         size_t count) {
    int result = QRES_OK;

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = point_decode(&points[i], bytes + i * POINT_SIZE);
    }
    return result;
}

int norm_parts_decode(struct norm_parts *parts,
                      const struct norm_claim *claim) {
    const uint8_t *proof = claim->proof;
    const uint8_t *end;
    uint32_t folds;

    if (norm_statement_shape(claim->statement, &parts->shape) != QRES_OK) {
        return QRES_E_ARG;
    }
    if (claim->size != parts->shape.size) {
        return QRES_E_DATA;
    }
    folds = parts->shape.folds;
    end = proof + NORM_AT_END(folds) + 2 * (size_t)POINT_SIZE;
    if (decode_points(&parts->commitment, claim->commitment, 1) != QRES_OK ||
        decode_points(&parts->slots, proof, 1) != QRES_OK ||
        decode_points(parts->folds, proof + NORM_AT_FOLD(0),
                      2 * (size_t)folds) != QRES_OK ||
        decode_points(parts->last, proof + NORM_AT_END(folds), 2) != QRES_OK ||
        scalar_decode(&parts->left, end) != QRES_OK ||
        scalar_decode(&parts->right, end + SCALAR_SIZE) != QRES_OK ||
        scalar_decode(&parts->blinding, end + 2 * (size_t)SCALAR_SIZE) !=
            QRES_OK) {
        return QRES_E_DATA;
    }
    return QRES_OK;
}

/* ---- the sum ------------------------------------------------------------- */

struct norm_equation *norm_equation_open(const struct generators *generators,
                                         size_t proofs) {
    struct norm_equation *equation = calloc(1, sizeof *equation);
    size_t shared = AT_G + 2 * (size_t)generators->count;
    size_t room = shared + proofs * OWN_MAX;

    if (equation == NULL) {
        return NULL;
    }
    equation->scalars = calloc(room, sizeof *equation->scalars);
    equation->points = calloc(room, sizeof *equation->points);
    equation->slots = generators->count;
    equation->products = calloc(equation->slots, sizeof *equation->products);
    if (equation->scalars == NULL || equation->points == NULL ||
        equation->products == NULL ||
        norm_weights_open(&equation->weights, equation->slots) != QRES_OK) {
        norm_equation_close(equation);
        return NULL;
    }
    memcpy(equation->points, generators->sum, shared * sizeof *generators->sum);
    equation->count = shared;
    return equation;
}

void norm_equation_close(struct norm_equation *equation) {
    if (equation == NULL) {
        return;
    }
    free(equation->scalars);
    free(equation->points);
    free(equation->products);
    norm_weights_close(&equation->weights);
    free(equation);
}

void norm_equation_clear(struct norm_equation *equation) {
    equation->count = AT_G + 2 * equation->slots;
    memset(equation->scalars, 0, equation->count * sizeof *equation->scalars);
    equation->is_false = 0;
}

static void add_own(struct norm_equation *equation, const struct point *point,
                    const struct scalar *scalar) {
    if (public_point_decode(&equation->points[equation->count], point->bytes) !=
        QRES_OK) {
        equation->is_false = 1;
    }
    equation->scalars[equation->count] = *scalar;
    equation->count++;
}

/* What folding multiplies slot i of l with: x_k for each set bit of i. */
static void multiply_folds(struct scalar *products, uint32_t folds,
                           const struct scalar *fold) {
    products[0] = scalar_unsigned(1);
    for (uint32_t bit = 0; bit < folds; bit++) {
        uint32_t half = 1u << bit;

        for (uint32_t i = 0; i < half; i++) {
            products[half + i] =
                scalar_multiply(&products[i], &fold[folds - 1 - bit]);
        }
    }
}

/* What every slot adds to G_i and K_i. */
static void add_slots(struct norm_equation *equation,
                      const struct norm_parts *parts,
                      const struct scalar *whole, const struct scalar *part) {
    const struct norm_weights *weights = &equation->weights;
    struct scalar *g = equation->scalars + AT_G;
    struct scalar *k = g + equation->slots;
    struct scalar left = scalar_multiply(&parts->left, part);
    struct scalar right = scalar_multiply(&parts->right, part);
    uint32_t last = parts->shape.slots - 1;

    left = scalar_negate(&left);
    right = scalar_negate(&right);
    for (uint32_t i = 0; i <= last; i++) {
        struct scalar term = scalar_multiply(&weights->right[i], whole);

        scalar_add_product(&g[i], &weights->left[i], whole);
        scalar_add_product(&g[i], &equation->products[i], &left);
        scalar_add_product(&term, &equation->products[last - i], &right);
        scalar_add_product(&k[i], &term, &weights->inverse[i]);
    }
}

/* Its own points: e^2 (V + zeta A + x L + R / x ..) + e A' + B'. */
static void add_points(struct norm_equation *equation,
                       const struct norm_parts *parts,
                       const struct norm_challenges *challenges,
                       const struct scalar *whole,
                       const struct scalar *weight) {
    struct scalar part = scalar_multiply(&challenges->zeta, whole);

    add_own(equation, &parts->commitment, whole);
    add_own(equation, &parts->slots, &part);
    for (uint32_t i = 0; i < parts->shape.folds; i++) {
        part = scalar_multiply(&challenges->fold[i], whole);
        add_own(equation, &parts->folds[2 * i], &part);
        part = scalar_multiply(&challenges->fold_inverse[i], whole);
        add_own(equation, &parts->folds[2 * i + 1], &part);
    }
    part = scalar_multiply(&challenges->e, weight);
    add_own(equation, &parts->last[0], &part);
    add_own(equation, &parts->last[1], weight);
}

/* U: omega (e^2 t0 - a b x_1 x_2 ..); H: -delta'. */
static void add_ends(struct norm_equation *equation,
                     const struct norm_parts *parts, const struct scalar *omega,
                     const struct scalar *whole, const struct scalar *weight) {
    struct scalar product = scalar_multiply(&parts->left, &parts->right);
    struct scalar rest = scalar_multiply(&parts->blinding, weight);

    product =
        scalar_multiply(&product, &equation->products[parts->shape.slots - 1]);
    product = scalar_multiply(&product, weight);
    product = scalar_negate(&product);
    scalar_add_product(&product, &equation->weights.product, whole);
    scalar_add_product(&equation->scalars[AT_U], &product, omega);
    rest = scalar_negate(&rest);
    equation->scalars[AT_H] = scalar_add(&equation->scalars[AT_H], &rest);
}

int norm_draw(const struct norm_claim *claim, const struct norm_shape *shape,
              struct norm_challenges *challenges) {
    struct transcript transcript;
    int result = norm_begin(&transcript, claim->statement, shape,
                            claim->commitment, claim->proof, challenges);

    for (uint32_t i = 0; i < shape->folds && result == QRES_OK; i++) {
        result = norm_fold(&transcript, claim->proof, i, challenges);
    }
    return result == QRES_OK
               ? norm_end(&transcript, claim->proof, shape->folds, challenges)
               : result;
}

int norm_equation_add(struct norm_equation *equation,
                      const struct norm_claim *claim,
                      const struct norm_parts *parts,
                      const struct scalar *weight) {
    struct norm_challenges challenges;
    struct scalar part;  /* e weight */
    struct scalar whole; /* e^2 weight */

    QRES_ASSERT(parts->shape.slots <= equation->slots);
    if (norm_draw(claim, &parts->shape, &challenges) != QRES_OK) {
        return QRES_E_CHECKSUM;
    }
    norm_weigh(&equation->weights, &parts->shape,
               claim->statement->bound_squared, &challenges);
    multiply_folds(equation->products, parts->shape.folds, challenges.fold);
    part = scalar_multiply(&challenges.e, weight);
    whole = scalar_multiply(&challenges.e, &part);
    add_slots(equation, parts, &whole, &part);
    add_points(equation, parts, &challenges, &whole, weight);
    add_ends(equation, parts, &challenges.omega, &whole, weight);
    return QRES_OK;
}

int norm_equation_holds(struct norm_equation *equation) {
    return !equation->is_false &&
           public_sum_is_identity(equation->points, equation->scalars,
                                  equation->count);
}
