/*
 * model_chain.c: commitments to a hidden model, and their audit.
 *
 * Host room: proof. Spec: spec/proof.md.
 */
#include "model_chain.h"

#include <string.h>

int model_opening_begin(struct model_opening *opening, const int32_t *values,
                        size_t count) {
    if (count == 0 || count > NORM_DIMENSION_MAX) {
        return QRES_E_ARG;
    }
    *opening = (struct model_opening){.dimension = (uint32_t)count};
    for (size_t i = 0; i < count; i++) {
        opening->values[i] = values[i];
    }
    return QRES_OK;
}

static int commit(const struct model_opening *opening,
                  const struct generators *generators, struct point *out) {
    return commitment_sum(out, generators, opening->values, opening->dimension,
                          &opening->blinding);
}

int model_chain_begin(struct model_chain *chain,
                      const struct generators *generators,
                      const int32_t *values, size_t count) {
    struct model_opening opening;
    int result = model_opening_begin(&opening, values, count);

    chain->count = 0;
    return result == QRES_OK ? commit(&opening, generators, &chain->commitment)
                             : result;
}

void model_chain_bind(const struct model_chain *chain,
                      struct proof_context *context) {
    memcpy(context->parent, chain->commitment.bytes, sizeof context->parent);
    context->purpose = PROOF_HIDDEN_PARENT;
}

void model_chain_step(struct model_chain *chain, const struct point *step) {
    chain->commitment = point_add(&chain->commitment, step);
    chain->count++;
}

void model_opening_step(struct model_opening *opening, const int32_t *values,
                        const struct scalar *blinding) {
    for (uint32_t i = 0; i < opening->dimension; i++) {
        opening->values[i] = qres_add64_wrap(opening->values[i], values[i]);
    }
    opening->blinding = scalar_add(&opening->blinding, blinding);
}

int model_chain_open(struct model_chain *chain) {
    if (chain->count < 2) {
        return QRES_E_STATE;
    }
    chain->count = 0;
    return QRES_OK;
}

int model_chain_audit(const struct model_chain *chain,
                      const struct generators *generators,
                      const struct model_opening *opening) {
    struct point expected;
    int result = opening->dimension > NORM_DIMENSION_MAX
                     ? QRES_E_ARG
                     : commit(opening, generators, &expected);

    if (result != QRES_OK) {
        return result;
    }
    return point_equal(&chain->commitment, &expected) ? QRES_OK
                                                      : QRES_E_CHECKSUM;
}
