/*
 * mask_complaint.c: complaints and their judgement.
 *
 * Host room: masking. Spec: spec/masking.md 6.
 */
#include "mask_complaint.h"

#include <string.h>

size_t mask_complaint_write(uint8_t *out, const struct mask_accuser *accuser,
                            const uint8_t *excerpt) {
    const struct mask_deal deal = {accuser->round, excerpt[1],
                                   accuser->position};
    const struct qres_part parts[] = {{accuser->nonce->bytes, SCALAR_SIZE},
                                      {&deal.dealer, 1}};
    size_t size = MASK_BODY + MASK_EXCERPT_SIZE(accuser->round->count);
    uint8_t wide[WIDE_SIZE];
    struct scalar nonce;
    struct point seal;
    struct point common;

    mask_message_begin(out, accuser->round, MASK_COMPLAINT, accuser->position);
    memcpy(out + MASK_BODY, excerpt, size - MASK_BODY);
    memcpy(seal.bytes, excerpt + MASK_KEYS_SEAL, POINT_SIZE);
    (void)point_multiply(&common, accuser->sealing, &seal);
    mask_hash(MASK_HASH_NONCE, parts, 2, wide, sizeof wide);
    nonce = scalar_wide(wide);
    memcpy(out + size, common.bytes, POINT_SIZE);
    mask_equality_prove(out + size + POINT_SIZE, &deal, &seal, &common,
                        accuser->sealing, &nonce);
    ristretto_wipe(wide, sizeof wide);
    ristretto_wipe(&nonce, sizeof nonce);
    return mask_message_sign(out, size + POINT_SIZE + MASK_EQUALITY_SIZE,
                             accuser->round, accuser->signer);
}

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
