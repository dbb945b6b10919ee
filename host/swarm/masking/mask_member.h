/*
 * mask_member.h: a member's state machine in secure aggregation.
 *
 * Module: swarm/masking. Requires libsodium. Spec: spec/masking.md 4.
 *
 *   BEGIN -> KEYS -> PARTNERS comes -> UPLOAD -> MANIFEST comes -> UNMASK
 *         -> RESULT comes -> sum, or void
 */
#ifndef QRES_HOST_MASK_MEMBER_H
#define QRES_HOST_MASK_MEMBER_H

#include <stdint.h>

#include "mask_update.h"

/* Fields belong to mask_member.c. Secret until the round is over. */
struct mask_member {
    const struct mask_round *round;
    const struct mask_ports *ports;
    uint8_t position;
    uint8_t phase; /* enum mask_phase */
    uint8_t is_in; /* the manifest has its update */
    uint8_t partner_count;
    struct scalar sealing;
    uint8_t secret[32];
    struct mask_secrets secrets;
    int32_t values[MASK_DIMENSION_MAX];
    uint32_t partners; /* by position */
    uint32_t held;     /* whose shares are right */
    uint32_t listed;   /* in the verified manifest */
    uint32_t examined; /* whose forwarded UPLOAD was verified */
    struct mask_shares shares[MASK_GROUP_MAX];
    uint8_t partners_hash[MASK_HASH_SIZE];
    uint8_t manifest[MASK_HASH_SIZE];
    struct mask_total total;
    uint8_t out[MASK_UPLOAD_MAX]; /* its longest message */
};

/*
 * Readies a member for a round.
 *
 *   round, ports  in  must outlive it
 *   position      in  of this member in the group
 *   secret        in  32 bytes that it keeps for long; its sealing key in the
 *                     roster comes from them, by mask_sealing_derive()
 */
void mask_member_init(struct mask_member *member,
                      const struct mask_round *round,
                      const struct mask_ports *ports, uint8_t position,
                      const uint8_t secret[32]);

/*
 * Takes an event. Returns 0, or for BEGIN
 *   QRES_E_STATE  it has begun this round, or a later one
 *   QRES_E_RANGE  the update is longer than the roster allows
 *   any error     of MASK_STORE, or of the prover
 * and for a message that changes nothing
 *   QRES_E_DATA, QRES_E_STATE, QRES_E_CHECKSUM  as mask_message_check();
 *   QRES_E_STATE also if it does not belong to this phase
 *
 * The values of BEGIN may not be handed in again once UPLOAD was sent, not even
 * if the round is void: two sums with them tell whose they are (spec 7).
 *
 * Cost: 2 ms and 2 proofs for a group of 16, all messages together.
 */
QRES_MUST_CHECK int mask_member_step(struct mask_member *member,
                                     const struct mask_event *event);

#endif
