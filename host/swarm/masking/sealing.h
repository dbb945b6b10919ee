/*
 * sealing.h: a pair of shares for the eyes of one holder, and the proof that a
 * dealer sealed wrong ones.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4, 6. Dealer and holder have a
 * point in common. The holder can show it and prove that it is the right one,
 * so that others open the same row and see who has lied.
 */
#ifndef SEALING_H
#define SEALING_H

#include "mask_round.h"

/* Name of the share of b, name of that of e, both sealed. */
#define MASK_ROW_SIZE 96

struct mask_shares {
    struct scalar self; /* of b */
    struct scalar mask; /* of e */
};

/* Who seals for whom, by position. */
struct mask_deal {
    const struct mask_round *round;
    uint8_t dealer;
    uint8_t holder;
};

/* The long-term pair of a member; the point is in the roster. */
void mask_sealing_derive(struct scalar *secret, struct point *key,
                         const uint8_t bytes[32]);

/* secret * G; the secret is not 0. */
struct point mask_sealing_key(const struct scalar *secret);

/* What names a secret or a share. */
void mask_share_name(const struct scalar *share, uint8_t name[MASK_NAME_SIZE]);

void mask_row_seal(uint8_t row[MASK_ROW_SIZE], const struct mask_deal *deal,
                   const struct point *common,
                   const struct mask_shares *shares);

/*
 * Returns 0, or QRES_E_CHECKSUM: what is sealed has not the names in the row.
 */
QRES_MUST_CHECK int mask_row_open(struct mask_shares *shares,
                                  const struct mask_deal *deal,
                                  const struct point *common,
                                  const uint8_t row[MASK_ROW_SIZE]);

/*
 * Proof that common = s E for the s of a holder's key s G (Chaum and Pedersen).
 */
#define MASK_EQUALITY_SIZE 64

/* Returns 0, or QRES_E_CHECKSUM. */
QRES_MUST_CHECK int mask_equality_check(const uint8_t proof[MASK_EQUALITY_SIZE],
                                        const struct mask_deal *deal,
                                        const struct point *seal,
                                        const struct point *common);

#endif
