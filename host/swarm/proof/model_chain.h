/*
 * model_chain.h: a model that nobody sees, bound step by step.
 *
 * Host room: proof. Spec: spec/proof.md. The chain begins at weights that
 * everyone knows and grows by the commitment V of each proved step:
 *
 *     C_0 = sum w_j G_j        C_t = C_(t-1) + V_t
 *
 * Whoever adds up the points knows that the hidden model is at most t B from
 * where it began. At an audit the member opens C_t: that shows its weights, and
 * that they are the ones it built on all the time.
 */
#ifndef MODEL_CHAIN_H
#define MODEL_CHAIN_H

#include "norm_proof.h"
#include "proof_context.h"

/* What everyone has. */
struct model_chain {
    struct point commitment; /* C_t */
    uint32_t count;          /* steps since it began or was opened */
};

/* What opens it; the member's secret until then. */
struct model_opening {
    int64_t values[NORM_DIMENSION_MAX];
    uint32_t dimension;
    struct scalar blinding; /* of all steps */
};

/* Both ends begin at the same weights. Returns 0, or QRES_E_ARG (count). */
QRES_MUST_CHECK int model_chain_begin(struct model_chain *chain,
                                      const struct generators *generators,
                                      const int32_t *values, size_t count);
QRES_MUST_CHECK int model_opening_begin(struct model_opening *opening,
                                        const int32_t *values, size_t count);

/* Binds the proof of the next step to the chain as it is. */
void model_chain_bind(const struct model_chain *chain,
                      struct proof_context *context);

/* Takes in a step whose proof holds; the member its values as well. */
void model_chain_step(struct model_chain *chain, const struct point *step);
void model_opening_step(struct model_opening *opening, const int32_t *values,
                        const struct scalar *blinding);

/*
 * Whether the member may show its opening. It also shows the sum of all steps
 * since the last one was shown, so one step alone is never opened. Returns 0,
 * and counts from here; or QRES_E_STATE, and nothing may leave the member.
 */
QRES_MUST_CHECK int model_chain_open(struct model_chain *chain);

/* The auditor's check. 0, or QRES_E_CHECKSUM: another model; QRES_E_ARG. */
QRES_MUST_CHECK int model_chain_audit(const struct model_chain *chain,
                                      const struct generators *generators,
                                      const struct model_opening *opening);

#endif
