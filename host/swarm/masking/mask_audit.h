/*
 * mask_audit.h: requests and tracks the proofs of masked updates.
 *
 * Module: swarm/masking. Requires libsodium.
 */
#ifndef QRES_HOST_MASK_AUDIT_H
#define QRES_HOST_MASK_AUDIT_H

#include <stddef.h>
#include <stdint.h>

#include "mask_message.h"

struct mask_ports;

/* ==== Mask audit (mask_audit.c) =========================================== */

/*
 * Proofs that are asked for when a sum is known. Spec: spec/masking.md 8. Where
 * a roster has no bytes for proofs, updates are taken on trust. Some members
 * then have to prove theirs; whoever cannot is heard no more.
 */

/* What a member keeps of its update until it knows that nobody asks. Secret. */
struct mask_record {
    int32_t values[MASK_DIMENSION_MAX];
    uint8_t fresh[32]; /* as in BEGIN */
};

/* Members are bits by position. */
struct mask_audit {
    const struct mask_round *round;
    uint32_t listed; /* whose updates are in the sum */
    uint32_t drawn;  /* of them, who has to prove */
    uint32_t proved;
    struct point commitments[MASK_GROUP_MAX];
};

/*
 * Draws who has to prove an update of a round that has a sum.
 *
 *   audit     out
 *   round     in   must outlive it
 *   signer    in   who checks signatures
 *   manifest  in   messages MANIFEST and
 *   result    in   RESULT that the members took
 *   share     in   of 256 updates; the same for the whole group
 *
 * Returns 0, or QRES_E_DATA, QRES_E_STATE, QRES_E_CHECKSUM: these are not the
 * messages of a round with a sum.
 */
QRES_MUST_CHECK int mask_audit_draw(struct mask_audit *audit,
                                    const struct mask_round *round,
                                    const struct qres_signer *signer,
                                    const struct qres_part *manifest,
                                    const struct qres_part *result,
                                    unsigned share);

/*
 * Writes the message PROVE of a member that was drawn.
 *
 *   ports     in
 *   position  in                  of the member
 *   secret    in   [32]           that of mask_member_init()
 *   record    in
 *   out       out  [MASK_PROVE_MAX]  mask_prove_size() bytes
 *
 * Returns 0, QRES_E_STATE (it was not drawn, or the record is of another
 * round), QRES_E_RANGE (the update is too long), or an error of the prover.
 */
QRES_MUST_CHECK int mask_audit_prove(const struct mask_audit *audit,
                                     const struct mask_ports *ports,
                                     uint8_t position, const uint8_t secret[32],
                                     const struct mask_record *record,
                                     uint8_t *out);

/*
 * Takes such a message. Returns 0, or
 *   QRES_E_DATA, QRES_E_STATE, QRES_E_CHECKSUM  as mask_message_check();
 *                 QRES_E_STATE also if the sender was not drawn
 *   QRES_E_RANGE  the sender has signed a proof that is false
 *   QRES_E_MEMORY the proof could not be checked
 */
QRES_MUST_CHECK int mask_audit_hear(struct mask_audit *audit,
                                    const struct mask_ports *ports,
                                    const uint8_t *bytes, size_t size);

/* Who still owes a proof, and is barred as long. */
uint32_t mask_audit_owing(const struct mask_audit *audit);

/*
 * Whether a host may hand a message to its machines: it neither comes from a
 * barred member nor lists one. Groups last as long as their roster, and so do
 * the bits of `barred`.
 */
int mask_audit_allows(uint32_t barred, const struct mask_round *round,
                      const uint8_t *bytes, size_t size);

/* ==== Mask debts (mask_seat.c) ============================================ */

/*
 * Who owes the proof of an update, from round to round. Spec: spec/masking.md 8
 * and 9. Positions are those of one roster: with another one a host begins with
 * zeros.
 */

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
