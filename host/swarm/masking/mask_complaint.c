/*
 * mask_complaint.c: complaints and their judgement.
 *
 * Module: swarm/masking. Spec: spec/masking.md 6.
 */
#include "swarm_masking_private.h"

/* Whether the dealer has sealed something else than it said. */
static int is_right(const uint8_t *bytes, const struct mask_round *round,
                    const struct qres_signer *signer) {
    const uint8_t *shown = bytes + MASK_BODY + MASK_EXCERPT_SIZE(round->count);
    struct mask_excerpt excerpt;
    struct mask_shares shares;
    struct mask_deal deal = {round, 0, bytes[1]};
    struct point common;

    if (mask_excerpt_read(&excerpt, bytes + MASK_BODY, round, signer,
                          deal.holder) != QRES_OK ||
        point_decode(&common, shown) != QRES_OK) {
        return 0;
    }
    deal.dealer = excerpt.dealer;
    return mask_equality_check(shown + POINT_SIZE, &deal, &excerpt.seal,
                               &common) == QRES_OK &&
           mask_row_open(&shares, &deal, &common, excerpt.row) != QRES_OK;
}

uint8_t mask_complaint_judge(const uint8_t *bytes,
                             const struct mask_round *round,
                             const struct qres_signer *signer,
                             enum mask_fault *fault) {
    int right = is_right(bytes, round, signer);

    *fault = right ? MASK_FAULT_DEALT : MASK_FAULT_COMPLAINT;
    return bytes[right ? MASK_BODY + 1 : 1];
}
