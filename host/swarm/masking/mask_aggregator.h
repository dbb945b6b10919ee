/*
 * mask_aggregator.h: the aggregator, which learns only the sum of updates.
 *
 * Module: swarm/masking. Requires libsodium. Spec: spec/masking.md 4 to 6. It
 * is trusted to be there and for nothing else. Its host also runs it as a
 * member, and hands it what it sends itself.
 *
 *   BEGIN, KEYS come, CLOSE -> PARTNERS, UPLOAD come, CLOSE -> MANIFEST,
 *   UNMASK come, CLOSE -> RESULT
 */
#ifndef QRES_HOST_MASK_AGGREGATOR_H
#define QRES_HOST_MASK_AGGREGATOR_H

#include <stdint.h>

#include "mask_update.h"

/* Nothing in it is secret. Fields belong to host/swarm/masking; 230 KB. */
struct mask_aggregator {
    const struct mask_round *round;
    const struct mask_ports *ports;
    uint8_t phase; /* enum mask_collecting */
    /* Members by position whose message is there. */
    uint32_t keyed; /* the partners, from PARTNERS on */
    uint32_t uploaded;
    uint32_t answered;
    uint32_t rejected; /* their UPLOAD had an invalid proof */
    uint8_t key_hashes[MASK_GROUP_MAX][MASK_HASH_SIZE];
    uint8_t keys[MASK_GROUP_MAX][MASK_KEYS_SIZE(MASK_GROUP_MAX)];
    struct mask_upload uploads[MASK_GROUP_MAX];
    uint8_t entries[MASK_GROUP_MAX][MASK_ENTRY_MAX]; /* for MANIFEST */
    struct mask_pad masked; /* the sum of rho and y over `uploaded` */
    uint8_t answer_hashes[MASK_GROUP_MAX][MASK_HASH_SIZE];
    uint32_t given[MASK_GROUP_MAX]; /* holders with a right share, by dealer */
    struct scalar shares[MASK_GROUP_MAX][MASK_GROUP_MAX]; /* dealer, holder */
    uint8_t partners_hash[MASK_HASH_SIZE];
    uint8_t manifest[MASK_HASH_SIZE];
    uint8_t out[MASK_MESSAGE_MAX];
};

/* Readies one; `round` and `ports` must outlive it. */
void mask_aggregator_init(struct mask_aggregator *aggregator,
                          const struct mask_round *round,
                          const struct mask_ports *ports);

/*
 * Takes an event. CLOSE ends a phase: the host says it when all have come, or
 * when it has waited long enough. Returns 0, or for what changes nothing
 *   QRES_E_DATA, QRES_E_STATE, QRES_E_CHECKSUM  as mask_message_check();
 *   QRES_E_STATE also if it does not belong to this phase, or came before
 *   QRES_E_FOUND  an upload over another list of partners
 *   QRES_E_RANGE  an upload whose proof is wrong
 */
QRES_MUST_CHECK int mask_aggregator_step(struct mask_aggregator *aggregator,
                                         const struct mask_event *event);

#endif
