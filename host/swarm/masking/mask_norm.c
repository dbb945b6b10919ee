/*
 * mask_norm.c: what a proof of a masked round is bound to.
 *
 * Module: swarm/masking. Spec: spec/masking.md 3, spec/proof.md.
 */
#include "mask_update.h"

#include <string.h>

#include "swarm_proof.h"

enum { PROFILE_MASKED = 1, PROFILE_ON_DEMAND = 2 };

/* All of it is known to whoever checks; nothing comes from the sender. */
static struct norm_statement state_claim(const struct generators *generators,
                                         const struct mask_claim *claim) {
    const struct mask_round *round = claim->round;
    struct norm_statement statement = {.generators = generators,
                                       .dimension = round->rules.dimension,
                                       .bound_squared = round->rules.bound};
    struct proof_context context = {
        .epoch = round->rules.number,
        .round = round->number,
        .group = round->group,
        .profile = claim->is_late ? PROFILE_ON_DEMAND : PROFILE_MASKED,
        .purpose = PROOF_UPLOAD};

    memcpy(context.swarm, round->swarm, sizeof context.swarm);
    memcpy(context.roster, round->roster, sizeof context.roster);
    memcpy(context.sender, round->parties[claim->position].key,
           sizeof context.sender);
    memcpy(context.parent, round->parent, sizeof context.parent);
    proof_context_hash(&context, statement.context);
    return statement;
}

static int has_size(const struct mask_rules *rules) {
    return rules->proof_size != 0 &&
           rules->proof_size == norm_proof_size(rules->dimension, rules->bound);
}

static int prove(const void *context, const struct mask_claim *claim,
                 const struct norm_witness *witness, uint8_t *proof) {
    const struct norm_statement statement = state_claim(context, claim);
    struct point commitment;

    return has_size(&claim->round->rules)
               ? norm_prove(&statement, witness, &commitment, proof)
               : QRES_E_ARG;
}

static int verify(const void *context, const struct mask_claim *claims,
                  size_t count) {
    struct norm_statement statements[MASK_GROUP_MAX];
    struct norm_claim norms[MASK_GROUP_MAX];
    int verdicts[MASK_GROUP_MAX];

    QRES_ASSERT(count <= MASK_GROUP_MAX);
    for (size_t i = 0; i < count; i++) {
        statements[i] = state_claim(context, &claims[i]);
        norms[i].statement = &statements[i];
        norms[i].commitment = claims[i].commitment.bytes;
        norms[i].proof = claims[i].proof;
        norms[i].size = claims[i].round->rules.proof_size;
        if (!has_size(&claims[i].round->rules)) {
            return QRES_E_ARG;
        }
    }
    return count == 1 ? norm_verify(norms)
                      : norm_verify_batch(norms, count, verdicts);
}

struct mask_prover mask_norm_prover(const struct generators *generators) {
    const struct mask_prover prover = {prove, verify, generators};

    return prover;
}
