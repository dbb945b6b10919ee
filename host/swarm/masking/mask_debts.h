/*
 * mask_debts.h: who owes the proof of an update, from round to round.
 *
 * Module: swarm/masking. Spec: spec/masking.md 8 and 9. Positions are those of
 * one roster: with another one a host begins with zeros.
 */
#ifndef MASK_DEBTS_H
#define MASK_DEBTS_H

#include "mask_audit.h"

/* An update that was drawn and is not proved. */
struct mask_debt {
    uint32_t round;
    struct point commitment;
    uint8_t parent[MASK_HASH_SIZE]; /* of that round */
};

/* Zeroed: nobody owes a proof. */
struct mask_debts {
    uint32_t owing;                      /* by position; never the member */
    struct mask_debt of[MASK_GROUP_MAX]; /* of those alone */
    /* PROVE of the member's last update, while others may miss it. */
    uint16_t own_size; /* 0: there is none */
    uint8_t own[MASK_PROVE_MAX];
};

/*
 * With transition proofs, forgets debts after MASK_DEBT_ROUNDS. The sender may
 * have discarded a proof that an aggregator withheld from this member.
 */
enum { MASK_DEBT_ROUNDS = 64 };
void mask_debts_expire(struct mask_debts *debts,
                       const struct mask_round *round);

#endif
