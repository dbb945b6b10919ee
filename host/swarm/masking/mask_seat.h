/*
 * mask_seat.h: combines the roles of member and aggregator in a round.
 *
 * Module: swarm/masking. Requires libsodium. Spec: spec/masking.md 4 and 9. It
 * may be used by another thread than the one that carries messages: its port is
 * called within the functions below alone.
 */
#ifndef QRES_HOST_MASK_SEAT_H
#define QRES_HOST_MASK_SEAT_H

#include <stddef.h>
#include <stdint.h>

#include "qres/trust.h"

struct generators;
struct mask_debts;
struct mask_effect;
struct mask_event;
struct mask_round;

struct mask_seat_port {
    /*
     * As in mask_ports, with one SUM or VOID at the end, and behind it what
     * is said of proofs on demand. A member that is the aggregator also SENDs
     * to itself: that is not to be carried. After an error for a SEND nobody
     * gets it.
     */
    int (*effect)(void *context, const struct mask_effect *effect);
    void *context;
};

struct mask_seat;

/* Who sits there. */
struct mask_sitter {
    const struct generators *generators;
    struct qres_signer signer;
    const uint8_t *secret;    /* [32] that it keeps for long */
    struct mask_debts *debts; /* if the roster has proofs on demand; what is in
                                 there has to be on the disk before UPLOAD
                                 leaves, and after SUM */
    uint8_t position;
};

/* NULL: out of memory. `round` is copied; `sitter` has to outlive it. */
struct mask_seat *mask_seat_open(const struct mask_round *round,
                                 const struct mask_sitter *sitter,
                                 const struct mask_seat_port *port);
/* Overwrites its secrets; NULL: nothing. */
void mask_seat_close(struct mask_seat *seat);

/* Begins the round; results as of mask_member_step(). */
QRES_MUST_CHECK int mask_seat_begin(struct mask_seat *seat,
                                    const struct mask_event *event);
/* A message came from somebody. */
void mask_seat_hear(struct mask_seat *seat, const uint8_t *bytes, size_t size);
/* The time for the first `steps` collections is over, of 3; 4: the round is. */
void mask_seat_pass(struct mask_seat *seat, unsigned steps);
/*
 * Whether it has more to do as soon as what it said has left. Then call
 * mask_seat_go_on(), until it does not wait any more.
 */
int mask_seat_waits(const struct mask_seat *seat);
void mask_seat_go_on(struct mask_seat *seat);
/* Whether an aggregator is here that waits for KEYS. */
int mask_seat_gathers(const struct mask_seat *seat);

/* What a seat has established so far in its round, as bitmaps by position. */
struct mask_verdicts {
    uint32_t valid;   /* it verified their proofs */
    uint32_t invalid; /* they signed an invalid proof for this round */
    /* Their messages do not verify under this parent and roster. This proves
     * no fault, and the host must authenticate the senders. */
    uint32_t mismatched;
};

struct mask_verdicts mask_seat_verdicts(const struct mask_seat *seat);

#endif
