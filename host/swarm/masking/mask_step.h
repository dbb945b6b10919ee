/*
 * mask_step.h: the inputs and actions of the secure aggregation protocol.
 *
 * Module: swarm/masking. Requires libsodium. Spec: spec/masking.md 4 to 6. A
 * host hands events to mask_member_step() and mask_aggregator_step() and does
 * what they say. They have no socket, no clock, no disk and no randomness of
 * their own.
 */
#ifndef QRES_HOST_MASK_STEP_H
#define QRES_HOST_MASK_STEP_H

#include <stddef.h>
#include <stdint.h>

#include "mask_message.h"

struct generators;
struct norm_witness;

/* ---- events -------------------------------------------------------------- */

/* The first round that a member may begin; zeros if it never began one. */
struct mask_mark {
    uint64_t roster;
    uint64_t round;
};

enum mask_event_kind {
    MASK_BEGIN = 1, /* a round */
    MASK_HEAR,      /* a message came */
    MASK_CLOSE      /* nobody is waited for any longer */
};

struct mask_event {
    enum mask_event_kind kind;
    const uint8_t *bytes; /* HEAR */
    size_t size;
    /* BEGIN, of a member alone: */
    const int32_t *values; /* [d] its update, with noise if it is to have any */
    const uint8_t *fresh;  /* [32] of the system's randomness, new each time */
    struct mask_mark mark; /* as it was stored last */
};

/* ---- effects ------------------------------------------------------------- */

/* What a member is to blame for. */
enum mask_fault {
    MASK_FAULT_KEYS = 1,  /* keys that all can guess */
    MASK_FAULT_PROOF,     /* an update without a good proof */
    MASK_FAULT_SHARE,     /* gave another share than it was dealt */
    MASK_FAULT_DEALT,     /* dealt shares that do not give its secret */
    MASK_FAULT_TWICE,     /* said two things where one counts */
    MASK_FAULT_LIST,      /* as aggregator: listed what does not count */
    MASK_FAULT_SUM,       /* as aggregator: a sum that nobody committed to */
    MASK_FAULT_COMPLAINT, /* accused a dealer falsely */
    MASK_FAULT_OWES       /* did not prove its update when it was drawn */
};

enum mask_effect_kind {
    MASK_STORE =
        1,      /* `mark` must be on the disk before anything else is done */
    MASK_SEND,  /* `bytes` to `to` */
    MASK_BLAME, /* `who` for `fault` */
    MASK_SUM,   /* the round is over: `sums` of `count` updates */
    MASK_VOID   /* it is over without a sum: `reason` */
};

#define MASK_ALL 255 /* the whole group */

struct mask_effect {
    enum mask_effect_kind kind;
    enum mask_fault fault;
    enum mask_reason reason;
    uint8_t to; /* a position, or MASK_ALL */
    uint8_t who;
    uint8_t count;
    uint8_t is_in;       /* of a member's SUM: its own update is in there */
    uint8_t is_evidence; /* of SEND: a rejected UPLOAD is being forwarded */
    struct mask_mark mark;
    const uint8_t *bytes;
    size_t size;
    const int32_t *sums; /* [d] */
};

/* ---- what a host provides ------------------------------------------------ */

/* That the norm of an update is at most B. */
struct mask_claim {
    const struct mask_round *round;
    uint8_t position;
    uint8_t is_late; /* 1: it was asked for when the sum was known */
    struct point commitment;
    const uint8_t *proof; /* [rules.proof_size]; not read by `prove` */
};

/* Who makes and checks such proofs: mask_update.h. */
struct mask_prover {
    /* Returns 0, or an error. */
    int (*prove)(const void *context, const struct mask_claim *claim,
                 const struct norm_witness *witness, uint8_t *proof);
    /* Returns 0 if all claims are true. */
    int (*verify)(const void *context, const struct mask_claim *claims,
                  size_t count);
    const void *context;
};

struct mask_ports {
    const struct generators *generators;
    struct qres_signer signer;
    struct mask_prover prover; /* not asked where proofs have no bytes */
    /*
     * Does something. What an effect points to is valid until it returns.
     * Returns 0; an error for MASK_STORE ends the round before it begins.
     */
    int (*effect)(void *context, const struct mask_effect *effect);
    void *context;
};

#endif
