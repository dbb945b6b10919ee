/*
 * norm_relation.c: the slots, the conversation and the equation of NP1-BITS.
 *
 * Module: swarm/proof. Spec: spec/proof.md.
 */
#include "swarm_proof_private.h"

#include <stdlib.h>
#include <string.h>

/* ---- the rule ------------------------------------------------------------ */

static uint32_t count_bits(uint64_t value) {
    return 64 - qres_clz64(value);
}

/* b holds -B .. B with a sign: 2^(b-1) > B. */
int norm_shape_make(struct norm_shape *shape, uint32_t dimension,
                    uint64_t bound_squared) {
    uint32_t value_bits;
    uint32_t slack_bits = count_bits(bound_squared);
    uint32_t used;
    uint32_t folds = 0;

    if (dimension == 0 || dimension > NORM_DIMENSION_MAX ||
        bound_squared == 0 || bound_squared >> 62 != 0) {
        return QRES_E_ARG;
    }
    value_bits = (slack_bits + 1) / 2 + 1; /* the root has half the bits */
    used = dimension + dimension * value_bits + slack_bits;
    while (1u << folds < used) {
        folds++;
    }
    if (folds > NORM_FOLDS_MAX) {
        return QRES_E_ARG;
    }
    *shape = (struct norm_shape){
        dimension,   value_bits, slack_bits,
        1u << folds, folds,      NORM_AT_END(folds) + 5 * (size_t)SCALAR_SIZE};
    return QRES_OK;
}

size_t norm_proof_size(uint32_t dimension, uint64_t bound_squared) {
    struct norm_shape shape;

    return norm_shape_make(&shape, dimension, bound_squared) == QRES_OK
               ? shape.size
               : 0;
}

uint32_t norm_proof_slots(uint32_t dimension, uint64_t bound_squared) {
    struct norm_shape shape;

    return norm_shape_make(&shape, dimension, bound_squared) == QRES_OK
               ? shape.slots
               : 0;
}

int norm_statement_shape(const struct norm_statement *statement,
                         struct norm_shape *shape) {
    int result =
        norm_shape_make(shape, statement->dimension, statement->bound_squared);

    return result == QRES_OK && shape->slots > statement->generators->count
               ? QRES_E_ARG
               : result;
}

void norm_param(const struct norm_statement *statement,
                const struct norm_shape *shape, uint8_t param[24]) {
    memset(param, 0, 24);
    param[0] = 1; /* by bits */
    param[1] = (uint8_t)shape->value_bits;
    param[2] = (uint8_t)shape->slack_bits;
    qres_store16(param + 4, (uint16_t)shape->dimension);
    qres_store16(param + 6, (uint16_t)shape->slots);
    qres_store64(param + 8, statement->bound_squared);
}

/* ---- the conversation ---------------------------------------------------- */

/* The sum is zero if one of them is: each is made to be below 2^253. */
static int squeeze_scalar(struct transcript *transcript, const char *label,
                          struct scalar *out) {
    uint8_t wide[WIDE_SIZE];

    transcript_squeeze(transcript, label, wide, sizeof wide);
    *out = scalar_wide(wide);
    return scalar_is_zero(out);
}

int norm_begin(struct transcript *transcript,
               const struct norm_statement *statement,
               const struct norm_shape *shape,
               const uint8_t commitment[POINT_SIZE], const uint8_t *proof,
               struct norm_challenges *challenges) {
    uint8_t param[24];
    int zeros;

    norm_param(statement, shape, param);
    transcript_init(transcript, "qres/1/np1");
    transcript_absorb(transcript, "suite", "NP1-BITS", 8);
    transcript_absorb(transcript, "gens", statement->generators->id, 32);
    transcript_absorb(transcript, "param", param, sizeof param);
    transcript_absorb(transcript, "ctx", statement->context, 32);
    transcript_absorb(transcript, "V", commitment, POINT_SIZE);
    transcript_absorb(transcript, "A", proof, POINT_SIZE);
    zeros = squeeze_scalar(transcript, "zeta", &challenges->zeta);
    zeros += squeeze_scalar(transcript, "y", &challenges->y);
    zeros += squeeze_scalar(transcript, "z", &challenges->z);
    zeros += squeeze_scalar(transcript, "omega", &challenges->omega);
    return zeros == 0 ? QRES_OK : QRES_E_STATE;
}

int norm_fold(struct transcript *transcript, const uint8_t *proof,
              uint32_t fold, struct norm_challenges *challenges) {
    const uint8_t *at = proof + NORM_AT_FOLD(fold);
    struct scalar *x = &challenges->fold[fold];

    transcript_absorb(transcript, "L", at, POINT_SIZE);
    transcript_absorb(transcript, "R", at + POINT_SIZE, POINT_SIZE);
    *x = (struct scalar){{0}};
    transcript_squeeze(transcript, "x", x->bytes, 16);
    if (scalar_is_zero(x)) {
        return QRES_E_STATE;
    }
    challenges->fold_inverse[fold] = scalar_invert(x);
    return QRES_OK;
}

