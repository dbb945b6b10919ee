/*
 * mask_complaint.h: a holder says that it was dealt wrong shares, and all can
 * see whether that is so.
 *
 * Host room: masking. Spec: spec/masking.md 6.
 */
#ifndef MASK_COMPLAINT_H
#define MASK_COMPLAINT_H

#include "mask_step.h"

/* Who complains. */
struct mask_accuser {
    const struct mask_round *round;
    const struct qres_signer *signer;
    const struct scalar *sealing; /* its long-term secret */
    const struct scalar *nonce;   /* a secret of this round */
    uint8_t position;
};

/*
 * Writes COMPLAINT about an excerpt as release 0.3 does, and returns its size.
 * Only for tests: the message can disclose the shares of other dealers.
 */
size_t mask_complaint_write(uint8_t *out, const struct mask_accuser *accuser,
                            const uint8_t *excerpt);

/*
 * Judges COMPLAINT that mask_message_check() let pass. Returns who is to blame,
 * and for what in `fault`.
 */
uint8_t mask_complaint_judge(const uint8_t *bytes,
                             const struct mask_round *round,
                             const struct qres_signer *signer,
                             enum mask_fault *fault);

#endif
