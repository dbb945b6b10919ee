/*
 * mask_complaint.h: a holder says that it was dealt wrong shares, and all can
 * see whether that is so.
 *
 * Module: swarm/masking. Spec: spec/masking.md 6.
 */
#ifndef MASK_COMPLAINT_H
#define MASK_COMPLAINT_H

#include "mask_step.h"

/*
 * Judges COMPLAINT that mask_message_check() let pass. Returns who is to blame,
 * and for what in `fault`.
 */
uint8_t mask_complaint_judge(const uint8_t *bytes,
                             const struct mask_round *round,
                             const struct qres_signer *signer,
                             enum mask_fault *fault);

#endif