int norm_end(struct transcript *transcript, const uint8_t *proof,
             uint32_t folds, struct norm_challenges *challenges) {
    const uint8_t *at = proof + NORM_AT_END(folds);

    transcript_absorb(transcript, "A1", at, POINT_SIZE);
    transcript_absorb(transcript, "B1", at + POINT_SIZE, POINT_SIZE);
    return squeeze_scalar(transcript, "e", &challenges->e) == 0 ? QRES_OK
                                                                : QRES_E_STATE;
}

/* ---- the equation -------------------------------------------------------- */

int norm_weights_open(struct norm_weights *weights, size_t slots) {
    weights->scale = calloc(4 * slots, sizeof *weights->scale);
    if (weights->scale == NULL) {
        return QRES_E_MEMORY;
    }
    weights->inverse = weights->scale + slots;
    weights->left = weights->inverse + slots;
    weights->right = weights->left + slots;
    return QRES_OK;
}

void norm_weights_close(struct norm_weights *weights) {
    free(weights->scale);
    weights->scale = NULL;
}

/* Slots of values are not scaled, that of slot i >= d is y^(i - d + 1). */
static void scale_slots(struct norm_weights *weights,
                        const struct norm_shape *shape,
                        const struct scalar *y) {
    struct scalar inverse = scalar_invert(y);

    for (uint32_t i = 0; i < shape->dimension; i++) {
        weights->scale[i] = scalar_unsigned(1);
        weights->inverse[i] = weights->scale[i];
    }
    for (uint32_t i = shape->dimension; i < shape->slots; i++) {
        weights->scale[i] = scalar_multiply(&weights->scale[i - 1], y);
        weights->inverse[i] =
            scalar_multiply(&weights->inverse[i - 1], &inverse);
    }
}

/* right += 2^k weight on the `count` bits from `at`. */
static void weigh_bits(struct scalar *right, uint32_t count,
                       const struct scalar *weight) {
    struct scalar power = *weight;

    for (uint32_t k = 0; k < count; k++) {
        right[k] = scalar_add(&right[k], &power);
        power = scalar_add(&power, &power);
    }
}

/*
 * Equation i + 1 is l_i - r_i = zeta on bits, r_i = zeta l_i on values;
 * equation n + 1 + j makes x_j up of its bits. The norm has weight 1.
 */
static struct scalar weigh_equations(struct norm_weights *weights,
                                     const struct norm_shape *shape,
                                     uint64_t bound_squared,
                                     const struct norm_challenges *challenges) {
    const struct scalar *z = &challenges->z;
    const struct scalar one = scalar_unsigned(1);
    struct scalar offset =
        scalar_unsigned(UINT64_C(1) << (shape->value_bits - 1));
    struct scalar sum = scalar_unsigned(bound_squared);
    struct scalar power = *z; /* z^(i + 1) */
    uint32_t at = shape->dimension;

    for (uint32_t i = 0; i < shape->slots; i++) {
        weights->left[i] = power;
        weights->right[i] = power;
        if (i >= shape->dimension) {
            weights->left[i] = scalar_negate(&power);
            sum = scalar_add(&sum, &power);
        }
        power = scalar_multiply(&power, z);
    }
    for (uint32_t j = 0; j < shape->dimension; j++) {
        struct scalar both = scalar_add(&weights->right[j], &power);
        struct scalar lifted = scalar_multiply(&power, &offset);

        both = scalar_multiply(&both, &challenges->zeta);
        weights->right[j] = scalar_negate(&both);
        weigh_bits(weights->right + at, shape->value_bits, &power);
        at += shape->value_bits;
        sum = scalar_add(&sum, &lifted);
        power = scalar_multiply(&power, z);
    }
    weigh_bits(weights->right + at, shape->slack_bits, &one);
    return scalar_multiply(&sum, &challenges->zeta);
}

void norm_weigh(struct norm_weights *weights, const struct norm_shape *shape,
                uint64_t bound_squared,
                const struct norm_challenges *challenges) {
    scale_slots(weights, shape, &challenges->y);
    weights->constant =
        weigh_equations(weights, shape, bound_squared, challenges);
    weights->product = weights->constant;
    for (uint32_t i = 0; i < shape->slots; i++) {
        struct scalar term;

        weights->left[i] =
            scalar_multiply(&weights->left[i], &weights->inverse[i]);
        term = scalar_multiply(&weights->left[i], &weights->right[i]);
        weights->product = scalar_add(&weights->product, &term);
    }
}
