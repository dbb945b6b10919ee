/*
 * mask_norm.h: the norm proof of host/swarm/proof for updates under masks.
 *
 * Module: swarm/masking. Spec: spec/masking.md 3, spec/proof.md.
 */
#ifndef MASK_NORM_H
#define MASK_NORM_H

#include "mask_step.h"

/*
 * Makes and checks norm proofs. Rosters then have norm_proof_size() of their
 * rules as `proof_size`, and no proof is good under another one.
 */
struct mask_prover mask_norm_prover(const struct generators *generators);

#endif
