/*
 * mask_post.h: sends long messages in datagrams, and counts their bytes.
 *
 * Module: swarm/masking. Requires libsodium.
 */
#ifndef QRES_HOST_MASK_POST_H
#define QRES_HOST_MASK_POST_H

#include <stddef.h>
#include <stdint.h>

#include "mask_round.h"

/* ==== Mask post (mask_post.c) ============================================= */

/*
 * Carries messages of a round that are longer than a datagram. Spec:
 * spec/masking.md 9. No socket and no clock: a host hands in what came and what
 * time it is. Positions are those of the group.
 */

enum mask_datagram {
    MASK_DATAGRAM = 0xc0, /* bits that all of them have */
    MASK_HERE,
    MASK_PIECE,
    MASK_GOT
};

struct mask_letter; /* a message on its way */

/* What has come of a message. */
struct mask_basket {
    uint8_t *bytes; /* allocated when the first piece comes */
    size_t size;
    uint32_t pieces; /* bits */
    uint8_t number;
    uint8_t last;
    uint8_t is_whole;
};

/* Fields belong to mask_post.c. */
struct mask_post {
    struct mask_letter *letters[MASK_GROUP_MAX]; /* the next one to each */
    struct mask_basket baskets[MASK_GROUP_MAX];
    uint8_t numbers[MASK_GROUP_MAX];
    uint32_t round;
    /* Set by the host: the time between retransmissions, whose number is then
     * limited (spec/masking.md 10). 0 selects the backoff of section 9. */
    uint64_t interval_us;
    /* Sends a datagram to a member. */
    void (*put)(void *context, uint8_t to, const uint8_t *bytes, size_t size);
    void *context;
};

/* Begins a round; what was under way is forgotten. */
void mask_post_open(struct mask_post *post, uint32_t round);
void mask_post_close(struct mask_post *post);

/* Copies a message for a member; it goes at the next tick. Returns 0, or
 * QRES_E_MEMORY. */
QRES_MUST_CHECK int mask_post_send(struct mask_post *post, uint8_t to,
                                   const uint8_t *bytes, size_t size);

/*
 * A datagram came from a member. Returns the message that is whole by it, valid
 * until the next one from there; or NULL.
 */
const uint8_t *mask_post_hear(struct mask_post *post, uint64_t now_us,
                              uint8_t from, const uint8_t *bytes, size_t size,
                              size_t *message_size);

/* A member can be reached: what waits for it is due. */
void mask_post_wake(struct mask_post *post, uint8_t to);

/* The transmissions of the current message to a member since its last GOT. */
unsigned mask_post_unanswered(const struct mask_post *post, uint8_t to);

/* Sends what is due; again at mask_post_due(), UINT64_MAX: never. */
void mask_post_tick(struct mask_post *post, uint64_t now_us);
uint64_t mask_post_due(const struct mask_post *post);

/* ==== Mask traffic (mask_post.c) ========================================== */

/*
 * The bytes that a round of secure aggregation sends. Spec: spec/masking.md 3
 * and 9.
 */

struct mask_traffic {
    uint64_t member;     /* sent by each member other than the aggregator */
    uint64_t aggregator; /* sent by the aggregator */
};

/*
 * Returns the bytes of one round without loss or dropouts. They include the
 * acknowledgements and the expected proofs on demand, but no link handshakes.
 *
 *   members   in  the size of the group, at least 2
 *   overhead  in  bytes that the link, UDP and IP add to each datagram
 */
struct mask_traffic mask_traffic_estimate(const struct mask_rules *rules,
                                          unsigned members, size_t overhead);

#endif
