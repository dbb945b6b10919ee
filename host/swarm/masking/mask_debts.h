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
 * Makes the own PROVE before an update leaves, so that nothing secret has to
 * be kept for it. An update that is too long has none.
 *
 *   ports   in
 *   secret  in  [32]  that of mask_member_init()
 *   record  in
 *   upload  in        the message UPLOAD of
 *   round   in
 */
void mask_debts_ready(struct mask_debts *debts, const struct mask_ports *ports,
                      const uint8_t secret[32],
                      const struct mask_record *record, const uint8_t *upload,
                      const struct mask_round *round);

/* A round has a sum: who was drawn owes a proof. */
void mask_debts_add(struct mask_debts *debts, const struct mask_audit *audit,
                    uint8_t position);

/*
 * With transition proofs, forgets debts after MASK_DEBT_ROUNDS. The sender may
 * have discarded a proof that an aggregator withheld from this member.
 */
enum { MASK_DEBT_ROUNDS = 64 };
void mask_debts_expire(struct mask_debts *debts,
                       const struct mask_round *round);

/*
 * Takes PROVE of this round, or of one before. Returns 0, or
 *   QRES_E_DATA, QRES_E_CHECKSUM  as mask_message_check()
 *   QRES_E_STATE  it is signed, but the sender owes no proof of that round
 *   QRES_E_RANGE  the sender has signed a proof that is false
 */
QRES_MUST_CHECK int mask_debts_hear(struct mask_debts *debts,
                                    const struct mask_round *round,
                                    const struct mask_ports *ports,
                                    const uint8_t *bytes, size_t size);

#endif
