/*
 * transition.h: proofs that a model moved by at most B from a known state.
 *
 * Module: swarm/proof. Spec: spec/proof.md. A norm proof over a step x is bound
 * to the parent state, the round, the group and the sender. So it says: "I know
 * x with a norm of at most B, and my new weights are the parent's plus x". It
 * cannot say that x was learned from real data; no proof can.
 */
#ifndef TRANSITION_H
#define TRANSITION_H

#include "norm_proof.h"
#include "proof_context.h"

/*
 * What became of a proof: X(name, text). Text goes on from "the proof ". An
 * older proof differs in round and parent: the first that differs is named.
 */
#define TRANSITION_VERDICTS(X)                                                 \
    X(TRANSITION_HOLDS, "is valid")                                            \
    X(TRANSITION_MALFORMED, "is corrupt or uses other parameters")             \
    X(TRANSITION_UNPROVED, "is not valid for this update")                     \
    X(TRANSITION_OTHER_SWARM, "belongs to another swarm")                      \
    X(TRANSITION_OTHER_SENDER, "belongs to another sender")                    \
    X(TRANSITION_OTHER_ROUND, "belongs to another round")                      \
    X(TRANSITION_OTHER_GROUP, "belongs to another group")                      \
    X(TRANSITION_OTHER_ROSTER, "belongs to another roster")                    \
    X(TRANSITION_OTHER_PURPOSE, "was made for another purpose")                \
    X(TRANSITION_OTHER_PARENT, "starts from other parent weights")             \
    X(TRANSITION_UNKNOWN, "cannot be checked: no memory or bad parameters")

enum transition_verdict {
#define TRANSITION_VERDICT(name, text) name,
    TRANSITION_VERDICTS(TRANSITION_VERDICT)
#undef TRANSITION_VERDICT
};

const char *transition_text(enum transition_verdict verdict);

/*
 * What the first of two contexts has that the second has not:
 * TRANSITION_OTHER_..., or TRANSITION_HOLDS if they are equal.
 */
enum transition_verdict transition_compare(const struct proof_context *own,
                                           const struct proof_context *other);

/*
 * Checks the proof of a step.
 *
 *   claim        in                as it came; the context of its statement is
 *                                  not read
 *   expected     in                from what the verifier knows itself
 *   known        in   [known_count]  what a false proof may have been made for:
 *                                  the round before, other members, old states
 *   known_count  in                may be 0
 *
 * Cost: that of norm_verify; for a false proof, once more for each known one.
 */
enum transition_verdict transition_check(const struct norm_claim *claim,
                                         const struct proof_context *expected,
                                         const struct proof_context *known,
                                         size_t known_count);

#endif
