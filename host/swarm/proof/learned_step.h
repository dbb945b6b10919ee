/*
 * learned_step.h: a step that anyone can take again who has the samples.
 *
 * Module: swarm/proof. Spec: spec/proof.md 10. A member can have the blinding
 * of its commitment depend on what it learned from. If it is audited it shows
 * samples and nonce, and the auditor learns them anew: to the bit, on any
 * processor.
 */
#ifndef LEARNED_STEP_H
#define LEARNED_STEP_H

#include "commitment.h"
#include "qres/model.h"

struct learned_step {
    int32_t parent[QRES_LAG_COUNT]; /* weights at first, Q16.16, -8..8 */
    const int64_t *samples;         /* oldest first */
    size_t count;                   /* 2.. */
};

/*
 * Learns the samples: `values` gets how far each of the QRES_LAG_COUNT weights
 * has moved. Returns 0, or QRES_E_RANGE: a weight of the parent is outside
 * -8..8, or there are fewer than 2 samples.
 */
QRES_MUST_CHECK int learned_step_take(const struct learned_step *step,
                                      int32_t *values);

/*
 * The blinding that says what was learned. `nonce` are 32 bytes of
 * ristretto_random, new each time and secret until an audit.
 */
struct scalar learned_step_blinding(const struct learned_step *step,
                                    const uint8_t nonce[32]);

#endif
